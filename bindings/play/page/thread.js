/* The page's side of the session (core/src/play/session.h). */
'use strict';

const PORTION = 20e6; /* ns simulated per request */

let carry; /* sends a request and returns a promise of the answer, both as JSON */
let asked = Promise.resolve();
/* Requests go one at a time. */
function simulator(ask, given = {}) {
  const answered = asked.then(async () => {
    const answer = JSON.parse(await carry(JSON.stringify({...given, ask})));
    if (answer.error) throw new Error(answer.error);
    return answer;
  });
  asked = answered.catch(() => {});
  return answered;
}
async function startWorker() {
  const script = await unpacked('simulator', fromBase85).text();
  const worker = new Worker(URL.createObjectURL(new Blob([script], {type: 'text/javascript'})));
  worker.postMessage(await unpacked('core', fromBase85).arrayBuffer());
  return request =>
    new Promise(resolve => {
      worker.onmessage = ({data}) => resolve(data);
      worker.postMessage(request);
    });
}

/* Simulates ahead of the display. A run has at most one request pending. */
const canGrow = run => !run.bad && !run.full && !run.gone;
function more(run) {
  run.coming ||= simulator('reach', {run: run.number, until: run.t + PORTION}).then(news => {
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
