/* See probe.h. */
#include "tools/availability/probe.h"

#include <string.h>

#include "base/real.h"
#include "client/own_commands.h"
#include "cluster/advice/bind.h"
#include "node/holdings.h"
#include "protocol/version_request.h"
#include "protocol/version_set.h"

#define FIRST_PAUSES 64            /* of a window: the shortest mean pause */
#define START_NS (30 * QRT_SECOND) /* for the first answer, beyond the patience */
#define START_TIMEOUTS 10
#define RETRY_NS 1000000  /* after a request that has failed at once */
#define EXPOSED_NS 200000 /* the shortest mean pause before a turn */
#define FIRST_KEY 0       /* it is written once, before any failure */

static int64_t least_of(int64_t a, int64_t b) {
    return a < b ? a : b;
}

static int64_t most_of(int64_t a, int64_t b) {
    return a > b ? a : b;
}

/* ---- time ---- */

static void run_until(struct probe_run *p, int64_t until, const struct condition *condition) {
    struct cluster *c = p->cluster;
    if (!p->error->status && c->class->run(c->runtime, until, condition, 0) == QRT_ENOMEM) cluster_spent(c, p->error);
}

static void note_timer(void *probe, uint16_t, uint32_t, const char *, int64_t due) {
    struct probe_run *p = probe;
    p->longest_timer = most_of(p->longest_timer, due - probe_now(p));
}

/* An exception crashes its node, which would look like downtime. */
static void look_at_nodes(struct probe_run *p) {
    struct cluster *c = p->cluster;
    struct runtime_counts counts;
    c->class->timers(c->runtime, note_timer, p);
    c->class->counts(c->runtime, &counts);
    if (*counts.why_raised && !p->error->status) error_set(p->error, QRT_ESCRIPT, "%s", counts.why_raised);
}

/* An answer that has come meanwhile says nothing about the time after. */
void probe_rest(struct probe_run *p, int64_t ns) {
    struct cluster *c = p->cluster;
    struct ticket t;
    run_until(p, probe_now(p) + ns, NULL);
    if (p->ticket && c->class->ticket(c->runtime, p->ticket, &t, &(struct bytes){}) && t.done) p->ticket = 0;
    look_at_nodes(p);
}

/* ---- requests ---- */

/* If a set has few keys, its last one is used again. */
static uint32_t key_at(const struct probe_run *p, uint32_t place) {
    return !p->set->keys.count ? place : p->set->keys.at[place < p->set->keys.count ? place : p->set->keys.count - 1];
}

static bool is_fresh(const struct probe_run *p) {
    return !p->set->keys.count || p->keys_used + 1 < p->set->keys.count;
}

static void encode_request(struct probe_run *p, struct request_kind kind, struct buffer *out) {
    struct workload w = p->design->client.workload;
    struct workload_draw draw;
    char text[KEY_TEXT_MAX];
    if (workload_is_own(&w)) return own_command_draw(&w, kind.function == COMMAND_READ, &p->random, 1, &p->sent, out);
    w.mix[0] = (struct weighted){kind.function, 1};
    w.mix_count = 1;
    workload_draw(&w, &p->random, 1, &p->sent, &(struct tree){}, &draw);
    struct command *c = &draw.command;
    if (p->design->has_keys) c->key = key_of_number(p->key, text);
    if (kind.function == COMMAND_PROPOSE) return buffer_append(out, c->value.data, c->value.size);
    if (!p->cluster->config.protocol->versioned) return command_encode(c, out);
    struct bytes context = is_fresh(p) ? (struct bytes){} : bytes_of(p->context.data, p->context.size);
    version_request_write(&(struct version_request){c->operation, c->key, c->value, context}, out);
}

static void send_request(struct probe_run *p, struct request_kind kind) {
    struct cluster *c = p->cluster;
    scoped_buffer request = {};
    bool is_raw = c->config.protocol->versioned && kind.operation == CLIENT_WRITE;
    encode_request(p, kind, &request);
    qrt_status status = c->class->submit(c->runtime, p->client, is_raw ? CLIENT_RAW : kind.operation,
                                         bytes_of(request.data, request.size), &p->ticket);
    if (status) error_set(p->error, status, "the client cannot send its request: %s", status_text(status));
}

/* An abort is no service. Any answer of a state machine is, even a negative one. */
static bool take_answer(struct probe_run *p, const struct ticket *t, struct bytes data) {
    const struct protocol *protocol = p->cluster->config.protocol;
    bool transacts = face_of(protocol)->transacts || protocol_class_transacts(protocol);
    struct reader answer = reader_of(data);
    p->answer = t->status;
    if (t->status == QRT_EUNSUPPORTED || t->status == QRT_ESCRIPT || t->status == QRT_EINVAL)
        error_set(p->error, t->status, "%s does not take the client's requests: %.*s", protocol->name,
                  data.size ? (int)data.size : ERROR_TEXT_MAX,
                  data.size        ? (const char *)data.data
                  : protocol->user ? "it needs on_propose, or on_read and on_write"
                                   : status_text(t->status));
    if (protocol->versioned && !t->status && !is_fresh(p)) {
        struct bytes context = read_bytes(&answer);
        buffer_clear(&p->context);
        buffer_append(&p->context, context.data, context.size);
    }
    p->was_late = p->design->deadline && t->answered - t->proposed > p->design->deadline;
    if (t->status == QRT_OK) return !transacts || !bytes_equal(data, bytes_text("abort"));
    return t->status == QRT_ENOTFOUND || t->status == QRT_ECAS;
}

/* A request that is open at that time stays open, and the next call waits for it. */
static bool ask_until(struct probe_run *p, struct request_kind kind, int64_t until) {
    struct cluster *c = p->cluster;
    while (!p->error->status) {
        struct ticket t;
        struct bytes data;
        if (!p->ticket) send_request(p, kind);
        run_until(p, until, &(struct condition){CONDITION_TICKET, 0, p->ticket});
        if (!c->class->ticket(c->runtime, p->ticket, &t, &data) || !t.done) return false;
        bool served = take_answer(p, &t, data);
        c->class->forget(c->runtime, p->ticket);
        p->ticket = 0;
        if (served && (!p->was_late || p->takes_late)) return true;
        if (served && probe_now(p) < until) continue; /* only a prompt answer ends the wait */
        int64_t rest =
            most_of(RETRY_NS, least_of(probe_now(p) - p->waits_since, pace_patience(p->pace)) / FIRST_PAUSES);
        run_until(p, least_of(until, probe_now(p) + rest), NULL);
        if (probe_now(p) >= until) break;
    }
    return false;
}

static bool ask_for(struct probe_run *p, struct request_kind kind, uint32_t key, int64_t patience) {
    if (p->waits_since < 0) {
        p->waits_since = probe_now(p);
        p->key = key;
    }
    if (!ask_until(p, kind, probe_now(p) + patience)) return false;
    p->waits_since = -1;
    return true;
}

static bool writes_keys(const struct probe_run *p) {
    return p->design->has_keys && p->request.function == COMMAND_PUT;
}

/* Each write has a key of its own, so that it can be read back. */
bool probe_ask(struct probe_run *p, int64_t patience) {
    if (p->waits_since < 0 && writes_keys(p)) p->keys_used++;
    return ask_for(p, p->request, key_at(p, p->keys_used), patience);
}

/* ---- beginning and end ---- */

bool probe_begin(struct probe_run *p, uint64_t seed, bool shown) {
    const struct design *d = p->design;
    struct request_kind put = {COMMAND_PUT, CLIENT_WRITE};
    char why[ERROR_TEXT_MAX / 2];
    p->random = random_stream(seed, 0, RANDOM_WORKLOAD);
    p->waits_since = -1;
    p->cluster = design_cluster(d, seed >> 2, shown, p->error);
    if (!p->cluster || cluster_client_with(p->cluster, &d->client, &p->client, p->error)) return false;
    look_at_nodes(p);
    int64_t timeouts = START_TIMEOUTS * least_of(most_of(p->longest_timer, d->longest_option), 2 * START_NS);
    int64_t patience = START_NS + timeouts + pace_patience(p->pace);
    p->takes_late = true;
    bool serves = ask_for(p, d->has_keys ? put : p->request, key_at(p, FIRST_KEY), patience);
    p->takes_late = false;
    if (serves)
        probe_rest(p, p->pace.window - p->pace.unit + random_between(&p->random, p->pace.unit / 8, p->pace.unit / 2));
    serves = serves && probe_ask(p, patience);
    look_at_nodes(p);
    if (!serves && !p->error->status && p->was_late && !p->answer)
        error_set(p->error, QRT_EFAILED,
                  "%s can need longer than the workload's timeout of %g s, although nothing has failed: raise it",
                  d->protocol, (double)d->deadline / 1e9);
    if (!serves && !p->error->status)
        error_set(p->error, QRT_EFAILED, "%s answers no request in %.0f s, although nothing has failed%s", d->protocol,
                  (double)patience / 1e9, cluster_cause(p->cluster, p->client, (struct bytes){}, why, sizeof why));
    return !p->error->status;
}

void probe_end(struct probe_run *p) {
    cluster_free(p->cluster);
    buffer_free(&p->context);
    array_free(&p->written);
}

/* ---- failures ---- */

static void inject_now(struct probe_run *p, enum fault_verb verb, uint16_t node, qrt_disk_fate disk) {
    struct directive d = {
        .id = 1, .verb = (uint8_t)verb, .timing = FAULT_AT, .effect = -1, .draw = -1, .disk = (uint8_t)disk};
    if (verb == FAULT_CUT || verb == FAULT_RECONNECT) {
        d.from = node;
    } else {
        d.target = FAULT_NODE;
        d.node = node;
    }
    if (!p->error->status) cluster_apply(p->cluster, &(struct plan){{&d, 1}, 1}, p->error);
}

void probe_crash(struct probe_run *p, uint16_t node, bool down) {
    if (p->down[node] != down)
        inject_now(p, down ? FAULT_CRASH : FAULT_RESTART, node, down ? QRT_DISK_UNSYNCED_LOST : 0);
    p->down[node] = down;
}

static bool is_hit(const struct probe_run *p, uint16_t node, bool by_network) {
    const struct failure_process *process = &p->design->process;
    for (uint8_t k = 0; k < process->count; k++)
        for (uint8_t i = 0; (process->kinds[k].failure == FAILURE_NETWORK) == by_network && i < process->kinds[k].count;
             i++)
            if (p->failed[k][i] && part_hits(p->design, p->set, (struct part){k, i}, node)) return true;
    return false;
}

/* A reconnection also opens the links to other nodes that are cut off. */
static void turn_links(struct probe_run *p, uint16_t node, bool fails) {
    p->cut[node] = fails;
    inject_now(p, fails ? FAULT_CUT : FAULT_RECONNECT, node, 0);
    for (uint16_t other = 1; !fails && other <= p->design->nodes; other++)
        if (p->cut[other]) inject_now(p, FAULT_CUT, other, 0);
}

/* Only a node that is up can lose its disk in a crash. */
static void wipe_node(struct probe_run *p, uint16_t node) {
    probe_crash(p, node, false);
    inject_now(p, FAULT_CRASH, node, QRT_DISK_WIPED);
    p->down[node] = true;
}

void probe_turn(struct probe_run *p, struct part part) {
    enum failure failure = p->design->process.kinds[part.kind].failure;
    bool fails = p->failed[part.kind][part.number] ^= true;
    for (uint16_t node = 1; node <= p->design->nodes; node++) {
        if (!part_hits(p->design, p->set, part, node)) continue;
        if (failure == FAILURE_NETWORK)
            turn_links(p, node, fails);
        else if (failure == FAILURE_DISK && fails)
            wipe_node(p, node);
        else
            probe_crash(p, node, is_hit(p, node, false));
    }
}

/* ---- watching ---- */

/* pause: the mean of the one before it. False: the cluster has not answered. */
static bool sample_service(struct probe_run *p, int64_t pause, int64_t patience, struct sighting *w) {
    int64_t asked = probe_now(p), since = p->waits_since < 0 ? asked : p->waits_since;
    bool served = probe_ask(p, patience), stalls = probe_now(p) - since > p->pace.slow;
    int64_t time = probe_now(p) - asked + pause;
    if (stalls && !served) w->open += time;
    if (stalls && served) w->stalled += time - p->design->deadline; /* later requests were answered in time */
    if (served) p->longest_stall = most_of(p->longest_stall, probe_now(p) - asked);
    if (served && writes_keys(p) && is_fresh(p))
        array_push(&p->written, (struct written){p->key, stalls ? 0 : (double)time / 1e9});
    return served;
}

static int64_t pause_of(struct probe_run *p, int64_t mean) {
    return real_to_ns(-(double)mean / 1e9 * real_log(1 - random_unit(&p->random)));
}

/* steady: the mean pause; 0: it grows with the time since the beginning. The last request comes at the end. */
static struct sighting watch_for(struct probe_run *p, int64_t time, int64_t length, int64_t patience, int64_t steady) {
    struct sighting w = {};
    size_t written = p->written.count;
    int64_t begun = probe_now(p), end = begun + least_of(time, length), pause = 0;
    for (;;) {
        int64_t passed = probe_now(p) - begun, before = w.stalled;
        if (passed >= length || !sample_service(p, pause, least_of(patience, length - passed), &w)) break;
        w.late |= w.stalled > before && passed > time / 2;
        if (probe_now(p) >= end) break;
        pause = steady ? steady
                       : most_of(p->pace.unit / FIRST_PAUSES, (probe_now(p) - begun) / (p->design->may_lose ? 3 : 1));
        int64_t next = probe_now(p) + pause_of(p, pause);
        if (next >= end) pause = 0;
        run_until(p, least_of(next, end), NULL);
    }
    look_at_nodes(p);
    w.time = probe_now(p) - begun;
    if (p->written.count > written && !p->design->may_lose) { /* then the most exposed write stands for all */
        p->written.at[written] = (struct written){array_last(&p->written)->key, (double)(w.time - w.stalled) / 1e9};
        p->written.count = written + 1;
    }
    return w;
}

struct sighting probe_watch(struct probe_run *p, int64_t length, int64_t patience) {
    return watch_for(p, p->pace.window, length, patience, 0);
}

struct sighting probe_watch_steadily(struct probe_run *p, int64_t time, int64_t length) {
    return watch_for(p, time, length, pace_patience(p->pace), p->pace.pause);
}

void probe_approach(struct probe_run *p) {
    for (int64_t end = probe_now(p) + p->pace.window; !p->error->status && probe_now(p) < end;) {
        int64_t pause = most_of(EXPOSED_NS, (end - probe_now(p)) / 4), next = probe_now(p) + pause_of(p, pause);
        run_until(p, least_of(next, end), NULL);
        if (next < end) sample_service(p, pause, end - next, &(struct sighting){});
    }
}

void probe_skip(struct probe_run *p, double seconds) {
    if (p->written.count) array_last(&p->written)->seconds += seconds;
}

/* ---- reading back ---- */

/* A read of a versioned store may miss a write that some node still has. */
static bool has_key(struct probe_run *p, uint32_t key) {
    struct cluster *c = p->cluster;
    char question[1 + KEY_TEXT_MAX] = {HOLD_VALUE};
    size_t size = 1 + key_of_number(key, question + 1).size;
    if (!c->config.protocol->versioned) {
        p->takes_late = true;
        bool answered = ask_for(p, (struct request_kind){COMMAND_GET, CLIENT_READ}, key, pace_patience(p->pace));
        p->takes_late = false;
        return !answered || p->answer != QRT_ENOTFOUND;
    }
    for (uint16_t node = 1; node <= p->design->nodes; node++) {
        scoped_buffer answer = {};
        if (c->class->holds(c->runtime, node, bytes_of(question, size), &answer) != QRT_ENOTFOUND) return true;
    }
    return false;
}

bool probe_has_first_write(struct probe_run *p) {
    return has_key(p, key_at(p, FIRST_KEY));
}

double probe_lost_time(struct probe_run *p) {
    double lost = 0;
    for (size_t i = 0; i < p->written.count; i++)
        if (!has_key(p, p->written.at[i].key)) lost += p->written.at[i].seconds;
    return lost;
}
