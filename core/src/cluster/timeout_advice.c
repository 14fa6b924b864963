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

static int64_t election_timeout(const struct cluster *c) {
    const struct option_spec *spec = c->config.protocol->options.specs;
    while (spec && spec->name && strcmp(spec->name, "election_timeout") != 0) spec++;
    return spec && spec->name ? *(const int64_t *)(const void *)((const char *)c->protocol_options + spec->offset) : 0;
}

bool timeout_advice_note(const struct cluster *c, const struct trace *t, char *text, size_t size) {
    int64_t timeout = election_timeout(c), round_trip = timeout ? 2 * one_way(t) : 0;
    if (round_trip * FIT <= timeout) return false;
    text_format(text, size,
                "the election timeout is too short: %.4g ms, and a round trip takes %.3g ms; use at least %.4g ms",
                (double)timeout / 1e6, (double)round_trip / 1e6, (double)(round_trip * ADVISED) / 1e6);
    return true;
}
