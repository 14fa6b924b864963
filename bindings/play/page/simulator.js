/* The simulator's thread: it runs clusters, and the page asks it for what happened.
 *
 * A run is a function of its setup and its touches. A touch in the past creates a new run, which starts from a copy of
 * the cluster from before the touch. */
'use strict';

const COPIES_MAX = 16; /* of a run's cluster */
const COPY_EVERY = 2000; /* events */

let core;
let nextRun = 1;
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
    Object.assign(this, {t: 0, done: 0, told: 0, known: [], bad: null, tickets: []});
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
  free() {
    core.free(this.cluster);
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
    const report = this.judge();
    const event = Math.max(...violatedOf(report).map(one => one.event));
    this.bad = {report, event, t: this.t};
    return true;
  }
  apply(touch) {
    try {
      const {fault, change, asks} = TOUCHES[touch.is];
      const node = Math.max(touch.node, touch.to || 0);
      if (fault && node > core.nodes(this.cluster)) throw new Error(`there is no node ${node}`); /* it may join later */
      if (fault) core.fault(this.cluster, fault(touch));
      else if (change) core.plan(this.cluster, change(touch));
      else if (asks) core.ask(this.cluster, CLIENTS[touch.node - 1], asks(touch));
      else if (touch.is === 'propose') this.tickets.push(core.propose(this.cluster, touch.node, touch.value));
      else if (touch.is === 'client') core.client(this.cluster);
      else if (touch.is === 'ask') core.ask(this.cluster, CLIENTS[0] - 1 + touch.node, operationOf(touch));
      else if (touch.is === 'load') core.load(this.cluster, touch.value);
      else if (touch.is === 'stop') core.stopLoad(this.cluster);
      else if (touch.is === 'elect') core.elect(this.cluster, touch.node);
      else core.transact(this.cluster, touch.node, partsOf(touch, this.nodes));
    } catch (error) {
      touch.refused = error.message;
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
    return {t: this.t, bad: this.bad, failed: failed.at(-1) || ''};
  }
  news() {
    const events = core.tell(this.cluster, this.told);
    this.told += events.length;
    for (const e of events) {
      e.t = Math.round(e.time * 1e9);
      if (e.kind !== 'append' && e.kind !== 'decide') continue;
      const entry = core.entry(this.cluster, e.node, e.index); /* the trace has no entry contents */
      e.value = entry && entry.kind !== 'leader' ? entry.says : '';
      e.brief = {session: 'client', members: 'nodes'}[entry?.kind] || entry?.value || e.value;
    }
    if (this.told - this.copies.at(-1).events > COPY_EVERY) this.keepCopy();
    return {events};
  }
  judge() {
    const copy = core.fork(this.cluster);
    const report = core.report(copy);
    core.free(copy);
    return report;
  }
  /* The trace hash at time t. */
  hashAt(t) {
    const past = new SimulatedRun(
      this.setup,
      this.touches.map(touch => ({...touch})),
    );
    past.beginLate(t);
    past.runTo(t);
    const hash = core.hash(past.cluster);
    past.free();
    return hash;
  }
}

/* The requests that the page can make. `run` is a number. */
const answers = {
  async load({bytes}) {
    core = await loadCore(bytes);
    return core.protocols();
  },
  /* Creates a run and simulates it until `until`. Violations before `now` do not stop it. The first `shared` events,
   * which it has in common with the run `from`, are not sent again. */
  begin({setup, touches, from, now, until}) {
    const run = new SimulatedRun(setup, touches);
    const other = runs.get(from);
    const t = other ? Math.min(now, parting(touches, other.touches).t) - 1 : -1; /* same until t */
    if (t >= 0) {
      run.beginLate(t);
      run.runTo(t);
      run.told = core.hash(run.cluster).events;
    } else run.begin();
    const shared = run.told;
    core.tell(run.cluster, shared); /* starts collecting events */
    run.keepCopy();
    while (run.t < now - 1) {
      run.runTo(Math.min(now - 1, run.t + 1e9));
      if (core.hash(run.cluster).events <= EVENTS_MAX) continue;
      run.free();
      throw new Error(
        `until then the run has more than ${EVENTS_MAX.toLocaleString('en-US')} events, and the page keeps no more`,
      );
    }
    const {properties} = run.judge();
    run.known = violatedOf({properties}).map(one => one.name);
    const news = run.reach(until);
    const number = nextRun++;
    runs.set(number, run);
    return {...news, run: number, shared, refused: touches.map(touch => touch.refused), properties};
  },
  reach: ({run, t}) => runs.get(run).reach(t),
  /* Continues after a violation, up to the next violation. */
  goOn({run: number}) {
    const run = runs.get(number);
    run.known = violatedOf(run.bad.report).map(one => one.name);
    run.bad = null;
    return {...run.state(), events: []};
  },
  hash: ({run, t}) => runs.get(run).hashAt(t),
  free({run}) {
    runs.get(run).free();
    runs.delete(run);
  },
  memory: () => core.memory(),
};

onmessage = async ({data: {id, ask, given}}) => {
  try {
    postMessage({id, answer: await answers[ask](given)});
  } catch (error) {
    postMessage({id, error: error.message});
  }
};
