/* A run as the page shows it: its events, and the messages and node states derived from them.
 *
 * There are two clocks: `t` is simulated time in ns, and `s` is display time in seconds. Busy periods are stretched and
 * idle periods are shortened. Every event has a time on both clocks. The diagram's `depth` is display time too, but it
 * stands still while there is nothing to draw.
 *
 * A run discards events long before the time shown, so its memory does not grow. The simulator sends them again if the
 * user goes back. */
'use strict';

const MARK_EVERY = 500; /* events */
const KEPT = {events: 4000, seconds: 60}; /* the minimum kept before the time shown; seconds of depth */
const DRAWN = 40; /* the depth before the time shown that a picture needs */
const BLANK = 1; /* the most depth between two things that are drawn */

/* Converts between an idle period in ms and its display seconds, at `pace` seconds per ms. Long periods pass faster. */
const LONG = 1.5;
const secondsOf = (ms, pace) => (ms * pace < LONG ? ms * pace : LONG + (ms * pace - LONG) / 10);
const msOf = (seconds, pace) => (seconds < LONG ? seconds : LONG + (seconds - LONG) * 10) / pace;
/* The depth at s, from the last display time at which something is drawn. */
const depthAfter = (drawn, s) => drawn.depth + Math.min(s - drawn.s, BLANK);

class Run {
  /* opening: the state before the first event, if the run does not begin at the start (play_snapshot). */
  constructor(setup, touches, opening) {
    const {t = 0, count = 0, hash} = opening || {};
    Object.assign(this, {setup, touches, opening, number: 0, t, seen: 0, bad: null});
    this.nodes = opening?.nodes.length ?? +setup.options.nodes + +(setup.options.witnesses || 0);
    this.violated = []; /* properties: {name, t} */
    this.first = count; /* the number of the first event still kept */
    this.events = [];
    /* An instant: events up to number `end`. drawn: where the diagram last had something to draw. */
    this.moments = [{t, s: 0, end: count, hash, tells: false, pace: 0.007, drawn: {s: 0, depth: 0}}];
    this.messages = [];
    this.underWay = new Map(); /* messages by name */
    this.said = new Map(); /* the last message from each node to each other node */
    this.paused = new Set(); /* nodes */
    this.present = allNodes(this.nodes); /* ids of all nodes of the run, and of the active clients */
    this.standing = new Standing(this.nodes, opening); /* after the last event */
    this.marks = [this.copyState()]; /* checkpoints, each between two instants */
    this.leaders = []; /* moments in which a leader was elected */
    this.harms = []; /* moments in which a fault began */
    Object.assign(this, {judged: 0, solved: null, halts: [], halting: ''}); /* attempts.js */
  }
  get count() {
    return this.first + this.events.length;
  }
  eventAt(number) {
    return this.events[number - this.first];
  }
  get elected() {
    return this.leaders.map(moment => moment.s);
  }

  /* ---- the past ---- */

  /* Copies the state that the next event builds on, from this run or from one of its marks. */
  copyState({standing, said, paused, present} = this) {
    return {standing: standing.clone(), said: new Map(said), paused: new Set(paused), present};
  }
  /* A run with other touches, which has the first `shared` events of this one. */
  branch(touches, shared) {
    const run = new Run(this.setup, touches, this.opening);
    const mark = this.marks.findLast(one => one.standing.count <= shared);
    const {count} = mark.standing;
    if (count) {
      Object.assign(run, this.copyState(mark), {first: this.first, events: this.events.slice(0, count - this.first)});
      run.marks = this.marks.filter(one => one.standing.count <= count);
      run.moments = this.moments.filter(moment => moment.end <= count);
      run.leaders = this.leaders.filter(moment => moment.end <= count);
      run.harms = this.harms.filter(moment => moment.end <= count);
      run.messages = this.messages
        .filter(message => message.sent < count)
        .map(message => (message.got < count ? message : {...message, got: Infinity, arrived: null, lost: ''}));
      for (const message of run.messages) if (!message.arrived) run.underWay.set(`#${message.name}`, message);
    }
    for (let number = count; number < shared; number++) run.event(this.eventAt(number));
    return run;
  }
  /* Discards events long before s. Only the moments of elections and touches stay, because the timeline shows them. */
  forgetBefore(s) {
    const shown = this.moments[this.momentAt(s)].end;
    const most = Math.min(shown - KEPT.events, this.moments[this.momentAt(this.above(s, KEPT.seconds))].end);
    const first = this.marks.findLast(one => one.standing.count <= most)?.standing.count;
    if (!(first > this.first)) return;
    const touched = (from, to) => this.touches.some(touch => touch.t >= from.t && touch.t < to.t);
    this.moments = this.moments.filter(
      (moment, i, all) => !i || moment.end >= first || this.leaders.includes(moment) || touched(all[i - 1], all[i + 1]),
    );
    this.messages = this.messages.filter(message => message.got >= first);
    this.marks = this.marks.filter(one => one.standing.count >= first);
    this.events = this.events.slice(first - this.first);
    this.first = first;
  }
  hasForgotten(s) {
    return this.first > 0 && this.moments[this.momentAt(this.above(s, DRAWN))].end < this.first;
  }

  /* ---- input from the simulator ---- */

  take({t, bad, violated, refused, events = []}) {
    for (const e of events) this.event(e);
    Object.assign(this, {t: Math.max(this.t, t), bad, violated});
    this.touches = this.touches.map((touch, i) => (refused[i] ? {...touch, refused: refused[i]} : touch));
  }
  event(e) {
    const last = this.moments.at(-1);
    const number = this.count;
    if (e.t > last.t && number >= this.marks.at(-1).standing.count + MARK_EVERY) this.marks.push(this.copyState());
    this.events.push(e);
    const arrives = e.part === 'hears' || e.part === 'misses';
    const news = arrives ? this.underWay.get(e.message)?.fresh : e.part && e.part !== 'sends' && !e.quiet;
    let moment = last;
    if (e.t > last.t) {
      moment = {t: e.t, s: last.s + Math.max(0.03, secondsOf((e.t - last.t) / 1e6, last.pace)), tells: false};
      this.moments.push(moment);
      Object.assign(moment, {least: last.s, drawn: last.drawn});
    }
    const isStep = steers && (e.kind === 'fault' || (e.kind === 'receive' && faceOf(this.setup).own));
    if ((news || isStep) && !moment.tells) {
      /* a notable event gets a pause before it */
      moment.tells = true;
      if (moment.least !== undefined) moment.s = Math.max(moment.s, moment.least + (steers ? 0.3 : 0.24));
    }
    if (e.part && !e.quiet) moment.drawn = {s: moment.s, depth: depthAfter((this.moments.at(-2) ?? moment).drawn, moment.s)};
    if (e.life === 'leads') this.leaders.push(moment);
    if (e.harms) this.harms.push(moment);
    /* Nodes and clients also send to spares. A spare is not shown until it starts, nor are those messages. */
    const isShown = id => (id < CLIENTS[0] ? this.present.includes(id) : isDrawn(id));
    const appears = e.node < CLIENTS[0] ? e.kind === 'start' : e.kind !== 'fault' && isDrawn(e.node);
    if (appears && !this.present.includes(e.node)) this.present = [...this.present, e.node].sort((a, b) => a - b);
    if (e.kind === 'send' && isShown(e.node) && isShown(e.peer)) this.send(e, number, moment);
    if (arrives) this.arrive(e, number, moment);
    moment.end = number + 1;
    moment.hash = e.hash;
    if (e.kind === 'pause') this.paused.add(e.node);
    if (['resume', 'crash', 'start'].includes(e.kind)) this.paused.delete(e.node);
    this.standing.take(e);
    moment.pace = this.pace();
  }
  /* Time passes slowly while a fresh message is in flight, and fast otherwise. */
  pace() {
    let pace = 0.007;
    for (const {to, fresh} of this.underWay.values()) {
      if (this.paused.has(to) || (steers && this.standing.network.held)) continue;
      if (fresh) return 0.3;
      pace = 0.08;
    }
    return pace;
  }
  /* A message is fresh if it differs from the last message of its kind from that sender to that receiver.
   * Of heartbeats, only a leader's can be fresh. */
  send(e, number, moment) {
    const way = `${e.node} ${e.peer} ${e.detail} ${e.shard}`;
    const isRoutine = e.routine && this.standing.nodes[e.node]?.life !== 'leads';
    const message = {
      name: e.message.slice(1),
      from: e.node,
      to: e.peer,
      sent: number,
      got: Infinity,
      left: moment,
      arrived: null,
      fresh: this.said.get(way) !== e.gist && !isRoutine,
      says: e.caption || e.says,
      all: e.all,
      type: e.type,
      hue: e.hue,
      lost: '',
    };
    this.said.set(way, e.gist);
    this.messages.push(message);
    this.underWay.set(e.message, message);
  }
  arrive(e, number, moment) {
    const message = this.underWay.get(e.message);
    if (!message) return;
    Object.assign(message, {got: number, arrived: moment, lost: e.kind === 'drop' ? e.says || 'lost' : ''});
    this.underWay.delete(e.message);
  }

  /* ---- the two clocks ---- */

  /* The last display time available. */
  get end() {
    if (this.bad) return this.shownAt(this.bad.t);
    const last = this.moments.at(-1);
    return last.s + secondsOf((this.t - last.t) / 1e6, last.pace);
  }
  get full() {
    return this.count - (this.opening?.count ?? 0) >= EVENTS_MAX;
  }
  /* The number of the last moment that is shown at s. */
  momentAt(s) {
    return Math.max(0, firstOf(this.moments, moment => moment.s > s + 1e-9) - 1);
  }
  timeAt(s) {
    const i = this.momentAt(s);
    const here = this.moments[i];
    const next = this.moments[i + 1];
    if (next)
      return Math.min(next.t - 1, Math.round(here.t + ((next.t - here.t) * Math.max(0, s - here.s)) / (next.s - here.s)));
    return Math.min(this.t, Math.round(here.t + 1e6 * msOf(Math.max(0, s - here.s), here.pace)));
  }
  shownAt(t) {
    const i = Math.max(
      1,
      firstOf(this.moments, moment => moment.t > t),
    );
    const here = this.moments[i - 1];
    const next = this.moments[i];
    if (next) return here.s + ((next.s - here.s) * (t - here.t)) / (next.t - here.t);
    return here.s + secondsOf((t - here.t) / 1e6, here.pace);
  }
  shownOf(event) {
    return this.moments[firstOf(this.moments, moment => moment.end > event)]?.s ?? this.end;
  }
  depthAt(s) {
    return depthAfter(this.moments[this.momentAt(s)].drawn, s);
  }
  /* The display time at a depth; Infinity: the diagram ends above it. */
  shownAtDepth(depth) {
    const next = firstOf(this.moments, moment => moment.drawn.depth > depth);
    const {drawn} = this.moments[Math.max(0, next - 1)];
    return next === this.moments.length && depth > drawn.depth + BLANK ? Infinity : drawn.s + depth - drawn.depth;
  }
  above(s, depth) {
    return this.shownAtDepth(this.depthAt(s) - depth);
  }

  /* ---- queries ---- */

  standingAt(s) {
    const count = this.moments[this.momentAt(s)].end;
    const kept = this.marks.findLast(one => one.standing.count <= count).standing;
    let standing = this.latest;
    if (!standing || standing.count > count || standing.count < kept.count) standing = kept.clone();
    while (standing.count < count) standing.take(this.eventAt(standing.count));
    return (this.latest = standing);
  }
  get members() {
    return this.present.filter(id => id < CLIENTS[0]);
  }
  /* Messages that left before s, the latest first. */
  *messagesBefore(s) {
    for (let i = firstOf(this.messages, message => message.left.s > s); i-- > 0;) yield this.messages[i];
  }
  touchesAt(t) {
    return this.touches.filter(x => x.t <= t);
  }
  /* Those that the cluster has carried out. */
  doneAt(t) {
    return this.touchesAt(t).filter(x => !x.refused);
  }
  violatedAt(t) {
    return this.violated.filter(one => one.t <= t);
  }
}

/* Binary search: the index of the first element that matches. All later elements must match too. */
function firstOf(list, suits) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (suits(list[middle])) high = middle;
    else low = middle + 1;
  }
  return low;
}
