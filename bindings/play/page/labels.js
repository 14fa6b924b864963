/* Places the labels of nodes and clients, so that none covers another or a node. */
'use strict';

/* A label's box on each side of a point: [left, top] from its width, height and distance. */
const SIDES = {
  above: (w, h, far) => [-w / 2, -far - h],
  below: (w, h, far) => [-w / 2, far],
  left: (w, h, far) => [-far - w, -h / 2],
  right: (w, h, far) => [far, -h / 2],
  'hangs right': () => [-20, 18],
  'hangs left': w => [20 - w, 18],
};

function boxOf({x, y}, lines, side) {
  const wide = Math.ceil(Math.max(...lines.map(line => widthOf(line.text, line.bold, stage.font)))) + 4;
  const high = lines.length * (stage.font + 3);
  const [dx, dy] = SIDES[side](wide, high, stage.radius * 1.25 + 3);
  const left = side === 'above' || side === 'below' ? Math.max(0, Math.min(stage.width - wide, x + dx)) : x + dx;
  const top = side === 'left' || side === 'right' ? Math.max(0, Math.min(stage.height - high, y + dy)) : y + dy;
  return {left, top, right: left + wide, bottom: top + high};
}
const isOnStage = box => box.left >= 0 && box.top >= 0 && box.right <= stage.width && box.bottom <= stage.height;

/* The first lines of a label. Dots show that it has more, which its menu lists. */
const firstLines = (lines, count) =>
  lines.slice(0, count).map((line, i) => (i === count - 1 && count < lines.length ? {...line, text: `${line.text} …`} : line));

/* labels: {place, lines: [{text, bold}], most}, the most important first. Gives each a `box`, a `side` and the `count` of
 * lines that fit. All get their first line before any gets its second, and those that have only one side go first. */
function placeLabels(labels, bodies) {
  const hasChoice = label => label.place.sides.length > 1;
  labels.sort((a, b) => hasChoice(a) - hasChoice(b));
  for (let count = 1; labels.some(label => label.lines.length >= count); count++)
    for (const label of labels) {
      if (Math.min(label.lines.length, label.most) < count || (label.count || 0) < count - 1) continue;
      const taken = [...bodies, ...labels.filter(other => other !== label && other.box).map(other => other.box)];
      const {sides, inner = []} = label.place;
      for (const side of [...sides, ...inner]) {
        const box = boxOf(label.place, firstLines(label.lines, count), side);
        if (!isOnStage(box) || !isFree(box, taken)) continue;
        Object.assign(label, {box, side, count});
        break;
      }
    }
}

/* If not even its first line fits, its node or client shows the dots. */
function drawLabel(element, {box, side, count = 0, lines}) {
  const shown = firstLines(lines, count);
  const look = side ?? (lines.length ? 'unplaced' : '');
  if (!changed(element, [box, look, shown])) return;
  element.className = `about ${look}`;
  element.replaceChildren(
    ...shown.map(line => html('span', {class: `${line.bold ? 'bold' : ''} ${line.look || ''}`}, line.text)),
  );
  if (box)
    Object.assign(element.style, {transform: `translate(${box.left}px, ${box.top}px)`, width: `${box.right - box.left}px`});
}
