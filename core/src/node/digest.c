/* See digest.h. */
#include "node/digest.h"

#include "base/stopwatch.h"
#include "node/host.h"

struct digest *digests_place(struct digests *d, uint64_t index) {
    if (index % DIGEST_EVERY) return &d->at[DIGEST_LEVELS - 1 - __builtin_ctzll(index / DIGEST_OFTEN)];
    int level = __builtin_ctzll(index / DIGEST_EVERY | UINT64_C(1) << (DIGEST_LEVELS - 1));
    return &d->at[level];
}

const struct digest *digests_find(const struct digests *d, uint64_t index) {
    for (int i = 0; i < DIGESTS; i++)
        if (d->at[i].index == index && index) return &d->at[i];
    return NULL;
}

/* The high bits of a state's hash if it comes from an exact snapshot. Messages have no field for that. */
#define EXACT_MASK UINT64_C(0xffffff0000000000)
#define EXACT_MARK UINT64_C(0xe8ac720000000000)

bool digests_conflict(const struct digest *a, const struct digest *b) {
    bool comparable = ((a->state & EXACT_MASK) == EXACT_MARK) == ((b->state & EXACT_MASK) == EXACT_MARK);
    return a->term != b->term || a->log != b->log || (comparable && a->state != b->state);
}

static struct digest take_digest(const struct instance *in, const struct entry *entry, int64_t until) {
    const struct machine_class *m = in->machine;
    uint64_t machine =
        m->fingerprint_until ? m->fingerprint_until(in->machine_state, until) : m->fingerprint(in->machine_state);
    uint64_t state = hash_fold(machine, sessions_fingerprint(in->sessions));
    if (in->machine->make_exact && addresses_machine(in->addresses).exact) state = (state & ~EXACT_MASK) | EXACT_MARK;
    return (struct digest){entry->index, entry->term, entry->hash, state};
}

#define LARGE (UINT64_C(4) << 20)

static uint64_t weight_of(const struct instance *in) {
    return in->machine->weight ? in->machine->weight(in->machine_state) : 0;
}

/* A machine that has given up at the limit is tried again after a second. One that cannot give up would stall its node
 * again, so the rest grows steeply: ten times the limit gives 17 minutes. */
static int64_t rest_after(int64_t cost_ns, int64_t limit_ns) {
    int64_t times = cost_ns / limit_ns < 100 ? cost_ns / limit_ns : 100;
    return times * times * times * 1000000000;
}

/* Records a digest at `place`, unless that takes too long. */
static void record_digest(const struct host *h, const struct entry *entry, struct digest *place) {
    struct own_digests *d = h->digests;
    d->skips = weight_of(h->instances) > LARGE || stopwatch_ns() < d->resumes;
    if (d->skips) return;
    int64_t began = stopwatch_work_ns();
    struct digest digest = take_digest(h->instances, entry, began + d->limit_ns);
    int64_t cost_ns = stopwatch_work_ns() - began;
    d->skips = cost_ns >= d->limit_ns;
    if (d->skips)
        d->resumes = stopwatch_ns() + rest_after(cost_ns, d->limit_ns);
    else
        *place = digest;
}

void digests_note(const struct host *h, const struct instance *in, const struct entry *entry) {
    if (!h->digests || in != h->instances) return;
    uint64_t apart = DIGEST_OFTEN, reads = 8 * (uint64_t)sessions_count(in->sessions) + weight_of(in) / 1024;
    while (apart < reads) apart *= 2;
    if (entry->index % apart == 0) record_digest(h, entry, digests_place(&h->digests->taken, entry->index));
}

void digests_look(const struct host *h) {
    const struct instance *in = h->instances;
    struct entry entry;
    if (!h->digests || !h->up) return;
    struct digest *latest = &h->digests->taken.at[DIGEST_LATEST];
    if (latest->index != in->applied && in->protocol->log->entry(in->state, in->applied, &entry))
        record_digest(h, &entry, latest);
}

void digests_forget(const struct host *h) {
    if (h->digests) h->digests->taken = (struct digests){0};
}
