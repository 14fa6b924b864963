/* What the page of a recorded run and the page of `quorate play` share: elements, and the drawing of the scene
 * (scene.h). Text enters the document as text only. */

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

/* Replaces the children of an element. If one of its buttons had the focus, the same button gets it, or else
 * the one in that place. */
function refill(element, children) {
  const focused = document.activeElement;
  const place = [...element.querySelectorAll('button')].indexOf(focused);
  element.replaceChildren(...children);
  if (place < 0) return;
  const buttons = [...element.querySelectorAll('button')];
  const same = [buttons[place], ...buttons].find(one => one?.textContent === focused.textContent);
  (same ?? buttons[place] ?? buttons.at(-1))?.focus({preventScroll: true});
}

/* Takes on the look of all pictures (qrt_look). Each colour becomes a variable of CSS. The class `hue2` sets --hue to
 * that colour, and `term2` sets --term. */
let theme;
function wear(look) {
  theme = look;
  const variables = scheme => Object.entries(scheme).map(([name, value]) => `--${name}: ${value};`).join('');
  const numbered = Object.keys(look.light).filter(name => /\d$/.test(name));
  const rules = [
    `:root { --type: ${look.font}; ${variables(look.light)} }`,
    `@media (prefers-color-scheme: dark) { :root { ${variables(look.dark)} } }`,
    ...numbered.map(name => `.${name} { --${name.slice(0, -1)}: var(--${name}); }`),
  ];
  const [sheet] = document.styleSheets;
  for (const rule of rules) sheet.insertRule(rule, sheet.cssRules.length);
}

/* The entries of a diagram's legend. types: the hue of each kind of message; marks: the lives that occur, and 'lost'. */
function legendOf(types, marks) {
  const MOST = 12;
  const path = (kind, d) => svg('path', {class: kind, d});
  const entry = (hue, text, ...shapes) =>
    html('span', {class: `hue${hue}`}, svg('svg', {class: 'scene', width: 24, height: 12, 'aria-hidden': 'true'}, shapes), html('bdi', {}, text));
  const sample = mark => (mark === 'lost' ? [path('line lost', 'M0 6H18'), path('cross', crossAt(19, 6, 4))] : path(mark, 'M0 6H24'));
  return [
    ...[...types].slice(0, MOST).map(([type, hue]) => entry(hue, type, path('line', 'M0 6H18'), path('tip', 'M24 6l-8-4v8z'))),
    ...Object.entries(theme.legend).flatMap(([mark, text]) => (marks.has(mark) ? entry(0, text, sample(mark)) : [])),
  ];
}

/* Measuring text, and testing whether a box is free. */
const fontOf = (bold, size = 14) => `${bold ? '600 ' : ''}${size}px ${theme.font}`;
const ruler = document.createElement('canvas').getContext('2d');
const widths = new Map();
function widthOf(words, bold = false, size = 14) {
  const key = `${bold} ${size} ${words}`;
  if (widths.size > 1000) widths.clear();
  if (!widths.has(key)) widths.set(key, Object.assign(ruler, {font: fontOf(bold, size)}).measureText(words).width);
  return widths.get(key);
}
const isFree = (box, taken) =>
  taken.every(other => other.right <= box.left || other.left >= box.right || other.bottom <= box.top || other.top >= box.bottom);

/* Shorter and shorter versions of a text: all of it, then one phrase less each time, and finally only its beginning. */
function phrasesOf(text) {
  const ends = [...text.matchAll(/[,:] /g)].map(comma => comma.index).reverse();
  const letters = [...text];
  const beginnings = [90, 60, 40, 24, 12].filter(size => letters.length > size + 1).map(size => `${letters.slice(0, size).join('')}…`);
  return [text, ...ends.map(end => text.slice(0, end)), ...beginnings];
}
const crossAt = (x, y, size) => `M${x - size} ${y - size}l${2 * size} ${2 * size}m0 ${-2 * size}l${-2 * size} ${2 * size}`;

/* Groups the shown events into steps. An event has `step`, `node`, `part`, `side`, `says`, `hue` and `look` from the scene.
 * Its page adds `y`, `clock`, perhaps a `sign` and, for a message, `faint` and the point that it comes `from`. */
function stepsOf(events) {
  const steps = new Map();
  for (const e of events) {
    if (!steps.has(e.step)) steps.set(e.step, {node: e.node, y: e.y, clock: e.clock, does: [], signs: [], look: ''});
    const step = steps.get(e.step);
    if (e.sign) step.signs.push((step.sign = e.sign));
    if (e.part === 'hears' || e.part === 'misses') step.message = e;
    else if (e.part === 'sends') step.sends ||= !e.faint;
    else if (e.part) {
      step.part ||= e.part;
      if (!step.does.includes(e.says)) step.does.push(e.says);
      step.look = e.look === 'bad' ? 'bad' : step.look || e.look;
    }
  }
  return [...steps.values()];
}

/* Shapes with the classes of drawing.css, from the bottom layer up: paths {kind, d}, discs {kind, x, y, r}, and labels
 * {kind, x, y, text, bold}, whose point is the middle of their left edge. Labels never overlap.
 *
 * frame: x(node); left, right, top: the bounds for labels; size: of the font; rows: how many
 * rows a step's label may use. */
class Drawing {
  constructor(frame) {
    Object.assign(this, frame, {lines: [], points: [], words: [], signs: [], taken: [], dots: new Map()});
  }
  get shapes() {
    return [...this.lines, ...this.points, ...this.words];
  }

  /* changes: [y, life], downwards; the first is the lifeline's start. */
  lifeline(node, changes, end) {
    changes.forEach(([from, life], i) => {
      const to = changes[i + 1]?.[0] ?? end;
      if (life && to > from) this.lines.push({kind: life, d: `M${this.x(node)} ${from}V${to}`});
    });
  }
  /* A message in flight: drawn up to the fraction `way` of its path, or only leaving its sender. */
  underWay({from, side, to, way, y, faint, hue, title}) {
    const x = this.x(from.node);
    const end = to ? `${x + (this.x(to) - x) * way} ${y}` : `${x + side * 30} ${from.y + 8}`;
    this.lines.push({kind: `arrow hue${hue}${to ? '' : ' far'}${faint ? ' faint' : ''}`, d: `M${x} ${from.y}L${end}`, title});
  }
  steps(steps) {
    const loud = steps.filter(step => step.part || step.sign || step.sends || (step.message && !step.message.faint));
    for (const step of loud) this.point(step);
    for (const step of steps) if (step.message) this.arrow(step);
    for (const step of loud) if (step.part) this.deeds(step);
    for (const step of loud) if (step.message && !step.message.faint) this.heard(step);
    loud.forEach(({clock, y}, i) => {
      const left = Math.max(0, this.left - 10 - widthOf(clock, false, this.size));
      if (clock !== loud[i - 1]?.clock) this.write(clock, 'time', false, [[left, y]]);
    });
  }

  point({node, y, part, sign, signs, message}) {
    const x = this.x(node);
    const r = sign ? this.size * 0.7 : part ? 3.5 : 2;
    if (message?.part === 'misses' && !sign) return;
    if (sign) for (const one of signs) this.sign(one, x, y, r);
    else if (part === 'crashes') this.points.push({kind: 'cross', d: crossAt(x, y, 5)});
    else if (part === 'starts') this.points.push({kind: 'start', d: `M${x - 5} ${y - 4}h10l-5 8z`});
    else this.points.push({kind: 'dot', x, y, r});
    if (part && !sign) this.taken.push({left: x - r, top: y - 1, right: x + r, bottom: y + 1});
    (this.dots.get(x) || this.dots.set(x, []).get(x)).push(y);
  }
  /* A sign that would cover another stands beside it. */
  sign(text, x, y, r) {
    if (this.signs.some(one => Math.hypot(one.x - x, one.y - y) < 1.5 * r)) return this.sign(text, x + 2 * r, y, r);
    this.signs.push({x, y});
    this.points.push({kind: text === '*' ? 'act' : 'wrong', x, y, r});
    this.points.push({kind: 'sign', x: x - widthOf(text, true, this.size) / 2, y, text, bold: true});
    return this.taken.push({left: x - r, top: y - 1, right: x + r, bottom: y + 1});
  }
  /* An arrow from where the message was sent, or from the sender's side if the send is not shown. */
  arrow({node, y, message: {part, side, from, faint, hue}}) {
    const x = this.x(node);
    const lost = part === 'misses';
    const more = ` hue${hue}${lost ? ' lost' : ''}${faint ? ' faint' : ''}`;
    const [x1, y1] = from ? [this.x(from.node), from.y] : [x + side * 46, y - 8];
    const tip = x + side * (lost ? 8 : 4);
    const sags = y1 === y && 2 * this.size; /* lost at once: it passes below the labels of that instant */
    const bend = (y1 + y) / 2 + (sags || (faint ? 0 : this.swerve(x1, y1, x, y)));
    if (lost && !faint) this.taken.push({left: tip - 4, top: y - 1, right: tip + 4, bottom: y + 1});
    this.lines.push({kind: `arrow${from ? '' : ' far'}${more}`, d: `M${x1} ${y1}Q${(x1 + tip) / 2} ${bend} ${tip + side * 4} ${y}`});
    this.lines.push({kind: `${lost ? 'cross' : 'tip'}${more}`, d: lost ? crossAt(tip, y, 4) : `M${tip} ${y}l${side * 8}-4v8z`});
  }
  /* How far an arrow swerves, so that it passes no point of a node between its ends, which would look like a relay. */
  swerve(x1, y1, x2, y2) {
    const between = [...this.dots].filter(([x]) => (x - x1) * (x - x2) < 0);
    const room = by => {
      let least = 9;
      for (const [x, dots] of between) {
        const part = (x - x1) / (x2 - x1);
        for (const y of dots) least = Math.min(least, Math.abs(y1 + (y2 - y1) * part + 2 * part * (1 - part) * by - y));
      }
      return least;
    };
    let best = 0;
    for (const by of [8, -8, 16, -16, 24, -24, 36, -36]) if (room(best) < 7 && room(by) > room(best)) best = by;
    return best;
  }

  /* Writes a label at the first of the places, [left, middle], where it overlaps no other. Returns its box, if a place
   * was free. */
  write(text, kind, bold, places) {
    const wide = widthOf(text, bold, this.size);
    const half = this.size / 2 + 1;
    const box = places
      .map(([left, y]) => ({left, top: y - half, right: left + wide, bottom: y + half}))
      .find(one => one.left >= 0 && one.right <= this.right && one.top >= this.top && isFree(one, this.taken));
    if (!box) return undefined;
    this.taken.push(box);
    this.words.push({kind, x: box.left, y: box.top + half, text, bold});
    return box;
  }
  /* Writes as many phrases as fit beside a lifeline. ways: [side, distance], the best first. */
  beside(words, kind, bold, x, y, ways) {
    for (const text of phrasesOf(words)) {
      const lefts = ways.map(([side, far]) => (side > 0 ? x + far : x - far - widthOf(text, bold, this.size)));
      const box = this.write(text, kind, bold, lefts.filter(left => left >= this.left).map(left => [left, y]));
      if (box) return box;
    }
    return undefined;
  }
  /* Writes what the node did, if there is room on the side that no arrow comes from. */
  deeds(step) {
    const away = -step.message?.side || 1;
    const ways = [[away, step.sign ? this.size : 9], [-away, 15], [1, 2.5 * this.size]];
    for (let row = 0; row < this.rows && !step.box; row++)
      step.box = this.beside(step.does.join(', '), `own ${step.look}`, true, this.x(step.node), step.y + row * (this.size + 2), ways);
  }
  /* A message's label is beyond the head of its arrow if there is room, so that it does not cover the arrow. */
  heard({node, y, box, message: {side, says, hue}}) {
    const x = this.x(node);
    const after = way => [way, box ? 8 + (way > 0 ? box.right - x : x - box.left) : 15];
    const ways = [[-side, 12], after(-side), [side, 15], after(side)];
    this.beside(says, `said hue${hue}`, false, x, y, ways.filter(([, far]) => far >= 9));
  }
}
