/* Compares a cluster's election timeout with the delays of messages in its trace. */
#include "cluster/timeout_advice.h"

#include <stdlib.h>
#include <string.h>

#include "base/percentile.h"

#define EVENTS 20000  /* how many of the latest events are read */
#define PLACES 4096   /* size of the table of messages in flight */
#define MESSAGES 1000 /* at most this many delays are measured */
#define LEAST 20      /* with fewer delays there is no advice */
#define FIT 4         /* round trips in an election timeout; fewer, and votes come too late */
#define ADVISED 10

/* The median delay between nodes; 0: too few delays are known. */
static int64_t one_way(const struct trace *t) {
    struct sent {
        uint64_t link;
        int64_t at;
    } *under_way = mem_zero(PLACES, sizeof *under_way);
    int64_t *took = mem_alloc(MESSAGES * sizeof *took), median = 0;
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
    if (count >= LEAST) {
        times_sort(took, count);
        median = took[count / 2];
    }
    free(took);
    free(under_way);
    return median;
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

bool timeout_advice_note(const struct cluster *c, const struct trace *t, char *text, size_t size) {
    int64_t election = duration_named(c, "election_timeout");
    int64_t timeout = election ? election : c->config.protocol->versioned ? duration_named(c, "peer_timeout") : 0;
    int64_t round_trip = timeout ? 2 * one_way(t) : 0;
    if (round_trip * (election ? FIT : 1) <= timeout) return false;
    text_format(text, size, "%s is too short: %.4g ms, and a round trip takes %.3g ms; use at least %.4g ms",
                election ? "the election timeout" : "peer_timeout", (double)timeout / 1e6, (double)round_trip / 1e6,
                (double)(round_trip * (election ? ADVISED : 2)) / 1e6);
    return true;
}
