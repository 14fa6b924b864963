/* How time passes on the page: playing, pausing, jumping. */
'use strict';

const AHEAD = 4; /* seconds simulated ahead of the display, so that a message's arrival time is known */

function play(wanted) {
  const plays = Boolean(wanted) && !stopped() && !steering.live;
  const stops = state.playing && !plays;
  state.playing = plays;
  if (changed($('play'), plays)) {
    $('play').textContent = plays ? 'pause' : 'play';
    $('play').setAttribute('aria-pressed', plays);
  }
  if (stops) settle();
  if (!plays) return;
  shutMenu();
  drawPending();
  $('hash').textContent = '';
  if (!moving) [last, moving] = [performance.now(), requestAnimationFrame(frame)];
}
const go = s =>
  inTurn(async () => {
    shutMenu();
    play(false);
    state.goal = null;
    if (steers) state.word = '';
    if (state.run.hasForgotten(s)) await recall(s);
    await reach(state.run, s);
    state.s = Math.max(0, Math.min(s, state.run.end));
    settle();
  });
/* Goes to an event of a report. If the run has discarded the event, the first jump is only approximate. */
async function goToEvent({number, time}) {
  const t = Math.round(time * 1e9);
  await go(state.run.shownAt(t));
  await reachTime(state.run, t);
  await go(state.run.shownOf(number));
}
/* Goes to the previous or next notable moment. */
async function step(by) {
  if (steers) await turn;
  const {run, s} = state;
  const at = run.momentAt(s);
  const from = steers ? run.moments[at].s : s; /* one step back undoes a click */
  if (by < 0) return go(run.moments.slice(0, at + 1).findLast(moment => moment.tells && moment.s < from - 0.01)?.s ?? 0);
  const find = () => run.moments.slice(at + 1).find(moment => moment.tells && moment.s > s + 0.001);
  const FAR = 60;
  while (!find() && run.end < s + FAR && canGrow(run)) await more(run);
  const next = find();
  if (run !== state.run) return;
  if (!next && steers && !run.bad) return say('No step follows soon. Propose, deliver or fire something, or press “play”.');
  if (!next) return go(run.end);
  if (steers) return go(next.s);
  play(true);
  state.goal = next.s;
}

function playOrPause() {
  state.goal = null;
  if (stopped()) goOn();
  else play(!state.playing);
}

let last = 0;
let moving = false; /* whether a frame is requested: a paused page uses no processor time */
function frame(now) {
  const passed = Math.min(0.1, Math.max(0, now - last) / 1000);
  const {run, goal} = state;
  last = now;
  if (state.playing && !handReaches(now)) {
    const to = Math.min(
      state.s + passed * (goal === null ? state.speed : Math.max(state.speed, 1.5)),
      goal ?? Infinity,
      run.end,
    );
    if (run.end < to + AHEAD && canGrow(run)) more(run);
    state.s = to;
    run.seen = Math.max(run.seen, to);
    draw();
    if (run.full && to === run.end)
      say(`This run has ${EVENTS_MAX.toLocaleString('en-US')} events, and the page keeps no more: start anew.`);
    if (to === goal || stopped() || (run.full && to === run.end)) {
      state.goal = null;
      play(false);
    }
  }
  moving = state.playing && requestAnimationFrame(frame);
}
