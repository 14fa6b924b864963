/* Which run the page shows: starting one, touching it, and returning to one that was left. */
'use strict';

const OTHERS_MAX = 5; /* earlier runs that the timeline has room for */

/* Actions run one at a time, however fast the user is. */
let turn = Promise.resolve();
function inTurn(act) {
  const done = turn.then(act);
  turn = done.catch(() => {});
  return done;
}

/* news: the answer to `begin`. */
function runOf(setup, touches, news) {
  const run = Object.assign(new Run(setup, touches, news.opening), {number: news.run});
  run.take(news);
  return run;
}

const start = (setup, touches = [], at = null) => inTurn(() => startNow(setup, touches, at));
async function startNow(setup, touches, at) {
  let news;
  try {
    if (setup.options.nodes === '') throw new Error(`the number of nodes is empty: enter 1 to ${NODES_MAX}`);
    if (!(setup.options.nodes >= 1 && setup.options.nodes <= NODES_MAX))
      throw new Error(`this page shows 1 to ${NODES_MAX} nodes, not ${setup.options.nodes}`);
    if (setup.options.seed === '') throw new Error('the seed is empty: enter a whole number');
    news = await simulator('begin', {setup, touches, goal: goalOf(setup), now: at ?? 0, until: (at ?? 0) + PORTION});
  } catch (error) {
    if (!state.run) await startNow(plainSetup('raft', {}), [], null);
    drawSettings();
    return say(error.message);
  }
  const run = runOf(setup, touches, news);
  const dropped = state.others.length ? 'This is a new cluster, so the timeline has dropped the earlier runs.' : '';
  for (const one of [state.run, ...state.others]) if (one) release(one);
  Object.assign(state, {
    run,
    others: [],
    goal: null,
    visited: null,
    letters: touches.filter(touch => ['propose', 'write'].includes(touch.is)).length,
    rules: news.rules,
  });
  state.word = news.refused.findLast(Boolean) || dropped;
  if (state.challenge && !isSetFor(state.challenge, setup)) state.challenge = null;
  state.s = at === null ? 0 : Math.min(run.shownAt(at), run.end);
  drawSettings();
  showAnew();
}
function showAnew() {
  shutMenu();
  clearStage();
  layOutStage();
  settle();
  redraw(); /* the verdict and the table have changed the room for the rest */
}
/* Starts the run that a URL describes, and reports the URL's invalid parts. */
async function startFrom(text) {
  const {setup, touches, at, wrong, hash, challenge} = readAddress(text);
  state.hint = false;
  const known = (state.challenge = CHALLENGES.find(one => one.name === challenge) || null);
  await start(known && !hash ? setupFor(known, touches.length ? text : '') : setup, touches, at);
  if (challenge && !known) wrong.push(`challenge=${challenge}; there are ${CHALLENGES.map(one => one.name).join(', ')}`);
  if (wrong.length)
    say(`The address has parts that this page does not understand, and goes on without them: ${wrong.join(', ')}`);
  else if (known && !state.challenge) say(`The challenge ${challenge} needs its own cluster. Choose it at the top.`);
  else if (hash && !hashNow().hash.startsWith(hash))
    say('This run is not the one that the address was made of: another version of Quorate made it.');
  return at;
}

/* Applies a touch to the cluster at the time shown. Resolves to whether the cluster has taken it. */
function touch(x) {
  const resume = state.playing || state.menu?.played;
  shutMenu();
  play(false);
  $('hash').textContent = '';
  enablePending(false);
  return inTurn(() => (steering.live ? showPresent(x) : touchNow(x, resume))).finally(drawPending);
}
async function touchNow(x, resume) {
  const was = state.run;
  const now = steers ? clickTime() : timeShown();
  const touches = [...was.touchesAt(timeShown()), {...x, t: now}];
  /* Nobody has seen its future, or has acted there. */
  const replaces = was.seen <= state.s + (steers ? 0.1 : 0.5) && touches.length > was.touches.length;
  was.gone = replaces; /* no request may name it meanwhile */
  const given = {setup: was.setup, touches, run: was.number, replaces, now, stand: steers, ...ahead(now)};
  const news = await simulator('begin', {...given, goal: goalOf(was.setup)}).finally(() => (was.gone = false));
  const run = was.branch(touches, news.shared);
  run.number = news.run;
  const refused = news.refused.at(-1);
  if (refused) {
    release(run);
    settle();
    sayRefusal(refused);
    play(resume);
    return false;
  }
  run.take(news);
  if (replaces) was.gone = true;
  else state.others = [...state.others, was];
  const drops = state.others.length > OTHERS_MAX;
  const word = drops ? `The timeline keeps ${OTHERS_MAX} earlier runs, so it has dropped the oldest.` : '';
  if (drops) release(state.others.shift());
  Object.assign(state, {run, word, visited: null, s: Math.min(run.end, run.shownAt(now))});
  if (steers) restAfter(news);
  clearMessages();
  settle();
  if (news.failed) sayRefusal(`${news.failed}${word && '. '}${word}`);
  play(resume && !haltShown());
  return !news.failed;
}
function switchTo(run, others) {
  play(false);
  Object.assign(state, {run, others, visited: null, s: Math.min(run.seen, run.end)});
  clearStage();
  layOutStage();
}
const returnTo = (run, s) =>
  inTurn(() => {
    if (state.others.includes(run)) switchTo(run, state.others.map(one => (one === run ? state.run : one)));
    return goNow(s);
  });
/* Goes to the end of the earlier run that the timeline has first, or last. Repeated, that visits all runs. */
const turnRuns = downwards =>
  inTurn(() => {
    const runs = [state.run, ...state.others];
    const [run, ...others] = downwards ? [runs.at(-1), ...runs.slice(0, -1)] : [...runs.slice(1), runs[0]];
    switchTo(run, others);
    return goNow(run.seen);
  });
/* Simulates the current run again, up to a time whose events were discarded. */
async function recall(s) {
  const was = state.run;
  const {setup, touches, seen} = was;
  const now = was.timeAt(s);
  const news = await simulator('begin', {setup, touches, goal: goalOf(setup), now, ...ahead(now)});
  const run = Object.assign(runOf(setup, touches, news), {seen});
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
    play(!steers);
  });
