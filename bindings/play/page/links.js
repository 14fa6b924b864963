/* The links between nodes, and the arrows of a chain or ring. */
'use strict';

/* The way from one node to another, and its middle. */
function wayBetween(a, b) {
  const [from, to] = [stage.places[a], stage.places[b]];
  const middle = [(from.x + to.x) / 2, (from.y + to.y) / 2];
  const [x, y] = passesNodes(a, b) ? bow(Math.max(a, b), Math.min(a, b)) : middle;
  return {d: `M${from.x} ${from.y}Q${x} ${y} ${to.x} ${to.y}`, x: (x + middle[0]) / 2, y: (y + middle[1]) / 2};
}

function drawLinks() {
  const cuts = state.run.cutsAt(timeShown());
  const {nodes} = standingShown();
  const nexts = nodes.map(node => (node.up && node.replicas[0]?.next) || 0);
  const shown = [...cuts, ...nexts].join();
  if (shown === stage.links) return; /* redrawing is slow with many nodes */
  stage.links = shown;
  const lines = [];
  for (let a = 1; a < nodes.length; a++)
    for (let b = a + 1; b < nodes.length; b++) {
      const cut = cuts.has(`${a} ${b}`);
      const off = cuts.has(`${a} any`) || cuts.has(`${b} any`);
      const arrows = [nexts[a] === b && [a, b], nexts[b] === a && [b, a]].filter(Boolean);
      if (passesNodes(a, b) && !cut && !arrows.length) continue;
      const {d, x, y} = wayBetween(a, b);
      lines.push(
        svg(
          'g',
          {class: `wire${cut || off ? ' cut' : ''}${arrows.length ? ' next' : ''}`, onclick: () => touchLink(a, b)},
          svg(
            'path',
            {class: 'hit', d},
            svg('title', {}, `click to ${cut ? 'connect it again' : 'cut it'}: the link n${a}–n${b}`),
          ),
          svg('path', {d}),
          cut ? svg('path', {class: 'cross', d: crossAt(x, y, 8)}) : arrows.map(ends => arrowOn(x, y, ...ends)),
        ),
      );
    }
  $('wires').classList.toggle('ordered', nexts.some(Boolean));
  $('wires').firstChild.replaceChildren(...lines);
}
function arrowOn(x, y, from, to) {
  const [a, b] = [stage.places[from], stage.places[to]];
  const degrees = (Math.atan2(b.y - a.y, b.x - a.x) * 180) / Math.PI;
  return svg('path', {class: 'tip', d: 'M-6-6L7 0L-6 6z', transform: `translate(${x} ${y}) rotate(${degrees})`});
}

/* Dragging from one node to another selects their link. */
function dragFrom(from, button, pressed) {
  const line = $('wires').querySelector('.drag');
  const box = $('stage').getBoundingClientRect();
  const NEAR = stage.radius * 1.5;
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
    removeEventListener('pointercancel', release);
    line.setAttribute('d', '');
    if (!button.dragged) return;
    const x = event.clientX - box.left;
    const y = event.clientY - box.top;
    const isThere = id => Math.hypot(stage.places[id].x - x, stage.places[id].y - y) < NEAR;
    const to = allNodes(present()).find(id => id !== from && isThere(id));
    if (to) touchLink(from, to);
    setTimeout(() => {
      button.dragged = false;
    }); /* after the click that follows */
  };
  addEventListener('pointermove', move);
  addEventListener('pointerup', release);
  addEventListener('pointercancel', release);
}
