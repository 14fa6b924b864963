/* How far a run has got with its challenge. That depends only on the run, not on the moments that the page has drawn. */
'use strict';

/* What the functions of a challenge receive. */
function runUpTo(run, s) {
  const [standing, t] = [run.standingAt(s), run.timeAt(s)];
  const events = run.events.slice(0, standing.count);
  return {run, standing, events, touches: run.doneAt(t), cuts: standing.cuts, violated: run.violatedAt(t)};
}

/* Checks each notable moment up to s, once. Sets the moment in which the run is `solved`, and its `halts` until then. */
function judgeUpTo(run, s) {
  const {breaks, halts, solved = ({violated}) => violated.some(one => one.name === breaks)} = state.challenge;
  const isNotable = (moment, i) =>
    moment.tells || [...run.touches, ...run.violated].some(({t}) => t <= moment.t && t > run.moments[i - 1]?.t);
  for (const last = run.momentAt(s); run.judged <= last && !run.solved; run.judged++) {
    const moment = run.moments[run.judged];
    if (!isNotable(moment, run.judged)) continue;
    const now = runUpTo(run, moment.s);
    const words = halts?.(now);
    if (solved(now)) run.solved = moment;
    else if (words && words !== run.halting) run.halts.push({moment, words});
    run.halting = words;
  }
}

/* The first moment after the time shown, and up to s, at which the run pauses. */
function haltBefore(s) {
  const {run, challenge} = state;
  if (challenge) judgeUpTo(run, s);
  return challenge && run.halts.find(({moment}) => moment.s > state.s && moment.s <= s)?.moment;
}
const haltShown = () => state.challenge && state.run.halts.find(({moment}) => moment.t === timeShown())?.words;

/* later: the time at which the run is solved, if an earlier one is shown. */
function attemptShown() {
  const {run, challenge, s} = state;
  judgeUpTo(run, s);
  if (run.solved) return run.solved.s <= s + 1e-6 ? {solved: true} : {later: clockOf(run.solved.t)};
  const now = runUpTo(run, s);
  return {halt: !state.playing && haltShown(), miss: now.touches.length > 0 && challenge.miss(now)};
}
