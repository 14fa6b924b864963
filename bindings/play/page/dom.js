/* Elements. Text enters the document as text only. */
'use strict';

const $ = id => document.getElementById(id);
const html = (tag, given, ...kids) => fill(document.createElement(tag), given, kids);
const svg = (tag, given, ...kids) => fill(document.createElementNS('http://www.w3.org/2000/svg', tag), given, kids);
function fill(element, given, kids) {
  for (const [name, value] of Object.entries(given || {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...kids.flat(2).filter(kid => kid || kid === 0));
  return element;
}

/* Sizes and colours are looked up once: asking the browser in each frame makes it lay out the page each time. */
const looks = {sizes: new Map(), colors: new Map()};
function forgetLooks() {
  looks.sizes.clear();
  looks.colors.clear();
}
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', forgetLooks);
function colorOf(name) {
  if (!looks.colors.has(name)) looks.colors.set(name, getComputedStyle(document.documentElement).getPropertyValue(`--${name}`));
  return looks.colors.get(name);
}

/* A canvas to draw on in the page's own units, cleared. */
function canvasOf(id) {
  const canvas = $(id);
  const pen = canvas.getContext('2d');
  const sharp = devicePixelRatio;
  if (!looks.sizes.has(id)) {
    const size = canvas.getBoundingClientRect();
    looks.sizes.set(id, size);
    Object.assign(canvas, {width: Math.round(size.width * sharp), height: Math.round(size.height * sharp)});
  }
  const {width, height} = looks.sizes.get(id);
  pen.setTransform(sharp, 0, 0, sharp, 0, 0);
  pen.clearRect(0, 0, width, height);
  return {canvas, pen, width, height};
}

/* How much room words take, and whether a box has it. */
const fontOf = bold => `${bold ? '600 ' : ''}14px system-ui, sans-serif`;
const ruler = document.createElement('canvas').getContext('2d');
const widths = new Map();
function widthOf(words, bold = false) {
  const key = `${bold} ${words}`;
  if (widths.size > 1000) widths.clear();
  if (!widths.has(key)) widths.set(key, Object.assign(ruler, {font: fontOf(bold)}).measureText(words).width);
  return widths.get(key);
}
const isFree = (box, taken) =>
  taken.every(other => other.right <= box.left || other.left >= box.right || other.bottom <= box.top || other.top >= box.bottom);
