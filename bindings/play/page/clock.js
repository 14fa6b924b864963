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
  state.visited = null;
  drawVerdict();
  drawPending();
  $('hash').textContent = '';
  if (!moving) [last, moving] = [performance.now(), requestAnimationFrame(frame)];
}
const go = s => inTurn(() => goNow(s));
async function goNow(s) {
  shutMenu();
  play(false);
  state.goal = null;
  if (steers) state.word = '';
  if (state.run.hasForgotten(s)) await recall(s);
  await reach(state.run, s);
  state.s = Math.max(0, Math.min(s, state.run.end));
  settle();
}
/* Goes to an event of a violation. If the run has discarded the event, the first jump is only approximate. */
async function goToEvent({number, time}, violation) {
  state.visited = violation;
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
  const next = find() ?? (steers ? run.moments[at + 1] : undefined); /* such as the arrival of a heartbeat */
  if (run !== state.run) return;
  if (!next && steers && standingShown().network.held)
    return say('The hold keeps each step waiting: deliver or fire one, or press “release”.');
  if (!next && steers && !run.bad) return say('No step follows soon. Propose something, or press “play”.');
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

const ADDRESS_EVERY = 1000; /* ms; browsers limit how often a page may change its address */
let last = 0;
let moving = false; /* whether a frame is requested: a paused page uses no processor time */
function frame(now) {
  const passed = Math.min(0.1, Math.max(0, now - last) / 1000);
  const {run, goal} = state;
  if (Math.floor(now / ADDRESS_EVERY) !== Math.floor(last / ADDRESS_EVERY)) keepAddress();
  last = now;
  if (state.playing && !handReaches(now)) {
    const far = Math.min(
      state.s + passed * (goal === null ? state.speed : Math.max(state.speed, 1.5)),
      goal ?? Infinity,
      run.end,
    );
    const halt = haltBefore(far);
    const to = halt?.s ?? far;
    if (run.end < to + AHEAD && canGrow(run)) more(run);
    state.s = to;
    run.seen = Math.max(run.seen, to);
    draw();
    if (run.full && to === run.end)
      say(`This run has ${EVENTS_MAX.toLocaleString('en-US')} events, and the page keeps no more: start anew.`);
    if (halt || to === goal || stopped() || (run.full && to === run.end)) {
      state.goal = null;
      play(false);
    }
  }
  moving = state.playing && requestAnimationFrame(frame);
}
