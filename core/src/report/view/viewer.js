/* The viewer of a run, in the page that page.c writes. It knows no protocol: words, topics and fields come from the
 * model (model.c). unpack.js and drawing.js precede it. It is a module, so that the play page can replace it. It loads
 * nothing. */
const ROW = 21, GAP = 18, TOP = 34, LEFT = 84, LANE = 92, DRAWN = 400; /* rows in the document at a time */
const QUIET = 20e6; /* silences from this length on are labelled, ns */
const SOON = 5e6; /* two runs' equal actions this close in time count as the same, ns */
const SHARD = 256; /* a node's state in a shard is kept at node + shard * SHARD */

const number = n => n.toLocaleString('en-US');
const ms = ns => (ns / 1e6).toFixed(3);
const when = ns => ns < 1e9 ? `${ms(ns)} ms` : `${(ns / 1e9).toFixed(3)} s`;
const SERVICES = ['lin-kv', 'seq-kv', 'lww-kv', 'lin-tso']; /* their ids are the last ones */
let names = []; /* of the nodes of the run that is shown, if it has its own */
const name = node => node === 0 ? 'faults'
  : node > 32768 ? SERVICES[node - 65532] ?? 'c' + (node - 32768) : names[node - 1] ?? 'n' + node;

/* ---- the run: events by position, steps, messages, states ---- */
class Run {
  constructor(model) {
    Object.assign(this, model);
    const e = model.events;
    this.count = e.time.length;
    for (let i = 0, time = 0; i < this.count; i++) e.time[i] = time += e.time[i];
    this.starts = new Int32Array(model.steps.length + 1);
    this.stepOf = new Int32Array(this.count);
    model.steps.forEach((size, step) => {
      this.starts[step + 1] = this.starts[step] + size;
      this.stepOf.fill(step, this.starts[step], this.starts[step + 1]);
    });
    this.arrival = new Int32Array(this.count).fill(-1);
    this.lifelines = new Map();
    for (let i = 0; i < this.count; i++) {
      if (e.from[i] && this.arrival[i - e.from[i]] < 0) this.arrival[i - e.from[i]] = i;
      if (e.life[i]) (this.lifelines.get(e.node[i]) || this.lifelines.set(e.node[i], []).get(e.node[i])).push(i);
    }
    this.told = new Set(model.story);
    let at = 0;
    this.changes = model.states.at.map((back, i) => [at += back, model.states.field[i], model.states.value[i]]);
    at = 0;
    this.inner = model.own.at.map((back, i) => [at += back, model.own.node[i], model.own.field[i], model.own.value[i]]).sort((a, b) => a[0] - b[0]);
    at = 0;
    this.entries = model.log.at.map((back, i) => [at += back, model.log.cut[i], model.log.term[i]]);
  }
  kind(i) { return this.kinds[this.events.kind[i]]; }
  replica(i) { return this.events.node[i] + SHARD * this.events.shard[i]; }
  part(i) { return this.parts[this.events.part[i]]; }
  life(i) { return this.lives[this.events.life[i]]; }
  isMessage(i) { return this.part(i) === 'sends' || this.arrives(i); }
  arrives(i) { return ['hears', 'misses'].includes(this.part(i)); }
  says(i) { return this.texts[this.events.says[i]]; }
  /* A message's words and, if it was lost, the reason. */
  message(i) {
    const from = this.events.from[i], words = this.says(from ? i - from : i);
    return this.kind(i) === 'drop' && from ? `${words}: ${this.says(i)}` : words;
  }
  /* Whether this event itself has something to draw. A send is drawn at its arrival, if there is one. */
  tells(i) { return this.kind(i) === 'send' ? this.arrival[i] < 0 : this.events.says[i] > 0; }
  /* All nodes' states after a step, what the step changed, and the ends of their logs. */
  standing(step) {
    const end = this.starts[step + 1], start = this.starts[step], nodes = new Map(), was = new Map(), logs = new Map();
    const of = node => nodes.get(node) || nodes.set(node, []).get(node);
    for (const [node, field, value] of this.before) of(node)[field] = value;
    for (const [at, field, value] of this.changes) {
      if (at >= end) break;
      const state = of(this.replica(at));
      if (at >= start && !was.has(field)) was.set(field, state[field] || 0);
      state[field] = value;
      if (this.kind(at) === 'crash') for (const [n, other] of nodes) if (n % SHARD === this.events.node[at]) other[field] = value;
    }
    for (const [at, cut, term] of this.entries) {
      if (at >= end) break;
      const node = this.replica(at), log = logs.get(node) || logs.set(node, []).get(node);
      log.length = cut < 0 ? 0 : Math.max(0, log.length - cut);
      if (term) log.push(this.texts[term]);
    }
    return {nodes, was, logs};
  }
  /* The number of the protocol's own fields. */
  ownFields() { return new Set(this.inner.map(([, , field]) => field)).size; }
  /* All fields of a node after a step, as its protocol names them, each with what it was before: [name, was, is]. */
  fieldsOf(node, step) {
    const end = this.starts[step + 1], start = this.starts[step], fields = new Map();
    for (const [at, whose, field, value] of this.inner) {
      if (at >= end) break;
      if (whose !== node) continue;
      const old = fields.get(field), now = at >= start && start > 0; /* changes of this step */
      fields.set(field, [field, now ? old?.[3] ? old[1] : old?.[2] ?? 0 : value, value, now]);
    }
    return [...fields.values()].filter(([, before, value]) => before || value);
  }
}

/* ---- the clients' view of one key: a lane per client, a box per operation, a line through the legal order ---- */
function saw(history, jump) {
  const PROCESS_STEP = 100000; /* as in history.h: after a timeout, a client continues in a new lane */
  const BOX = 24, LANE = 32, ops = history.operations.map(([client, says, from, to, place], i) => ({client, says, from, to: to ?? Infinity, place, bad: i === history.bad}));
  const clients = [...new Set(ops.map(op => op.client))].sort((a, b) => a - b), x = new Map(), point = op => 20 + clients.indexOf(op.client) * LANE + BOX;
  let wide = 70;
  /* Spaced to fit the texts. */
  for (const time of [...new Set(ops.flatMap(op => [op.from, op.to]))].sort((a, b) => a - b)) {
    for (const op of ops) if (op.to === time) wide = Math.max(wide, x.get(op.from) + widthOf(op.says, false, 13) + 20);
    x.set(time, wide);
    wide += 14;
  }
  const high = 20 + clients.length * LANE, boxes = svg('svg', {class: 'scene', width: wide + 10, height: high + 6, role: 'img', 'aria-label': 'operations of clients'});
  for (const client of clients) boxes.append(svg('text', {class: 'head', x: 4, y: 36 + clients.indexOf(client) * LANE}, 'c' + client % PROCESS_STEP));
  for (const op of ops) boxes.append(svg('g', {onclick: () => jump(Number.isFinite(op.to) ? op.to : op.from)},
    svg('rect', {class: 'box' + (op.bad ? ' off' : '') + (op.place === null && !op.bad ? ' open' : ''), x: x.get(op.from), y: point(op) - BOX, width: x.get(op.to) - x.get(op.from), height: BOX, rx: 4}),
    svg('text', {class: op.bad && 'bad', x: x.get(op.from) + 8, y: point(op) - 8}, op.says)));
  let last = 0; /* each takes effect within its box, after the previous one */
  const order = ops.filter(op => op.place !== null && !op.bad).sort((a, b) => a.place - b.place).map(op => [last = Math.max(x.get(op.from) + 5, last + 8), point(op)]);
  boxes.append(svg('polyline', {class: 'order', points: order.join(' ')}), ...order.map(([cx, cy]) => svg('circle', {class: 'tip', cx, cy, r: 3.5})));
  const bad = ops[history.bad], cx = x.get(bad.from) + 8;
  boxes.append(svg('path', {class: 'cross', d: `M${cx - 4} ${point(bad) - 4}l8 8m0-8l-8 8`}));
  return html('details', {open: true, class: 'history'}, html('summary', {}, 'What clients saw', history.key && [' of ', html('bdi', {}, history.key)],
    order.length > 0 && `: the line shows an order that explains all operations except the crossed-out one${history.left ? `; ${number(history.left)} earlier operations fit as well` : ''}`), html('div', {class: 'wide'}, boxes));
}

/* ---- where two runs diverge ---- */
/* What some steps of one node did, in words. If there are no words for that, what they sent. */
function deeds(run, steps) {
  const own = new Set(), sent = new Map();
  for (const step of steps) for (let i = run.starts[step]; i < run.starts[step + 1]; i++) {
    if (run.kind(i) === 'send') sent.set(run.says(i), [...(sent.get(run.says(i)) || []), name(run.events.peer[i])]);
    else if (!['receive', 'drop', 'propose', 'invoke'].includes(run.kind(i)) && run.topics[run.events.topic[i]] !== 'disk and timers' && run.says(i)) own.add(run.says(i));
  }
  const messages = [...sent].map(([says, to]) => `sends ${says} to ${to.length > 3 ? `${to.length} nodes` : to.join(', ')}`);
  return {own: own.size > 0, says: (own.size ? [...own] : messages).join(', ')};
}
/* What each run did after diverging that the other did not. A node's actions at the same time share a row. */
function differences(run, other, parting, until) {
  const rows = new Map(), alone = new Map(), runs = [run, other];
  runs.forEach((one, side) => {
    for (let step = one.stepOf[parting - one.first]; step < one.steps.length; step++) {
      const start = one.starts[step], time = one.events.time[start], node = one.events.node[start], key = `${time} ${node}`;
      if (time > until) break;
      const row = rows.get(key) || rows.set(key, {time, node, steps: [[], []]}).get(key);
      row.steps[side].push(step);
    }
  });
  const [first, ...all] = [...rows.values()].sort((a, b) => a.time - b.time);
  for (const row of [first, ...all]) row.deeds = row.steps.map((steps, side) => deeds(runs[side], steps));
  const silent = first.deeds[0].says === first.deeds[1].says; /* the first event that differs has no words of its own */
  if (silent) first.deeds = runs.map(one => ({says: [one.says(parting - one.first), one.texts[one.events.all[parting - one.first]]].filter(Boolean).join(', ') || one.kind(parting - one.first)}));
  const differ = all.filter(row => row.deeds[0].says !== row.deeds[1].says), same = new Set();
  for (const side of [1, 0]) for (const row of differ) { /* the same, only a little later */
    if (row.steps[1 - side].length) continue;
    const key = `${row.node} ${row.deeds[side].says}`, twin = alone.get(key) || alone.set(key, []).get(key);
    if (side) twin.push(row);
    else if (twin.length && Math.abs(twin[0].time - row.time) < SOON) same.add(row).add(twin.shift());
  }
  return [first, ...differ.filter((row, i) => !same.has(row) && (row.deeds.some(one => one.own) || (!i && silent)))];
}
function parts(run, other, bad, jump, leave) {
  const {parting, holds} = other, title = html('bdi', {}, other.name);
  if (parting === undefined) return html('p', {class: 'note'}, 'There is no difference from ', title, ' up to the end of the shorter run.');
  const there = other.run ||= Object.assign(new Run(other.model), {holds}), show = step => html('button', {onclick: () => leave(there, step)}, 'Show it');
  if (parting < run.first || parting >= run.first + run.count) return html('p', {class: 'note'}, `The first difference is event ${number(parting)}, which is not in this page. The other run is `, title, '. ', show(there.stepOf[parting - there.first]));
  const rows = differences(run, there, parting, bad === undefined ? Infinity : run.events.time[bad]), body = html('tbody');
  const cell = (row, side, go) => row.steps[side].length ? html('td', {class: 'goes', onclick: () => go(row.steps[side][0])}, html('bdi', {}, row.deeds[side].says || 'nothing')) : html('td');
  const list = most => body.replaceChildren(
    ...rows.slice(0, most).map((row, i) => html('tr', {class: !i && 'here'}, html('td', {}, ms(row.time)), html('th', {scope: 'row'}, name(row.node)), cell(row, 0, jump), cell(row, 1, step => leave(there, step)))),
    rows.length > most ? html('tr', {}, html('td', {colspan: 4}, html('button', {onclick: () => list(Infinity)}, `${number(rows.length - most)} more steps that differ`))) : '',
    holds ? html('tr', {}, html('td'), html('td'), html('td', {class: 'bad'}, `${holds} is violated`), html('td', {}, `${holds} holds`)) : '');
  list(5);
  const [first] = rows, deed = side => html('bdi', {}, first.deeds[side].says || 'does nothing');
  return html('details', {open: innerHeight > 800 && innerWidth > 900, class: 'parts'}, html('summary', {}, `Same until ${ms(first.time)} ms. Here ${name(first.node)} `, html('b', {}, deed(0)), '; in ', title, ' it ', html('b', {}, deed(1))),
    html('div', {class: 'wide'}, html('table', {}, html('thead', {}, html('tr', {}, html('td'), html('td'), html('th', {scope: 'col'}, 'this run'),
      html('th', {scope: 'col'}, 'the other run ', show(there.stepOf[parting - there.first])))), body)));
}

/* ---- the view ---- */
function view(element, model, from, back) {
  const run = model instanceof Run ? model : new Run(model), e = run.events;
  names = run.names ?? [];
  const violated = run.properties.filter(p => p.verdict === 'violated');
  /* By event. */
  const points = violated.flatMap(p => p.points.length ? p.points : [['2', p.event, '']]), marks = new Map();
  for (const [mark, at] of points) if (at !== null && !marks.has(at)) marks.set(at, mark);
  const bad = points.filter(([mark, at]) => mark === '2' && at !== null).map(([, at]) => at).sort((a, b) => a - b);
  const elected = run.focus !== null && run.life(run.focus) === 'leads';
  const topics = new Set(), counts = run.topics.map(() => 0);
  let story = violated.length > 0 && run.told.size > 0, rows = [], selected = 0, shown = [0, 0], idle = 0;
  for (let i = 0; i < run.count; i++) if (run.tells(i)) counts[e.topic[i]]++;

  const chips = html('div', {class: 'chips', role: 'group', 'aria-label': 'what is drawn'});
  const diagram = html('div', {class: 'diagram'}), side = html('section', {class: 'side', 'aria-live': 'polite'});
  const strip = html('div', {class: 'strip'});
  const root = html('div', {class: 'view', tabindex: 0, role: 'group', 'aria-label': run.run, onkeydown: key},
    header(), run.other && parts(run, run.other, bad[0], select, (there, step) => view(element, there, step, () => view(element, run, selected))), run.history && saw(run.history, time => select(run.stepOf[Math.max(0, e.time.findIndex(t => t >= time))])), strip, html('div', {class: 'body'}, html('div', {class: 'main'}, chips, diagram, run.count > 0 && legend()), side));
  element.replaceChildren(root);

  function header() {
    const sign = mark => html('b', {class: mark === '*' ? 'mark act' : 'mark'}, mark);
    const jump = ([mark, at, says]) => at === null ? says && html('span', {}, sign(mark), html('bdi', {}, says), ', not in this page')
      : html('button', {onclick: () => select(run.stepOf[at])}, sign(mark), html('bdi', {}, says || `${name(e.node[at])}: ${wrong(at)}`), `, ${ms(e.time[at])} ms`);
    const unknown = run.properties.filter(p => p.verdict === 'unknown').length, fine = run.properties.filter(p => p.shown === 'ok').length;
    const idle = run.properties.filter(p => p.shown === 'nothing to judge').length;
    const outside = run.total - run.count;
    const {headline = run.holds ? 'ok' : 'not judged', colour = run.holds ? 'ok' : 'unknown'} = run;
    const stuck = run.ok && run.standstill, good = colour === 'ok' && !stuck;
    const says = good ? '✓ ok' : stuck ? `safe, but ${stuck}` : [headline, colour === 'unknown' && run.standstill].filter(Boolean).join('; ');
    return html('header', {class: colour === 'violated' ? 'bad' : good ? 'good' : 'stuck'},
      html('h1', {}, html('bdi', {}, run.run), html('small', {}, ` trace ${run.hash}`), back && [' ', html('button', {onclick: back}, 'Back to the run')]),
      violated.map(p => html('p', {class: 'verdict'}, html('b', {}, '✗ ' + p.name), ' ', html('bdi', {}, p.text),
        html('span', {class: 'rule'}, `The rule: ${p.says}.`), html('span', {class: 'jumps'}, (p.points.length ? p.points : [['2', p.event, '']]).map(jump)))),
      !violated.length && html('p', {class: 'verdict'}, html('b', {}, html('bdi', {}, says)), run.holds && ` ${run.holds} holds`,
        fine ? ` ${number(fine)} ${fine === 1 ? 'property holds' : 'properties hold'}${unknown ? `, ${unknown} unknown` : ''}${idle ? `, ${idle} had nothing to judge` : ''}` : ''),
      run.warning && html('p', {class: 'note'}, html('b', {}, html('bdi', {}, run.warning))),
      stuck && colour !== 'ok' && html('p', {class: 'note'}, html('bdi', {}, `The verdict is ${headline}.`)),
      run.properties.length > 0 && html('details', {}, html('summary', {}, 'What was judged'), html('table', {}, run.properties.map(p =>
        html('tr', {}, html('th', {}, p.name), html('td', {}, p.shown), html('td', {}, p.evidence), html('td', {}, p.says))))),
      outside > 0 && run.count > 0 && html('p', {class: 'note'}, `This page has events ${number(run.first)} to ${number(run.first + run.count - 1)} of ${number(run.total)}; the others are not in it.`),
      run.origin !== '0' && html('p', {class: 'note'}, 'Times count from the first event that was kept.'));
  }

  /* A violating event always gets words, even if its message would normally say it. */
  function wrong(i) { return run.says(i) || `${run.kind(i)} ${run.texts[e.all[i]]}`; }

  /* ---- what is drawn ---- */
  const drawn = i => run.events.topic[i] === 0 || topics.has(run.events.topic[i]) || (story && run.told.has(i));
  function choose() {
    const keep = new Uint8Array(run.steps.length);
    for (let i = 0; i < run.count; i++) {
      if (!(run.tells(i) && drawn(i))) continue;
      /* In a story, show only its own crashes and starts. */
      if (story && !run.told.has(i) && !topics.has(e.topic[i])) continue;
      keep[run.stepOf[i]] = 1;
      if (e.from[i]) keep[run.stepOf[i - e.from[i]]] = 1;
    }
    if (story) for (const i of run.told) keep[run.stepOf[i]] = 1;
    for (const i of marks.keys()) keep[run.stepOf[i]] = 1;
    rows = [];
    keep.forEach((on, step) => on && rows.push(step));
  }
  function begin() {
    const show = (...names) => names.forEach(one => topics.add(run.topics.indexOf(one)));
    if (counts[run.topics.indexOf('connections')]) { /* servers: their traffic explains little, their logs much */
      story = false;
      show('connections', 'log lines', 'lost messages');
      return choose();
    }
    const SHORT_RUN = 100; /* steps. In a shrunk run, every message that arrives is part of the cause. */
    if (story && run.steps.length <= SHORT_RUN) show('protocol');
    if (story) return choose();
    counts.forEach((count, topic) => count && topic && run.topics[topic] !== 'disk and timers' && topics.add(topic));
    choose();
    if (rows.length <= DRAWN) return;
    const first = counts.findIndex((count, topic) => topic && count);
    topics.clear();
    show(run.topics[first], 'lost messages');
    choose();
    if (rows.length <= DRAWN) return;
    topics.clear();
    show('always', run.topics[first]);
    story = elected && run.told.size > 0; /* it has the first loss of each series */
    choose();
  }

  /* The legend, with only the lines and marks that this run has. */
  function legend() {
    const types = new Map(), marks = new Set();
    for (let i = 0; i < run.count; i++) {
      if (e.type[i]) types.set(run.texts[e.type[i]], e.hue[i]);
      marks.add(run.part(i) === 'misses' ? 'lost' : run.life(i));
    }
    return html('p', {class: 'legend'}, legendOf(types, marks));
  }
  function drawChips() {
    const flip = topic => () => { topics.has(topic) ? topics.delete(topic) : topics.add(topic); redraw(); };
    const text = `${number(rows.length)} of ${number(run.steps.length)} steps are drawn` + (idle > 0 ? `; ${number(idle)} nodes have no part in them` : '');
    refill(chips, [
      ...(run.told.size && (violated.length || elected) ? [html('button', {'aria-pressed': String(story), onclick: () => { story = !story; redraw(); }}, violated.length ? 'what led to it' : 'what led to the last election')] : []),
      ...counts.flatMap((count, topic) => count && topic ? [html('button', {'aria-pressed': String(topics.has(topic)), onclick: flip(topic)}, run.topics[topic], html('small', {}, ' ' + number(count)))] : []),
      html('span', {class: 'note'}, text)]);
  }
  function redraw() {
    choose();
    selected = near(selected);
    draw();
    centre();
    keepAddress();
  }
  /* Only the diagram scrolls: the verdict stays in sight. */
  function centre() {
    const band = diagram.querySelector('.selected'), frame = diagram.getBoundingClientRect();
    if (!band) return;
    diagram.scrollTop += band.getBoundingClientRect().top - frame.top - diagram.clientHeight / 2;
    revealNode();
  }
  /* A narrow diagram scrolls sideways too. */
  function revealNode() {
    const x = +diagram.querySelector('.selected')?.dataset.x;
    if (Math.abs(x - diagram.scrollLeft - diagram.clientWidth / 2) > diagram.clientWidth / 2 - LANE / 2) diagram.scrollLeft = x - diagram.clientWidth / 2;
  }
  function keepAddress() {
    if (!back) try { history.replaceState(null, '', '#' + (run.first + run.starts[selected])); } catch { /* a frame without a URL */ }
  }
  /* That step if it is drawn, or else the last drawn step before it. */
  function near(step) {
    let low = 0, high = rows.length - 1;
    while (low < high) { const middle = (low + high + 1) >> 1; rows[middle] <= step ? low = middle : high = middle - 1; }
    return rows[low] ?? 0;
  }

  /* ---- the diagram ---- */
  function draw() {
    const at = Math.max(0, rows.indexOf(selected)), from = Math.max(0, Math.min(at - DRAWN / 2, rows.length - DRAWN));
    shown = [from, Math.min(rows.length, from + DRAWN)];
    const part = rows.slice(...shown), y = new Map();
    const busy = new Set(part.map(step => e.node[run.starts[step]])), lanes = [];
    for (let node = 1; node <= run.nodes; node++) if (run.nodes <= 9 || busy.has(node)) lanes.push(node);
    idle = run.nodes - lanes.length;
    for (const node of [...busy].sort((a, b) => a - b)) if (!lanes.includes(node)) lanes[node ? 'push' : 'unshift'](node);
    const wide = Math.max(diagram.clientWidth || 800, LEFT + lanes.length * LANE), lane = (wide - LEFT) / Math.max(1, lanes.length);
    const x = node => LEFT + lane * (lanes.indexOf(node) + .5);
    let low = TOP, before = null;
    const quiet = [];
    for (const step of part) {
      const time = e.time[run.starts[step]];
      if (before !== null && time - before > QUIET) { low += GAP; quiet.push([low + 2, time - before]); }
      y.set(step, low += ROW);
      before = time;
    }
    const high = low + 20, heads = svg('svg', {class: 'heads', width: wide, height: TOP - 6, 'aria-hidden': 'true'});
    const drawing = new Drawing({x, left: LEFT, right: wide, top: 0, size: 13, rows: 1});
    for (const node of lanes) {
      heads.append(svg('text', {class: 'head', x: x(node), y: 20, 'text-anchor': 'middle'}, name(node)));
      drawing.lifeline(node, changesOf(node, part, y), high - 8);
    }
    for (const [top, silence] of quiet) drawing.write(`${number(Math.round(silence / 1e6))} ms later`, 'time', false, [[6, top - 4]]);
    drawing.steps(stepsOf(part.flatMap(step => eventsOf(step, y, drawing))));
    const band = step => svg('rect', {class: 'band' + (step === selected ? ' selected' : ''), 'data-step': step, 'data-x': x(e.node[run.starts[step]]), x: 0, y: y.get(step) - ROW / 2, width: wide, height: ROW, onclick: () => select(step)});
    const shape = ({kind, d, x, y, r, text, title}) => d ? svg('path', {class: kind, d}, title && svg('title', {}, title))
      : r ? svg('circle', {class: kind, cx: x, cy: y, r}) : svg('text', {class: kind, x, y: y + 4}, text);
    const picture = svg('svg', {class: 'scene', width: wide, height: high - TOP + 6, viewBox: `0 ${TOP - 6} ${wide} ${high - TOP + 6}`, role: 'img',
      'aria-label': 'messages between the nodes; the text next to the diagram describes each step'}, part.map(band));
    for (const one of drawing.shapes) picture.append(shape(one));
    const more = (count, text, to) => count > 0 && html('button', {class: 'more', onclick: () => select(rows[to])}, `${number(count)} ${text}`);
    diagram.replaceChildren(...[heads, more(shown[0], 'earlier steps', Math.max(0, shown[0] - DRAWN / 2)), picture,
      more(rows.length - shown[1], 'later steps', Math.min(rows.length - 1, shown[1] + DRAWN / 2))].filter(Boolean));
    drawChips();
    drawSide();
    drawStrip();
  }

  /* Where a lifeline changes its look: at that step, or at the next one that is drawn. */
  function changesOf(node, part, y) {
    const changes = [[TOP - 6, 'up']];
    let row = 0;
    for (const i of run.lifelines.get(node) || []) {
      while (row < part.length && part[row] < run.stepOf[i]) row++;
      if (row === part.length) break;
      if (run.stepOf[i] < part[0]) changes[0][1] = run.life(i);
      else if (run.life(i) !== changes.at(-1)[1]) changes.push([y.get(part[row]), run.life(i)]);
    }
    return changes;
  }
  /* The shown events of a step, in the form that drawing.js takes. A message that does not arrive within the page is
   * only drawn leaving. */
  function eventsOf(step, y, drawing) {
    const start = run.starts[step], here = {step, node: e.node[start], y: y.get(step), clock: ms(e.time[start])};
    const events = [{...here, part: 'sends'}]; /* every row has its point */
    for (let i = start; i < run.starts[step + 1]; i++) {
      if (!drawn(i) && !marks.has(i)) continue;
      const sent = e.from[i] ? run.stepOf[i - e.from[i]] : -1, from = y.has(sent) && {node: e.node[i - e.from[i]], y: y.get(sent)};
      const says = run.arrives(i) ? run.message(i) : marks.has(i) ? wrong(i) : run.says(i), side = e.side[i];
      events.push({...here, part: run.part(i) || (marks.has(i) && 'does'), side, says, from, hue: e.hue[i], look: run.looks[e.look[i]], sign: marks.get(i)});
      if (run.part(i) === 'sends' && run.arrival[i] < 0) drawing.underWay({from: here, side, hue: e.hue[i], title: `${says} to ${name(e.peer[i])}, in transit`});
    }
    return events;
  }

  /* ---- the side panel ---- */
  function drawSide() {
    const start = run.starts[selected], end = run.starts[selected + 1], node = e.node[start];
    const {nodes, was, logs} = run.standing(selected), used = run.fields.map((_, f) => [...nodes.values()].some(s => s[f]));
    const fields = run.fields.flatMap((_, f) => used[f] ? [f] : []), text = value => run.texts[value || 0];
    const replicas = [...nodes.keys()].filter(n => n > SHARD).sort((a, b) => a - b); /* with shards: a row for each */
    const here = Math.max(...Array.from({length: Math.min(end - start, 9)}, (_, k) => run.replica(start + k)));
    const cell = (n, f) => {
      const now = text(nodes.get(n)?.[f]), changed = n === here && was.has(f) && text(was.get(f)) !== now;
      return html('td', {class: changed && 'new'}, changed && was.get(f) > 0 && html('s', {}, text(was.get(f))), changed && ' ', html('bdi', {}, now));
    };
    const row = n => html('tr', {class: n === here && 'here'}, html('th', {scope: 'row'}, n > SHARD ? `shard\u00a0${Math.floor(n / SHARD)},\u00a0${name(n % SHARD)}` : name(n)), fields.map(f => cell(n, f)), logs.size > 0 && html('td', {class: 'log'}, entries(n, nodes, logs)));
    /* Few fields: a user's own protocol. */
    const ids = [...Array(run.nodes).keys()].map(i => i + 1), way = [], fits = run.ownFields() <= 2;
    const own = (replicas.length ? [] : fits ? ids : [node]).flatMap(n => run.fieldsOf(n, selected).map(field => [n, ...field]));
    for (let i = 0; i < end; i++) if (run.kind(i) === 'send' && (run.arrival[i] < 0 || run.arrival[i] >= end)) way.push(i);
    side.replaceChildren(...[
      run.play && html('button', {class: 'take', title: 'goes on from here, with a cluster that you can touch: t', onclick: takeOver}, 'Take over here'),
      html('h2', {}, `Nodes at ${ms(e.time[start])} ms`),
      html('div', {class: 'wide'}, html('table', {}, html('thead', {}, html('tr', {}, html('td'), fields.map(f => html('th', {scope: 'col'}, run.fields[f])), logs.size > 0 && html('th', {scope: 'col'}, 'end of log'))), html('tbody', {}, (replicas.length ? replicas : ids).map(row)))),
      html('h2', {}, `${name(node)} at this step`),
      html('ul', {}, Array.from({length: end - start}, (_, k) => start + k).map(i => html('li', {class: marks.has(i) && 'bad'}, html('code', {}, run.kind(i)), ' ', told(i)))),
      own.length > 0 && html('h2', {}, fits ? 'State of every node' : `${name(node)} in full`),
      own.length > 0 && html('dl', {}, own.map(([n, field, before, value]) => html('div', {class: [before !== value && 'new', (fits || text(value).length > 24) && 'long'].filter(Boolean).join(' ')},
        html('dt', {}, fits ? `${name(n)} ${text(field)}` : text(field)),
        html('dd', {}, before !== value && before > 0 && html('s', {}, text(before)), before !== value && ' ', html('bdi', {}, text(value) || 'gone'))))),
      way.length > 0 && html('h2', {}, `In transit: ${number(way.length)}`),
      way.length > 0 && html('ul', {}, way.slice(-6).map(i => html('li', {}, `${name(e.node[i])} → ${name(e.peer[i])} `, run.says(i))), way.length > 6 && html('li', {}, `and ${number(way.length - 6)} sent before`))].filter(Boolean));
  }
  function told(i) {
    const from = e.from[i], all = run.texts[e.all[from ? i - from : i]], words = run.isMessage(i) ? '' : run.says(i).replace(run.kind(i) === 'timer' ? 'timer ' : '', ''); /* its kind says that */
    if (run.topics[e.topic[i]] === 'log lines') return html('bdi', {}, all);
    const peer = e.peer[i] ? `${run.kind(i) === 'send' ? 'to' : run.arrives(i) ? 'from' : 'of'} ${name(e.peer[i])}` : '';
    const fields = all.split(', ').filter(field => !words.endsWith(field)); /* what its words do not say */
    return html('bdi', {}, [words, words ? '' : peer, ...fields, run.kind(i) === 'drop' ? run.says(i) : ''].filter(Boolean).join(', '));
  }
  /* The last entries by their terms; those that are committed have a frame. */
  function entries(n, nodes, logs) {
    const state = nodes.get(n) || [], of = field => Number(run.texts[state[run.fields.indexOf(field)] || 0] || 0);
    const last = of('last'), commit = of('commit'), log = (logs.get(n) || []).slice(-6);
    return log.map((term, i) => html('span', {class: `term${(Number(term) - 1) % 8 + 1}${last - log.length + 1 + i <= commit ? ' done' : ''}`, title: `entry ${last - log.length + 1 + i}`}, term));
  }

  /* The overview strip: the whole run, the part that is shown, and the current step. */
  function drawStrip() {
    const {from, span, counts: parts, marks} = run.whole, most = Math.max(...parts), W = 1000, H = 26, x = time => (time - from) / span * W;
    const bar = svg('svg', {viewBox: `0 0 ${W} ${H}`, preserveAspectRatio: 'none', 'aria-hidden': 'true'});
    parts.forEach((count, i) => count && bar.append(svg('rect', {class: 'bar', x: i * W / parts.length, width: W / parts.length - .6, y: H - Math.sqrt(count / most) * 20, height: Math.sqrt(count / most) * 20})));
    const first = rows.length ? e.time[run.starts[rows[shown[0]]]] : 0, last = rows.length ? e.time[run.starts[rows[shown[1] - 1]]] : 0;
    bar.append(svg('rect', {class: 'window', x: x(first), width: Math.max(3, x(last) - x(first)), y: 0, height: H}), svg('rect', {class: 'cursor', x: x(e.time[run.starts[selected]]) - 1, width: 2, y: 0, height: H}));
    const sign = ([part, node, what]) => {
      const mark = html('span', {class: what === 1 ? 'died' : 'led', title: `${name(node)} ${what === 1 ? 'crashes' : 'leads'}`}, what === 1 ? '×' : '▲');
      mark.style.left = `${(part + .5) / parts.length * 100}%`;
      return mark;
    };
    const at = Math.max(0, rows.indexOf(selected));
    /* The controls are made once, so that they keep the focus and a drag. */
    if (!strip.firstChild) strip.append(
      html('div', {class: 'whole'}, html('span', {}, when(from)), html('div', {class: 'over'}), html('span', {}, when(from + span))),
      html('div', {class: 'slide'}, html('button', {'aria-label': 'one step back', onclick: () => move(-1)}, '‹'),
        html('input', {type: 'range', min: 0, 'aria-label': 'step', oninput: event => select(rows[+event.target.value])}),
        html('button', {'aria-label': 'one step on', onclick: () => move(1)}, '›'), html('span', {class: 'count'})));
    Object.assign(strip.querySelector('input'), {max: Math.max(0, rows.length - 1), value: at, ariaValueText: `${name(e.node[run.starts[selected]])} at ${ms(e.time[run.starts[selected]])} ms`});
    strip.querySelector('.over').replaceChildren(bar, ...marks.map(sign));
    strip.querySelector('.count').textContent = `step ${number(at + 1)} of ${number(rows.length)}`;
  }

  /* If the page includes the simulator: continues from the end of this instant. Its hash is known unless it is the last
   * instant. */
  function takeOver() {
    const time = e.time[run.starts[selected]];
    let step = selected;
    while (e.time[run.starts[step + 1]] === time) step++;
    const hash = step + 1 < run.steps.length ? `&hash=${run.play.hashes[step].toString(16).padStart(4, '0')}` : '';
    play(`#${run.play.run}&at=${(time / 1e6).toFixed(6)}${hash}`);
  }

  /* ---- moving ---- */
  function move(by) { if (rows.length) select(rows[Math.max(0, Math.min(rows.length - 1, rows.indexOf(selected) + by))]); }
  function select(step) {
    if (step === undefined) return;
    selected = rows.includes(step) ? step : near(step);
    const at = rows.indexOf(selected);
    if (at < shown[0] || at >= shown[1]) draw();
    else {
      for (const band of diagram.querySelectorAll('.band')) band.classList.toggle('selected', +band.dataset.step === selected);
      drawSide();
      drawStrip();
    }
    diagram.querySelector('.selected')?.scrollIntoView({block: 'nearest'});
    revealNode();
    keepAddress();
  }
  function key(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const by = {ArrowDown: 1, ArrowRight: 1, j: 1, ArrowUp: -1, ArrowLeft: -1, k: -1}[event.key];
    if (event.target.tagName === 'INPUT' && event.key.startsWith('Arrow')) return;
    if (by) move(by);
    else if (event.key === 'v' && bad.length) select(run.stepOf[bad[0]]);
    else if (event.key === 't' && run.play) takeOver();
    else return;
    event.preventDefault();
  }

  document.onkeydown = event => { if (event.target === document.body) key(event); }; /* before anything has the focus */
  if (!run.count) {
    root.replaceChildren(header(), html('p', {}, `None of its ${number(run.total)} events was recorded.`));
    return;
  }
  begin();
  const asked = /^#\d+$/.test(location.hash) ? Number(location.hash.slice(1)) - run.first : -1;
  const matters = bad[0] ?? (elected ? run.focus : 0);
  selected = near(from ?? run.stepOf[asked >= 0 && asked < run.count ? asked : matters]);
  draw();
  root.querySelector('.off')?.scrollIntoView({block: 'nearest', inline: 'end'});
  centre();
  /* A notebook gives its frame a size only later. */
  let {clientWidth: width, clientHeight: height} = diagram;
  new ResizeObserver(() => {
    const wider = Math.abs(diagram.clientWidth - width) > 8;
    if (wider) { width = diagram.clientWidth; draw(); }
    if (wider || Math.abs(diagram.clientHeight - height) > 2 * ROW) { height = diagram.clientHeight; centre(); }
  }).observe(diagram);
}

/* Replaces this page by that of `quorate play`, which continues from the given URL fragment. */
async function play(address = location.hash) {
  const page = await unpacked('play').text(), back = address === location.hash ? '#' : location.hash;
  location.hash = address;
  document.open();
  document.write(page);
  document.close();
  document.getElementById('hash').after(html('a', {href: back}, 'back to the recorded run'));
  addEventListener('hashchange', () => /^(#\d+)?$/.test(location.hash) && location.reload());
}
if (location.hash.startsWith('#protocol=')) play();
else {
  addEventListener('hashchange', () => location.hash.startsWith('#protocol=') && location.reload()); /* the browser's Back */
  unpacked('model').json().then(model => {
    wear(model.look);
    const run = new Run(model), show = () => view(document.getElementById('run'), run);
    show();
    addEventListener('hashchange', () => /^#\d+$/.test(location.hash) && show());
    document.documentElement.dataset.ready = Math.round(performance.now());
  }).catch(giveUp);
}
