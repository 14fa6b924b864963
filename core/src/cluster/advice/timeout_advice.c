/* Compares a cluster's election timeout with the delays of messages in its trace.
 *
 * Sweeps show that elections fail where the timeout is about the round trip to a quorum or less, and that they never
 * fail at twice a slow round trip. In between it depends on the protocol and the network, so there the run decides: the
 * timeout is too short if the cluster lacked a leader without a fault. */
#include "cluster/advice/timeout_advice.h"

#include <stdlib.h>
#include <string.h>

#include "base/percentile.h"

#define EVENTS 20000  /* how many of the latest events are read */
#define PLACES 4096   /* size of the table of messages in flight */
#define MESSAGES 1000 /* at most this many delays are measured */
#define LEAST 20      /* with fewer delays there is no advice on a timeout */
#define LEAST_RETRY 4 /* the same for retries: one transaction of two nodes */
#define ENOUGH 2      /* slow round trips in a timeout that is never too short */
#define ADVISED 3
#define FIRST_ELECTION 8 /* slow round trips that it may take, after the longest timeout */

struct round_trips { /* between nodes: twice the lower quartile, the median and the 90th percentile of delays */
    int64_t fast, usual, slow;
};

/* Zeros: too few delays are known. */
static struct round_trips round_trips_of(const struct trace *t, size_t least) {
    struct sent {
        uint64_t link;
        int64_t at;
    } *under_way = mem_zero(PLACES, sizeof *under_way);
    int64_t *took = mem_alloc(MESSAGES * sizeof *took);
    struct round_trips trips = {0};
    size_t count = 0;
    uint64_t first = trace_first(t);
    if (t->count - first > EVENTS) first = t->count - EVENTS;
    for (uint64_t i = first; i < t->count && count < MESSAGES; i++) {
        const qrt_event *e = trace_at(t, i);
        struct sent *s = &under_way[e->link % PLACES];
        if (e->node >= QRT_CLIENT || e->peer >= QRT_CLIENT || !e->link) continue;
        if (e->kind == QRT_KIND_SEND) *s = (struct sent){e->link, e->time};
        if (e->kind == QRT_KIND_RECEIVE && s->link == e->link && e->time >= s->at) took[count++] = e->time - s->at;
    }
    if (count >= least) {
        times_sort(took, count);
        trips = (struct round_trips){2 * took[count / 4], 2 * took[count / 2], 2 * took[count * 9 / 10]};
    }
    free(took);
    free(under_way);
    return trips;
}

/* 0: the protocol has no such option. */
static int64_t duration_named(const struct cluster *c, const char *name) {
    const struct option_spec *spec = c->config.protocol->options.specs;
    while (spec && spec->name && (spec->type != OPTION_DURATION || strcmp(spec->name, name) != 0)) spec++;
    return spec && spec->name ? *(const int64_t *)(const void *)((const char *)c->protocol_options + spec->offset) : 0;
}

const char *timeout_between_nodes(const struct cluster *c, int64_t *ns) {
    static const char *const names[] = {"election_timeout", "peer_timeout", "failure_timeout",
                                        "reply_timeout",    "vote_timeout", "phase_timeout"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        int64_t value = duration_named(c, names[i]);
        if (!value) continue;
        *ns = value;
        return names[i];
    }
    return NULL;
}

/* Whether the first group, before the first fault, waited longer than `patience` for a leader, or lost its leader for
 * longer than `timeout`. */
static bool lacked_leader(const struct cluster *c, const struct trace *t, int64_t timeout, int64_t patience) {
    size_t count;
    qrt_event *landmarks = trace_landmarks(t, &count);
    struct fault_log log = c->class->fault_log(c->runtime);
    int64_t calm = log.records.count ? log.records.at->since : cluster_now(c), since = 0;
    uint16_t leader = 0;
    bool lacked = false;
    for (const qrt_event *e = landmarks; count-- && e->time <= calm; e++) {
        if (e->kind == QRT_KIND_CRASH || e->kind == QRT_KIND_PAUSE) calm = e->time;
        if (e->kind != QRT_KIND_ROLE || e->group > 1) continue;
        if (e->detail == QRT_ROLE_LEADER) {
            lacked |= !leader && e->time - since > patience;
            leader = e->node;
            patience = timeout;
        } else if (e->node == leader) {
            leader = 0;
            since = e->time;
        }
    }
    free(landmarks);
    fault_log_free(&log);
    return lacked || (!leader && calm - since > patience);
}

/* A protocol stays correct with such a timer, but sends more messages than the textbook says. */
static bool retry_note(const struct cluster *c, const struct trace *t, char *text, size_t size) {
    const char *name = duration_named(c, "retry") ? "retry" : "retry_interval";
    int64_t retry = c->config.protocol->user ? 0 : duration_named(c, name);
    struct round_trips trips = retry ? round_trips_of(t, LEAST_RETRY) : (struct round_trips){0};
    if (retry >= trips.usual) return false;
    text_format(text, size,
                "%s is %.4g ms, and a round trip takes up to %.4g ms, so nodes resend messages that were not lost; "
                "use at least %.0f ms",
                name, (double)retry / 1e6, (double)trips.slow / 1e6, (double)(ADVISED * trips.slow) / 1e6 + 0.5);
    return true;
}

bool timeout_advice_note(const struct cluster *c, const struct trace *t, char *text, size_t size) {
    if (retry_note(c, t, text, size)) return true;
    int64_t election = duration_named(c, "election_timeout"), spread = duration_named(c, "election_spread");
    int64_t timeout = election ? election : c->config.protocol->versioned ? duration_named(c, "peer_timeout") : 0;
    struct round_trips trips = timeout ? round_trips_of(t, LEAST) : (struct round_trips){0};
    int64_t patience = timeout + (spread ? spread : timeout) + FIRST_ELECTION * trips.slow;
    if (timeout >= (election ? ENOUGH * trips.slow : trips.usual)) return false;
    if (election && timeout > trips.fast && !lacked_leader(c, t, timeout, patience)) return false;
    text_format(text, size, "%s is too short: %.4g ms, and a round trip takes up to %.4g ms; use at least %.0f ms",
                election ? "the election timeout" : "peer_timeout", (double)timeout / 1e6, (double)trips.slow / 1e6,
                (double)(ADVISED * trips.slow) / 1e6 + 0.5);
    return true;
}
