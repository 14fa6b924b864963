/* The diagram: who said what to whom, growing downwards. */
'use strict';

const SECOND = 84; /* pixels */
const HEAD = 26; /* for the nodes' names */
const LEFT = 88; /* for the times */
const ROW = 16;
const UNSPOKEN = ['cut', 'reconnect', 'lose', 'delay', 'promote', 'remove', 'plan']; /* touches that no node's words tell */

function drawDiagram() {
  const {canvas, pen, width, height} = canvasOf('time');
  const {run, s} = state;
  const seen = Math.max(run.seen, s);
  const crowd = run.present.length >= CROWD;
  const top = Math.max(0, s - ((height - HEAD) * 0.8) / SECOND);
  const d = {
    pen,
    width,
    height,
    run,
    seen,
    taken: [] /* where words stand */,
    from: top - 3,
    to: top + height / SECOND,
    x: node =>
      LEFT + 26 + (run.present.indexOf(node) * (width - LEFT - (crowd ? 46 : 90))) / Math.max(1, run.present.length - 1),
    y: at => HEAD + 8 + (at - top) * SECOND,
    write(text, x, y, color, bold, align = 'left') {
      pen.font = fontOf(bold);
      Object.assign(pen, {
        textAlign: align,
        lineJoin: 'round',
        strokeStyle: colorOf('bg'),
        lineWidth: 4,
        fillStyle: colorOf(color),
      });
      pen.strokeText(text, x, y);
      pen.fillText(text, x, y);
    },
  };
  pen.fillStyle = colorOf('fg');
  pen.fillRect(0, d.y(s) + 11, width, 1.5);
  drawLives(d);
  drawArrows(d);
  drawTouches(d);
  drawWords(d);
  drawMarks(d);
  if (seen > s) {
    /* what lies ahead is pale */
    Object.assign(pen, {fillStyle: colorOf('bg'), globalAlpha: 0.6}).fillRect(0, d.y(s) + 13, width, height);
    pen.globalAlpha = 1;
  }
  pen.fillStyle = colorOf('bg');
  pen.fillRect(0, 0, width, HEAD);
  run.present.forEach((id, i) =>
    d.write(crowd && id < CLIENTS[0] ? id : nameOf(id), d.x(id), crowd ? 11 + 13 * (i % 2) : 18, 'fg', true, 'center'),
  );
  pen.fillStyle = colorOf('line');
  pen.fillRect(0, HEAD - 2, width, 1);
  canvas.timeOf = y => top + (y - HEAD - 8) / SECOND;
}

/* A node's line: thick while it leads, dashed while it stands for election, dotted while it is down or may not vote. A
 * client's: thick while it waits for an answer. */
function drawLives({pen, run, x, y, from, to, seen, height}) {
  const COLORS = {up: 'line', asks: 'act', guest: 'line', stands: 'lead', leads: 'lead', down: 'bad'};
  const DASHES = {up: [], asks: [], guest: [2, 4], stands: [5, 3], leads: [], down: [1, 6]};
  const begun = run.standingAt(Math.max(0, from));
  const lives = {};
  const since = {};
  for (const id of run.present) {
    lives[id] =
      id < CLIENTS[0] ? begun.nodes[id]?.life : begun.clients[id]?.at(-1).life || 'up'; /* undefined: it joins later */
    since[id] = Math.max(0, from);
  }
  const draw = (n, until) => {
    if (!lives[n]) return;
    pen.setLineDash(DASHES[lives[n]]);
    Object.assign(pen, {strokeStyle: colorOf(COLORS[lives[n]]), lineWidth: ['leads', 'asks'].includes(lives[n]) ? 6 : 2});
    pen.beginPath();
    pen.moveTo(x(n), Math.max(HEAD, y(since[n])));
    pen.lineTo(x(n), Math.min(height, y(until)));
    pen.stroke();
  };
  for (let i = run.momentAt(Math.max(0, from)) + 1; i < run.moments.length && run.moments[i].s <= Math.min(seen, to); i++) {
    for (let number = run.moments[i - 1].end; number < run.moments[i].end; number++) {
      const {node, life} = run.eventAt(number);
      if (!life || !node || life === lives[node]) continue;
      draw(node, run.moments[i].s);
      since[node] = run.moments[i].s;
      lives[node] = life;
    }
  }
  for (const id of run.present) draw(id, Math.min(seen, to));
  pen.setLineDash([]);
}

function drawArrows({pen, run, x, y, from, to, seen}) {
  for (const message of run.messagesBefore(Math.min(seen, to))) {
    if (leftAt(message) < from - 8) break;
    const arrives = arrivesAt(message);
    const until = Math.min(arrives, seen);
    const way = wayOf(message, until);
    const atOnce = arrives === leftAt(message);
    const tipX = x(message.from) + (x(message.to) - x(message.from)) * (atOnce ? 0.3 : way);
    const tipY = y(until) + (atOnce ? 6 : 0);
    const color = colorOf(message.lost ? 'bad' : 'arrow');
    Object.assign(pen, {
      strokeStyle: color,
      fillStyle: color,
      lineWidth: message.fresh ? 1.4 : 0.6,
      globalAlpha: message.fresh ? 0.9 : 0.45,
    });
    pen.beginPath();
    pen.moveTo(x(message.from), y(leftAt(message)));
    pen.lineTo(tipX, tipY);
    pen.stroke();
    if (arrives > seen) continue;
    if (message.lost) drawCross(pen, tipX, tipY, 4);
    else {
      const side = Math.sign(x(message.to) - x(message.from));
      pen.beginPath();
      pen.moveTo(tipX - side * 3, tipY);
      pen.lineTo(tipX - side * 11, tipY - 4);
      pen.lineTo(tipX - side * 11, tipY + 4);
      pen.fill();
    }
  }
  pen.globalAlpha = 1;
}
function drawCross(pen, x, y, size) {
  pen.lineWidth = 2.5;
  pen.beginPath();
  pen.moveTo(x - size, y - size);
  pen.lineTo(x + size, y + size);
  pen.moveTo(x + size, y - size);
  pen.lineTo(x - size, y + size);
  pen.stroke();
}

/* Writes at the first of some places, [left, middle], where the words cover no others. Says whether there was one. */
function writeAtFree(d, words, places, color, bold) {
  const wide = widthOf(words, bold);
  const box = places
    .map(([left, y]) => ({left, top: y - ROW / 2, right: left + wide, bottom: y + ROW / 2}))
    .find(one => one.left >= 0 && one.right <= d.width && one.top >= HEAD && isFree(one, d.taken));
  if (!box) return false;
  d.taken.push(box);
  d.write(words, box.left, box.top + ROW / 2 + 5, color, bold);
  return true;
}

/* What nodes do, beside their line; and the time on the left, where there is room. */
function drawWords(d) {
  const {pen, run, x, y, from, to, seen} = d;
  for (let i = run.momentAt(Math.max(0, from)); i < run.moments.length && run.moments[i].s <= Math.min(seen, to); i++) {
    const at = y(run.moments[i].s);
    if (!run.moments[i].tells || at < HEAD + ROW / 2) continue;
    const words = wordsOf(run, i);
    const time = inMs(run.moments[i].t).slice(0, -3);
    if (words.size) writeAtFree(d, time, [[Math.max(0, LEFT - 10 - widthOf(time)), at]], 'dim', false);
    for (const node of words.keys()) {
      pen.fillStyle = colorOf('fg');
      pen.beginPath();
      pen.arc(x(node), at, 3.5, 0, 7);
      pen.fill();
      d.taken.push({left: x(node) - 3, top: at - 1, right: x(node) + 3, bottom: at + 1});
    }
    for (const [node, {says, look}] of words) {
      /* On its right or left, with as many phrases as have room. Lower if others say something at that moment too. */
      const write = (text, row) => {
        const sides = [x(node) + 12, x(node) - 12 - widthOf(text, true)].filter(left => left >= LEFT);
        const places = sides.map(left => [left, row]);
        return writeAtFree(d, text, places, look || 'fg', true);
      };
      [at, at + ROW, at + 2 * ROW].some(row => phrasesOf(says.join(', ')).some(text => write(text, row)));
    }
  }
}
/* The text, then with one phrase less each time, at last only its beginning. */
function phrasesOf(text) {
  const ends = [...text.matchAll(/, /g)].map(comma => comma.index).reverse();
  const LONG = 24;
  return [text, ...ends.map(end => text.slice(0, end)), ...(text.length > LONG ? [`${text.slice(0, LONG)}…`] : [])];
}
function wordsOf(run, i) {
  const words = new Map();
  const quiet = ['send', 'receive', 'drop', 'fault'];
  for (let number = Math.max(run.first, run.moments[i - 1]?.end ?? 0); number < run.moments[i].end; number++) {
    const e = run.eventAt(number);
    if (quiet.includes(e.kind) || !isDrawn(e.node) || e.topic === DISK || !e.says || !e.node) continue;
    if (!words.has(e.node)) words.set(e.node, {says: [], look: ''});
    const own = words.get(e.node);
    const isGiven = touch => touch.is === 'propose' && touch.t === e.t && touch.node === e.node;
    const given = e.kind === 'propose' && run.touches.find(isGiven);
    const says = given && given.value ? `receives “${given.value}”` : e.says;
    if (!own.says.includes(says)) own.says.push(says);
    own.look = e.look === 'bad' ? 'bad' : own.look || e.look;
  }
  return words;
}

/* The end of it in words, for those who cannot see it. */
function drawStory() {
  const {run, s} = state;
  const lines = [];
  const MOST = 12;
  for (let i = run.momentAt(s); i >= 0 && lines.length < MOST; i--) {
    if (!run.moments[i].tells) continue;
    const words = [...wordsOf(run, i)].map(([node, {says}]) => `${nameOf(node)} ${says.join(', ')}`);
    if (words.length) lines.unshift(html('li', {}, `${inMs(run.moments[i].t).slice(0, -3)} ms: ${words.join('; ')}`));
  }
  $('story').replaceChildren(...lines);
}

/* What people did, where no node's words tell it. */
function drawTouches(d) {
  const {pen, run, y, from, to, seen} = d;
  for (const touch of run.touches) {
    const at = run.shownAt(touch.t);
    if (touch.t > run.t || at > seen || at < from || at > to) continue;
    pen.fillStyle = colorOf('act');
    pen.beginPath();
    pen.arc(6, y(at), 5, 0, 7);
    pen.fill();
    const places = [0, 1, 2, 3].map(rows => [16, y(at) + rows * ROW]);
    if (UNSPOKEN.includes(touch.is) && y(at) > HEAD)
      phrasesOf(saysTouch(touch)).some(text => writeAtFree(d, text, places, 'act', true));
  }
}

/* The two events that contradict each other. */
function drawMarks({pen, run, x, y, seen, height}) {
  if (!run.bad || seen < run.end - 1e-6) return;
  const {against, event} = violationOf(run).explained || {};
  for (const [mark, point] of [
    ['1', against],
    ['2', event],
  ]) {
    const node = point && run.eventAt(point.number)?.node;
    const at = node && y(run.shownOf(point.number));
    if (!node || at < HEAD || at > height) continue;
    pen.fillStyle = colorOf('mark');
    pen.beginPath();
    pen.arc(x(node), at, 10, 0, 7);
    pen.fill();
    Object.assign(pen, {fillStyle: '#fff', textAlign: 'center', font: '700 14px system-ui, sans-serif'}).fillText(
      mark,
      x(node),
      at + 5,
    );
  }
}
