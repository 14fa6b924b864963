/* What a network does to a message. See network.h. */
#include "runtime/network.h"

#include <stdlib.h>
#include <string.h>

#define BURST_SALT 0x6275727374732121u /* keeps these draws apart from other keyed draws of the run's seed */
#define PROBES 200                     /* draws of the jitter, of which the longest is taken as its upper end */

struct network *network_ref(struct network *n) {
    if (n) __atomic_add_fetch(&n->references, 1, __ATOMIC_RELAXED);
    return n;
}

void network_unref(struct network *n) {
    if (!n || __atomic_sub_fetch(&n->references, 1, __ATOMIC_ACQ_REL)) return;
    free(n->text);
    free(n->sample);
    free(n->homes);
    free(n);
}

qrt_status network_fits(const struct network *n, int64_t nodes, int64_t spares, struct error *e) {
    for (int64_t i = 1; n->region_count && i <= nodes + spares; i++)
        if (i > n->nodes ? i <= nodes : !n->region_of[i])
            return error_set(e, QRT_EINVAL, "network: n%d is in no region: 'regions' must place all %d nodes", (int)i,
                             (int)nodes);
    return QRT_OK;
}

static int64_t jitter_draw(const struct network *n, uint64_t bits) {
    return n->sample ? n->sample[random_scale(bits, n->sample_count)] : distribution_draw(&n->jitter, bits);
}

int64_t network_longest(const struct network *n) {
    int64_t way = 0, jitter = 0;
    for (size_t a = 1; a <= n->region_count; a++)
        for (size_t b = 1; b <= n->region_count; b++)
            if (n->one_way[a][b] > way) way = n->one_way[a][b];
    for (uint64_t i = 0; i < PROBES; i++) {
        int64_t drawn = jitter_draw(n, random_mix(i));
        if (drawn > jitter) jitter = drawn;
    }
    return time_add(way, jitter);
}

uint8_t network_region_named(const struct network *n, const char *name) {
    for (uint8_t region = 1; region <= n->region_count; region++)
        if (!strcmp(n->names[region], name)) return region;
    return 0;
}

static struct way way_back(struct way w) {
    return (struct way){w.to, w.from, w.via};
}

/* Of the sender. A client without a region of its own is beside the node that it talks to. */
static uint8_t region_of(const struct network *n, struct way w) {
    if (w.from < QRT_CLIENT) return network_region(n, w.from);
    if (w.via) return w.via;
    return n->client_count ? n->clients[(w.from - QRT_CLIENT - 1) % n->client_count] : network_region(n, w.to);
}

int64_t network_delay(const struct network *n, struct way w, const struct distribution *own, uint64_t bits) {
    int64_t way = n->one_way[region_of(n, w)][region_of(n, way_back(w))];
    if (!way && !n->sample && !n->jitter.kind) return distribution_draw(own, bits);
    int64_t delay = time_add(way ? way : own->a, jitter_draw(n, bits));
    return delay < FAULT_TIME_MAX_NS ? delay : FAULT_TIME_MAX_NS;
}

/* The Gilbert-Elliott model: good and bad periods of exponential length. Equivalently, the state is redrawn at
 * random moments with the rate 1 / every + 1 / lasts, and is bad with probability lasts / (every + lasts). So only
 * the last such moment matters. Time is cut into cells with one moment on average, and the moments of a cell are
 * drawn from its number. */
static bool is_bad(const struct burst *b, uint64_t key, int64_t time) {
    double share = (double)b->lasts / ((double)b->every + (double)b->lasts);
    const struct distribution gap = {.kind = DIST_EXPONENTIAL, .a = (int64_t)((double)b->every * share)};
    int64_t until = time % gap.a;
    for (int64_t cell = time / gap.a;; cell--, until = gap.a) {
        uint64_t moments = 0;
        int64_t at = 0;
        while ((at += distribution_draw(&gap, random_keyed(key, (uint64_t)cell, moments))) < until) moments++;
        if (moments) return random_unit_of(random_keyed(~key, (uint64_t)cell, moments)) < share;
    }
}

static bool begins_at(const struct network *n, struct burst_end end, struct way w) {
    return end.region ? end.region == region_of(n, w) : end.node ? end.node == w.from : w.from < QRT_CLIENT;
}

bool network_loses(const struct network *n, uint64_t seed, struct way w, int64_t time, uint64_t bits) {
    uint16_t from = w.from, to = w.to;
    for (uint64_t i = 0; i < n->burst_count; i++) {
        const struct burst *b = &n->bursts[i];
        bool there = begins_at(n, b->ends[0], w) && begins_at(n, b->ends[1], way_back(w));
        if (!there && !(begins_at(n, b->ends[0], way_back(w)) && begins_at(n, b->ends[1], w))) continue;
        /* A link that is named is one path for all that use it; without a name, each pair of nodes has its own. */
        bool named = b->ends[0].node || b->ends[0].region;
        uint64_t pair = named ? 0 : from < to ? (uint64_t)from << 16 | to : (uint64_t)to << 16 | from;
        if (random_unit_of(random_keyed(bits, i, 0)) < b->probability &&
            is_bad(b, random_keyed(seed ^ BURST_SALT, i, pair), time))
            return true;
    }
    return false;
}
