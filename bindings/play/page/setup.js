/* A run's setup is a protocol and its options, all as text. */
'use strict';

/* Without a simulator of its own, the page steers a user's cluster (steer.js). */
const steers = !document.getElementById('core');

/* Messages and disks are slow enough to watch. Addresses leave these options out, so they never change. */
const USUAL = {nodes: '5', seed: '7', delay: '2ms', jitter: '2ms', sync: '1ms', bug: ''};
const GROUPS = ['raft', 'multi-paxos']; /* they change their members, and have shards */

/* A cluster gets spares if it may have them. Spares do not affect the run until they join. */
function usual(protocol, {shards, replace_after: replaces, quorum = 'majority'}) {
  const grows = GROUPS.includes(protocol) && quorum === 'majority' && (!+shards || replaces);
  return {...USUAL, spares: grows ? '4' : ''};
}
const setupOf = (protocol, options) => ({protocol, options: {...usual(protocol, options), ...options}});
/* A new run has Raft as the books have it: an election has no pre-vote, and a leader that is cut off goes on leading. */
const PLAIN_RAFT = {pre_vote: 'false', check_quorum: 'false'};
const plainSetup = (protocol, options) => setupOf(protocol, {...(protocol === 'raft' && PLAIN_RAFT), ...options});

const isSharded = ({options}) => +options.shards > 0;
const changesMembers = setup => +setup.options.spares > 0 && !isSharded(setup);
const hasClients = setup => faceOf(setup).clients;
/* What the core says of the protocol (play/faces.h). */
const faceOf = ({protocol}) => state.protocols.find(one => one.name === protocol) || {takes: 'propose', bugs: [], names: {}};
/* What the main button does; '': there is none. Shards and the versioned store need a key, so a client writes. */
const takenBy = setup => (isSharded(setup) || faceOf(setup).keyed ? 'write' : faceOf(setup).takes);
const LABELS = {transact: 'begin a transaction', elect: 'start an election', propose: 'propose', write: 'write'};

/* The options without which a mistake cannot show: a lease, or entries that travel one by one. */
const NEEDS = [
  [/^cache-/, {cache_lease: '500ms'}],
  [/lease/, {lease: '150ms'}],
  [/^commit-(older-term|uncapped)$/, {max_append_bytes: '1'}],
];
const needs = bug => NEEDS.find(([names]) => names.test(bug))?.[1] ?? {};
/* The page's clients only read and write. These mistakes need a deletion, a wait, a lock, a transaction, a context, a
 * checkpoint, a move between shards, or a hand-over. tests/python/pages/hunts.txt wins each of the others. */
const NO_HUNT = /delet|collect|expiry|transaction|snapshot|shard|move-|locks|coordinator-is|context|commit-in-lease/;
const huntsOf = setup => (isSharded(setup) ? [] : faceOf(setup).bugs.filter(({name}) => !NO_HUNT.test(name)));
const mistakeOf = setup => faceOf(setup).bugs.find(one => one.name === setup.options.bug);
const isHunt = setup =>
  huntsOf(setup).includes(mistakeOf(setup)) && Object.keys(needs(setup.options.bug)).every(name => setup.options[name]);
