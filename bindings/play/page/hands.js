/* User input: the menus of nodes and messages, the keys, the buttons. */
'use strict';

/* ---- menus ---- */

function openMenu(title, actions, x, y, more) {
  const played = state.playing || state.menu?.played;
  const from = document.activeElement;
  shutMenu();
  play(false); /* until the user has chosen */
  const items = actions
    .filter(Boolean)
    .map(([key, text, given]) =>
      html('button', {role: 'menuitem', 'data-key': key, onclick: () => choose(given)}, html('kbd', {}, key), text),
    );
  const box = html('div', {class: 'menu', role: 'menu', 'aria-label': title}, html('b', {}, title), items);
  $('stage').append(box);
  state.menu = {box, played, from, ...more};
  if (more.hint) box.append(html('small', {}, more.hint));
  box.style.left = `${Math.max(4, Math.min(stage.width - box.offsetWidth - 4, x))}px`;
  box.style.top = `${Math.max(4, Math.min(stage.height - box.offsetHeight - 4, y))}px`;
  items[0].focus();
}
function choose(given) {
  if (given.is === 'propose' || given.is === 'write') valueGiven();
  return touch(given);
}
function shutMenu(resume) {
  if (!state.menu) return;
  const {box, played, from} = state.menu;
  state.menu = null;
  box.remove();
  if (!resume) return;
  play(played);
  if (from?.isConnected) from.focus();
}

function openNode(node) {
  const {run, s} = state;
  const {up, paused, fields} = run.standingAt(s).nodes[node];
  const off = run.cutsAt(run.timeAt(s)).has(`${node} any`);
  const takes = takenBy(run.setup.protocol);
  const {x, y} = stage.places[node];
  const members = present();
  openMenu(
    `n${node}`,
    [
      up && ['c', 'crash', {is: 'crash', node}],
      up && ['w', 'crash and wipe its disk', {is: 'wipe', node}],
      !up && ['r', 'restart', {is: 'restart', node}],
      up && (paused ? ['g', 'resume', {is: 'resume', node}] : ['s', 'pause', {is: 'pause', node}]),
      off ? ['o', 'connect it again', {is: 'reconnect', node}] : ['o', 'cut it off', {is: 'cut', node}],
      up && takes === 'transact' && ['b', LABELS.transact, {is: takes, node}],
      up && takes === 'elect' && ['e', LABELS.elect, {is: takes, node}],
      up && takes === 'propose' && ['p', `propose “${nextValue()}”`, {is: takes, node, value: nextValue()}],
      ...(changes(run.setup) && up
        ? [
            fields.state === 'may not vote' && ['v', 'give it a vote', {is: 'promote', node}],
            ['x', 'remove it for good', {is: 'remove', node}],
          ]
        : []),
    ],
    x + 34,
    y - 20,
    {node, hint: members > 1 && [html('kbd', {}, numbers()), 'its link to that node']},
  );
}
function openClient(id) {
  const {x, y} = stage.places[id];
  const node = CLIENTS.indexOf(id) + 1;
  const {protocol, options} = state.run.setup;
  const raft = protocol === 'raft';
  openMenu(
    `client c${node}`,
    [
      ['r', 'read x', {is: 'read', node}],
      ['w', `write x = “${nextValue()}”`, {is: 'write', node, value: nextValue()}],
      raft && options.lease && ['l', 'read x from a leader with a lease', {is: 'read', node, value: 'leased'}],
      options.cache_lease && ['k', 'read x through its cache', {is: 'read', node, value: 'cached'}],
      raft && ['f', 'read x at a follower', {is: 'read', node, value: 'follower'}],
      protocol !== 'versions' && ['s', 'read x at any node, perhaps stale', {is: 'read', node, value: 'stale'}],
    ],
    x + 26,
    y - 16,
    {client: id},
  );
}
/* Opens the first client's menu, or the second client's if the first is open. */
const nextClient = () => {
  if (STORES.includes(state.run.setup.protocol)) openClient(CLIENTS[state.menu?.client === CLIENTS[0] ? 1 : 0]);
};
function openMessage(message) {
  const {s} = state;
  const about = {node: message.from, to: message.to, message: message.name};
  if (s >= arrivesAt(message)) return;
  const [x, y] = pointOf(message, s);
  openMenu(
    `${message.says}, n${message.from} to n${message.to}`,
    [
      ['l', 'lose it', {is: 'lose', ...about}],
      ['d', '20 ms late', {is: 'delay', ...about, by: 20}],
      ['x', '200 ms late', {is: 'delay', ...about, by: 200}],
    ],
    x + 16,
    y + 10,
    {message},
  );
  stage.near = message;
  drawMessages();
}
function nextMessage(message) {
  const list = messagesInReach();
  if (list.length) openMessage(list[(list.indexOf(message) + 1) % list.length]);
}

/* ---- actions without a menu ---- */

function touchLink(a, b) {
  const {run, s} = state;
  const [node, to] = [a, b].sort((x, y) => x - y);
  return touch({is: run.cutsAt(run.timeAt(s)).has(`${node} ${to}`) ? 'reconnect' : 'cut', node, to});
}
const nextValue = () => $('value').value.trim() || String.fromCharCode(97 + (state.letters % 26));
function valueGiven() {
  state.letters++;
  $('value').value = '';
}
/* Proposes at the leader of the highest term, or else at the first node that is up. */
function propose() {
  const {nodes} = state.run.standingAt(state.s);
  const is = takenBy(state.run.setup.protocol);
  const up = state.run.members.filter(i => nodes[i]?.up && !nodes[i].paused);
  const leaders = up
    .filter(i => /leader|primary|head/.test(nodes[i].fields.role))
    .sort((a, b) => nodes[b].fields.term - nodes[a].fields.term);
  const node = (is === 'propose' && leaders[0]) || up[0];
  if (!node) return say('No node is up.');
  return choose(is === 'propose' ? {is, node, value: nextValue()} : {is, node});
}

function addNode() {
  if (changes(state.run.setup)) return touch({is: 'add', node: state.run.standingAt(state.s).nodes.length});
}

/* ---- keys ---- */

function playOrPause() {
  state.goal = null;
  if (stopped()) goOn();
  else play(!state.playing);
}
/* The keys that select a node. With more than nine nodes, a number has two digits. */
const present = () => state.run.standingAt(state.s).nodes.length - 1;
const numbers = () => (present() > 9 ? `01–${present()}` : `1–${present()}`);
let typed = '';
/* The node whose number this digit completes, or 0. */
function nodeOf(key) {
  typed = /^\d$/.test(key) ? typed + key : '';
  if (present() > 9 && typed.length === 1) {
    say(`Node ${typed}…: type the second digit.`);
    return 0;
  }
  const node = +typed;
  if (typed.length > 1) say('');
  typed = '';
  return node <= present() ? node : 0;
}
const KEYS = {
  k: playOrPause,
  ' ': playOrPause,
  ArrowRight: () => step(1),
  ArrowLeft: () => step(-1),
  Home: () => go(0),
  m: () => nextMessage(null),
  c: () => nextClient(),
  a: addNode,
  p: propose,
};
function pressKey(event) {
  const {key, target} = event;
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (state.menu) {
    if (!pressInMenu(key, nodeOf(key))) return;
  } else if (/INPUT|SELECT|TEXTAREA/.test(target.tagName) && target.type !== 'range') {
    if (key === 'Escape') target.blur();
    return;
  } else if (/^\d$/.test(key)) {
    const node = nodeOf(key);
    if (node) openNode(node);
  } else if (KEYS[key] && !(key === ' ' && target.tagName === 'BUTTON')) KEYS[key]();
  else return;
  event.preventDefault();
}
function pressInMenu(key, number) {
  const {box, node, message, client} = state.menu;
  const items = [...box.querySelectorAll('button')];
  const at = items.indexOf(document.activeElement);
  const item = items.find(one => one.dataset.key === key);
  if (item) item.click();
  else if (key === 'Escape') shutMenu(true);
  else if (key === 'm' && message) nextMessage(message);
  else if (key === 'c' && client) nextClient();
  else if (key === 'ArrowDown') items[(at + 1) % items.length].focus();
  else if (key === 'ArrowUp') items[(at + items.length - 1) % items.length].focus();
  else if (node && number && number !== node) touchLink(node, number);
  else return false;
  return true;
}

/* ---- buttons ---- */

async function copy(text, button) {
  const label = button.textContent;
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    /* a legacy fallback, for pages without clipboard permission */
    const area = html('textarea', {}, text);
    document.body.append(area);
    area.select();
    document.execCommand('copy');
    area.remove();
  }
  button.textContent = 'copied';
  setTimeout(() => {
    button.textContent = label;
  }, 1200);
}
async function pythonNow() {
  const {run, s} = state;
  return pythonScript(run, run.timeAt(s), await hashNow());
}

function listen() {
  const on = (id, event, act) => $(id).addEventListener(event, act);
  const anew = async () => {
    state.challenge = null;
    const options = {...state.run.setup.options, nodes: $('count').value, seed: $('seed').value, bug: ''};
    await start({protocol: $('protocol').value, options});
    play(true);
  };
  for (const id of ['protocol', 'count', 'seed']) on(id, 'change', anew);
  on('bug', 'change', () => again({bug: $('bug').value, ...needs($('bug').value)}));
  on('challenge', 'change', async () => {
    await chooseChallenge($('challenge').value);
    play(true);
  });
  on('anew', 'click', async () => {
    await start(state.run.setup);
    play(true);
  });
  on('python', 'click', async event => copy(await pythonNow(), event.target));
  on('link', 'click', event => copy(location.href.split('#')[0] + state.address, event.target));
  on('play', 'click', playOrPause);
  on('back', 'click', () => step(-1));
  on('next', 'click', () => step(1));
  on('first', 'click', () => go(0));
  on('speed', 'input', () => {
    state.speed = 2 ** $('speed').value;
    $('pace').textContent = `${+state.speed.toFixed(2)}×`;
  });
  on('propose', 'click', propose);
  on('add', 'click', addNode);
  on('value', 'keydown', event => {
    if (event.key === 'Enter') propose();
  });
  on('stage', 'pointermove', reachFor);
  on('stage', 'pointerleave', () => {
    stage.near = null;
  });
  on('stage', 'pointerdown', event => {
    if (state.menu && !state.menu.box.contains(event.target)) shutMenu(true);
  });
  on('time', 'click', event => go(Math.min($('time').timeOf(event.offsetY), state.run.seen)));
  on('runs', 'pointerdown', event => {
    $('runs').setPointerCapture(event.pointerId);
    returnTo(...$('runs').find(event.offsetX, event.offsetY));
  });
  on('runs', 'pointermove', event => {
    if (event.buttons) go($('runs').find(event.offsetX, 0)[1]);
  });
  for (const one of document.querySelectorAll('select, #speed'))
    one.addEventListener('change', () => one.blur()); /* keys control the run again */
  addEventListener('keydown', pressKey);
  new ResizeObserver(() => {
    layOutStage();
    state.shown = '';
    draw();
  }).observe($('stage'));
  addEventListener('hashchange', () => startFrom(location.hash));
}
