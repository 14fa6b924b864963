/* The page for a user's own cluster. It plays on forks, and whenever it rests, that cluster becomes what is shown. */
'use strict';

const CLICK = 1000; /* ns: each click has an instant of its own, so that it can be undone alone */
const CORNERS = 4; /* of the stage, each for one client */
const LIVE_PAUSE = 300; /* ms between two looks at a live cluster */

/* version: of the cluster, as the page knows it. opened: how often the page has begun anew. at: where it last rested.
 * pending: what can happen there. adoption: stays the same while only pages change the cluster. */
const steering = {version: 0, adoption: 0, opened: 0, at: '', pending: null, live: false, polls: false};
const placeShown = () => `${state.run.number} ${timeShown()}`;

/* Ends an action whose run is gone. */
class Outdated extends Error {}

/* The clients of a violation come first, then the others that take part. */
function chooseClients({violated, events = []}) {
  const named = violated.flatMap(({event, against}) => [event?.node, against?.node]);
  const active = named.length ? events.filter(e => e.kind === 'invoke').map(e => e.node) : [];
  const ids = [...new Set([...named, ...active, ...CLIENTS])].filter(id => id >= CLIENTS[0]);
  drawnClients = ids.slice(0, CORNERS).sort((a, b) => a - b);
}

/* Whether the user has done or seen something in a run that the run with these touches lacks at time t. */
function goesBeyond(run, touches, t) {
  const parted = parting(run.touches, touches);
  return parted.same < run.touches.length || run.timeAt(run.seen) > Math.min(parted.t, t);
}

async function openCluster(word = '') {
  const {title, face, options, live, language, at, touches, adoption, note} = await simulator('hello');
  const setup = {protocol: face.name, options};
  steering.live = live;
  state.protocols = [face];
  document.body.classList.toggle('live', live);
  document.querySelector('h1').textContent = document.title = title;
  $('keep').hidden = live;
  if (language === 'lua') $('python').textContent = 'copy as Lua';
  const news = await (live ? simulator('present') : simulator('begin', {touches, now: at, ...ahead(at)}));
  chooseClients(news);
  const run = live ? presentRun(setup, news) : runOf(setup, touches, news);
  const was = state.run;
  const stays = was && adoption === steering.adoption;
  const left = was && (stays ? goesBeyond(was, touches, at) : was.touches.at(-1)?.t > timeShown());
  const earlier = [...state.others, ...(left ? [was] : [])];
  const others = stays ? earlier.slice(-OTHERS_MAX) : [];
  if (stays) for (const one of [was, ...state.others]) if (!others.includes(one)) release(one);
  const dropped = earlier.length > others.length && 'The cluster was changed elsewhere, so the timeline has dropped earlier runs.';
  word ||= note || dropped || '';
  Object.assign(state, {run, others, goal: null, visited: null, word, rules: news.rules || {}});
  state.s = live ? 0 : Math.min(run.shownAt(at), run.end);
  Object.assign(steering, {at: placeShown(), pending: news.pending, adoption});
  if (touches?.length) restAfter(news);
  showAnew();
}
function reopen(clicked) {
  steering.opened++;
  steering.at = placeShown();
  play(false);
  inTurn(() => openCluster(clicked ? 'The cluster was changed elsewhere, so your last action was left out.' : '')).catch(complain);
}
function poll() {
  if (!state.run || steering.live || steering.polls) return;
  steering.polls = true;
  inTurn(() => simulator('poll')).finally(() => (steering.polls = false));
}

async function rest() {
  const at = placeShown();
  if (steering.live || state.run.gone || at === steering.at) return;
  Object.assign(steering, {at, pending: null});
  const {pending} = await simulator('rest', {run: state.run.number, t: timeShown(), stand: true});
  if (at !== steering.at) return;
  steering.pending = pending;
  drawPending();
  drawVerdict();
}
/* A click comes before the next instant of the run, which may be that of an earlier click. */
function clickTime() {
  const {run} = state;
  const t = timeShown();
  const next = run.moments[run.momentAt(state.s) + 1]?.t ?? Infinity;
  return Math.max(t + 1, Math.min(t + CLICK, next - 1));
}
/* After a click. A step waits for its writes, so the cluster may be later than the click. */
function restAfter({pending}) {
  const {run} = state;
  const next = run.moments[run.momentAt(state.s) + 1];
  if (!(next?.t <= pending.now)) state.s = Math.min(run.end, run.shownAt(pending.now));
  Object.assign(steering, {at: placeShown(), pending});
}

/* ---- a live cluster ---- */

const presentRun = (setup, {opening, violated}) => Object.assign(new Run(setup, [], opening), {violated});
async function showPresent(touch) {
  const news = await simulator('present', {touch});
  state.run = presentRun(state.run.setup, news);
  if (touch || news.failed) state.word = news.failed;
  settle();
  return !news.failed;
}
async function followLive() {
  if (!document.hidden) await inTurn(showPresent);
  setTimeout(followLive, LIVE_PAUSE);
}

/* ---- the start ---- */

function complain(error) {
  if (error instanceof Outdated) return;
  steering.at = placeShown();
  play(false);
  say(error.message);
}
async function startSteering() {
  document.body.classList.add('steers', 'unfolded');
  $('title').append($('python'), $('keep'));
  await inTurn(openCluster);
  addEventListener('unhandledrejection', event => {
    if (event.reason instanceof Outdated || event.reason.constructor === Error) event.preventDefault(); /* no bug */
    complain(event.reason);
  });
  addEventListener('blur', () => play(false)); /* the next cell sees what is shown */
  addEventListener('focus', poll); /* another page may have changed the cluster */
  document.documentElement.addEventListener('pointerenter', poll);
  if (steering.live) followLive();
}
