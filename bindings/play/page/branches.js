/* The timeline at the bottom: this run, and each abandoned run where it branches off. A click returns to that run, and so
 * do the keys for up and down. */
'use strict';

function drawBranches() {
  const {canvas, pen, width, height} = canvasOf('runs');
  const {run, others, s} = state;
  const EDGE = 10;
  const list = [run, ...others.slice().reverse()];
  const longest = Math.max(8, s, ...list.map(one => one.seen));
  const x = at => EDGE + (at / longest) * (width - 2 * EDGE);
  const rows = list.map((_, i) => (i ? 29 + (i - 1) * Math.min(13, (height - 36) / Math.max(1, list.length - 2)) : 13));
  list.forEach((one, i) => {
    const end = i ? one.seen : Math.max(one.seen, s);
    const leaves = i ? Math.min(end, one.shownAt(parting(one.touches, run.touches).t)) : 0;
    drawBranch(pen, one, {x, y: rows[i], leaves, end, above: rows[0], present: !i});
  });
  if (!state.playing)
    Object.assign(canvas, {ariaValueMax: run.seen, ariaValueNow: s, ariaValueText: `${clockOf(timeShown())} ms`});
  pen.fillStyle = colorOf('fg');
  pen.fillRect(x(s) - 1, 2, 2, 22);
  if (!others.length && width > 440) {
    Object.assign(pen, {font: fontOf(false), fillStyle: colorOf('dim')});
    const legend = run.harms.length && width > 640 ? 'Red lines are faults. ' : '';
    pen.fillText(`${legend}Go back and do something else: the run that you leave stays here.`, EDGE, 46);
  }
  canvas.find = (px, py) => {
    const i = rows.reduce((best, y, k) => (Math.abs(y - py) < Math.abs(rows[best] - py) ? k : best), 0);
    return [list[i], Math.max(0, Math.min(((px - EDGE) / (width - 2 * EDGE)) * longest, list[i].seen))];
  };
}

function drawBranch(pen, run, {x, y, leaves, end, above, present}) {
  Object.assign(pen, {
    strokeStyle: colorOf(present ? 'hue1' : 'dim'),
    lineWidth: present ? 5 : 2,
    globalAlpha: present ? 1 : 0.6,
    lineCap: 'round',
  });
  pen.beginPath();
  pen.moveTo(x(leaves), above);
  if (!present) pen.lineTo(x(leaves) + 6, y);
  pen.lineTo(Math.max(x(end), x(leaves) + 10), y);
  pen.stroke();
  pen.globalAlpha = 1;
  pen.fillStyle = colorOf('lead');
  for (const at of run.elected) {
    if (at < leaves || at > end) continue;
    pen.beginPath();
    pen.moveTo(x(at), y - 6);
    pen.lineTo(x(at) + 5, y + 3);
    pen.lineTo(x(at) - 5, y + 3);
    pen.fill();
  }
  pen.fillStyle = colorOf('bad');
  for (const {s} of run.harms) if (s >= leaves && s <= end) pen.fillRect(x(s) - 1, y - 8, 2, 16);
  pen.fillStyle = colorOf('act');
  for (const touch of run.touches) {
    const at = run.shownAt(touch.t);
    if (touch.t > run.t || at > end || at < leaves - 0.01) continue;
    pen.beginPath();
    pen.arc(x(at), y, present ? 5 : 3.5, 0, 7);
    pen.fill();
  }
  if (!run.bad || run.end > end + 1e-6) return;
  paint(pen, {kind: 'cross', d: crossAt(x(run.end), y, 5)});
}
