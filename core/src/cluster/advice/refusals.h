/* The combinations that Quorate refuses. One table has all of them, with their reasons; docs/reference/options.md
 * lists them. Limits of single options, such as the number of nodes, are not in it. */
#pragma once

#include <jansson.h>

#include "base/status.h"

/* Each with its name in the manual. A cluster has the features before PROPOSALS by its options; the others are calls. */
#define FEATURES(X)                                                    \
    X(PROTOCOL, "other protocols")                                     \
    X(BUILT_IN, "a built-in protocol")                                 \
    X(CUSTOM, "a custom protocol or a program")                        \
    X(VERSIONED, "a versioned store")                                  \
    X(WATCHING, "a protocol that only detects failures")               \
    X(SIMULATED, "a simulated cluster")                                \
    X(LIVE, "a live cluster")                                          \
    X(THREADS, "a live cluster of threads")                            \
    X(BY_HAND, "standalone nodes")                                     \
    X(PROCESSES, "`transport=ipc` or `tcp`")                           \
    X(OBSERVED, "`log=` or `metrics=`")                                \
    X(FOLDER, "`disk=folder`")                                         \
    X(DATA, "`disk=folder` or `data=`")                                \
    X(METRICS, "`metrics=`")                                           \
    X(THREADS_ONLY, "Windows or macOS")                                \
    X(NETWORK, "`network=`")                                           \
    X(NO_REGIONS, "a network without regions")                         \
    X(COSTS_OR_SHARDS, "`shards=`, or a cost such as `message_time=`") \
    X(STALLS, "`checkpoint_time=` or `replay_time=`")                  \
    X(CAPTURE, "`capture=`")                                           \
    X(QUORUM, "`quorum=` other than `majority`")                       \
    X(SPARES, "`spares=`")                                             \
    X(NO_SPARES, "a cluster without spares")                           \
    X(NO_DETECTOR, "`detector=none`")                                  \
    X(DETECTOR_PEERS, "`detector_peers=`")                             \
    X(REPAIR, "`repair=`")                                             \
    X(REPAIR_REPLACE, "`repair=replace`")                              \
    X(REPAIR_HAND_OVER, "`repair=hand-over`")                          \
    X(SHARDS, "`shards=`")                                             \
    X(NO_SHARDS, "a cluster without shards")                           \
    X(FIXED_SHARDS, "`shards=` without `replace_after=`")              \
    X(REPLACING, "`replace_after=`")                                   \
    X(SPREAD, "`spread=regions`")                                      \
    X(CACHES, "`cache_lease=`")                                        \
    X(NO_CACHES, "a cluster without `cache_lease=`")                   \
    X(NO_LEASE, "a cluster without `lease=`")                          \
    X(WITNESSES, "`witnesses=`")                                       \
    X(EARLY_ANSWERS, "`mode=semi-sync` or `async`")                    \
    X(OWN_MACHINE, "a custom state machine")                           \
    X(BUILT_IN_MACHINE, "a built-in state machine")                    \
    X(KEYLESS_MACHINE, "a state machine without keys")                 \
    X(NOT_KV, "a state machine other than `kv`")                       \
    X(WORKLOAD, "`workload=`")                                         \
    X(PROGRAM, "a program as the protocol")                            \
    X(NO_SERVER, "a protocol that is not a server")                    \
    X(NO_PRIVATE_FILES, "nodes without private files")                 \
    X(LOGS, "`logs=`")                                                 \
    X(PROPOSALS, "proposals")                                          \
    X(PROPOSALS_AT, "proposals at a given node")                       \
    X(COMMANDS, "commands of a state machine")                         \
    X(ORDERED_OPERATIONS, "operations other than get, put and delete") \
    X(SCANS, "scans, and commands without a key")                      \
    X(READ_MODES, "`read=`")                                           \
    X(FOLLOWER_READS, "follower reads")                                \
    X(LEASED_READS, "leased reads")                                    \
    X(CACHED_READS, "cached reads")                                    \
    X(WAITS, "`wait`")                                                 \
    X(LOCKS, "`lock`, and writes with a token or a lock")              \
    X(PREFIX_DELETES, "`delete` with a prefix")                        \
    X(LOAD, "a workload of built-in operations")                       \
    X(CLIENTS, "`client`, and `load` with fields")                     \
    X(TIED_CLIENTS, "`via=` with a node")                              \
    X(OWN_LOAD, "a workload with `commands`")                          \
    X(TRANSACTIONS, "transactions of clients")                         \
    X(ATOMIC_COMMIT, "transactions of nodes")                          \
    X(ELECTIONS, "`elect`")                                            \
    X(TRANSFER, "transfer of leadership")                              \
    X(MEMBER_CHANGES, "adding, promoting and removing members")        \
    X(PROMOTION, "promoting and removing members")                     \
    X(CHECKPOINTS, "checkpoints on request")                           \
    X(MOVES, "moves of slots")                                         \
    X(BALANCE, "`balance`")                                            \
    X(DIAGNOSIS, "`diagnose`")                                         \
    X(NODE_DATA, "the log and the values of one node")                 \
    X(NODE_STATE, "the state of one node")                             \
    X(MESSAGE_FAULTS, "faults of single messages")                     \
    X(LIES, "the fault `lie`")                                         \
    X(AIMED_FAULTS, "triggered faults (`on`)")                         \
    X(GRACEFUL_STOPS, "graceful stops (`grace`)")                      \
    X(IO_ERRORS, "I/O errors (`eio`)")                                 \
    X(ORDERED_STEPS, "plans that order single steps")                  \
    X(OWN_CODE, "a custom protocol or state machine")                  \
    X(INTERPRETED, "your code in Python or Lua")                       \
    X(FORK, "`fork`")                                                  \
    X(FINGERPRINT, "`fingerprint`")                                    \
    X(STEP, "`step`")                                                  \
    X(UNDER_WAY, "`under_way`")                                        \
    X(MANY_RUNS, "campaigns, sweeps and comparisons")                  \
    X(CAMPAIGN, "campaigns")                                           \
    X(SWEEP, "sweeps")

#define X(id, name) FEATURE_##id,
enum feature { FEATURES(X) };
#undef X

/* Messages that are also given where there is no cluster to ask. */
#define VERSIONED_NOT_BY_HAND(name) \
    name " does not run on standalone nodes, whose clients carry no contexts: use runtime=\"live\""
#define NO_DIAGNOSIS \
    "clusters whose members can change have no diagnosis yet: it would take a removed node for a dead one"

struct protocol;
struct refusal {
    enum feature feature, with;
    /* The message. {protocol} and {machine} stand for the cluster's, {others} for the protocols that suit, and {this}
     * for what the caller names. */
    const char *text;
    bool (*suits)(const struct protocol *p); /* with FEATURE_PROTOCOL: the protocols that have the feature */
    qrt_status status;                       /* 0: QRT_EUNSUPPORTED */
};
const struct refusal *refusal_at(size_t i); /* NULL after the last */
json_t *refusals_value(void);               /* as qrt_refusals */

struct cluster;
/* An error, with the reason, if the cluster does not offer the feature. */
qrt_status cluster_refuses(const struct cluster *c, enum feature feature, struct error *e);
/* The same for a feature whose message names something: a verb, an operation. */
qrt_status cluster_refuses_this(const struct cluster *c, enum feature feature, const char *this, struct error *e);
/* The same for all features that the cluster's options ask for. */
qrt_status cluster_refuses_options(const struct cluster *c, struct error *e);
