/* See concepts.h. The first row that fits wins. A Lua program may keep fields of its own in a client, and a hint makes
 * reading an absent field an error. So only verbs have GUESS_CLIENT. */
#include "option/concepts.h"

#include "option/synonyms.h"

#define ANYWHERE (GUESS_PROTOCOL | GUESS_OPTION | GUESS_CLUSTER | GUESS_MODULE)

/* clang-format off */
static const struct {
    unsigned where;
    const char *words, *advice;
} concepts[] = {
#ifndef __wasi__ /* the page of `quorate play` has a size limit */
    {GUESS_DETECTOR,
     "interval period heartbeat heartbeats heartbeat_interval heartbeat_period heartbeat_every heartbeat_timeout "
     "ping_interval poll_interval suspect_after suspect_timeout suspicion_timeout failure_timeout",
     "detector_interval sets the time between the detector's heartbeats, and detector_timeout the silence after "
     "which it suspects a node"},
    {GUESS_PROTOCOL, "detector detectors failure_detector failure_detection fd phi accrual phi_accrual",
     "the protocol \"heartbeat\" runs a failure detector alone, and every cluster has the option "
     "detector=\"timeout\" or detector=\"phi\"; node(1).suspects has the result"},
    {ANYWHERE,
     "detector detectors failure_detector failure_detection fd phi accrual phi_accrual heartbeat heartbeats "
     "suspect suspects suspected suspicion",
     "failure detectors are an option of every cluster: detector=\"timeout\" (heartbeats) or detector=\"phi\", "
     "with detector_interval and detector_threshold; node(1).suspects has the result"},
    {GUESS_VALUE, "heartbeat heartbeats adaptive accrual phi_accrual",
     "detector=\"timeout\" waits a fixed time for heartbeats, and detector=\"phi\" adapts that time"},
    {ANYWHERE | GUESS_VALUE, "gmm gaussian mixture threshold_detector",
     "the option detector=\"mixture\" or detector=\"threshold\" watches the metrics of the nodes"},
    {ANYWHERE, "checkpoint checkpoints checkpointing checkpoint_interval snapshots compaction",
     "a replicated log takes snapshots by the options snapshot_interval (time), snapshot_threshold (entries) "
     "and snapshot_bytes; the cluster's checkpoint() takes one now. The log keeps the last snapshot_keep entries, "
     "so a follower gets the snapshot only if it lacks older ones"},
    {ANYWHERE | GUESS_ARGUMENT,
     "latency_matrix delay_matrix rtt_matrix network_matrix topology_matrix regions_matrix latencies delays "
     "rtts round_trips topology region regions datacenter datacenters zones wan geo",
     "the option network takes regions and a matrix of their round trips, as a Topology (in Lua: q.topology)"},
    {ANYWHERE | GUESS_VALUE, "drop drop_message drop_next",
     "the fault loss drops messages at random, and lose drops chosen ones: on=\"send:vote_reply\", "
     "count=3"},
    {ANYWHERE,
     "failover_time failover fail_over recovery_time election_time time_to_elect detection_time detection "
     "downtime outage",
     "the cluster's measures() and a sweep have failover_time, detection_time, first_leader and unavailable"},
    {GUESS_CLUSTER | GUESS_MODULE,
     "p50 p95 p99 percentile percentiles goodput throughput messages_sent count elections uptime availability",
     "the cluster's measures() has p50, p99, goodput, availability, messages, elections and more"},
    {ANYWHERE, "mttf mtbf mttr failure_rate crash_rate crash_probability churn",
     "a plan's random(mttf, mttr) crashes and restarts nodes at random; give the plan to the cluster's apply()"},
    {ANYWHERE | GUESS_ARGUMENT, "stale stale_read stale_reads read_mode read_index follower_reads consistency",
     "get and load take read=\"stale\", \"follower\" or \"leased\"; a history's check(\"linearizable\") also checks "
     "stale reads"},
    {GUESS_CLUSTER | GUESS_MODULE | GUESS_ARGUMENT,
     "model linearizable linearizability sequential causal serializable serializability",
     "take the cluster's history(), and call its check(\"linearizable\"), check(\"sequential\") or check(\"causal\")"},
    {ANYWHERE | GUESS_CLIENT, "watch subscribe",
     "a client's wait(\"x\") blocks until that key changes"},
    {ANYWHERE | GUESS_ARGUMENT, "lock locks ttl ephemeral fencing",
     "a client's lock(\"door\") has a ttl and a fencing token; a put with the argument lock ends with that lock"},
    {GUESS_CLIENT, "grant_lease lease_grant keep_alive",
     "a client's lock(\"door\") has a ttl, and its keep() renews it; a put with the argument lock ends with that"
     " lock"},
    {GUESS_CLIENT, "increment incr decrement decr",
     "add needs machine=\"counter\"; to count in a key, read and write it in a client's transact()"},
    {GUESS_CLIENT, "exists contains",
     "get(\"x\") returns no value if the key is absent"},
    {GUESS_CLIENT, "stale_read read_stale stale_get get_stale follower_read",
     "get takes read=\"stale\", \"follower\" or \"leased\""},
    {ANYWHERE, "chord dht hashing consistent_hashing hash_ring sharding",
     "HashRing (in Lua: q.hash_ring) places keys without a cluster, and the option shards spreads them over a "
     "cluster"},
    {ANYWHERE, "quorum quorums quorum_size read_quorum write_quorum majority weights abd r w replication_factor",
     "the option quorum takes a rule such as \"flexible:2,4\"; the protocol versions has copies, read_quorum and"
     " write_quorum"},
    {ANYWHERE, "gossip epidemic lamport vector_clock vector_clocks logical_clock crdt broadcast",
     "in Python, quorate.textbook has Swim (gossip), CausalBroadcast (vector clocks), RicartAgrawala (Lamport "
     "clocks) and ORSet: give a cluster the class as its protocol"},
    {GUESS_OPTION | GUESS_ARGUMENT, "instance decree single_decree single_shot one_shot decide_once",
     "each proposal goes to the next open instance; a cluster that decides values does so only once with the "
     "option instances=1"},
    {GUESS_OPTION, "leader initial_leader primary",
     "the nodes elect their leader; the cluster's transfer(2) then chooses another"},
    {ANYWHERE, "learner learners observer observers reconfigure reconfiguration membership joint_consensus resize",
     "with the option spares, the cluster's add() starts a learner; promote(4) and remove(1) change the voters"},
    {GUESS_OPTION | GUESS_CLUSTER | GUESS_ARGUMENT,
     "participant participants coordinator vote votes veto abort prepare",
     "in atomic commit, the cluster's transaction() takes the participants, a coordinator, and in refuse the "
     "nodes that vote no: refuse=[3] (in Lua: refuse = { 3 })"},
    {GUESS_OPTION | GUESS_CLUSTER, "disk_latency disk_delay fsync_latency slow_disk",
     "the options write and sync set the times of a disk; slow(1, \"20ms\") with the argument disk slows one"},
    {GUESS_OPTION | GUESS_CLUSTER, "damage damaged corrupt_disk disk_failure disk_corruption corrupt_log power_cut",
     "crash takes disk=\"unsynced\", \"damaged\" or \"wiped\""},
    {GUESS_OPTION, "batch batching batch_size pipeline pipelining",
     "a leader batches entries by itself, up to the option max_append_bytes"},
    {GUESS_OPTION | GUESS_CLUSTER, "verbose debug trace tracing logging diagram animate svg",
     "the cluster's trace has every event, and its svg() and html() draw them"},
    {GUESS_OPTION | GUESS_ARGUMENT, "revision draws",
     "leave it out: a seed repeats within one release, so install an earlier release to repeat its runs"},
    {GUESS_OPTION | GUESS_ARGUMENT, "learn", "leave it out: campaigns found bugs no faster with coverage feedback"},
    {GUESS_OPTION, "fault_model",
     "a fault model belongs to a custom protocol: set it in the protocol's class (in Lua: its table)"},
    {GUESS_OPTION, "faults",
     "to inject faults, give a plan to a campaign, a sweep or the cluster's apply()"},
    {GUESS_CLUSTER, "converge converged convergence wait_for_commit wait_commit catch_up caught_up sync replication",
     "run_until(\"replicated\") waits for all replicas, and run_until(\"commit >= 10\") for a commit"},
    {GUESS_CLUSTER, "commit_index committed applied decided decision decisions chosen role",
     "status() shows what each node has committed or decided; node(1) and log(1) have the details"},
    {GUESS_CLUSTER, "config options settings seed protocol",
     "status() has the cluster's protocol and options; you give them when you make the cluster"},
    {GUESS_CLUSTER, "explain violations counterexample",
     "the result of check() has violations, and its explain() tells their story"},
    {GUESS_CLUSTER, "export csv json pandas dataframe",
     "history(), measures() and the trace each have to_json()"},
#endif
    {0},
};
/* clang-format on */

const char *concept_named(const char *name, enum guess where) {
    for (size_t i = 0; concepts[i].words; i++)
        if (concepts[i].where & where && synonym_listed(name, concepts[i].words)) return concepts[i].advice;
    return NULL;
}

const char *concept_within(const char *name, enum guess where) {
    const char *advice = NULL;
    size_t longest = 0;
    for (size_t i = 0; concepts[i].words; i++) {
        size_t length = concepts[i].where & where ? synonym_part_listed(name, concepts[i].words) : 0;
        if (length <= longest) continue;
        longest = length;
        advice = concepts[i].advice;
    }
    return advice;
}
