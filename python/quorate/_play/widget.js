/* One view of the widget: a sandboxed frame with the page, whose requests it passes to the kernel. */
/* global document, window, KeyboardEvent */

const IDLE = 700; /* ms without a request, after which the static picture is drawn again */
const POLL = 1000; /* ms */
/* The notebook sees no key that is pressed in a frame, so the page passes this one on. */
const SAVE_KEY = {key: 's', code: 'KeyS', keyCode: 83, bubbles: true, cancelable: true};

/* After a reload, JupyterLab no longer knows which outputs a kernel may update. So they are found by their metadata. */
function keep(model, picture) {
  for (const {outputs} of model.widget_manager?.context?.model.cells ?? [])
    for (let i = 0; i < (outputs?.length ?? 0); i++) {
      const {metadata} = outputs.get(i);
      const data = picture[metadata[model.get('still')]];
      if (data) outputs.set(i, {output_type: 'display_data', data, metadata});
    }
}

function render({model, el}) {
  const view = Math.random().toString(36);
  const frame = Object.assign(document.createElement('iframe'), {title: 'Quorate: play', sandbox: 'allow-scripts'});
  const hiding = document.createElement('style');
  frame.style = 'display: block; width: 100%; height: 920px; border: 0';
  const still = model.get('still');
  if (still) hiding.textContent = `.${still}, #${still}, img[src*="${still}"] { display: none; }`;
  let idle;

  const toPage = message => frame.contentWindow?.postMessage(message, '*');
  function fromPage({source, data}) {
    if (!source || source !== frame.contentWindow) return;
    if (data.saves) return el.dispatchEvent(new KeyboardEvent('keydown', {...SAVE_KEY, ...data.saves}));
    model.send({view, request: data.request});
    clearTimeout(idle);
    if (still) idle = setTimeout(() => model.send({view}), IDLE);
  }
  function fromKernel(message) {
    if (message.picture) return keep(model, message.picture);
    if ((message.view && message.view !== view) || message.changer === view) return;
    if (frame.srcdoc) return toPage(message);
    if (!message.answer) return;
    const {html, error} = JSON.parse(message.answer);
    if (error) return el.replaceChildren(error);
    frame.srcdoc = html;
    el.replaceChildren(frame, hiding);
  }

  function fromStatus(_, status) {
    if (/restarting|dead/.test(status)) el.replaceChildren('The kernel has ended, and with it the cluster. Run this cell again.');
  }

  el.textContent = 'The kernel is busy. If it was restarted, run this cell again.';
  const statuses = model.widget_manager?.kernel?.statusChanged;
  statuses?.connect(fromStatus);
  window.addEventListener('message', fromPage);
  model.on('msg:custom', fromKernel);
  model.send({view, request: '{"ask": "page"}'});
  const polling = model.get('polls') && setInterval(() => document.hidden || toPage({}), POLL);
  return () => {
    window.removeEventListener('message', fromPage);
    model.off('msg:custom', fromKernel);
    statuses?.disconnect(fromStatus);
    clearInterval(polling);
  };
}

export default {render};
