/* The menus of nodes, clients and messages: what they hold, and what the user can do to them. */
'use strict';

/* actions: [key, text, touch]. beside: the point that the menu should not cover. */
function openMenu(title, actions, beside, more) {
  const played = state.playing || state.menu?.played;
  const from = state.menu?.from || document.activeElement;
  shutMenu();
  play(false); /* until the user has chosen */
  const items = actions
    .filter(Boolean)
    .map(([key, text, given]) =>
      html('button', {role: 'menuitem', 'data-key': key, onclick: () => choose(given)}, html('kbd', {}, key), text),
    );
  const list = html('div', {role: 'menu', 'aria-label': title}, items, more.hint && html('small', {}, more.hint));
  const shut = html('button', {class: 'shut', 'aria-label': 'close', onclick: () => shutMenu(true)}, '×');
  const box = html('div', {class: 'menu'}, html('b', {}, title), list, shut);
  $('stage').append(box);
  state.menu = {box, played, from, beside, ...more};
  placeMenu();
  items[0].focus({preventScroll: true});
}
function placeMenu() {
  const {box, beside} = state.menu;
  const {offsetWidth: wide, offsetHeight: high} = box;
  const far = stage.radius + 8;
  const left = beside.x + far + wide < stage.width ? beside.x + far : beside.x - far - wide;
  box.style.left = `${Math.max(0, Math.min(stage.width - wide, left))}px`;
  box.style.top = `${Math.max(0, Math.min(stage.height - high, beside.y - 20))}px`;
}
/* fields: [name, value] */
function showFields(fields) {
  const pairs = fields.map(([name, value]) => [html('dt', {}, name.replaceAll('_', ' ')), html('dd', {}, value)]);
  state.menu.box.append(html('dl', {class: 'fields'}, pairs));
  placeMenu();
}
/* The fields that a node keeps about another, such as n2.match, share a line. */
function fieldsOf(replica) {
  const lines = new Map();
  for (const [name, value] of Object.entries(replica)) {
    const [, peer, what] = /^(n\d+)\.(.*)/.exec(name) || [];
    if (peer) lines.set(peer, [lines.get(peer), `${what.replaceAll('_', ' ')} ${value}`].filter(Boolean).join(', '));
    else if (value !== '') lines.set(name, value);
  }
  return [...lines];
}
async function showNode(node) {
  const {menu, run} = state;
  const t = timeShown();
  const waiting = waitingOf(standingShown().nodes[node], t);
  const replicas = await simulator('fields', {run: run.number, t, node});
  const timeout = waiting ? [[waiting.timeout, `${((waiting.due - t) / 1e6).toFixed(1)} ms`]] : [];
  if (state.menu === menu && replicas.length) showFields([...timeout, ...replicas.flatMap(fieldsOf)]);
}
function choose(given) {
  if (['propose', 'write', 'ask'].includes(given.is)) valueGiven();
  return touch(given);
}
function shutMenu(resume) {
  if (!state.menu) return;
  const {box, played, from} = state.menu;
  state.menu = null;
  box.remove();
  if (!resume) return;
  play(played);
  if (from?.isConnected) from.focus({preventScroll: true});
}

function openNode(node) {
  const {run, s} = state;
  const {up, paused, life} = standingShown().nodes[node];
  const off = run.cutsAt(run.timeAt(s)).has(`${node} any`);
  const takes = isSharded(run.setup) ? '' : faceOf(run.setup).takes;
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
      ...(changesMembers(run.setup) && up
        ? [
            life === 'guest' && ['v', 'give it a vote', {is: 'promote', node}],
            ['x', 'remove it for good', {is: 'remove', node}],
          ]
        : []),
    ],
    stage.places[node],
    {node, hint: members > 1 && [html('kbd', {}, numbers()), 'its link to that node']},
  );
  showNode(node);
}
function openClient(id) {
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
    stage.places[id],
    {client: id},
  );
}
/* Opens the first client's menu, or the second client's if the first is open. */
const nextClient = () => {
  if (hasClients(state.run.setup)) openClient(CLIENTS[state.menu?.client === CLIENTS[0] ? 1 : 0]);
};
function openMessage(message) {
  const {s} = state;
  const about = {node: message.from, to: message.to, message: message.name};
  if (s >= arrivesAt(message)) return;
  const [x, y] = pointOf(message, s);
  openMenu(
    `${message.says}, ${nameOf(message.from)} to ${nameOf(message.to)}`,
    [
      ['l', 'lose it', {is: 'lose', ...about}],
      ['d', '20 ms late', {is: 'delay', ...about, by: 20}],
      ['x', '200 ms late', {is: 'delay', ...about, by: 200}],
    ],
    {x, y},
    {message},
  );
  const [, ...fields] = message.all.split(/, (?=[a-z_]+ )/);
  showFields(fields.map(field => field.split(/ (?:of )?(.*)/s)));
  stage.near = message;
  drawMessages();
}
function nextMessage(message) {
  const list = messagesInReach();
  if (list.length) openMessage(list[(list.indexOf(message) + 1) % list.length]);
}
