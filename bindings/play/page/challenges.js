/* Tasks that the page checks. `solved` receives the nodes' states and the events up to the moment shown. */
'use strict';

const leadersOf = ({nodes}) => nodes.filter((node, i) => i && node.up && !node.paused && node.life === 'leads');
const downIn = ({nodes}) => nodes.filter((node, i) => i && !node.up).length;
const breaks =
  property =>
  ({run, stopped}) =>
    stopped && run.bad.report.properties.some(one => one.name === property && one.verdict === 'violated');

const CHALLENGES = [
  {
    name: 'new-leader',
    title: 'Raft: make a second node the leader',
    protocol: 'raft',
    nodes: 3,
    solved: ({events}) => new Set(events.filter(e => e.life === 'leads').map(e => e.node)).size > 1,
    lesson: 'Followers that hear no leader for a while elect another one, in a higher term.',
  },
  {
    name: 'two-leaders',
    title: 'Raft: have two leaders at once, in different terms',
    protocol: 'raft',
    nodes: 5,
    solved: ({standing}) => leadersOf(standing).length > 1,
    lesson: 'That is legal: the old leader reaches no majority, so it can commit nothing.',
  },
  {
    name: 'no-majority',
    title: 'Raft: crash as few nodes as possible, so that nothing can be committed',
    protocol: 'raft',
    nodes: 5,
    solved: ({standing, run}) =>
      downIn(standing) === 3 && run.touches.filter(touch => ['crash', 'wipe'].includes(touch.is)).length === 3,
    lesson: 'Three of five nodes must be up. Five nodes tolerate two crashes, and so do six.',
  },
  {
    name: 'lost-entry',
    title: 'Raft: make an entry disappear from a log, without breaking a rule',
    protocol: 'raft',
    nodes: 3,
    solved: ({events}) => events.some(e => e.kind === 'truncate'),
    lesson: 'The entry was never committed: no majority had it. Only committed entries are safe.',
  },
  {
    name: 'blocked',
    title: 'Two-phase commit: block the others with one crash',
    protocol: '2pc',
    nodes: 3,
    solved: ({events}) => events.some(e => /blocked/.test(e.says)),
    lesson: 'They have voted yes, so they may neither commit nor abort until the coordinator is back.',
  },
  {
    name: 'not-blocked',
    title: 'Three-phase commit: crash the coordinator, and let the others decide',
    protocol: '3pc',
    nodes: 3,
    solved: ({standing, events}) =>
      downIn(standing) === 1 &&
      new Set(events.filter(e => e.kind === 'decide' && standing.nodes[e.node].up).map(e => e.node)).size === 2,
    lesson: 'The third phase tells them enough to decide alone, as long as messages arrive in time.',
  },
  {
    name: 'one-value',
    title: 'Paxos: propose different values at two nodes, until all know what was chosen',
    protocol: 'paxos',
    nodes: 3,
    solved: ({run, events}) =>
      new Set(run.touches.filter(touch => touch.value).map(touch => touch.node)).size > 1 &&
      new Set(events.filter(e => e.kind === 'decide').map(e => e.node)).size === run.nodes,
    lesson: 'All have the same value: whoever proposes later must adopt what a majority may have accepted.',
  },
  {
    name: 'two-in-a-term',
    title: 'Raft with vote-before-sync: make two leaders in one term',
    protocol: 'raft',
    nodes: 3,
    seed: 2,
    bug: 'vote-before-sync',
    solved: breaks('election-safety'),
    lesson: 'A node answered before its vote was on disk, crashed, forgot it, and voted again.',
  },
  {
    name: 'alone',
    title: 'Raft with even-quorum: elect a leader that lacks a committed entry',
    protocol: 'raft',
    nodes: 4,
    bug: 'even-quorum',
    solved: breaks('leader-completeness'),
    lesson: 'Two groups of nodes that decide must share a node. Half of an even cluster is too small.',
  },
  {
    name: 'stale-read',
    title: 'Raft with read-before-confirm: let a client read a value that another has replaced',
    protocol: 'raft',
    nodes: 3,
    bug: 'read-before-confirm',
    solved: breaks('linearizability'),
    lesson: 'A leader that is cut off does not know that there is a newer one. It must ask a majority before it answers.',
  },
  {
    name: 'forgotten',
    title: 'Raft with amnesia-votes: make a node forget what it promised',
    protocol: 'raft',
    nodes: 3,
    bug: 'amnesia-votes',
    solved: breaks('durability'),
    lesson: 'A node with an empty disk does not know how it voted, so it must not vote until it has caught up.',
  },
];

function chooseChallenge(name) {
  state.challenge = CHALLENGES.find(one => one.name === name) || null;
  if (!state.challenge) return drawVerdict();
  const {protocol, nodes, seed = 7, bug = ''} = state.challenge;
  return start({protocol, options: {...usual(protocol), nodes: String(nodes), seed: String(seed), bug}});
}
function judgeChallenge() {
  const {run, s, challenge} = state;
  if (run.solved) return;
  const standing = run.standingAt(s);
  run.solved = challenge.solved({run, standing, events: run.events.slice(0, standing.count), stopped: stopped()});
  if (run.solved) drawVerdict();
}
