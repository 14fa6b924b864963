/* The three ways to the session. Each returns a function from a request to a promise of its answer, both as JSON. */
'use strict';

/* Undoes operands_apart of pack.py. */
function withOperands(buffer) {
  const [endOfCode, ...lists] = [0, 4, 8, 12].map(at => new DataView(buffer).getUint32(at));
  const bytes = new Uint8Array(buffer, 16);
  const whole = new Uint8Array(bytes.length);
  const end = lists[0];
  let from = 0;
  let to = 0;
  const takeNumber = list => {
    while ((whole[to++] = bytes[lists[list]++]) >= 0x80);
  };
  while (to < endOfCode) {
    const byte = (whole[to++] = bytes[from++]);
    if (byte >= 0x20 && byte <= 0x22) whole[to++] = bytes[lists[0]++];
    else if (byte === 0x41) takeNumber(2);
    else if (byte >= 0x28 && byte <= 0x3e && bytes[from] <= 3) {
      whole[to++] = bytes[from++];
      takeNumber(1);
    }
  }
  whole.set(bytes.subarray(from, end), to);
  return whole.buffer;
}

async function toWorker() {
  const script = await unpacked('simulator').text();
  const worker = new Worker(URL.createObjectURL(new Blob([script], {type: 'text/javascript'})));
  worker.postMessage(withOperands(await unpacked('core').arrayBuffer()));
  return request =>
    new Promise(resolve => {
      worker.onmessage = ({data}) => resolve(data);
      worker.postMessage(request);
    });
}

/* The page is in a widget's frame. A message without an answer says that another page has changed the cluster, or that
 * a cell has run. That may have changed the cluster, or given its name to another one. */
function toNotebook() {
  let answered;
  addEventListener('message', ({source, data}) => {
    if (source !== parent) return undefined;
    if (data.answer) return answered(data.answer);
    if (data.changer)
      return state.run && say('Another page has changed the cluster, so this picture is stale. Point at it to renew it.');
    $('stale').textContent = data.stale ?? '';
    return poll();
  });
  addEventListener('keydown', event => {
    if (event.key !== 's' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    parent.postMessage({saves: {ctrlKey: event.ctrlKey, metaKey: event.metaKey}}, '*');
  });
  const send = request =>
    new Promise(resolve => {
      answered = resolve;
      parent.postMessage({request}, '*');
    });
  return patiently(send, 'The kernel is busy; a loop ends at time_limit. If the kernel was restarted, run this cell again.');
}

function toServer() {
  const send = async body => {
    const reply = await fetch('ask', {method: 'POST', body}).catch(() => null);
    if (!reply) throw new Error('The program that served this page has ended. Start it again, and open its new address.');
    if (!reply.ok) throw new Error(await reply.text());
    return reply.text();
  };
  return patiently(send, 'The program is busy. The page goes on when it answers.');
}

/* Shows the words while an answer is late. */
function patiently(send, words) {
  const LATE = 1000; /* ms */
  return async request => {
    const timer = setTimeout(() => ($('busy').textContent = words), LATE);
    try {
      return await send(request);
    } finally {
      clearTimeout(timer);
      $('busy').textContent = '';
    }
  };
}
