/* Nodes and clients on the stage: role, state and running timeout. Each term has its own colour. */
'use strict';

const shadeOf = term => (term ? `term${(parseInt(term, 10) - 1) % 8 + 1}` : '');
const shortened = (text, most) => ([...text].length > most ? `${[...text].slice(0, most - 1).join('')}…` : text);

function drawNodes() {
  const {members} = state.run;
  const standing = standingShown();
  if (members.length !== stage.nodes) {
    clearStage();
    layOutStage(); /* nodes have joined */
  } else if (sidesShown(members).join('|') !== stage.sides.join('|')) moveSides();
  const clients = drawnClients.filter(id => stage.places[id]);
  const labels = [
    ...members.map(id => drawNode(id, standing.nodes[id])),
    ...clients.map(drawClient),
  ].sort((a, b) => b.urgent - a.urgent);
  const bodies = [...members, ...clients].map(id => {
    const {x, y} = stage.places[id];
    const [wide, high] = id < CLIENTS[0] ? [stage.radius + 2, stage.radius + 2] : [20, 16];
    return {left: x - wide, top: y - high, right: x + wide, bottom: y + high};
  });
  placeLabels(labels, bodies);
  for (const label of labels) drawLabel($(`about${label.id}`), label);
  stage.taken = [...bodies, ...labels.map(label => label.box).filter(Boolean)];
}

/* The button of a node or client. Its label follows it in the document. */
function buttonOf(id, open) {
  const name = nameOf(id);
  if ($(name)) return $(name);
  const button = html('button', {id: name, onclick: () => open(id)}, html('b', {}, name));
  if (id < CLIENTS[0]) {
    const ring = svg('circle', {cx: 50, cy: 50, r: 46, pathLength: 1});
    button.append(html('i', {}), svg('svg', {class: 'ring', viewBox: '0 0 100 100', 'aria-hidden': 'true'}, ring));
    button.addEventListener('pointerdown', event => dragFrom(id, event));
  }
  $('nodes').append(button, html('div', {id: `about${id}`, class: 'about', 'aria-hidden': 'true'}));
  return button;
}

/* The lines beside a node: its role, then its state. With shards, one line for each replica. */
function linesOf(node) {
  const {up, paused, replicas, life, raised} = node;
  if (!up) return [{text: raised ? 'raised an error' : 'down', bold: true, look: 'bad'}];
  const own = replicas.flatMap(({shard, role, facts, leads}) =>
    shard ? {text: `shard ${shard}: ${role}`, bold: leads} : [{text: role, bold: true}, ...facts.map(text => ({text}))],
  );
  for (const [name, value] of ownFields(node)) if (changesOf(node).has(name)) own.push({text: `${name} = ${value}`, look: 'changed'});
  if (life === 'guest') own.splice(1, 0, {text: 'may not vote'});
  if (!own.length) own.push({text: 'no shard'});
  return paused ? [{text: 'paused', bold: true, look: 'bad'}, ...own] : own;
}

/* Returns its label. */
function drawNode(id, node) {
  const button = buttonOf(id, openNode);
  const place = stage.places[id];
  button.hidden = !node;
  if (!node) return {id, place, lines: [], urgent: false}; /* it joins later */
  const lines = linesOf(node);
  const words = lines.map(line => line.text).join(', ');
  const life = node.up ? node.life : 'down';
  const [{term, shard, apart} = {}] = node.replicas;
  const looks = ['node', life, node.paused && 'still', apart && 'apart', node.up && !shard && !apart && shadeOf(term)].filter(
    Boolean,
  );
  const writes = node.up && node.writes.length > 0 && stage.radius > 25;
  if (changed(button, [looks, place, words, writes])) {
    button.className = looks.join(' ');
    button.style.transform = `translate(${place.x}px, ${place.y}px)`;
    button.querySelector('i').textContent = writes ? 'writes' : '';
    button.setAttribute('aria-label', (button.title = `n${id}: ${words}`));
  }
  for (const line of lines) line.text = shortened(line.text, stage.narrow ? 22 : 30);
  return {id, place, lines, most: stage.crowd ? 2 : 6, urgent: life !== 'up'};
}

const requestsOf = id => (standingShown().clients[id] || []).slice(-3);

/* A client's label has its last requests and their replies, the latest first. */
function drawClient(id) {
  const button = buttonOf(id, openClient);
  const place = stage.places[id];
  const words = requestsOf(id).map(({asks, told}) => (told ? `${asks}: ${told}` : `${asks} …`));
  if (changed(button, [place, words])) {
    button.className = 'client';
    button.style.transform = `translate(${place.x}px, ${place.y}px)`;
    button.setAttribute('aria-label', `client ${nameOf(id)}${words.length ? `: ${words.join('; ')}` : ''}`);
  }
  const lines = words.reverse().map((text, i) => ({text: shortened(text, stage.narrow ? 18 : 26), look: i ? 'old' : ''}));
  return {id, place, lines: lines.slice(0, stage.narrow ? 1 : 3), most: 3, urgent: false};
}

/* The replica of a node whose timeout ends first. */
const waitingOf = (node, t) =>
  node?.up ? node.replicas.filter(one => one.due > t).sort((a, b) => a.due - b.due)[0] : undefined;

/* A ring shrinks while the node's timeout runs. */
function drawRings() {
  const {nodes} = standingShown();
  const t = timeShown();
  for (const id of state.run.members) {
    const waiting = waitingOf(nodes[id], t);
    const left = waiting ? (waiting.due - t) / (waiting.due - waiting.since) : 0;
    $(`n${id}`)
      ?.querySelector('circle')
      .setAttribute('stroke-dasharray', `${left.toFixed(3)} 1`);
  }
}
