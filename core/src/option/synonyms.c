/* One table serves methods, verbs, options, fields, flags and commands, in every language. A row applies wherever its
 * name is among the known ones, and the first such row wins. So "duration" leads to `time` in a sweep, and to `for` in
 * a fault. Other names of a protocol are in its own table. */
#include "option/synonyms.h"

#include <string.h>

#include "base/memory.h"
#include "base/text.h"

#define PARTS_MAX 8
#define NAME_MAX_SIZE 64

/* clang-format off */
static const struct {
    const char *name, *words;
} synonyms[] = {
#ifndef __wasi__ /* the page of `quorate play` has a size limit, and its users type no names */
    /* Faults. */
    {"crash", "kill stop fail down shutdown terminate halt die murder sigkill kill9 power_off take_down bring_down "
              "destroy wipe wipe_disk lose_disk power_loss crashes fail_stop"},
    {"restart", "recover start revive reboot up resurrect respawn boot bring_up bring_back power_on rejoin bounce "
                "uncrash restore repair_node"},
    {"pause", "freeze suspend hang stall sigstop hammer_time gc_pause stun sleep_node"},
    {"resume", "unpause unfreeze thaw continue cont sigcont wake wake_up"},
    {"partition", "split netsplit split_brain brain_split divide separate segment grudge partition_halves "
                  "partition_random_halves partition_majority partition_minority start_partition"},
    {"isolate", "disconnect blackhole unplug cut_off detach quarantine fence offline partition_one"},
    {"cut", "block sever break unlink cut_link break_link drop_link link_down fail_link firewall"},
    {"reconnect", "connect unblock uncut plug unisolate unblackhole link_up restore_link heal_link attach online"},
    {"heal", "unpartition fix repair merge reset clear join fast reliable stop_partition end_partition "
             "remove_partition clear_partition heal_partition stop_nemesis clear_faults remove_faults reset_faults "
             "stop_faults restore_network repair_network fix_network remove_delay remove_loss"},
    {"loss", "drop flaky lossy unreliable omit omission drop_rate loss_rate drop_probability loss_probability "
             "lose_messages lose_packets"},
    {"delay", "latency lag jitter netem rtt ping slow_network slow_link"},
    {"reorder", "shuffle out_of_order scramble"},
    {"duplicate", "dup duplication"},
    {"corrupt", "bitflip flip tamper garble mangle corruption"},
    {"skew", "drift bump strobe clock bump_time time_travel time_jump jump_clock"},
    {"slow", "slow_down straggle straggler degrade"},
    {"lie", "byzantine traitor equivocate malicious forge"},
    {"bandwidth", "throttle rate_limit limit"},
    {"fill_disk", "disk_full full_disk enospc"},
    {"fill", "disk_full full_disk enospc"},
    {"leak", "oom out_of_memory memory_leak"},
    {"hog", "stress cpu burn"},
    {"apply", "nemesis chaos inject fault faults schedule scenario plan run_plan"},
    /* Other calls of a cluster. */
    {"run", "sleep wait advance run_for simulate elapse pass_time advance_time fast_forward forward go settle "
            "stabilize stabilise duration"},
    {"step", "tick next next_event deliver"},
    {"run_until", "wait_until wait_for until await eventually"},
    {"wait_leader", "wait_for_leader await_leader elect_leader run_until_leader wait_for_election wait_election"},
    {"leader", "primary master coordinator who_leads leader_id"},
    {"follower", "backup secondary slave replica standby"},
    {"elect", "election start_election trigger_election force_election"},
    {"transfer", "move_leader transfer_leader transfer_leadership step_down resign hand_over failover switchover "
                 "change_leader set_leader make_leader"},
    {"propose", "submit replicate commit request send broadcast command execute append_entry append_entries decide "
                "agree"},
    {"propose_many", "batch propose_all propose_batch"},
    {"transaction", "txn tx begin"},
    {"client", "kv session store connection"},
    {"load", "workload benchmark bench stress traffic generator generate clients run_workload generate_load"},
    {"add", "join grow scale scale_up spawn add_learner add_voter"},
    {"remove", "decommission evict leave delete_node delete_member del_node rm_node"},
    {"checkpoint", "snapshot compact compaction save take_snapshot"},
    {"fork", "clone copy branch"},
    {"close", "teardown quit exit dispose cleanup"},
    {"check", "verify validate analyze analyse checker judge verdict linearizable linearizability consistent safe "
              "safety invariants check_linearizability check_linearizable check_safety check_invariants "
              "check_consistency assert_ok knossos elle porcupine"},
    {"status", "info describe show summary health endpoint_status endpoint_health print dump term roles followers "
               "alive is_up is_alive overview"},
    {"measures", "stats statistics report results throughput availability messages message_count"},
    {"vnodes", "replicas virtual_nodes points"},
    {"nodes", "node n size count servers peers replicas members processes cluster_size node_count"},
    {"members", "member_list membership configuration voters"},
    {"node", "id server peer replica member process target victim"},
    {"log", "logs entries wal"},
    {"history", "ops operations"},
    {"trace", "timeline diagram visualize visualise"},
    {"plot", "graph chart draw"},
    {"now", "time elapsed current_time"},
    {"protocols", "algorithms list ls"}, /* in the shell, this prevails over scan */
    /* Clients. */
    {"put", "set write insert update store upsert"},
    {"get", "read fetch lookup query"},
    {"cas", "compare_and_swap compare_and_set test_and_set swap put_if_absent setnx"},
    {"delete", "del rm remove erase unset"},
    {"scan", "range list keys items prefix get_prefix get_range get_all"},
    {"add", "increment incr inc decrement decr"},
    {"acquire", "lock"},
    {"release", "unlock"},
    {"get_many", "mget multi_get"},
    {"transact", "txn tx"},
    /* The module, and commands. */
    {"Cluster", "new create make simulator simulation simulate sim system start"},
    {"Plan", "nemesis schedule scenario faults fault_plan chaos"},
    {"campaign", "fuzz fuzzer test jepsen chaos stress random_test monte_carlo simulate sim"},
    {"explore", "model_check modelcheck tlc tla search exhaustive verify"},
    {"sweep", "grid grid_search experiment vary"},
    {"shrink", "minimize minimise reduce"},
    {"replay", "reproduce repro rerun"},
    {"bench", "benchmark perf"},
    {"Topology", "regions wan geo"},
    {"Workload", "generator"},
    {"RepairRequest", "ill"},
    {"to_json", "json"},
    {"to_csv", "csv"},
    {"HashRing", "consistent_hash consistent_hashing consistent_hash_ring"},
    {"Node", "protocol process actor server"},
    {"fault", "kill crash pause partition isolate heal nemesis inject"},
    {"node", "start serve"},
    {"format", "init bootstrap"},
    {"backup", "snapshot"},
    {"member", "members"},
    {"health", "endpoint ping"},
    /* Options, fields and flags. */
    {"protocol", "algorithm algo consensus"},
    {"seed", "rng random_state"},
    {"seeds", "runs trials iterations tests test_count repeat repeats repetitions samples n count seed"},
    {"jobs", "threads workers parallel cores processes"},
    {"clients", "concurrency threads workers connections users"},
    {"operations", "ops requests count total n"},
    {"for", "duration seconds lasting length down_for restart_after recover_after heal_after"},
    {"duration", "seconds time time_limit for length"},
    {"time", "duration seconds time_limit length"},
    {"seconds", "duration time time_limit timeout t"},
    {"at", "time when"},
    {"every", "interval period repeat"},
    {"probability", "p prob rate chance percent fraction ratio"},
    {"rate", "qps rps tps throughput"},
    {"mix", "read_ratio write_ratio reads writes read_fraction"},
    {"key_skew", "zipf zipfian skew distribution hot_keys"},
    {"think", "stagger think_time"},
    {"from", "source src sender"},
    {"to", "destination dst dest receiver target node"},
    {"link", "between edge"},
    {"both", "bidirectional symmetric"},
    {"one_way", "asymmetric directed unidirectional"},
    {"disk", "wipe amnesia lose_data lose_disk"},
    {"over", "vary grid params parameters axes"},
    {"measure", "metric metrics"},
    {"plan", "nemesis faults schedule"},
    {"read", "consistency"},
    {"shards", "partitions groups"},
    {"network", "topology regions"},
    {"runtime", "mode live backend real"},
    {"mode", "replication replication_mode sync_mode"},
    {"machine", "state_machine fsm"},
    {"heartbeat_interval", "heartbeat heartbeat_timeout heartbeat_tick heartbeat_period"},
    {"election_timeout", "election_tick"},
    {"snapshot_threshold", "snapshot_count snapshot_every"},
    {"faults", "f"},
    {"data", "data_dir"},
    {"phi", "fi accrual phi_accrual"},
    {"halves", "random half random_halves majority minority"},
    {"ring", "majorities_ring"},
    /* Results. */
    {"ok", "valid passed success successes succeeded linearizable safe"},
    {"violations", "failures errors anomalies bugs"},
    {"goodput", "throughput ops_per_second qps tps"},
    {"p50", "latency median response_time"},
    {"failover_time", "failover recovery_time election_time time_to_elect mttr"},
    {"detection_time", "detection detection_latency time_to_detect"},
    {"unavailable", "downtime outage"},
    {"commit", "commit_index committed"},
    {"applied", "last_applied applied_index"},
    {"last", "last_index last_log_index"},
    {"vote", "voted_for"},
    {"term", "current_term epoch view"},
    {"up", "alive running"},
    {"role", "is_leader"},
    {"answer", "value result"},
    /* A protocol of your own. */
    {"send_all", "broadcast multicast"},
    {"set_timer", "timer set_timeout schedule after start_timer"},
    {"clear_timer", "cancel_timer stop_timer"},
    {"reply", "respond answer"},
    {"persist", "save"},
    {"peers", "nodes neighbors neighbours others"},
    {"on_start", "on_init"},
    {"on_message", "on_receive on_recv on_msg"},
    {"on_timer", "on_timeout"},
    {"on_propose", "on_proposal on_submit on_client_request"},
#endif
    {0},
};

/* Words that add nothing before or after a name. */
static const char fillers[] =
    "node nodes server servers member members peer peers replica replicas leader follower cluster network net clock "
    "packet packets message messages all random get set is do new create make add inject simulate with num n number of "
    "max min current list ms s sec seconds";
/* clang-format on */

static bool is_word_part(char c) {
    return text_is_letter(c) || text_is_digit(c);
}

/* Compares letters and digits only, in either case. */
static bool same_word(const char *a, const char *b, const char *b_end) {
    for (;; a++, b++) {
        while (*a && !is_word_part(*a)) a++;
        while (b < b_end && !is_word_part(*b)) b++;
        if (!*a || b == b_end) return !*a && b == b_end;
        if (text_lower(*a) != text_lower(*b)) return false;
    }
}

bool synonym_listed(const char *name, const char *words) {
    for (const char *end; words && *words; words = end + (*end != 0)) {
        end = words + strcspn(words, " ");
        if (same_word(name, words, end)) return true;
    }
    return false;
}

/* Python has both `campaign` and `Campaign`, so the same style comes first. */
static const char *known_as(const char *name, const char *const *known, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (!strcmp(name, known[i])) return known[i];
    for (size_t i = 0; i < count; i++)
        if (same_word(name, known[i], known[i] + strlen(known[i]))) return known[i];
    return NULL;
}

static const char *meaning(const char *name, const char *const *known, size_t count) {
    const char *found = known_as(name, known, count);
    for (size_t i = 0; !found && synonyms[i].name; i++)
        if (synonym_listed(name, synonyms[i].words)) found = known_as(synonyms[i].name, known, count);
    return found;
}

/* Finds where the parts of "kill_node" or "killNode" begin; starts[count] is the end. */
static size_t split(const char *name, size_t starts[PARTS_MAX + 1]) {
    size_t count = 0, i = 0;
    for (; name[i]; i++) {
        bool capital = i && name[i] != text_lower(name[i]) && name[i - 1] == text_lower(name[i - 1]);
        if (count < PARTS_MAX && is_word_part(name[i]) && (!i || !is_word_part(name[i - 1]) || capital))
            starts[count++] = i;
    }
    starts[count] = i;
    return count;
}

static const char *parts(const char *name, const size_t *starts, size_t from, size_t to, char out[NAME_MAX_SIZE]) {
    text_format(out, NAME_MAX_SIZE, "%.*s", (int)(starts[to] - starts[from]), name + starts[from]);
    return out;
}

const char *synonym_among(const char *name, const char *const *known, size_t count) {
    size_t starts[PARTS_MAX + 1];
    char part[NAME_MAX_SIZE];
    if (!synonyms[0].name || strlen(name) >= sizeof part) return NULL;
    size_t all = split(name, starts);
    for (size_t length = all; length > 0; length--)
        for (size_t from = 0; from + length <= all; from++) {
            bool rest_is_filler = true;
            for (size_t i = 0; i < all && rest_is_filler; i++)
                rest_is_filler =
                    (i >= from && i < from + length) || synonym_listed(parts(name, starts, i, i + 1, part), fillers);
            if (!rest_is_filler) continue;
            const char *found = meaning(parts(name, starts, from, from + length, part), known, count);
            if (found) return found;
        }
    return NULL;
}

size_t synonym_part_listed(const char *name, const char *words) {
    size_t starts[PARTS_MAX + 1], all = split(name, starts);
    char part[NAME_MAX_SIZE];
    for (size_t length = all; length > 0; length--)
        for (size_t from = 0; from + length <= all; from++)
            if (synonym_listed(parts(name, starts, from, from + length, part), words)) return length;
    return 0;
}

const char *synonym_within(const char *name, const char *const *known, size_t count) {
    size_t starts[PARTS_MAX + 1], all = synonyms[0].name ? split(name, starts) : 0;
    char part[NAME_MAX_SIZE];
    for (size_t length = all; length > 0; length--)
        for (size_t from = 0; from + length <= all; from++) {
            parts(name, starts, from, from + length, part);
            const char *found = synonym_listed(part, fillers) ? NULL : meaning(part, known, count);
            if (found) return found;
        }
    return NULL;
}
