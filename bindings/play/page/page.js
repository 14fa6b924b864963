/* The page: which run it shows, and how time passes in it. */
'use strict';

const AHEAD = 4; /* seconds simulated ahead of the display, so that a message's arrival time is known */
const NODES_MAX = 25;
const PORTION = 20e6; /* ns simulated per request */

/* s: the time shown. goal: the time at which playback stops. others: abandoned runs that the user may return to. */
const state = {
  run: null,
  others: [],
  s: 0,
  playing: false,
  goal: null,
  speed: 1,
  menu: null,
  word: '',
  protocols: [],
  properties: [],
  letters: 0,
  challenge: null,
};

/* ---- the simulator's thread ---- */

let simulator; /* sends a request and returns a promise of the answer */
async function startSimulator() {
  const address = URL.createObjectURL(new Blob([await unpacked('simulator').text()], {type: 'text/javascript'}));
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
  return simulator('load', {bytes: await unpacked('core').arrayBuffer()});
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

/* ---- runs ---- */

/* Actions run one at a time, however fast the user is. */
let turn = Promise.resolve();
function inTurn(act) {
  const done = turn.then(act);
  turn = done.catch(() => {});
  return done;
}

const start = (setup, touches = [], at = null) => inTurn(() => startNow(setup, touches, at));
async function startNow(setup, touches, at) {
  let news;
  try {
    if (!(setup.options.nodes >= 1 && setup.options.nodes <= NODES_MAX))
      throw new Error(`this page shows 1 to ${NODES_MAX} nodes, not ${setup.options.nodes}`);
    news = await simulator('begin', {setup, touches, now: at ?? 0, until: (at ?? 0) + PORTION});
  } catch (error) {
    if (!state.run) await startNow(readAddress('').setup, [], null);
    drawSetup();
    return say(error.message);
  }
  const run = new Run(
    setup,
    touches.filter((_, i) => !news.refused[i]),
  );
  run.number = news.run;
  run.take(news);
  for (const one of [state.run, ...state.others]) if (one) release(one);
  Object.assign(state, {
    run,
    others: [],
    goal: null,
    letters: touches.filter(touch => ['propose', 'write'].includes(touch.is)).length,
    properties: news.properties,
  });
  state.word = news.refused.findLast(Boolean) || '';
  state.s = at === null ? 0 : Math.min(run.shownAt(at), run.end);
  clearStage();
  drawSetup();
  layOutStage();
  settle();
}
/* Starts the run that a URL describes, and reports the URL's invalid parts. */
async function startFrom(text) {
  const {setup, touches, at, wrong, hash, challenge} = readAddress(text);
  state.challenge = CHALLENGES.find(one => one.name === challenge) || null;
  if (state.challenge && !hash) await chooseChallenge(challenge); /* not begun: use its own setup */
  else await start(setup, touches, at);
  if (challenge && !state.challenge)
    wrong.push(`challenge=${challenge}; there are ${CHALLENGES.map(one => one.name).join(', ')}`);
  if (wrong.length)
    say(`The address has parts that this page does not understand, and goes on without them: ${wrong.join(', ')}`);
  else if (hash && !(await hashNow()).hash.startsWith(hash))
    say('This run is not the one that the address was made of: another version of Quorate made it.');
  return at;
}

/* Applies a touch to the cluster at the time shown. */
function touch(x) {
  const resume = state.playing || state.menu?.played;
  shutMenu();
  play(false);
  $('hash').textContent = '';
  return inTurn(() => touchNow(x, resume));
}
async function touchNow(x, resume) {
  const was = state.run;
  const now = was.timeAt(state.s);
  const touches = [...was.touchesAt(now), {...x, t: now}];
  const news = await simulator('begin', {setup: was.setup, touches, from: was.number, now, until: now + PORTION});
  const run = was.branch(touches, news.shared);
  run.number = news.run;
  const refused = news.refused.at(-1);
  if (refused) {
    release(run);
    state.word = refused;
    settle();
    return play(resume);
  }
  run.take(news);
  if (was.seen > state.s + 0.5) state.others = [...state.others, was];
  else release(was);
  while (state.others.length > 5) release(state.others.shift());
  Object.assign(state, {run, word: news.failed, s: Math.min(run.end, run.shownAt(now))});
  clearMessages();
  settle();
  play(resume);
}
function returnTo(run, s) {
  inTurn(() => {
    if (!state.others.includes(run)) return;
    play(false);
    state.others = state.others.map(one => (one === run ? state.run : one));
    Object.assign(state, {run, s: Math.min(run.seen, run.end)});
    clearStage();
  });
  return go(s);
}
/* Simulates the current run again, up to a time whose events were discarded. */
async function recall(s) {
  const was = state.run;
  const {setup, touches, seen} = was;
  const now = was.timeAt(s);
  const news = await simulator('begin', {setup, touches, now, until: now + PORTION});
  const run = Object.assign(new Run(setup, touches), {number: news.run, seen});
  run.take(news);
  release(was);
  Object.assign(state, {run, s: Math.min(s, run.end)});
  clearMessages();
}
/* Restarts the run with the same touches and other options. */
async function again(options) {
  const {setup, touches} = state.run;
  await start(
    {...setup, options: {...setup.options, ...options}},
    touches.map(({refused, ...touch}) => touch),
  );
  if (touches.length) {
    await reachTime(state.run, touches[0].t);
    await go(state.run.shownAt(touches[0].t) - 1.5);
  }
  play(true);
}
/* Continues after a violation, up to the next violation. */
const goOn = () =>
  inTurn(async () => {
    const {run} = state;
    if (!run.bad) return; /* it was asked twice */
    run.take(await simulator('goOn', {run: run.number}));
    settle();
    play(true);
  });

/* ---- time ---- */

function play(on) {
  if (on && stopped()) on = false;
  const stops = state.playing && !on;
  state.playing = on;
  $('play').textContent = on ? 'pause' : 'play';
  $('play').setAttribute('aria-pressed', on);
  if (stops) settle();
  if (!on) return;
  $('hash').textContent = '';
  if (!moving) [last, moving] = [performance.now(), requestAnimationFrame(frame)];
}
const go = s =>
  inTurn(async () => {
    play(false);
    state.goal = null;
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
  const {run, s} = state;
  const at = run.momentAt(s);
  if (by < 0) return go(run.moments.slice(0, at + 1).findLast(moment => moment.tells && moment.s < s - 0.01)?.s ?? 0);
  const find = () => run.moments.slice(at + 1).find(moment => moment.tells && moment.s > s + 0.001);
  const FAR = 60;
  while (!find() && run.end < s + FAR && canGrow(run)) await more(run);
  const next = find();
  if (!next) return go(run.end);
  play(true);
  state.goal = next.s;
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

/* ---- drawing ---- */

function draw() {
  const {run, s} = state;
  const shown = `${run.number} ${run.moments[run.momentAt(s)].end}`;
  if (shown !== state.shown) {
    state.shown = shown;
    drawNodes();
    drawLinks();
    if (state.challenge) judgeChallenge(); /* needs all events */
    else run.forgetBefore(s);
  }
  drawMessages();
  drawDiagram();
  drawBranches();
  $('clock').textContent = `${(run.timeAt(s) / 1e6).toFixed(3)} ms`;
}
/* Called when playback stops. Slow updates are deferred until after those that the user waits for. */
function settle() {
  const {run, s} = state;
  run.seen = Math.max(run.seen, s);
  state.shown = $('hash').textContent = '';
  draw();
  drawVerdict();
  setTimeout(() => {
    if (state.playing) return;
    drawStory();
    drawHash();
  });
}
const hashNow = () => simulator('hash', {run: state.run.number, t: state.run.timeAt(state.s)});
async function drawHash() {
  const {run, s} = state;
  const {hash, events} = await hashNow();
  if (state.playing || run !== state.run || s !== state.s) return;
  $('hash').textContent = `trace ${hash}, ${events.toLocaleString('en-US')} events`;
  state.address = writeAddress(run, run.timeAt(s), hash, state.challenge);
  try {
    history.replaceState(null, '', state.address);
  } catch {
    /* the page is in a frame without a URL */
  }
}
function say(text) {
  state.word = text;
  drawVerdict();
}
