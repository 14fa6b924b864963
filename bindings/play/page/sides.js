/* Partitions: the sides that cut links leave, and the stroke that divides the nodes. A stroke is a line or a
 * loop; a bent line, or a second one, makes more sides. */
'use strict';

const linkName = (a, b) => `${Math.min(a, b)} ${Math.max(a, b)}`;

/* The groups of nodes that reach each other, also through others. */
function sidesOf(nodes, isLinked) {
  let sides = [];
  for (const node of nodes) {
    const near = sides.filter(side => side.some(other => isLinked(node, other)));
    sides = [...sides.filter(side => !near.includes(side)), [...near.flat(), node].sort((a, b) => a - b)];
  }
  return sides.sort((a, b) => a[0] - b[0]);
}
function sidesShown(nodes = allNodes(present())) {
  const {cuts} = standingShown();
  return sidesOf(nodes, (a, b) => !cuts.has(linkName(a, b)));
}
const areApart = (a, b) => Math.abs(stage.places[a].group - stage.places[b].group) > 0; /* a client has no group */

const partition = sides => touch({is: 'partition', value: sides.map(side => side.join('-')).join('_')});
const heal = () => standingShown().cuts.size && touch({is: 'heal'});
/* Divides the largest side. Its leader gets into the smaller part. */
function split() {
  const {nodes} = standingShown();
  const [largest, ...others] = sidesShown().sort((a, b) => b.length - a.length);
  const first = largest.findIndex(id => nodes[id].life === 'leads');
  const order = first > 0 ? [...largest.slice(first), ...largest.slice(0, first)] : largest;
  const half = Math.floor(order.length / 2);
  if (half) partition([order.slice(0, half), order.slice(half), ...others]);
}

function crosses(stroke, a, b) {
  const isLeft = (from, to, point) => (to.x - from.x) * (point.y - from.y) > (to.y - from.y) * (point.x - from.x);
  const meets = (p, q) => isLeft(a, b, p) !== isLeft(a, b, q) && isLeft(p, q, a) !== isLeft(p, q, b);
  return stroke.some((point, i) => i && meets(stroke[i - 1], point));
}
/* A stroke cuts the links that it crosses. If that divides nothing, it was left unfinished: a loop is closed, and a
 * line goes on at both ends. */
function divideAlong(stroke) {
  const [first, last] = [stroke[0], stroke.at(-1)];
  const length = stroke.reduce((sum, point, i) => sum + (i && distance(stroke[i - 1], point)), 0);
  const along = part => ({x: first.x + (last.x - first.x) * part, y: first.y + (last.y - first.y) * part});
  if (length < 3 * stage.radius) return; /* a click that slipped */
  const finished = distance(first, last) < length / 2 ? [...stroke, first] : [along(-50), along(50)];
  const before = sidesShown();
  const after = [stroke, finished]
    .map(line => before.flatMap(side => sidesOf(side, (a, b) => !crosses(line, stage.places[a], stage.places[b]))))
    .find(sides => sides.length > before.length);
  if (after) partition(after);
}

/* A patch behind the nodes of each side. */
function patchesOf(sides) {
  const outline = side => side.map(id => stage.places[id]).sort((a, b) => a.slot - b.slot);
  return sides.map(side => svg('path', {class: 'patch', d: `M${outline(side).map(({x, y}) => `${x} ${y}`).join('L')}z`}));
}
