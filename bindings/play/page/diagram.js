/* The message diagram; time runs downwards. It is the scene (drawing.js), scaled to a run's depth (run.js). */
'use strict';

const SECOND = 84; /* pixels */
const HEAD = 26; /* for the nodes' names */
const LEFT = 88; /* for the times */
const ROW = 16;
/* Touches that no node event describes. */
const UNSPOKEN = ['cut', 'reconnect', 'partition', 'heal', 'lose', 'delay', 'promote', 'remove', 'plan', 'hold', 'release'];

const clockOf = t => inMs(t).slice(0, -3);

function drawDiagram() {
  const {canvas, pen, width, height} = canvasOf('time');
  const {run, s} = state;
  const seen = Math.max(run.seen, s);
  const crowd = run.present.length >= CROWD;
  const top = Math.max(0, run.depthAt(s) - ((height - HEAD) * 0.8) / SECOND);
  /* Labels beside the outer lifelines cover no arrow, so a wide diagram leaves room there. */
  const spare = Math.max(0, Math.min(110, (width - LEFT - 110 * run.present.length) / 2));
  const gap = (width - LEFT - 2 * spare - (crowd || stage.narrow ? 46 : 90)) / Math.max(1, run.present.length - 1);
  const x = node => LEFT + 26 + spare + run.present.indexOf(node) * gap;
  const y = at => HEAD + 8 + (run.depthAt(at) - top) * SECOND;
  const [from, to] = [Math.max(0, top - 0.5), top + height / SECOND].map(depth => Math.min(seen, run.shownAtDepth(depth)));
  const shown = {run, y, from, to};
  const drawing = new Drawing({x, left: LEFT, right: width, top: HEAD, size: 14, rows: 3});
  addTouches(drawing, shown);
  addScene(drawing, shown, run.bad && seen >= run.end - 1e-6 ? run.bad : null);
  pen.fillStyle = colorOf('fg');
  pen.fillRect(0, y(s) + 11, width, 1.5);
  for (const shape of drawing.shapes) paint(pen, shape);
  if (seen > s) {
    /* the future is pale */
    Object.assign(pen, {fillStyle: colorOf('bg'), globalAlpha: 0.6}).fillRect(0, y(s) + 13, width, height);
    pen.globalAlpha = 1;
  }
  pen.fillStyle = colorOf('bg');
  pen.fillRect(0, 0, width, HEAD);
  run.present.forEach((id, i) => {
    const text = crowd && id < CLIENTS[0] ? String(id) : nameOf(id);
    paint(pen, {kind: 'own', x: x(id) - widthOf(text, true) / 2, y: crowd ? 6 + 13 * (i % 2) : 13, text, bold: true});
  });
  pen.fillStyle = colorOf('line');
  pen.fillRect(0, HEAD - 2, width, 1);
  canvas.timeOf = at => run.shownAtDepth(top + (at - HEAD - 8) / SECOND);
}

/* The events of moment i that describe what nodes do. */
function deedsOf(run, i) {
  const deeds = [];
  for (let number = Math.max(run.first, run.moments[i - 1]?.end ?? 0); number < run.moments[i].end; number++) {
    const e = run.eventAt(number);
    if (!['does', 'crashes', 'starts'].includes(e.part) || e.kind === 'fault' || e.quiet) continue;
    if (!e.node || !isDrawn(e.node)) continue;
    if (e.kind === 'propose' && takenBy(run.setup) !== 'propose') continue; /* its next event says more */
    const isGiven = touch => touch.is === 'propose' && touch.t === e.t && touch.node === e.node;
    const given = e.kind === 'propose' && run.touches.find(isGiven)?.value;
    deeds.push(given ? {...e, says: `receives “${given}”`} : {...e, says: e.caption || e.says});
  }
  return deeds;
}

/* explained: the two events that contradict each other, if they are to be marked. */
function addScene(drawing, {run, y, from, to}, explained) {
  const begun = run.standingAt(from);
  const lifeOf = id => (id < CLIENTS[0] ? begun.nodes[id]?.life : begun.clients[id]?.at(-1).life || 'up');
  const lives = new Map(run.present.map(id => [id, [[y(from), lifeOf(id)]]])); /* undefined: the node joins later */
  const events = [];
  const show = (e, at, more) => events.push({...e, y: y(at), clock: clockOf(e.t), ...more});
  const first = run.momentAt(from);
  for (let i = first; i < run.moments.length && run.moments[i].s <= to; i++) {
    const {s, end} = run.moments[i];
    for (const e of deedsOf(run, i)) show(e, s);
    for (let number = i > first ? run.moments[i - 1].end : end; number < end; number++) {
      const {node, life} = run.eventAt(number);
      if (life) lives.get(node)?.push([y(s), life]);
    }
  }
  for (const [id, changes] of lives) drawing.lifeline(id, changes, y(to));
  const seen = [];
  for (const message of run.messagesBefore(to)) {
    if (leftAt(message) < from - 10) break;
    if (arrivesAt(message) >= from) seen.push(message);
    const arrow = {from: {node: message.from, y: y(leftAt(message))}, faint: !message.fresh, hue: message.hue};
    const says = message.lost ? `${message.says}: ${message.lost}` : message.says;
    if (arrivesAt(message) > to) drawing.underWay({...arrow, to: message.to, way: wayOf(message, to), y: y(to)});
    else if (arrivesAt(message) >= from) show(run.eventAt(message.got), arrivesAt(message), {...arrow, says});
  }
  drawTypes(seen);
  [explained?.against, explained?.event].forEach((point, i) => {
    const e = point && run.eventAt(point.number);
    if (lives.has(e?.node)) show(e, run.shownOf(point.number), {part: '', sign: String(i + 1)});
  });
  drawing.steps(stepsOf(events.sort((a, b) => a.number - b.number)));
}

/* The legend of the messages in the diagram. */
function drawTypes(messages) {
  const types = [...new Map(messages.map(({type, hue}) => [type, hue]))].sort();
  const marks = messages.some(one => one.lost) ? ['lost'] : [];
  if (changed($('types'), [types, marks])) $('types').replaceChildren(...legendOf(types, new Set(marks)));
}

/* Draws the user's touches, with a label if no node event describes them. */
function addTouches(drawing, {run, y, from, to}) {
  for (const touch of run.touches) {
    const at = run.shownAt(touch.t);
    if (touch.refused || touch.t > run.t || at < from || at > to) continue;
    drawing.points.push({kind: 'touch', x: 6, y: y(at), r: 5});
    const places = [0, 1, 2, 3].map(rows => [16, y(at) + rows * ROW]);
    if (UNSPOKEN.includes(touch.is) && y(at) > HEAD)
      phrasesOf(saysTouch(touch)).some(text => drawing.write(text, 'touch says', true, places));
  }
}

/* The latest events as text, for screen readers. */
function drawStory() {
  const {run, s} = state;
  const lines = [];
  const MOST = 12;
  for (let i = run.momentAt(s); i >= 0 && lines.length < MOST; i--) {
    if (!run.moments[i].tells) continue;
    const words = stepsOf(deedsOf(run, i)).map(({node, does}) => `${nameOf(node)} ${does.join(', ')}`);
    if (words.length) lines.unshift(`${clockOf(run.moments[i].t)} ms: ${words.join('; ')}`);
  }
  if (changed($('story'), lines)) $('story').replaceChildren(...lines.map(line => html('li', {}, line)));
}
