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
  document.body.append(box);
  state.menu = {box, played, from, beside, ...more};
  placeMenu();
  items[0].focus({preventScroll: true});
}
/* The largest parts of a box that leave another box free. */
function partsAround(room, box) {
  if (isFree(room, [box])) return [room];
  return [{left: box.right}, {right: box.left}, {top: box.bottom}, {bottom: box.top}].map(edge => ({...room, ...edge}));
}
/* A menu leaves its point and the table of logs free. It takes the part of the window that shows the most of it, and
 * of those the nearest. */
function placeMenu() {
  const {box, beside} = state.menu;
  const {clientWidth: right, clientHeight: bottom} = document.documentElement;
  const corner = $('stage').getBoundingClientRect();
  const [x, y] = [corner.left + beside.x, corner.top + beside.y];
  const far = stage.radius + 8;
  Object.assign(box.style, {maxHeight: '', maxWidth: ''});
  const {width, height} = box.getBoundingClientRect();
  const placeIn = room => {
    const high = Math.min(height, room.bottom - room.top);
    const left = Math.max(room.left, Math.min(room.right - width, x - width / 2));
    const top = Math.max(room.top, Math.min(room.bottom - high, y - high / 2));
    const away = distance({x, y}, {x: left + width / 2, y: top + high / 2});
    return {room, left, top, away, shown: room.right - room.left < width ? 0 : high};
  };
  const [best] = partsAround({left: 0, top: 0, right, bottom}, {left: x - far, top: y - far, right: x + far, bottom: y + far})
    .flatMap(room => partsAround(room, $('table').getBoundingClientRect()))
    .map(placeIn)
    .sort((a, b) => b.shown - a.shown || a.away - b.away);
  Object.assign(box.style, {
    left: `${scrollX + best.left}px`,
    top: `${scrollY + best.top}px`,
    maxWidth: `${best.room.right - best.left}px`,
    maxHeight: `${best.room.bottom - best.top}px`,
  });
}
/* fields: [name, value]. peers: the same, in lines as wide as the menu. */
function showFields(fields, peers = []) {
  const line = ([name, value]) => [html('dt', {}, name), html('dd', {}, value)];
  const list = (pairs, look) => (pairs.length ? html('dl', {class: look}, pairs.map(line)) : '');
  state.menu.box.append(list(fields, 'fields'), list(peers, 'peers'));
  placeMenu();
}
/* The paper's name for a field of a node, a peer or a kind of message. */
const fieldName = (owner, name) => faceOf(state.run.setup).names[`${owner}.${name}`] || name.replaceAll('_', ' ');
const PEER_FIELD = /^(n\d+)\.(.*)/; /* what a node keeps about another, such as n2.match */
function fieldsOf(replica, node) {
  const isSpent = name => name === 'vote' && replica.vote === `n${node}` && replica.role === 'follower';
  return Object.entries(replica)
    .filter(([name, value]) => value !== '' && !PEER_FIELD.test(name))
    .map(([name, value]) => [fieldName('node', name), isSpent(name) ? 'no vote left' : value]);
}
/* A line for each peer. If the paper names some of its fields, the line has only those. */
function peersOf(replica) {
  const all = Object.entries(replica).flatMap(([name, value]) => {
    const [, peer, what] = PEER_FIELD.exec(name) || [];
    return peer ? {peer, what, value} : [];
  });
  const named = all.filter(({what}) => faceOf(state.run.setup).names[`peer.${what}`]);
  const lines = new Map();
  for (const {peer, what, value} of named.length ? named : all)
    lines.set(peer, [...(lines.get(peer) || []), `${fieldName('peer', what)} ${value}`]);
  return [...lines].map(([peer, parts]) => [replica.shard ? `${peer}, shard ${replica.shard}` : peer, parts.join(', ')]);
}
async function showNode(node) {
  const {menu} = state;
  await turn; /* a click may be replacing the run */
  const {run} = state;
  const t = timeShown();
  const waiting = waitingOf(standingShown().nodes[node], t);
  const replicas = (await simulator('fields', {run: run.number, t, node})).replicas.map(Object.fromEntries);
  const timeout = waiting ? [[waiting.timeout, `${((waiting.due - t) / 1e6).toFixed(1)} ms`]] : [];
  if (state.menu !== menu || !replicas.length) return;
  if (faceOf(run.setup).own) return showFields(Object.entries(replicas[0]));
  showFields([...timeout, ...replicas.flatMap(replica => fieldsOf(replica, node))], replicas.flatMap(peersOf));
}
/* A value that the cluster refuses returns to its field. */
function choose(given) {
  if (!['propose', 'write', 'ask'].includes(given.is)) return touch(given);
  let typed = $('value').value;
  state.letters++;
  $('value').value = '';
  return touch(given)
    .then(taken => taken && (typed = ''))
    .finally(() => ($('value').value ||= typed));
}
function shutMenu(resume) {
  if (!state.menu) return;
  const {box, played, from} = state.menu;
  state.menu = null;
  if (box.contains(document.activeElement)) from?.focus({preventScroll: true});
  box.remove();
  if (resume) play(played);
}

function openNode(node) {
  const {run} = state;
  const {up, paused, life} = standingShown().nodes[node];
  const off = present() > 1 && sidesShown().some(side => side.length === 1 && side[0] === node);
  const {own, keyed} = faceOf(run.setup);
  const takes = isSharded(run.setup) || (own && keyed) ? '' : faceOf(run.setup).takes;
  const members = present();
  openMenu(
    `n${node}`,
    [
      up && ['c', 'crash', {is: 'crash', node}],
      up && ['w', 'crash and wipe its disk', {is: 'wipe', node}],
      !up && ['r', 'restart', {is: 'restart', node}],
      up && (paused ? ['g', 'resume', {is: 'resume', node}] : ['s', 'pause', {is: 'pause', node}]),
      off ? ['o', 'connect it again', {is: 'reconnect', node}] : ['o', 'cut it off', {is: 'cut', node}],
      up && takes === 'transact' && ['b', LABELS.transact, transactionAt(node)],
      up && !paused && takes === 'transact' && ['n', 'vote no in a new transaction', transactionRefusedBy(node)],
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
  const node = id - CLIENTS[0] + 1;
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
      !faceOf(state.run.setup).keyed && ['s', 'read x at any node, perhaps stale', {is: 'read', node, value: 'stale'}],
    ],
    stage.places[id],
    {client: id},
  );
  showFields([], requestsOf(id).map(({asks, told}) => [asks, told || '…']));
}
/* Opens the menu of the next client. */
const nextClient = () => {
  if (hasClients(state.run.setup)) openClient(drawnClients.find(id => id > state.menu?.client) ?? drawnClients[0]);
};
function openMessage(message) {
  const {s} = state;
  const about = {node: message.from, to: message.to, message: message.name};
  if (s >= arrivesAt(message)) return;
  const [x, y] = pointOf(message, s);
  openMenu(
    `${message.says}, ${nameOf(message.from)} to ${nameOf(message.to)}`,
    [
      steers && ['v', 'deliver it now', {is: 'deliver', ...about}],
      ['l', 'lose it', {is: 'lose', ...about}],
      ['d', '20 ms late', {is: 'delay', ...about, by: 20}],
      ['x', '200 ms late', {is: 'delay', ...about, by: 200}],
    ],
    {x, y},
    {message},
  );
  const [kind, ...fields] = message.all.split(/, (?=[a-z_]+ )/);
  const pairs = fields.map(field => field.split(/ (?:of )?(.*)/s));
  showFields(faceOf(state.run.setup).own ? [['message', message.all]] : pairs.map(([name, value]) => [fieldName(kind, name), value]));
  stage.near = message;
  drawMessages();
}
function nextMessage(message) {
  const list = messagesInReach();
  if (list.length) openMessage(list[(list.indexOf(message) + 1) % list.length]);
}
