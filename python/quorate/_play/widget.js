/* One view of the widget: a sandboxed frame with the page, whose requests it passes to the kernel. */
/* global document, window, KeyboardEvent */

const IDLE = 700; /* ms without a request, after which the static picture is drawn again */
const POLL = 1000; /* ms */
/* The notebook sees no key that is pressed in a frame, so the page passes this one on. */
const SAVE_KEY = {key: 's', code: 'KeyS', keyCode: 83, bubbles: true, cancelable: true};

function render({model, el}) {
  const view = Math.random().toString(36);
  const frame = Object.assign(document.createElement('iframe'), {title: 'Quorate: play', sandbox: 'allow-scripts'});
  const hiding = document.createElement('style');
  frame.style = 'display: block; width: 100%; height: 920px; border: 0';
  if (model.get('still')) hiding.textContent = `.${model.get('still')} { display: none; }`;
  let idle;

  const toPage = message => frame.contentWindow?.postMessage(message, '*');
  function fromPage({source, data}) {
    if (!source || source !== frame.contentWindow) return;
    if (data.saves) return el.dispatchEvent(new KeyboardEvent('keydown', {...SAVE_KEY, ...data.saves}));
    model.send({view, request: data.request});
    clearTimeout(idle);
    if (model.get('still')) idle = setTimeout(() => model.send({view}), IDLE);
  }
  function fromKernel(message) {
    if ((message.view && message.view !== view) || message.changer === view) return;
    if (frame.srcdoc) return toPage(message);
    if (!message.answer) return;
    const {html, error} = JSON.parse(message.answer);
    if (error) return el.replaceChildren(error);
    frame.srcdoc = html;
    el.replaceChildren(frame, hiding);
  }

  el.textContent = 'The kernel is busy, or has stopped. The page opens when it answers.';
  window.addEventListener('message', fromPage);
  model.on('msg:custom', fromKernel);
  model.send({view, request: '{"ask": "page"}'});
  const polling = model.get('polls') && setInterval(() => document.hidden || toPage({}), POLL);
  return () => {
    window.removeEventListener('message', fromPage);
    model.off('msg:custom', fromKernel);
    clearInterval(polling);
  };
}

export default {render};
