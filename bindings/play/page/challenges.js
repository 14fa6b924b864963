/* Tasks that the page checks. `solved` receives the run up to the moment shown: the nodes' states, the events, the
 * touches, the links that are cut, and the properties that are violated. `miss` receives the same for a run that was
 * touched and is not solved, and says why. `halts` says what the student must not miss: when that begins, the run
 * pauses, so that no task needs a quick hand. A task that `breaks` a property needs no `solved`, and no other violation
 * stops its run. */
'use strict';

const [TRANSACTION_BEGUN, TRANSACTION_PREPARED, TRANSACTION_BLOCKED] = [1, 2, 5]; /* as in quorate.h */

const leadersOf = ({nodes}) => nodes.filter((node, i) => i && node.up && !node.paused && node.life === 'leads');
const downIn = ({nodes}) => allNodes(nodes.length - 1).filter(id => !nodes[id].up);
const crashesIn = events => events.filter(e => e.kind === 'crash');
const coordinatorOf = transaction => Math.floor(transaction / 2 ** 48);

/* Whether one crash of a coordinator is the only fault in force, and each other node has since had an event that `suits`
 * in one transaction of that coordinator. */
function afterCoordinator({standing, events, cuts}, suits) {
  const [crash, ...more] = crashesIn(events);
  if (!crash || more.length || standing.nodes[crash.node].up) return false;
  if (cuts.size || standing.nodes.some(node => node.paused)) return false;
  const since = events.slice(crash.number).filter(e => coordinatorOf(e.index) === crash.node && suits(e));
  const others = allNodes(standing.nodes.length - 1).filter(id => id !== crash.node);
  return since.some(({index}) => others.every(id => since.some(e => e.index === index && e.node === id)));
}

/* Whether a node got its decision from the coordinator, which sent it before it crashed. */
function wasTold(events, {node, index}) {
  const sent = events.filter(e => e.node === coordinatorOf(index) && e.index === index && e.wire === 'commit_decision');
  return events.some(e => e.kind === 'receive' && e.node === node && sent.some(one => one.message === e.message));
}

const decisionsIn = events => events.filter(e => e.kind === 'decide');
const proposalsIn = ({events, touches}) =>
  touches
    .filter(x => x.is === 'propose')
    .map(x => ({...x, instance: 1 + decisionsIn(events).filter(e => e.node === x.node && e.t <= x.t).length}));
/* The proposals for whose instance another node was given another value. */
function rivalsIn(now) {
  const proposals = proposalsIn(now);
  const compete = (a, b) => a.instance === b.instance && a.node !== b.node && a.value !== b.value;
  /* A node proposes only the first value that it is given for an instance. */
  const first = proposals.filter(a => a === proposals.find(b => b.node === a.node && b.instance === a.instance));
  return first.filter(a => first.some(b => compete(a, b)));
}
function choseOne(now) {
  const decisions = decisionsIn(now.events);
  const isKnown = ({instance}) =>
    allNodes(now.run.nodes).every(id => decisions.some(e => e.node === id && e.index === instance));
  return rivalsIn(now).some(isKnown);
}

/* ---- where the run waits ---- */

function haltsPrepared({events, run}) {
  const states = events.filter(e => e.kind === 'state');
  const index = states.findLast(e => e.detail === TRANSACTION_BEGUN)?.index;
  const ofParticipants = states.filter(e => e.index === index && e.node !== coordinatorOf(index));
  const prepared = ofParticipants.filter(e => e.detail === TRANSACTION_PREPARED);
  return prepared.length === run.nodes - 1 && !crashesIn(events).length && 'the participants are prepared';
}
function haltsProposed(now) {
  const open = proposalsIn(now).filter(x => !decisionsIn(now.events).some(e => e.index === x.instance));
  return open.length === 1 && `n${open[0].node} has begun to propose`;
}
function haltsVote({standing: {nodes}, events, cuts}) {
  const voters = allNodes(nodes.length - 1).filter(id => ![undefined, '', `n${id}`].includes(nodes[id].fields.vote));
  const writer = voters.find(id => nodes[id].writes.length && nodes[id].life === 'up');
  const [first, second] = electedIn(events);
  if (!cuts.size || second) return false;
  if (first) return crashesIn(events).length > 0 && `n${first.node} leads`;
  return writer && `n${writer} has sent its vote for ${nodes[writer].fields.vote}, and still writes it`;
}
function haltsCutOff({standing: {nodes}, cuts, touches}) {
  const ids = allNodes(nodes.length - 1);
  const alone = ids.find(id => nodes[id].life === 'leads' && ids.every(other => other === id || cuts.has(linkName(id, other))));
  return alone && !hasDone(touches, 'propose') && `the leader n${alone} is cut off`;
}

/* ---- why an attempt fails ---- */

const changesMembersIn = touches => touches.some(x => ['add', 'promote', 'remove', 'plan'].includes(x.is));
const hasDone = (touches, ...kinds) => touches.some(x => kinds.includes(x.is));
const electedIn = events => events.filter(e => e.life === 'leads');

function missesMajority({standing, events, touches}) {
  const down = downIn(standing).length;
  if (changesMembersIn(touches))
    return 'You asked to change the members. Even if that had no effect, only crashes count here: start anew.';
  if (new Set(crashesIn(events).map(e => e.node)).size > 3) return 'You crashed more nodes than necessary: start anew.';
  if (hasDone(touches, 'pause', 'cut', 'partition')) return `Only crashes count, and ${5 - down} of five nodes are up.`;
  return `${5 - down} of five nodes are up, and they are a majority.`;
}

function missesLeaders({standing, events}) {
  const leaders = standing.nodes.filter(node => node.up && node.life === 'leads');
  if (leaders.length > 1) return 'A paused leader does not count.';
  if (new Set(electedIn(events).map(e => e.node)).size < 2) return 'No second node has been elected so far.';
  return 'The old leader leads no more: it crashed, or it learned of a higher term.';
}

function missesEntry({touches, violated}) {
  if (violated.length) return 'A rule is broken.';
  if (hasDone(touches, 'wipe')) return 'A wiped disk does not count: a leader must replace the entry.';
  return 'No leader has replaced an entry of another log so far.';
}

/* `otherwise` is the reason if the right node crashed, alone and in time. */
const missesCoordinator =
  otherwise =>
  ({standing, events, touches, cuts, violated}) => {
    const [crash, ...more] = crashesIn(events);
    const begun = touches.filter(x => x.is === 'transact' || x.is === 'begin');
    if (violated.length) return 'A rule is broken.';
    if (more.length) return 'Only one crash is allowed: go back, or start anew.';
    if (cuts.size || standing.nodes.some(node => node.paused)) return 'Cut links and paused nodes do not count.';
    if (!begun.length) return 'No transaction has begun.';
    if (!crash) return 'The coordinator has not crashed.';
    if (!begun.some(x => x.node === crash.node)) return `n${crash.node} is not the coordinator: go back.`;
    if (standing.nodes[crash.node].up) return 'The coordinator is back. It must stay down.';
    const sent = events.filter(e => e.kind === 'send' && e.node === crash.node && coordinatorOf(e.index) === crash.node);
    const last = sent.filter(e => e.index === Math.max(...sent.map(one => one.index)));
    if (!last.length) return 'The crash came too early: the coordinator had asked nobody. Go back.';
    if (last.some(e => e.wire === 'commit_decision'))
      return 'The crash came too late: the coordinator had sent its decision. Go back.';
    return otherwise;
  };

function missesValue(now) {
  const proposals = proposalsIn(now);
  if (new Set(proposals.map(x => x.node)).size < 2) return 'Fewer than two nodes have proposed.';
  if (new Set(proposals.map(x => x.value)).size < 2) return 'The values are the same.';
  if (rivalsIn(now).length) return 'Some node does not know yet what was chosen.';
  return 'The values went to different instances, and each instance chooses its own. Propose both before one is chosen.';
}

function missesTerm({events}) {
  if (new Set(electedIn(events).map(e => e.node)).size < 2) return 'No second node has been elected so far.';
  return 'The leaders had different terms. One node must vote twice in the same term.';
}

function missesRead({touches}) {
  const reads = touches.filter(x => x.is === 'read');
  if (!hasDone(touches, 'write')) return 'No client has written.';
  if (!reads.length) return 'No client has read.';
  if (reads.every(x => x.value === 'stale')) return 'A read that is allowed to be stale breaks no rule.';
  return 'No read has returned a value that was replaced before the read began.';
}

const CHALLENGES = [
  {
    name: 'new-leader',
    title: 'Raft: make a second node the leader',
    protocol: 'raft',
    nodes: 3,
    solved: ({events}) => new Set(events.filter(e => e.life === 'leads').map(e => e.node)).size > 1,
    miss: () => 'No second node has been elected so far.',
    hint: 'Wait for a leader. Then crash it, or cut it off, and watch the rings of the others.',
    lesson: 'Followers that hear no leader for a while elect another one, in a higher term.',
  },
  {
    name: 'two-leaders',
    title: 'Raft: have two leaders at once, in different terms',
    protocol: 'raft',
    nodes: 5,
    solved: ({standing}) => leadersOf(standing).length > 1,
    miss: missesLeaders,
    hint: 'A leader that hears nothing does not know that it was replaced. Cut it off, and wait for the next leader.',
    lesson: 'That is legal: the old leader reaches no majority, so it can commit nothing.',
  },
  {
    name: 'no-majority',
    title: 'Raft: crash as few nodes as possible, so that nothing can be committed',
    protocol: 'raft',
    nodes: 5,
    solved: ({standing, events, touches}) =>
      downIn(standing).length === 3 &&
      new Set(crashesIn(events).map(e => e.node)).size === 3 &&
      !changesMembersIn(touches),
    miss: missesMajority,
    hint: 'An entry is committed when a majority of all five nodes has it. How many nodes are one too few?',
    lesson: 'Three of five nodes must be up. Five nodes tolerate two crashes, and so do six.',
  },
  {
    name: 'lost-entry',
    title: 'Raft: make an entry disappear from a log, without breaking a rule',
    protocol: 'raft',
    nodes: 3,
    solved: ({events, violated}) => !violated.length && events.some(e => e.kind === 'truncate'),
    miss: missesEntry,
    hint: 'Cut the leader off, and propose a value at it. When the others have a new leader, connect it again.',
    lesson: 'The entry was never committed: no majority had it. Only committed entries are safe.',
  },
  {
    name: 'blocked',
    title: 'Two-phase commit: block the others with one crash',
    protocol: '2pc',
    nodes: 3,
    solved: now => afterCoordinator(now, e => e.kind === 'state' && e.detail === TRANSACTION_BLOCKED),
    miss: missesCoordinator('Not all others have been blocked since the crash. Wait, or crash it when all have voted yes.'),
    halts: haltsPrepared,
    hint: 'Begin a transaction. Crash the coordinator when the others are prepared, before it sends its decision.',
    lesson: 'They have voted yes, so they may neither commit nor abort until the coordinator is back.',
  },
  {
    name: 'not-blocked',
    title: 'Three-phase commit: crash the coordinator, and let the others decide',
    protocol: '3pc',
    nodes: 3,
    solved: now => !now.violated.length && afterCoordinator(now, e => e.kind === 'decide' && !wasTold(now.events, e)),
    miss: missesCoordinator('Not all others have decided since the crash. Wait, or crash it when all have voted yes.'),
    halts: haltsPrepared,
    hint: 'Begin a transaction. Crash the coordinator when the others are prepared, before it sends commit. Then wait.',
    lesson: 'The third phase tells them enough to decide alone, as long as messages arrive in time.',
  },
  {
    name: 'one-value',
    title: 'Paxos: propose different values at two nodes, until all know what was chosen',
    protocol: 'paxos',
    nodes: 3,
    solved: choseOne,
    miss: missesValue,
    halts: haltsProposed,
    hint: 'The proposals must compete. Click n1 and propose, click n2 and propose, and then play.',
    lesson: 'All have the same value: whoever proposes later must adopt what a majority may have accepted.',
  },
  {
    name: 'two-in-a-term',
    title: 'Raft with vote-before-sync: make two leaders in one term',
    protocol: 'raft',
    nodes: 3,
    seed: 2,
    bug: 'vote-before-sync',
    breaks: 'election-safety',
    miss: missesTerm,
    halts: haltsVote,
    hint:
      'Go back to the beginning with the key Home, cut the link n2–n3, and play. Crash n1 while it still writes its vote ' +
      'for n3, and restart it. When n3 leads, cut it off.',
    lesson: 'A node answered before its vote was on disk, crashed, forgot it, and voted again.',
  },
  {
    name: 'alone',
    title: 'Raft with even-quorum: elect a leader that lacks a committed entry',
    protocol: 'raft',
    nodes: 4,
    bug: 'even-quorum',
    breaks: 'leader-completeness',
    miss: () => 'Every leader so far had all committed entries.',
    halts: haltsCutOff,
    hint: 'With this mistake, the leader commits alone. Cut it off, propose there, and let the others elect a leader.',
    lesson: 'The nodes that commit and the nodes that elect must share a node. One and three of four need not.',
  },
  {
    name: 'stale-read',
    title: 'Raft with read-before-confirm: let a client read a value that another has replaced',
    protocol: 'raft',
    nodes: 3,
    bug: 'read-before-confirm',
    breaks: 'linearizability',
    miss: missesRead,
    hint: 'Let c1 write. When it has its answer, cut the leader off. Let c2 write at the next leader. Then let c1 read.',
    lesson: 'A leader that is cut off does not know that there is a newer one. It must ask a majority before it answers.',
  },
  {
    name: 'forgotten',
    title: 'Raft with amnesia-votes: make a node forget what it promised',
    protocol: 'raft',
    nodes: 3,
    bug: 'amnesia-votes',
    breaks: 'durability',
    miss: ({touches}) =>
      hasDone(touches, 'wipe') ? 'No wiped node has broken a promise so far.' : 'Every node still has its disk.',
    hint: 'Wait for a leader. Wipe the disk of a node that voted for it, restart that node, and crash the leader.',
    lesson: 'A node with an empty disk does not know how it voted, so it must not vote until it has caught up.',
  },
];

/* A challenge counts only on its own cluster. The seed and the timing may differ. */
function isSetFor({protocol, nodes, bug = ''}, {protocol: given, options}) {
  return protocol === given && nodes === +options.nodes && bug === options.bug && !+options.shards && !options.quorum;
}
/* The only property whose violation stops a run of that cluster; undefined: each does. */
const goalOf = setup => (state.challenge && isSetFor(state.challenge, setup) ? state.challenge.breaks : undefined);
/* Its cluster, with the options of an address if they suit it. A leader that is cut off leads as long as the student needs. */
function setupFor(challenge, address = '') {
  const {protocol, nodes, seed = 7, bug = ''} = challenge;
  const own = `protocol=${protocol}&nodes=${nodes}&seed=${seed}&bug=${bug}${protocol === 'raft' ? '&check_quorum=false' : ''}`;
  const {setup} = readAddress(`${own}&${address.replace(/^#/, '')}`);
  return isSetFor(challenge, setup) ? setup : readAddress(own).setup;
}
function chooseChallenge(name) {
  const challenge = CHALLENGES.find(one => one.name === name) || null;
  return inTurn(() => {
    Object.assign(state, {challenge, hint: false});
    if (!challenge) return drawVerdict();
    return startNow(setupFor(challenge), [], null);
  });
}
