/* The page's side of the session (core/src/play/session.h). */
'use strict';

const PORTION = 20e6; /* ns simulated per request */
/* How far a request simulates from t. A kernel is slower to reach than a worker, and its timers may be long. */
const ahead = (t, most = 30) => (steers ? {until: t + 60e9, most} : {until: t + PORTION});

let carry = null; /* carriers.js */
let asked = Promise.resolve();
/* Requests go one at a time. */
function simulator(ask, given = {}) {
  const {opened} = steering;
  const answered = asked.then(async () => {
    if (opened !== steering.opened) throw new Outdated();
    const answer = JSON.parse(await carry(JSON.stringify({...given, ask, version: steering.version})));
    if (answer.error) throw new Error(answer.error);
    if (answer.changed) {
      if (steers) reopen(given.stand);
      throw new Outdated();
    }
    steering.version = answer.version ?? steering.version;
    return answer;
  });
  asked = answered.catch(() => {});
  return answered;
}

/* Simulates ahead of the display. A run has at most one request pending. */
const canGrow = run => !run.bad && !run.full && !run.gone && !steering.live;
function more(run) {
  run.coming ||= simulator('reach', {run: run.number, ...ahead(run.t, 200)}).then(news => {
    run.coming = null;
    run.take(news);
    if (news.failed && run === state.run) sayRefusal(news.failed);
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
