/* The stage: nodes, the links between them, and the messages under way. */
'use strict';

const IN_A_ROW = ['chain-replication'];
const CROWD = 10; /* from this count on, nodes are smaller and have less text */
/* places: positions of nodes and clients by id. dots: the messages' elements. taken: areas of nodes and their
 * labels. */
const stage = {width: 0, height: 0, places: {}, dots: new Map(), taken: [], near: null, moved: 0};

function layOutStage() {
  forgetLooks();
  const {width, height} = $('stage').getBoundingClientRect();
  const {members, setup} = state.run;
  const nodes = members.length;
  Object.assign(stage, {width, height, places: {}, nodes, crowd: nodes >= CROWD});
  for (const layer of [$('wires'), $('messages')]) layer.setAttribute('viewBox', `0 0 ${width} ${height}`);
  if (STORES.includes(setup.protocol)) {
    stage.places[CLIENTS[0]] = {x: 26, y: 22, side: 'asked'};
    stage.places[CLIENTS[1]] = {x: width - 26, y: 22, side: 'asked right'};
  }
  if (stage.crowd) return layOutCrowd(members);
  if (IN_A_ROW.includes(setup.protocol)) {
    members.forEach((id, i) => {
      stage.places[id] = {x: 80 + (width - 160) * (nodes > 1 ? i / (nodes - 1) : 0.5), y: height / 2 - 20, side: 'below'};
    });
    return;
  }
  /* A circle, as wide as possible. The nodes' logs are outside it. */
  const TOP = 94;
  const BOTTOM = 118;
  const many = nodes > 6;
  const radius = Math.min(width / 2 - (many ? 170 : 100), 310);
  const turns = allNodes(nodes).map(i => ((i - 1) / nodes) * 2 * Math.PI - Math.PI / 2);
  const highest = Math.min(...turns.map(Math.sin));
  const lowest = Math.max(...turns.map(Math.sin));
  turns.forEach((turn, i) => {
    const sine = Math.sin(turn);
    const side = sine < -0.6 ? 'above' : !many || sine > 0.6 ? 'below' : Math.cos(turn) < 0 ? 'left' : 'right';
    const down = lowest > highest ? (sine - highest) / (lowest - highest) : 0.5;
    stage.places[members[i]] = {x: width / 2 + radius * Math.cos(turn), y: TOP + (height - TOP - BOTTOM) * down, side};
  });
}

/* On an oval, clockwise from the top, at equal distances. */
function layOutCrowd(members) {
  const {width, height} = stage;
  const STEPS = 720;
  const MARGIN = 62; /* for the nodes' labels */
  const points = Array.from({length: STEPS + 1}, (_, i) => {
    const turn = (i / STEPS) * 2 * Math.PI;
    return {sine: Math.sin(turn), down: -Math.cos(turn)};
  }).map(({sine, down}) => ({
    x: width / 2 + (width / 2 - 100) * sine,
    y: height / 2 + (height / 2 - MARGIN) * down,
    side: down < -0.8 ? 'above' : down > 0.8 ? 'below' : sine < 0 ? 'left' : 'right',
  }));
  const way = [0];
  for (let i = 1; i <= STEPS; i++)
    way.push(way[i - 1] + Math.hypot(points[i].x - points[i - 1].x, points[i].y - points[i - 1].y));
  members.forEach((id, i) => {
    stage.places[id] = points[firstOf(way, far => far >= (way[STEPS] * i) / members.length)];
  });
}

function clearStage() {
  $('nodes').replaceChildren();
  clearMessages();
}
function clearMessages() {
  for (const dot of stage.dots.values()) dot.remove();
  stage.dots.clear();
  stage.near = null;
}

/* ---- nodes ---- */

function drawNodes() {
  const standing = state.run.standingAt(state.s);
  if (state.run.members.length !== stage.nodes) {
    clearStage();
    layOutStage(); /* nodes have joined */
  }
  for (const id of state.run.members) drawNode(id, standing.nodes[id]);
  for (const id of CLIENTS) if (stage.places[id]) drawClient(id, standing.clients[id] || []);
  const {left, top} = $('stage').getBoundingClientRect();
  stage.taken = [...$('nodes').querySelectorAll('.node, .client, .about > *')]
    .map(one => one.getBoundingClientRect())
    .filter(box => box.width)
    .map(box => ({left: box.left - left, top: box.top - top, right: box.right - left, bottom: box.bottom - top}));
}
const BESIDE = {
  above: [0, -1, -50, -100],
  below: [0, 1, -50, 0],
  left: [-1, 0, -100, -50],
  right: [1, 0, 0, -50],
}; /* radii, radii, %, % */
/* The button of a node or client, and the words beside it. */
function elementsOf(id, open) {
  const name = nameOf(id);
  if ($(name)) return [$(name), $(`about${id}`)];
  const button = html(
    'button',
    {
      id: name,
      onclick: () => {
        if (!button.dragged) open(id);
      },
    },
    html('b', {}, name),
    html('i', {}),
  );
  const text = html('div', {id: `about${id}`, class: 'about', 'aria-hidden': true});
  $('nodes').append(button, text);
  return [button, text];
}
function drawNode(i, node) {
  const isNew = !$(`n${i}`);
  const [button, text] = elementsOf(i, openNode);
  if (isNew) button.addEventListener('pointerdown', event => dragFrom(i, button, event));
  button.hidden = text.hidden = !node;
  if (!node) return; /* it joins later */
  const {x, y, side} = stage.places[i];
  const [dx, dy, left, up] = BESIDE[side];
  const about = aboutNode(node);
  const life = node.up ? node.life : 'down';
  const radius = stage.crowd ? 20 : 29;
  button.className = `node ${life}${node.paused ? ' still' : ''}${stage.crowd ? ' small' : ''}`;
  button.style.transform = `translate(${x - radius}px, ${y - radius}px)`;
  button.querySelector('i').textContent = node.up && node.writes && !stage.crowd ? 'writes' : '';
  text.style.transform = `translate(${x + dx * (radius + 4)}px, ${y + dy * (radius + 3)}px) translate(${left}%, ${up}%)`;

  const entries = node.log.filter(entry => !entry.decided || entry.value);
  const many = state.run.members.length > 6;
  const shown = stage.crowd ? 0 : many ? 3 : 5;
  const says = stage.crowd ? shortNode(node) : many ? about.replace(', ', '\n') : about;
  text.replaceChildren(html('span', {class: node.up ? '' : 'bad'}, says));
  if (shown && entries.length)
    text.append(
      html(
        'div',
        {class: 'log'},
        entries.length > shown && '… ',
        entries.slice(-shown).map(entry => drawEntry(entry, node)),
      ),
    );
  const log = entries.map(entry => entry.value || 'empty').join(', ');
  button.setAttribute('aria-label', `n${i}: ${about}${log && `; log: ${log}`}`);
  button.title = stage.crowd ? about : '';
}
/* Draws a client's last three requests and their replies. */
function drawClient(id, past) {
  const [button, text] = elementsOf(id, openClient);
  const {x, y, side} = stage.places[id];
  const right = side === 'asked right';
  const words = past.slice(-3).map(({asks, told}) => (told ? `${asks}: ${told}` : `${asks} …`));
  button.className = 'client';
  button.style.transform = `translate(${x - 22}px, ${y - 16}px)`;
  text.className = `about ${side}`;
  text.style.transform = `translate(${x + (right ? 22 : -22)}px, ${y + 18}px) translate(${right ? -100 : 0}%, 0)`;
  text.replaceChildren(...words.map(line => html('div', {}, line)));
  button.setAttribute('aria-label', `client c${id - CLIENTS[0] + 1}${words.length ? `: ${words.join('; ')}` : ''}`);
}
function shortNode({up, paused, fields}) {
  if (!up || paused) return up ? 'paused' : 'down';
  return (
    [fields.term && `term ${fields.term}`, fields.vote && `vote ${fields.vote.slice(1)}`].filter(Boolean).join('\n') ||
    fields.state
  );
}
function aboutNode({up, paused, fields}) {
  const role = !up ? 'down' : paused ? 'paused' : fields.role === 'up' ? '' : fields.role;
  const named = ['term', 'vote', 'promised', 'accepted'].map(name => fields[name] && `${name} ${fields[name]}`);
  return [role, ...named, fields.state].filter(Boolean).join(', ') || 'up';
}
function drawEntry(entry, node) {
  const value = entry.value || '–';
  const done = entry.decided || entry.index <= (+node.fields.commit || 0);
  const title = `entry ${entry.index}${entry.decided ? '' : `, term ${entry.term}`}: ${value}${done ? ', committed' : ''}`;
  return html(
    'span',
    {class: `term${entry.decided ? 0 : entry.term % 6}${done ? ' done' : ''}`, title},
    !entry.decided && html('b', {}, entry.term),
    (entry.brief || value).slice(0, state.run.nodes > 6 ? 4 : 6),
  );
}

/* ---- links ---- */

function drawLinks() {
  const {run, s} = state;
  const cuts = run.cutsAt(run.timeAt(s));
  const row = IN_A_ROW.includes(run.setup.protocol);
  const lines = [];
  const {nodes} = run.standingAt(s);
  const shown = [...cuts, nodes.length, run.setup.protocol, stage.width, stage.height].join();
  if (shown === stage.links) return; /* redrawing is slow with many nodes */
  stage.links = shown;
  $('wires').classList.toggle('crowd', stage.crowd);
  for (let a = 1; a < nodes.length; a++)
    for (let b = a + 1; b < nodes.length; b++) {
      const cut = cuts.has(`${a} ${b}`);
      const off = cuts.has(`${a} any`) || cuts.has(`${b} any`);
      const far = row && b > a + 1;
      if (far && !cut) continue;
      const from = stage.places[a];
      const to = stage.places[b];
      const [x, y] = far ? bow(a, b) : [(from.x + to.x) / 2, (from.y + to.y) / 2];
      const way = far ? `M${from.x} ${from.y}Q${x} ${y} ${to.x} ${to.y}` : `M${from.x} ${from.y}L${to.x} ${to.y}`;
      lines.push(
        svg(
          'g',
          {class: `wire${cut || off ? ' cut' : ''}`, onclick: () => touchLink(a, b)},
          svg(
            'path',
            {class: 'hit', d: way},
            svg('title', {}, `click to ${cut ? 'connect it again' : 'cut it'}: the link n${a}–n${b}`),
          ),
          svg('path', {d: way}),
          cut && svg('path', {class: 'cross', d: `M${x - 8} ${y - 8}l16 16m0-16l-16 16`}),
        ),
      );
    }
  $('wires')
    .querySelector('.wires')
    .replaceChildren(...lines);
}
/* Dragging from one node to another selects their link. */
function dragFrom(from, button, pressed) {
  const line = $('wires').querySelector('.drag');
  const box = $('stage').getBoundingClientRect();
  const NEAR = 46;
  const FAR = 10;
  button.dragged = false;
  const move = event => {
    button.dragged ||= Math.hypot(event.clientX - pressed.clientX, event.clientY - pressed.clientY) > FAR;
    const {x, y} = stage.places[from];
    if (button.dragged) line.setAttribute('d', `M${x} ${y}L${event.clientX - box.left} ${event.clientY - box.top}`);
  };
  const release = event => {
    removeEventListener('pointermove', move);
    removeEventListener('pointerup', release);
    line.setAttribute('d', '');
    if (!button.dragged) return;
    const x = event.clientX - box.left;
    const y = event.clientY - box.top;
    const to = state.run.members.find(id => id !== from && Math.hypot(stage.places[id].x - x, stage.places[id].y - y) < NEAR);
    if (to) touchLink(from, to);
    setTimeout(() => {
      button.dragged = false;
    }); /* after the click that follows */
  };
  addEventListener('pointermove', move);
  addEventListener('pointerup', release);
}

/* ---- messages ---- */

/* Bends a message's path, so that requests and replies pass on opposite sides of the link. */
function bow(from, to) {
  const a = stage.places[from];
  const b = stage.places[to];
  const dx = b.x - a.x;
  const dy = b.y - a.y;
  const length = Math.hypot(dx, dy) || 1;
  const nodes = Math.max(from, to) < CLIENTS[0];
  const by = nodes && IN_A_ROW.includes(state.run.setup.protocol) ? length * 0.32 : 16;
  return [(a.x + b.x) / 2 - (dy / length) * by, (a.y + b.y) / 2 + (dx / length) * by];
}
const leftAt = message => message.left.s;
const arrivesAt = message => message.arrived?.s ?? Infinity;
/* A message's progress, from 0 to 1. */
function wayOf(message, s) {
  const passed = s - leftAt(message);
  const takes = arrivesAt(message) - leftAt(message);
  const LOST_AT_ONCE = 0.05;
  if (takes === Infinity) return 1 - 1 / (1 + passed * 0.8);
  if (takes < LOST_AT_ONCE) return Math.min(0.3, passed * 0.6);
  return Math.max(0, Math.min(1, passed / takes));
}
function pointOf(message, s) {
  const a = stage.places[message.from];
  const b = stage.places[message.to];
  const [x, y] = bow(message.from, message.to);
  const f = 0.1 + 0.8 * wayOf(message, s);
  const g = 1 - f; /* from rim to rim */
  return [g * g * a.x + 2 * f * g * x + f * f * b.x, g * g * a.y + 2 * f * g * y + f * f * b.y];
}
const lostAt = message => (message.lost ? Math.max(arrivesAt(message), leftAt(message) + 0.5) : Infinity);
const goneAt = message => (message.lost ? lostAt(message) + 0.5 : arrivesAt(message)); /* a cross stays for a moment */
function messagesUnderWay() {
  const {run, s} = state;
  const list = [];
  const LONGEST = 60;
  for (const message of run.messagesBefore(s)) {
    if (leftAt(message) < s - LONGEST) break;
    const both = stage.places[message.from] && stage.places[message.to] && message.from !== message.to;
    if (s < goneAt(message) && both) list.unshift(message);
  }
  return list;
}
/* The messages that the user can still touch, fresh messages first. */
const messagesInReach = () =>
  messagesUnderWay()
    .filter(message => state.s < arrivesAt(message))
    .sort((a, b) => b.fresh - a.fresh);

function drawMessages() {
  const {s} = state;
  const now = messagesUnderWay();
  const here = new Set(now);
  const told = new Set();
  const many = state.run.members.length > 6;
  const taken = [...stage.taken];
  for (const [message, dot] of stage.dots) {
    if (here.has(message)) continue;
    dot.remove();
    stage.dots.delete(message);
    if (stage.near === message) stage.near = null;
  }
  for (const message of now.sort((a, b) => (b === stage.near) - (a === stage.near))) {
    const dot = stage.dots.get(message) || newDot(message);
    const [x, y] = pointOf(message, s);
    const lost = s >= lostAt(message);
    /* A broadcast gets one label. In a large cluster, so do equal messages from different senders. */
    const group = stage.crowd ? message.says : `${message.from} ${leftAt(message)} ${message.says}`;
    const near = message === stage.near;
    const says = lost || near || (message.fresh && !(many && told.has(group)));
    const words = lost ? message.lost : message.says;
    const box = says && placeFor(words, x, y, taken, dot);
    if (box) taken.push(box);
    if (box && !lost) told.add(group);
    dot.setAttribute('transform', `translate(${x.toFixed(1)} ${y.toFixed(1)})`);
    dot.setAttribute(
      'class',
      ['message', message.fresh && 'fresh', lost && 'lost', box && 'says', near && 'near'].filter(Boolean).join(' '),
    );
    if (!box) continue;
    const text = dot.lastChild;
    text.setAttribute('x', (box.left - x).toFixed(1));
    text.setAttribute('y', (box.top + 14 - y).toFixed(1));
    text.textContent = words;
  }
}
function newDot(message) {
  const dot = svg(
    'g',
    {onclick: () => openMessage(message)},
    svg('circle', {class: 'hit', r: 20}),
    svg('circle', {class: 'dot', r: (message.fresh ? 8 : 4) - stage.crowd * 2}),
    svg('path', {class: 'cross', d: 'M-8-8L8 8M8-8L-8 8'}),
    svg('text'),
  );
  stage.dots.set(message, dot);
  $('messages').append(dot);
  return dot;
}

/* Finds a free place for a label beside a point, preferably on the same side as before. */
function placeFor(words, x, y, taken, dot) {
  const wide = widthOf(words);
  const HIGH = 18;
  const GAP = 12;
  const sides = [
    [x + GAP, y - 9],
    [x - GAP - wide, y - 9],
    [x - wide / 2, y - GAP - HIGH],
    [x - wide / 2, y + GAP],
  ];
  for (const side of [dot.side || 0, 0, 1, 2, 3]) {
    const [left, top] = sides[side];
    const box = {left, top, right: left + wide, bottom: top + HIGH};
    const inside = left >= 0 && top >= 0 && box.right <= stage.width && box.bottom <= stage.height;
    if (!inside || !isFree(box, taken)) continue;
    dot.side = side;
    return box;
  }
  return null;
}

/* Selects the message nearest to the pointer, which then waits so that the user can click it. */
function reachFor(event) {
  const box = $('stage').getBoundingClientRect();
  const x = event.clientX - box.left;
  const y = event.clientY - box.top;
  let nearest = 30;
  stage.near = null;
  if (state.menu || event.target.closest('.node, .menu')) return;
  stage.moved = performance.now();
  for (const message of stage.dots.keys()) {
    const [mx, my] = pointOf(message, state.s);
    const far = Math.hypot(mx - x, my - y);
    if (far < nearest && !message.lost && state.s < arrivesAt(message)) [stage.near, nearest] = [message, far];
  }
  drawMessages();
}
const handReaches = now => stage.near && now - stage.moved < 1500 && state.s < arrivesAt(stage.near);
