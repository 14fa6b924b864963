/* Features together. Each seed draws a protocol, two or three features and a tool, and uses them through the public
 * header. The combination works, and gives the right result; or the table of cluster/advice/refusals.c refuses it.
 *
 * QUORATE_COMBINATIONS says how many seeds run (200), and QUORATE_FIRST_COMBINATION the first of them. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/hash.h"
#include "cluster/advice/refusals.h"
#include "protocol/protocol.h"
#include "quorate.h"
#include "runtime/options.h"
#include "support/folder.h"

#define COUNT(list) (sizeof list / sizeof *list)
#define LASTS (1200 * QRT_MILLISECOND)
#define PATIENCE (120 * QRT_SECOND) /* of a live cluster, on a busy machine */
#define OPTIONS_MAX 32

/* ---- features: fields of a campaign's spec, with ' for " ---- */

enum trait {
    SLOW = 1,    /* it exceeds the bound on delays that some protocols assume */
    FORGETS = 2, /* a crash loses all data, so no crashes are drawn */
    BUG = 4,     /* a published bug is switched on */
    OWN = 8,     /* the state machine is the one below */
};

#define REGIONS                                                                                                       \
    "'network': {'regions': {'a': [1, 2], 'b': [3, 4], 'c': [5, 6, 7, 8]}, 'unit': 'ms', 'round_trips': {'a': {'b': " \
    "4, 'c': 8}, 'b': {'c': 6}}}"
#define SHARDS "'nodes': '5', 'shards': '3'"

static const struct feature_draw {
    const char *name, *fields;
    unsigned traits;
} FEATURE_DRAWS[] = {
    {"shards", "{'options': {" SHARDS "}}", 0},
    {"placement", "{'options': {" SHARDS ", 'placement': 'ring'}}", 0},
    {"moves",
     "{'options': {" SHARDS "}, 'plan': [{'at': 0.4, 'do': 'move', 'slot': 'k0', 'to': 1}, "
     "{'at': 0.45, 'do': 'move', 'slot': 'k1', 'to': 2}, {'at': 0.6, 'do': 'move', 'slot': 'k0', 'to': 3}]}",
     0},
    {"bank", "{'options': {" SHARDS "}, 'workload': {'transactions': 'bank'}}", 0},
    {"lists", "{'options': {" SHARDS "}, 'workload': {'transactions': 'list-append'}}", 0},
    {"replacing", "{'options': {" SHARDS ", 'replace_after': '50ms'}}", 0},
    {"spread", "{'options': {" SHARDS ", 'spread': 'regions', " REGIONS "}}", SLOW},
    {"regions", "{'options': {" REGIONS "}}", SLOW},
    {"bursts", "{'options': {'network': {'jitter': '1ms', 'bursts': [{'every': '300ms', 'lasts': '20ms'}]}}}", SLOW},
    {"costs", "{'options': {'message_time': '50us', 'card': '10MiB'}}", SLOW},
    {"spares", "{'options': {'spares': '2'}, 'plan': [{'at': 0.4, 'do': 'add'}, {'at': 0.7, 'do': 'add'}]}", 0},
    {"transfer", "{'options': {'spares': '1'}, 'plan': [{'at': 0.5, 'do': 'transfer'}]}", 0},
    {"detector", "{'options': {'detector': 'phi', 'detector_interval': '40ms'}}", SLOW},
    {"health", "{'options': {'detector': 'threshold', 'detector_interval': '40ms'}}", SLOW},
    {"restarts", "{'options': {'repair': 'restart', 'detector_interval': '40ms'}}", 0},
    {"replacements", "{'options': {'repair': 'replace', 'spares': '2', 'detector_interval': '40ms'}}", 0},
    {"quorum", "{'options': {'quorum': 'two-thirds'}}", 0},
    {"caches", "{'options': {'cache_lease': '80ms'}, 'workload': {'read': 'cached'}}", 0},
    {"waits", "{'workload': {'waiters': 1}}", 0},
    {"locks that expire", "{'workload': {'ttl': '100ms'}}", 0},
    {"leases", "{'options': {'lease': '50ms'}, 'workload': {'read': 'leased'}}", 0},
    {"follower reads", "{'workload': {'read': 'follower'}}", 0},
    {"stale reads", "{'workload': {'read': 'stale'}}", 0},
    {"snapshots", "{'options': {'snapshot_threshold': '8', 'snapshot_keep': '2'}}", 0},
    {"few sessions", "{'options': {'sessions': '2'}}", 0},
    {"large values", "{'workload': {'value_size': 3000}}", 0},
    {"lock", "{'options': {'machine': 'lock'}}", 0},
    {"counter", "{'options': {'machine': 'counter'}}", 0},
    {"own machine", "{'workload': {'commands': ['add {number} to {key}', '{value}'], 'queries': ['sum']}}", OWN},
    {"witness", "{'options': {'nodes': '2', 'witnesses': '1'}}", 0},
    {"early answers", "{'options': {'mode': 'async'}}", 0},
    {"no disk", "{'options': {'disk': 'memory'}}", FORGETS},
    {"short trace", "{'options': {'record': 'last', 'record_last': '200'}}", 0},
    {"bug", "{}", BUG},
};

/* ---- a state machine of one's own: a hash over all commands ---- */

static uint64_t chain_create(void *context) {
    (void)context;
    return (uintptr_t)calloc(1, sizeof(uint64_t));
}

static void chain_destroy(void *context, uint64_t machine) {
    (void)context;
    free((void *)(uintptr_t)machine);
}

static void chain_snapshot(void *context, uint64_t machine, qrt_reply *reply) {
    (void)context;
    qrt_reply_put(reply, (const uint8_t *)(uintptr_t)machine, sizeof(uint64_t));
}

static void chain_query(void *context, uint64_t machine, const uint8_t *command, size_t size, qrt_reply *reply) {
    (void)command, (void)size;
    chain_snapshot(context, machine, reply);
}

static void chain_apply(void *context, uint64_t machine, uint64_t index, const uint8_t *command, size_t size,
                        qrt_reply *reply) {
    uint64_t *hash = (uint64_t *)(uintptr_t)machine;
    (void)index;
    *hash = hash_bytes(command, size, *hash);
    chain_snapshot(context, machine, reply);
}

static void chain_restore(void *context, uint64_t machine, const uint8_t *snapshot, size_t size, qrt_reply *reply) {
    (void)context, (void)reply;
    memcpy((void *)(uintptr_t)machine, snapshot, size);
}

static const qrt_machine CHAIN = {"chain",     NULL,        chain_create,   chain_destroy,
                                  chain_apply, chain_query, chain_snapshot, chain_restore};

/* ---- one combination ---- */

enum outcome { WORKS, REFUSED, WRONG };

struct combination {
    uint64_t seed;
    struct random random;
    const struct protocol *protocol;
    const qrt_machine *machine;
    uint64_t features; /* bit i: FEATURE_DRAWS[i] */
    unsigned traits;
    bool faults;
    json_t *options, *workload, *plan; /* plan: a list of directives */
    enum outcome outcome;
    struct buffer text;
};

static char described[1024]; /* the combination under way */

static void say_combination(void) {
    (void)!write(STDERR_FILENO, described, strlen(described));
}

static void on_abort(int signal) {
    (void)signal;
    say_combination();
}

/* Returns `holds`. */
static bool __attribute__((format(printf, 3, 4))) expect(struct combination *c, bool holds, const char *format, ...) {
    va_list args;
    if (holds) return true;
    say_combination();
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputs("\n", stderr);
    c->outcome = WRONG;
    return false;
}

/* Whether the message has all pieces of the row's text that are not placeholders, in their order. */
static bool is_message_of(const char *message, const char *text) {
    for (char piece[ERROR_TEXT_MAX]; message && *text; text += strcspn(text, "}"), text += *text == '}') {
        int size = (int)strcspn(text, "{");
        snprintf(piece, sizeof piece, "%.*s", size, text);
        message = strstr(message, piece);
        text += size;
    }
    return message;
}

/* Whether a call that has failed was refused by the table. Any other error is wrong. */
static bool is_refusal(struct combination *c, const void *handle) {
    const char *message = qrt_last_error(handle);
    for (size_t i = 0; refusal_at(i); i++)
        if (is_message_of(message, refusal_at(i)->text)) return true;
    return expect(c, false, "  an error that is not in the table: %s", message);
}

/* Whether the call has succeeded. If not, the combination ends. */
static bool goes(struct combination *c, qrt_status status, const void *handle) {
    if (status != QRT_OK && is_refusal(c, handle) && c->outcome == WORKS) c->outcome = REFUSED;
    return status == QRT_OK;
}

/* Takes the value. The text lives until the next call. */
static const char *text_of(struct combination *c, json_t *value) {
    char *text = json_dumps(value, 0);
    buffer_clear(&c->text);
    buffer_printf(&c->text, "%s", text);
    free(text);
    json_decref(value);
    return buffer_text(&c->text);
}

static void set_option(struct combination *c, const char *name, const char *value) {
    json_object_set_new(c->options, name, json_string(value));
}

static const char *option_of(const struct combination *c, const char *name) {
    return json_string_value(json_object_get(c->options, name));
}

static void judge(struct combination *c, qrt_verdict verdict, const char *report) {
    bool cause = c->traits & BUG || (c->traits & SLOW && c->protocol->model->synchrony);
    expect(c, verdict != QRT_VERDICT_DIFFERS && (cause || verdict == QRT_VERDICT_OK || verdict == QRT_VERDICT_UNKNOWN),
           "  the verdict is %s: %.1500s", qrt_verdict_name(verdict), report);
}

/* ---- clusters ---- */

static qrt_cluster *make(struct combination *c) {
    qrt_option options[OPTIONS_MAX];
    qrt_cluster *cluster;
    size_t count = 0;
    const char *name;
    json_t *value;
    json_object_foreach(c->options, name, value) options[count++] = (qrt_option){name, json_string_value(value)};
    return goes(c, qrt_cluster_new(&cluster, c->protocol->name, options, count, c->machine), NULL) ? cluster : NULL;
}

static json_t *plan_of(const struct combination *c) {
    return json_pack("{s:O}", "directives", c->plan);
}

/* A cluster with its plan and load. Faults are drawn for the first cluster of a combination. */
static qrt_cluster *begin(struct combination *c) {
    qrt_cluster *cluster = make(c);
    if (cluster && c->faults && !json_object_get(c->options, "runtime")) {
        json_t *drawn = json_loads(qrt_cluster_draw(cluster, c->seed, LASTS), 0, NULL);
        json_t *directives = json_object_get(drawn, "directives");
        for (size_t i = 0; i < json_array_size(directives); i++) json_object_del(json_array_get(directives, i), "id");
        json_array_extend(c->plan, directives);
        json_decref(drawn);
    }
    c->faults = false;
    bool planned =
        cluster && (!json_array_size(c->plan) || goes(c, qrt_cluster_plan(cluster, text_of(c, plan_of(c))), cluster));
    if (!planned || !goes(c, qrt_cluster_load(cluster, text_of(c, json_incref(c->workload))), cluster))
        qrt_cluster_free(&cluster);
    return cluster;
}

static uint64_t run_until(struct combination *c, qrt_cluster *cluster, int64_t time) {
    uint64_t hash = 0, events;
    qrt_status status;
    while ((status = qrt_cluster_run(cluster, time, NULL)) == QRT_MORE) continue;
    if (goes(c, status, cluster)) qrt_cluster_hash(cluster, &hash, &events);
    return hash;
}

static void check(struct combination *c, qrt_cluster *cluster) {
    qrt_verdict verdict;
    if (goes(c, qrt_cluster_verdict(cluster, &verdict), cluster))
        judge(c, verdict, qrt_report_text("check", qrt_cluster_report(cluster)));
}

/* Runs to the end and checks. Without faults, clients must have been served. Returns the hash. */
static uint64_t finish(struct combination *c, qrt_cluster *cluster) {
    uint64_t hash = run_until(c, cluster, LASTS);
    json_t *load = json_loads(qrt_cluster_load_report(cluster), 0, NULL);
    bool hindered = json_array_size(c->plan) || c->traits & (BUG | SLOW);
    expect(c, hindered || json_integer_value(json_object_get(load, "ok")) > 0, "  no operation has succeeded");
    json_decref(load);
    check(c, cluster);
    return hash;
}

/* ---- tools ---- */

/* A fork goes on as its parent does, also after its parent is gone, and after a rollback. */
static void use_fork(struct combination *c) {
    qrt_cluster *parent = begin(c), *saved = NULL, *copy = NULL;
    if (!parent) return;
    run_until(c, parent, random_between(&c->random, 1, LASTS));
    if (goes(c, qrt_cluster_fork(parent, &saved), parent) && goes(c, qrt_cluster_fork(saved, &copy), saved)) {
        uint64_t hash = finish(c, parent);
        qrt_cluster_free(&parent);
        expect(c, finish(c, copy) == hash, "  the fork has another hash");
        if (goes(c, qrt_cluster_rollback(copy, saved), copy)) {
            qrt_cluster_free(&saved);
            expect(c, run_until(c, copy, LASTS) == hash, "  the run after a rollback has another hash");
        }
    }
    qrt_cluster_free(&parent);
    qrt_cluster_free(&saved);
    qrt_cluster_free(&copy);
}

/* Every step of a capture is replayed as it was. */
static void use_capture(struct combination *c) {
    qrt_replay *replay = NULL;
    qrt_verdict verdict;
    folder_make(NULL);
    set_option(c, "capture", folder);
    qrt_cluster *cluster = begin(c);
    if (cluster) finish(c, cluster);
    qrt_cluster_free(&cluster);
    if (c->outcome == WORKS && goes(c, qrt_replay_new(&replay, folder, NULL), NULL) &&
        goes(c, qrt_replay_verdict(replay, &verdict), replay)) {
        json_t *report = json_loads(qrt_replay_report(replay), 0, NULL);
        judge(c, verdict, json_string_value(json_object_get(report, "text")));
        json_decref(report);
    }
    qrt_replay_free(&replay);
    folder_remove(NULL);
}

/* Looking changes nothing. The page repeats the run after its cluster is gone. */
static void use_view(struct combination *c) {
    qrt_cluster *cluster = begin(c), *unseen = cluster ? begin(c) : NULL;
    qrt_trace *trace = NULL;
    uint64_t hash, events;
    if (!cluster) return;
    run_until(c, cluster, random_between(&c->random, 1, LASTS));
    qrt_cluster_hash(cluster, &hash, &events);
    expect(c, qrt_report_text("status", qrt_cluster_status(cluster)), "  no status: %s", qrt_last_error(NULL));
    expect(c, qrt_cluster_under_way(cluster), "  no messages: %s", qrt_last_error(cluster));
    expect(c, qrt_cluster_tell(cluster, events > 20 ? events - 20 : 0), "  no words: %s", qrt_last_error(cluster));
    if (!qrt_cluster_balance(cluster, "keys")) is_refusal(c, cluster);
    qrt_cluster_diagnose(cluster); /* these three also fail for a node that is down, or that has nothing to show */
    qrt_cluster_inspect(cluster, 1);
    qrt_cluster_log(cluster, 2, 0, 0);
    qrt_cluster_outcome(cluster, 1);
    expect(c, finish(c, cluster) == run_until(c, unseen, LASTS), "  looking has changed the run");
    bool traced = goes(c, qrt_cluster_trace(cluster, &trace), cluster);
    qrt_cluster_free(&cluster);
    qrt_cluster_free(&unseen);
    if (traced) {
        qrt_trace_callable(trace);
        /* A short trace may have dropped the violation that the diagram would show. */
        bool drawn = qrt_trace_svg(trace, UINT64_MAX) || strstr(qrt_last_error(trace), "was not recorded");
        expect(c, drawn, "  no diagram: %s", qrt_last_error(trace));
        expect(c, qrt_trace_page(trace, UINT64_MAX, 200), "  no page: %s", qrt_last_error(trace));
    }
    qrt_trace_free(&trace);
}

/* Takes an option out of the options, for a spec that has it as a field. */
static json_int_t take_number(struct combination *c, const char *name) {
    json_int_t number = atoll(option_of(c, name));
    json_object_del(c->options, name);
    return number;
}

/* Whether the run comes to this hash within the longest wait of a load for its first leaders. */
static bool comes_to(qrt_cluster *cluster, uint64_t wanted) {
    uint64_t hash = 0, events;
    int64_t now = 0;
    while (!qrt_cluster_hash(cluster, &hash, &events) && hash != wanted && now <= LASTS + 5 * QRT_SECOND &&
           qrt_cluster_step(cluster, 1) == 1)
        qrt_cluster_now(cluster, &now);
    return hash == wanted;
}

/* A row of a sweep is the run of a single cluster. Its time counts from the beginning of the load. */
static void use_sweep(struct combination *c) {
    qrt_cluster *single = begin(c), *cluster = NULL;
    qrt_sweep *sweep = NULL;
    qrt_status status = QRT_OK;
    if (!single) return;
    finish(c, single);
    json_object_del(c->options, "record"); /* measures need the whole trace */
    json_int_t seed = take_number(c, "seed");
    const char *spec =
        text_of(c, json_pack("{s:s, s:O, s:I, s:i, s:i, s:f, s:o, s:O, s:[s, s]}", "protocol", c->protocol->name,
                             "options", c->options, "first", seed, "seeds", 1, "jobs", 1, "time", (double)LASTS / 1e9,
                             "plan", plan_of(c), "workload", c->workload, "measure", "messages", "p99"));
    if (!goes(c, c->machine ? qrt_sweep_new_machine(&sweep, c->machine, spec) : qrt_sweep_new(&sweep, spec), NULL)) {
        qrt_cluster_free(&single);
        return;
    }
    if (c->machine && goes(c, qrt_sweep_next(sweep, &cluster), sweep)) {
        while ((status = qrt_cluster_replay_run(cluster)) == QRT_MORE) continue;
        if (goes(c, status, cluster)) status = qrt_sweep_enter(sweep, cluster, NULL, 0);
    }
    while (!c->machine && (status = qrt_sweep_run(sweep, NULL, NULL)) == QRT_MORE) continue;
    size_t rows, columns;
    const uint64_t *hashes;
    if (goes(c, status, sweep) && qrt_sweep_values(sweep, &rows, &columns, &hashes))
        expect(c, comes_to(single, *hashes), "  the row has another hash than the cluster");
    qrt_cluster_free(&single);
    qrt_cluster_free(&cluster);
    qrt_sweep_free(&sweep);
}

static qrt_verdict verdict_in(const char *report) {
    json_t *root = json_loads(report, 0, NULL);
    qrt_verdict verdict = QRT_VERDICT_OK;
    while (strcmp(qrt_verdict_name(verdict), json_string_value(json_object_get(root, "verdict")))) verdict++;
    json_decref(root);
    return verdict;
}

static void use_compare(struct combination *c) {
    json_int_t nodes = take_number(c, "nodes"), seed = take_number(c, "seed");
    json_object_set_new(c->workload, "operations", json_integer(30));
    json_t *spec = json_pack("{s:s, s:O, s:I, s:I, s:o, s:O}", "protocol", c->protocol->name, "options", c->options,
                             "nodes", nodes, "seed", seed, "plan", plan_of(c), "workload", c->workload);
    const char *report = qrt_compare_machine(c->machine, text_of(c, spec));
    if (goes(c, report ? QRT_OK : QRT_EFAILED, NULL)) judge(c, verdict_in(report), report);
}

static bool run_to_end(struct combination *c, qrt_cluster *run) {
    qrt_status status;
    while ((status = qrt_cluster_replay_run(run)) == QRT_MORE) continue;
    return goes(c, status, run); /* fails if the hash is not that of the run's file */
}

/* One seed of a campaign, at its end and judged. The campaign is gone by then. NULL: there is no such run. */
static qrt_cluster *run_seed(struct combination *c) {
    qrt_campaign *campaign = NULL;
    qrt_cluster *run = NULL;
    json_int_t nodes = take_number(c, "nodes"), seed = take_number(c, "seed");
    json_t *fields =
        json_pack("{s:s, s:I, s:I, s:i, s:i, s:s, s:O, s:O}", "protocol", c->protocol->name, "nodes", nodes, "first",
                  seed, "seeds", 1, "events", 100, "bug", c->traits & BUG ? option_of(c, "bug") : "", "options",
                  c->options, "workload", c->workload);
    json_object_del(c->options, "bug");
    json_object_set_new(c->workload, "think", json_string("150ms"));
    json_object_set_new(fields, "changes", json_boolean(option_of(c, "spares") && !option_of(c, "repair")));
    const char *spec = text_of(c, fields);
    qrt_status status = c->machine ? qrt_campaign_new_machine(&campaign, c->machine, spec)
                                   : qrt_campaign_new_script(&campaign, NULL, spec);
    if (goes(c, status, NULL)) goes(c, qrt_campaign_next(campaign, &run), campaign);
    qrt_campaign_free(&campaign);
    if (run && !run_to_end(c, run)) qrt_cluster_free(&run);
    const char *report = run ? qrt_cluster_seed_report(run) : NULL;
    if (report) judge(c, verdict_in(report), report);
    return run;
}

static void use_campaign(struct combination *c) {
    qrt_cluster *run = run_seed(c);
    qrt_cluster_free(&run);
}

/* The first steps of shrinking, for a property that some trials violate. The smallest run replays with its hash. */
static void use_shrink(struct combination *c) {
    qrt_cluster *run = run_seed(c), *trial = NULL;
    if (!run) return;
    qrt_cluster_judge(run, "drawn", "it is violated");
    bool going = goes(c, qrt_cluster_shrink_keep(run, "drawn"), run);
    for (int i = 0; going && i < 6 && goes(c, qrt_cluster_shrink_next(run, &trial), run) && trial; i++) {
        going = run_to_end(c, trial);
        qrt_cluster_judge(trial, "drawn", i && random_chance(&c->random, 0.7) ? "it is violated" : NULL);
        going = going && goes(c, qrt_cluster_shrink_enter(run, trial), run);
        qrt_cluster_free(&trial);
    }
    if (going && goes(c, qrt_cluster_replay_machine(&trial, c->machine, qrt_cluster_shrunk(run)), NULL)) {
        qrt_cluster_free(&run);
        run_to_end(c, trial);
    }
    qrt_cluster_free(&trial);
    qrt_cluster_free(&run);
}

#ifdef QRT_HAVE_LIVE
/* Writes something new to a store, or reads it. Appends the answer; false: no answer came. */
static bool ask(struct combination *c, qrt_cluster *cluster, bool reads, struct buffer *answer) {
    const char *machine = option_of(c, "machine") ? option_of(c, "machine") : "kv";
    bool locks = !strcmp(machine, "lock"), counts = !strcmp(machine, "counter");
    uint8_t write = locks    ? QRT_ACQUIRE
                    : counts ? QRT_ADD
                             : QRT_PUT,
            read = locks    ? QRT_ACQUIRE
                   : counts ? QRT_READ
                            : QRT_GET;
    qrt_command command = {reads ? read : write,
                           (const uint8_t *)"kept",
                           (const uint8_t *)"12345",
                           NULL,
                           counts ? 0 : 4,
                           reads && !locks ? 0 : 5,
                           0};
    qrt_result result;
    uint64_t ticket;
    uint16_t client;
    qrt_status status = qrt_client_new(cluster, &client);
    if (!status)
        status = c->machine ? qrt_client_submit_raw(cluster, client, reads, command.key, 4, &ticket)
                            : qrt_client_submit(cluster, client, &command, &ticket);
    if (!goes(c, status ? status : qrt_cluster_await_for(cluster, ticket, PATIENCE, &result), cluster)) return false;
    if (result.status == QRT_ESESSION) return false;
    buffer_append(answer, result.data, result.size);
    if (!reads && !c->machine && !counts) buffer_clear(answer), buffer_printf(answer, "12345");
    return expect(c, result.status == QRT_OK || (locks && reads && result.status == QRT_ECAS), "  %s: %s",
                  reads ? "the read" : "the write", qrt_status_name(result.status));
}

/* A live cluster writes to a folder, and another one goes on from there. In a store it finds the last write. */
static void use_folder(struct combination *c) {
    struct buffer written = {0}, found = {0};
    bool store = !c->protocol->values && !c->protocol->versioned && !option_of(c, "mode") && !(c->traits & BUG);
    folder_make(NULL);
    static const char *const live[] = {"runtime", "live", "disk", "folder", "log", "off", "timeout", "100s"};
    for (size_t i = 0; i < COUNT(live); i += 2) set_option(c, live[i], live[i + 1]);
    set_option(c, "data", folder);
    json_object_update_new(c->workload, json_pack("{s:i, s:i}", "operations", 12, "think", 0));
    json_array_clear(c->plan);
    c->traits |= SLOW; /* a busy machine */
    qrt_cluster *cluster = begin(c);
    if (cluster && goes(c, qrt_cluster_run_for(cluster, PATIENCE, "idle"), cluster)) {
        store = store && ask(c, cluster, false, &written);
        check(c, cluster);
    }
    qrt_cluster_free(&cluster);
    if (c->outcome == WORKS && (cluster = make(c))) {
        if (store && ask(c, cluster, true, &found))
            expect(c, found.size >= written.size && !memcmp(found.data, written.data, written.size),
                   "  the last write is lost");
        if (goes(c, qrt_cluster_load(cluster, text_of(c, json_incref(c->workload))), cluster) &&
            goes(c, qrt_cluster_run_for(cluster, PATIENCE, "idle"), cluster))
            check(c, cluster);
    }
    qrt_cluster_free(&cluster);
    buffer_free(&written);
    buffer_free(&found);
    folder_remove(NULL);
}
#endif

static const struct tool {
    const char *name;
    void (*use)(struct combination *c);
    unsigned weight; /* the slow ones are rare */
} TOOLS[] = {
    {"fork", use_fork, 24},         {"capture", use_capture, 14}, {"view", use_view, 16},      {"sweep", use_sweep, 16},
    {"campaign", use_campaign, 16}, {"shrink", use_shrink, 7},    {"compare", use_compare, 5},
#ifdef QRT_HAVE_LIVE
    {"folder", use_folder, 2},
#endif
};

/* ---- drawing ---- */

static const struct protocol *draw_protocol(struct random *r) {
    static const char *const rich[] = {"raft", "raft", "multi-paxos", "multi-paxos", "primary-backup"};
    size_t count = 0;
    if (random_chance(r, 0.6)) return protocol_find(rich[random_below(r, COUNT(rich))]);
    while (protocol_at(count)) count++;
    const struct protocol *p = protocol_at(random_below(r, count));
    return strcmp(p->name, "null") && !p->watches ? p : draw_protocol(r);
}

static bool has_option(const struct protocol *p, const char *name) {
    const struct option_spec *tables[] = {cluster_option_table.specs, p->options.specs};
    for (size_t i = 0; i < COUNT(tables); i++)
        for (const struct option_spec *s = tables[i]; s && s->name; s++)
            if (!strcmp(s->name, name)) return true;
    return false;
}

static const char *draw_bug(struct combination *c) {
    const struct bug *bugs = protocol_bugs(c->protocol);
    size_t count = 0;
    while (bugs && bugs[count].name) count++;
    return count ? bugs[random_below(&c->random, count)].name : NULL;
}

/* False: the protocol does not know one of its options, or has no bugs. */
static bool add_feature(struct combination *c, size_t number) {
    const struct feature_draw *f = &FEATURE_DRAWS[number];
    char text[512];
    const char *name, *bug = f->traits & BUG ? draw_bug(c) : NULL;
    for (size_t i = 0; (text[i] = f->fields[i] == '\'' ? '"' : f->fields[i]); i++) continue;
    json_t *fields = json_loads(text, 0, NULL), *value;
    bool known = bug || !(f->traits & BUG);
    assert_non_null(fields);
    json_object_foreach(json_object_get(fields, "options"), name, value) known = known && has_option(c->protocol, name);
    if (known) {
        json_object_foreach(json_object_get(fields, "options"), name, value)
            set_option(c, name, json_is_string(value) ? json_string_value(value) : text_of(c, json_incref(value)));
        json_object_update(c->workload, json_object_get(fields, "workload"));
        json_array_extend(c->plan, json_object_get(fields, "plan"));
        if (bug) set_option(c, "bug", bug);
        c->features |= UINT64_C(1) << number;
        c->traits |= f->traits;
    }
    json_decref(fields);
    return known;
}

static void draw_features(struct combination *c) {
    char number[24];
    c->options = json_object();
    c->workload = json_pack("{s:i, s:i, s:i, s:s}", "clients", 3, "operations", 0, "keys", 4, "think", "40ms");
    c->plan = json_array();
    c->features = c->traits = 0;
    snprintf(number, sizeof number, "%d", (int)random_between(&c->random, 3, 5));
    set_option(c, "nodes", number);
    snprintf(number, sizeof number, "%llu", (unsigned long long)c->seed);
    set_option(c, "seed", number);
    for (int64_t wanted = random_between(&c->random, 2, 3); __builtin_popcountll(c->features) < wanted;) {
        size_t i = random_below(&c->random, COUNT(FEATURE_DRAWS));
        if (!(c->features >> i & 1)) add_feature(c, i);
    }
    c->machine = c->traits & OWN ? &CHAIN : NULL;
    c->faults = random_chance(&c->random, 0.6) && !(c->traits & FORGETS);
    const char *machine = c->protocol->values ? "values" : c->protocol->versioned ? NULL : option_of(c, "machine");
    if (machine) json_object_set_new(c->workload, "machine", json_string(machine));
}

static void forget_features(struct combination *c) {
    json_decref(c->options);
    json_decref(c->workload);
    json_decref(c->plan);
}

static void describe(const struct combination *c, const char *tool) {
    size_t at =
        text_format(described, sizeof described, "QUORATE_FIRST_COMBINATION=%llu QUORATE_COMBINATIONS=1: %s of %s with",
                    (unsigned long long)c->seed, tool, c->protocol->name);
    for (size_t i = 0; i < COUNT(FEATURE_DRAWS); i++)
        if (c->features >> i & 1)
            at += text_format(described + at, sizeof described - at, " [%s]", FEATURE_DRAWS[i].name);
    text_format(described + at, sizeof described - at, "\n");
}

/* Most features do not go together with most protocols. So a draw that a cluster refuses is usually drawn again. */
static void draw(struct combination *c, const char *tool) {
    for (c->protocol = draw_protocol(&c->random);; forget_features(c)) {
        draw_features(c);
        describe(c, tool);
        if (random_chance(&c->random, 0.03)) return;
        qrt_cluster *cluster = begin(c);
        qrt_cluster_free(&cluster);
        if (c->outcome != REFUSED) return;
        c->outcome = WORKS;
    }
}

static size_t draw_tool(struct random *r) {
    unsigned all = 0;
    size_t i = 0;
    for (size_t k = 0; k < COUNT(TOOLS); k++) all += TOOLS[k].weight;
    for (uint64_t at = random_below(r, all); at >= TOOLS[i].weight; i++) at -= TOOLS[i].weight;
    return i;
}

static uint64_t number_in(const char *variable, uint64_t usual) {
    return getenv(variable) ? strtoull(getenv(variable), NULL, 10) : usual;
}

static void test_combinations_work_or_are_refused(void **state) {
    (void)state;
    uint64_t first = number_in("QUORATE_FIRST_COMBINATION", 1), count = number_in("QUORATE_COMBINATIONS", 200);
    uint64_t outcomes[WRONG + 1] = {0}, worked[COUNT(TOOLS)] = {0}, features = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        struct combination c = {.seed = seed, .random = random_stream(seed, 0, RANDOM_CONFIG)};
        size_t tool = draw_tool(&c.random);
        draw(&c, TOOLS[tool].name);
        if (c.outcome == WORKS) TOOLS[tool].use(&c);
        outcomes[c.outcome]++;
        worked[tool] += c.outcome == WORKS;
        features |= c.outcome == WORKS ? c.features : 0;
        forget_features(&c);
        buffer_free(&c.text);
    }
    *described = 0;
    printf("%llu work, %llu are refused, %llu are wrong; working:", (unsigned long long)outcomes[WORKS],
           (unsigned long long)outcomes[REFUSED], (unsigned long long)outcomes[WRONG]);
    for (size_t i = 0; i < COUNT(TOOLS); i++) printf(" %s %llu", TOOLS[i].name, (unsigned long long)worked[i]);
    printf("\n");
    assert_int_equal(outcomes[WRONG], 0);
    if (count < 200) return;
    assert_true(outcomes[WORKS] > count / 2 && outcomes[REFUSED]); /* refusing everything is no way to pass */
    if (count < 2000) return;
    assert_int_equal(__builtin_popcountll(features), COUNT(FEATURE_DRAWS));
    for (size_t i = 0; i < COUNT(TOOLS); i++) assert_true(worked[i]);
}

void __sanitizer_set_death_callback(void (*callback)(void)) __attribute__((weak));

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_combinations_work_or_are_refused)};
    signal(SIGABRT, on_abort);
    if (__sanitizer_set_death_callback) __sanitizer_set_death_callback(say_combination);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
