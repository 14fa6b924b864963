/* The controls at the bottom, and the pointer on the stage and the diagram. */
'use strict';

function touchLink(a, b) {
  const [node, to] = [a, b].sort((x, y) => x - y);
  return touch({is: standingShown().cuts.has(linkName(a, b)) ? 'reconnect' : 'cut', node, to});
}

const nextLetter = () => String.fromCharCode(97 + (state.letters % 26));
/* The encoder repairs half a character, which a full field may end with. */
const typedValue = () => new TextDecoder().decode(new TextEncoder().encode($('value').value.trim()));
const nextValue = () => typedValue() || nextLetter();
function runningNodes() {
  const {nodes} = standingShown();
  return state.run.members.filter(i => nodes[i]?.up && !nodes[i].paused);
}
const transactionAt = node => ({is: runningNodes().length < present() ? 'begin' : 'transact', node});
/* A transaction of the running nodes, in which that one votes no. Another node coordinates it, if there is one. */
function transactionRefusedBy(refuser) {
  const parts = runningNodes().map(node => [node, node === refuser ? NO : YES, '']);
  return {is: 'transact', node: runningNodes().find(node => node !== refuser) ?? refuser, value: JSON.stringify(parts)};
}
/* Proposes at the leader of the highest term, or else at the first node that is up. */
function propose() {
  const {nodes} = standingShown();
  const is = takenBy(state.run.setup);
  if (!is) return say('These nodes take no requests. Click a node to crash it.');
  if (is === 'write') return write();
  const up = runningNodes();
  const leaders = up.filter(i => nodes[i].life === 'leads').sort((a, b) => nodes[b].fields.term - nodes[a].fields.term);
  const node = (is === 'propose' && leaders[0]) || up[0];
  if (!node) return say('No node is up.');
  if (is === 'transact') return choose(transactionAt(node));
  return choose(is === 'propose' ? {is, node, value: nextValue()} : {is, node});
}
/* The clients take turns. With shards each write has another key, so that all shards get some. */
function write() {
  const node = 1 + (state.letters % CLIENTS.length);
  if (!isSharded(state.run.setup)) return choose({is: 'write', node, value: nextValue()});
  const PUT = 2;
  return choose({is: 'ask', node, value: JSON.stringify([PUT, 'put', nextLetter(), typedValue() || '1', null, ''])});
}

function mayAdd() {
  const {run} = state;
  const added = Math.max(present() - run.nodes, run.doneAt(timeShown()).filter(x => x.is === 'add').length);
  return changesMembers(run.setup) && added < Math.min(run.setup.options.spares, NODES_MAX - run.nodes);
}
function addNode() {
  if (mayAdd()) touch({is: 'add', node: present() + 1});
}

function drawControls() {
  const {setup} = state.run;
  const takes = takenBy(setup);
  const whole = !standingShown().cuts.size;
  if (!changed($('propose'), [takes, whole, changesMembers(setup), mayAdd()])) return;
  keepingFocus(() => {
    $('heal').hidden = whole;
    $('value').hidden = takes !== 'propose' && takes !== 'write';
    Object.assign($('propose'), {hidden: !takes, textContent: LABELS[takes] ?? ''});
    Object.assign($('add'), {hidden: !changesMembers(setup), disabled: !mayAdd()});
  });
}

function listenToControls() {
  on('play', 'click', playOrPause);
  on('back', 'click', () => step(-1));
  on('next', 'click', () => step(1));
  on('first', 'click', () => go(0));
  on('speed', 'input', () => {
    state.speed = 2 ** $('speed').value;
    $('pace').textContent = `${+state.speed.toFixed(2)}×`;
  });
  on('propose', 'click', propose);
  on('split', 'click', split);
  on('heal', 'click', heal);
  on('add', 'click', addNode);
  on('value', 'keydown', event => {
    if (event.key === 'Enter') propose();
  });
  on('stage', 'pointermove', reachFor);
  on('stage', 'pointerleave', () => {
    stage.near = null;
  });
  on('stage', 'pointerdown', event => {
    shutMenu(true);
    if (!event.button && !event.target.closest('button')) followPointer(event, way => way, divideAlong);
  });
  on('time', 'click', event => go(Math.min($('time').timeOf(event.offsetY), state.run.seen)));
  listenToTimeline();
}
/* A click goes to a run, and a drag along it. A finger that moves up or down scrolls the page instead. */
function listenToTimeline() {
  const FAR = 8; /* pixels */
  let pressed = null; /* where, until the pointer has moved */
  const choose = () => {
    if (pressed) returnTo(...$('runs').find(pressed.x, pressed.y));
    pressed = null;
  };
  on('runs', 'pointerdown', event => {
    $('runs').setPointerCapture(event.pointerId);
    pressed = {x: event.offsetX, y: event.offsetY};
  });
  on('runs', 'pointermove', event => {
    if (!event.buttons || Math.abs(event.offsetX - pressed?.x) < FAR) return;
    choose();
    go($('runs').find(event.offsetX, 0)[1]);
  });
  on('runs', 'pointerup', choose);
}
