/* Canvases, and the shapes of drawing.js on them. */
'use strict';

const $ = id => document.getElementById(id);
const on = (id, event, act) => $(id).addEventListener(event, act);

/* Sizes and colours are cached: querying them in each frame makes the browser lay out the page each time. */
const looks = {sizes: new Map(), colors: new Map(), styles: new Map()};
function forgetLooks() {
  looks.sizes.clear();
  looks.colors.clear();
  looks.styles.clear();
}
function colorOf(name) {
  if (!looks.colors.has(name)) looks.colors.set(name, getComputedStyle(document.documentElement).getPropertyValue(`--${name}`));
  return looks.colors.get(name);
}

/* Whether an element must be drawn again, because what it shows has changed. */
function changed(element, what) {
  const before = element.drawn;
  element.drawn = JSON.stringify(what);
  return element.drawn !== before;
}

/* If the change takes away the control that has the focus, one that stays gets it. */
function keepingFocus(change) {
  const focused = document.activeElement;
  change();
  if (focused === document.body || (document.activeElement !== focused && document.activeElement !== document.body)) return;
  if (!focused.offsetParent || focused.disabled) $(steering.live ? 'split' : 'play').focus({preventScroll: true});
}

/* The size of a canvas or of the table, in the page's units. */
function sizeOf(id) {
  if (!looks.sizes.has(id)) {
    const size = $(id).getBoundingClientRect();
    looks.sizes.set(id, size);
    Object.assign($(id), {
      width: Math.round(size.width * devicePixelRatio),
      height: Math.round(size.height * devicePixelRatio),
    });
  }
  return looks.sizes.get(id);
}
/* A cleared canvas that is scaled to the page's units. */
function canvasOf(id) {
  const canvas = $(id);
  const pen = canvas.getContext('2d');
  const sharp = devicePixelRatio;
  const {width, height} = sizeOf(id);
  pen.setTransform(sharp, 0, 0, sharp, 0, 0);
  pen.clearRect(0, 0, width, height);
  return {canvas, pen, width, height};
}

/* The style that drawing.css gives a kind of shape. */
function styleOf(kind) {
  if (!looks.styles.has(kind)) {
    $('sample').setAttribute('class', kind);
    const {fill, stroke, strokeWidth, strokeDasharray, opacity} = getComputedStyle($('sample'));
    const dashes = (strokeDasharray.match(/[\d.]+/g) || []).map(Number);
    looks.styles.set(kind, {fill, stroke, dashes, lineWidth: parseFloat(strokeWidth), globalAlpha: Number(opacity)});
  }
  return looks.styles.get(kind);
}
function paint(pen, {kind, d, x, y, r, text, bold}) {
  const {fill, stroke, dashes, lineWidth, globalAlpha} = styleOf(kind);
  const path = text === undefined && new Path2D(d);
  if (r) path.arc(x, y, r, 0, 7);
  if (!path) pen.font = fontOf(bold);
  Object.assign(pen, {lineWidth, globalAlpha, lineJoin: 'round'}).setLineDash(dashes);
  if (stroke !== 'none') {
    pen.strokeStyle = stroke;
    if (path) pen.stroke(path);
    else pen.strokeText(text, x, y + 5);
  }
  if (fill !== 'none') {
    pen.fillStyle = fill;
    if (path) pen.fill(path);
    else pen.fillText(text, x, y + 5);
  }
  Object.assign(pen, {globalAlpha: 1}).setLineDash([]);
}
