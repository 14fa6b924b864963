/* The page's side of the simulator's thread (requests.js). */
'use strict';

const PORTION = 20e6; /* ns simulated per request */

let simulator; /* sends a request and returns a promise of the answer */
async function startSimulator() {
  const script = await unpacked('simulator', fromBase85).text();
  const address = URL.createObjectURL(new Blob([script], {type: 'text/javascript'}));
  const worker = new Worker(address);
  const waiting = new Map();
  let last = 0;
  worker.onmessage = ({data: {id, answer, error}}) => {
    const {resolve, reject} = waiting.get(id);
    waiting.delete(id);
    if (error === undefined) resolve(answer);
    else reject(new Error(error));
  };
  simulator = (ask, given = {}) =>
    new Promise((resolve, reject) => {
      waiting.set(++last, {resolve, reject});
      worker.postMessage({id: last, ask, given});
    });
  return simulator('load', {bytes: await unpacked('core', fromBase85).arrayBuffer()});
}

/* Simulates ahead of the display. A run has at most one request pending. */
const canGrow = run => !run.bad && !run.full && !run.gone;
function more(run) {
  run.coming ||= simulator('reach', {run: run.number, t: run.t + PORTION}).then(news => {
    run.coming = null;
    run.take(news);
    if (news.failed && run === state.run) say(news.failed);
  });
  return run.coming;
}
async function reach(run, s) {
  while (run.end < s && canGrow(run)) await more(run);
}
async function reachTime(run, t) {
  while (run.t < t && canGrow(run)) await more(run);
}
function release(run) {
  run.gone = true;
  simulator('free', {run: run.number});
}
