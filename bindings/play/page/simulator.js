/* A run in the simulator's thread.
 *
 * A run is a function of its setup and its touches. A touch in the past creates a new run, which starts from a copy of
 * the cluster from before the touch. */
'use strict';

const COPIES_MAX = 16; /* of a run's cluster */
const COPY_EVERY = 2000; /* events */

let core;
const runs = new Map();

const violatedOf = report => report.properties.filter(one => one.verdict === 'violated');
const UNORDERED = 'linearizability'; /* checked only after replies: it needs the whole history */

/* The latest copy, at or before t, from the prefix that this run shares with any run, itself included. */
function copyBefore(run, t) {
  let best;
  for (const other of runs.values()) {
    if (JSON.stringify(other.setup) !== JSON.stringify(run.setup)) continue;
    const shared = parting(run.touches, other.touches);
    for (const copy of other.copies)
      if (copy.done <= shared.same && copy.t < shared.t && copy.t <= t && copy.t > (best?.t ?? -1)) best = copy;
  }
  return best;
}

class SimulatedRun {
  /* told: how many events the page has. known: properties whose violation does not stop the run. */
  constructor(setup, touches) {
    Object.assign(this, {setup, touches, nodes: +setup.options.nodes, copies: []});
    Object.assign(this, {t: 0, done: 0, told: 0, known: [], violated: [], bad: null, tickets: []});
  }
  begin() {
    this.cluster = core.make(this.setup.protocol, this.setup.options);
    if (STORES.includes(this.setup.protocol) && !this.setup.recorded) CLIENTS.forEach(() => core.client(this.cluster));
  }
  /* Starts from the latest copy at or before t. */
  beginLate(t) {
    const copy = copyBefore(this, t);
    if (!copy) return this.begin();
    Object.assign(this, {cluster: core.fork(copy.cluster), t: copy.t, done: copy.done});
  }
  /* The same run without a cluster. */
  twin() {
    return new SimulatedRun(this.setup, structuredClone(this.touches));
  }
  free() {
    core.free(this.cluster);
    this.onlooker?.free();
    for (const copy of this.copies) core.free(copy.cluster);
  }
  keepCopy() {
    const {t, done} = this;
    const {events} = core.hash(this.cluster);
    this.copies.push({t, done, events, cluster: core.fork(this.cluster)});
    if (this.copies.length <= COPIES_MAX) return;
    /* Drops every second copy, so old copies become sparse. */
    const gone = this.copies.filter((_, i) => i % 2 && i < COPIES_MAX - 4);
    this.copies = this.copies.filter(copy => !gone.includes(copy));
    for (const copy of gone) core.free(copy.cluster);
  }

  /* Simulates until t, including the touches at t. With `stops`, ends at the instant of a violation. */
  runTo(t, stops = false) {
    for (let touch; (touch = this.touches[this.done]) && touch.t <= t; this.done++) {
      const amid = touch.steps !== undefined; /* more events of that instant follow the touch */
      if ((!amid || touch.t - 1 > this.t) && this.pass(touch.t - amid, stops)) return;
      if (amid) core.step(this.cluster, touch.steps);
      this.t = touch.t;
      this.apply(touch);
    }
    this.pass(t, stops);
  }
  pass(t, stops) {
    this.t = t;
    if (!stops) return core.run(this.cluster, t);
    if (!core.runUntilViolated(this.cluster, t, this.known.filter(name => name !== UNORDERED).length + 1)) return false;
    this.t = core.now(this.cluster);
    core.run(this.cluster, this.t); /* the rest of that instant */
    this.runTo(this.t); /* and its touches */
    const report = this.judge();
    const event = Math.max(...violatedOf(report).map(one => one.event));
    this.bad = {report, event, t: this.t};
    return true;
  }
  /* A touch that the cluster refuses may leave events. Then it `counts`: a script must repeat it too. */
  apply(touch) {
    const before = core.hash(this.cluster).events;
    try {
      const {fault, change, asks, proposes} = TOUCHES[touch.is];
      const node = touch.message ? 0 : Math.max(touch.node, touch.to || 0);
      if (fault && node > core.nodes(this.cluster)) throw new Error(`there is no node ${node}`); /* it may join later */
      if (fault) core.fault(this.cluster, fault(touch));
      else if (change) core.plan(this.cluster, change(touch));
      else if (asks) core.ask(this.cluster, CLIENTS[touch.node - 1], asks(touch));
      else if (proposes) this.tickets.push(core.propose(this.cluster, touch.node, proposes(touch)));
      else if (touch.is === 'client') core.client(this.cluster);
      else if (touch.is === 'ask') core.ask(this.cluster, CLIENTS[0] - 1 + touch.node, operationOf(touch));
      else if (touch.is === 'call') core.call(this.cluster, CLIENTS[0] - 1 + touch.node, ...JSON.parse(touch.value));
      else if (touch.is === 'load') core.load(this.cluster, touch.value);
      else if (touch.is === 'stop') core.stopLoad(this.cluster);
      else if (touch.is === 'elect') core.elect(this.cluster, touch.node);
      else core.transact(this.cluster, touch.node, partsOf(touch, this.nodes));
    } catch (error) {
      touch.refused = {why: error.message, counts: core.hash(this.cluster).events > before};
    }
  }
  /* Returns the events since the last request, up to `until` or a violation. */
  reach(until) {
    if (!this.bad) this.runTo(until, true);
    const news = this.news();
    if (!this.bad && news.events.some(e => e.kind === 'return')) this.judgeAnswers();
    return {...news, ...this.state()};
  }
  /* Checks linearizability. The page also receives the events after such a violation, but does not show them. */
  judgeAnswers() {
    const report = this.known.includes(UNORDERED) ? {properties: []} : this.judge();
    const found = violatedOf(report).find(one => one.name === UNORDERED);
    if (found) this.bad = {report, event: found.event, t: Math.round(found.time * 1e9)};
  }
  state() {
    const failed = this.tickets.map(ticket => core.refusal(this.cluster, ticket)).filter(Boolean);
    if (failed.length) this.tickets = [];
    const {t, bad, violated} = this;
    return {t, bad, violated, failed: failed.at(-1) || '', refused: this.touches.map(touch => touch.refused)};
  }
  news() {
    const events = core.tell(this.cluster, this.told);
    this.told += events.length;
    for (const e of events) e.t = Math.round(e.time * 1e9);
    this.onlooker.describe(events);
    if (this.told - this.copies.at(-1).events > COPY_EVERY) this.keepCopy();
    return {events};
  }
  judge() {
    const copy = core.fork(this.cluster);
    const report = core.report(copy);
    core.free(copy);
    this.violated = violatedOf(report).map(({name, time}) => ({name, t: Math.round((time ?? 0) * 1e9)}));
    return report;
  }
  /* What `look` finds in the cluster at time t. */
  lookAt(t, look) {
    const past = this.twin();
    past.beginLate(t);
    past.runTo(t);
    const found = look(past.cluster);
    past.free();
    return found;
  }
}
