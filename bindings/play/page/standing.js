/* The state of all nodes and clients after some events. */
'use strict';

/* replicas: its face (play/faces.h), with the time `since` which each timeout runs. A node that is down keeps that of its
 * last step, without entries that its disk may lack. writes: its replicas as of each write that is not durable yet; durable: as of the last write that is.
 * saved: the checkpoint of each shard, which its face shows only after the next event. */
const newNode = () => ({fields: {}, replicas: [], up: true, paused: false, writes: [], durable: [], saved: {}, life: 'up'});
const [KEPT_DISK, WIPED] = [0, 2]; /* details of a crash */

/* The table keeps the outcome of a transaction that the node has forgotten. */
function cellsAfter(before, {cells, forgets}) {
  if (!cells || !forgets) return cells || before;
  const isOver = cell => cell.look === 'final' || cell.look === 'forgotten';
  const gone = before.filter(cell => isOver(cell) && !cells.some(one => one.order === cell.order)).slice(-12);
  return [...gone.map(cell => ({...cell, look: 'forgotten', details: `${cell.text}, and forgotten since`})), ...cells];
}

/* The replicas without the entries of their logs that a crash may lose. */
const syncedOf = ({replicas, durable}) =>
  replicas.map(replica => {
    const stored = durable.find(one => one.shard === replica.shard)?.cells ?? [];
    const isStored = ({order, term}) =>
      order < stored[0]?.order || stored.some(one => one.order === order && one.term === term);
    return replica.commit < 0 ? replica : {...replica, cells: replica.cells.filter(isStored)};
  });

/* The fields of a custom node that have changed, each with its earlier value. */
function differing(before, after) {
  const old = new Map(before.map(([name, value, hash]) => [name, {value, hash}]));
  const changes = after.filter(([name, , hash]) => old.get(name)?.hash !== hash);
  return new Map(changes.map(([name]) => [name, old.get(name)?.value ?? 'not set']));
}

/* The nodes after the first `count` events, and each client's requests and replies (by id). */
class Standing {
  constructor(nodes, opening) {
    this.count = opening?.count ?? 0;
    this.t = 0; /* of the last event */
    this.nodes = Array.from({length: nodes + 1}, newNode);
    this.clients = {};
    this.network = opening?.network ?? {cuts: []}; /* play/network.c */
    opening?.nodes.forEach((node, i) => {
      const replicas = node.replicas.map(replica => ({...replica, since: opening.t}));
      Object.assign(this.nodes[i + 1], node, {replicas, durable: replicas});
    });
  }
  /* The links that are cut, such as "1 2". */
  get cuts() {
    return new Set(this.network.cuts);
  }
  /* What decides whether the cluster takes an action. */
  get situation() {
    const nodes = this.nodes.map(({up, paused, life}) => [up, paused, life === 'leads']);
    return JSON.stringify([nodes, this.network, Object.values(this.clients).map(past => past.at(-1))]);
  }
  clone() {
    const copy = new Standing(0);
    copy.count = this.count;
    copy.t = this.t;
    copy.nodes = this.nodes.map(node => ({...node, fields: {...node.fields}}));
    copy.clients = {...this.clients};
    copy.network = this.network;
    return copy;
  }
  take(e) {
    this.count++;
    this.t = e.t;
    this.network = e.network || this.network;
    if (!e.node || e.kind === 'fault') return;
    if (e.node >= CLIENTS[0]) return this.takeAnswer(e);
    if (e.kind === 'start') this.nodes[e.node] ||= newNode(); /* a node that joins */
    const node = this.nodes[e.node];
    if (!node) return; /* a spare */
    if (e.life) node.life = e.life;
    if (e.kind === 'start') Object.assign(node, {fields: {}, saved: {}, up: true, paused: false}); /* a crash loses its state */
    if (e.kind === 'crash' && node.writes.length && e.detail !== KEPT_DISK) node.replicas = syncedOf(node);
    if (e.kind === 'crash') Object.assign(node, {up: false, writes: []}, e.detail === WIPED && {replicas: [], saved: {}});
    if (e.kind === 'pause' || e.kind === 'resume') node.paused = e.kind === 'pause';
    if (e.kind === 'persist') node.writes = [...node.writes, {t: e.t, replicas: node.replicas}];
    if (e.kind === 'stored') Object.assign(node, {durable: (node.writes[0] ?? node).replicas, writes: node.writes.slice(1)});
    if (e.kind === 'checkpoint') node.saved = {...node.saved, [e.shard]: e.index};
    Object.assign(node.fields, e.fields);
    node.raised = node.up ? '' : e.raised || node.raised;
    if (!e.replicas || !node.up) return;
    const [before, after] = [node.replicas[0]?.own, e.replicas[0]?.own];
    if (before && after) node.changed = {t: e.t, fields: differing(before, after)};
    node.replicas = e.replicas.map(replica => {
      const old = node.replicas.find(one => one.shard === replica.shard);
      const ROUNDED = 1000; /* ns: a drifting clock */
      const runsOn = old && Math.abs(old.due - replica.due) < ROUNDED;
      return {...replica, cells: cellsAfter(old?.cells || [], replica), since: runsOn ? old.since : e.t};
    });
    /* The replicas come with the last event of an instant. */
    node.writes = node.writes.map(write => (write.t === e.t ? {...write, replicas: node.replicas} : write));
    if (!node.writes.length) node.durable = node.replicas;
  }
  takeAnswer(e) {
    const past = this.clients[e.node] || [];
    const KEPT = 20;
    if (e.kind === 'invoke') this.clients[e.node] = [...past.slice(-KEPT), {asks: e.says, life: e.life}];
    if (e.kind === 'return') this.clients[e.node] = [...past.slice(0, -1), {...past.at(-1), life: e.life, told: e.says}];
  }
}
