/* See digest.h. */
#include "node/digest.h"

#include "base/stopwatch.h"
#include "node/skip.h"

struct digest *digests_place(struct digests *d, uint64_t index) {
    if (index % DIGEST_EVERY) return &d->at[DIGEST_LEVELS - 1 - __builtin_ctzll(index / DIGEST_OFTEN)];
    int level = __builtin_ctzll(index / DIGEST_EVERY | UINT64_C(1) << (DIGEST_LEVELS - 1));
    return &d->at[level];
}

const struct digest *digests_find(const struct digests *d, uint64_t index) {
    for (int i = DIGEST_LATEST; i >= 0; i--) /* the latest is wide */
        if (d->at[i].index == index && index) return &d->at[i];
    return NULL;
}

/* The high bits of a state's hash if it comes from an exact snapshot. Messages have no field for that. */
#define EXACT_MASK UINT64_C(0xffffff0000000000)
#define EXACT_MARK UINT64_C(0xe8ac720000000000)

bool digest_same(const struct digest *a, const struct digest *b) {
    if (a->term != b->term || a->log != b->log) return false;
    return a->state == b->state || (a->sessions == b->sessions && fields_plainly_equal(&a->fields, &b->fields));
}

bool digests_conflict(const struct digest *a, const struct digest *b) {
    bool comparable = ((a->state & EXACT_MASK) == EXACT_MARK) == ((b->state & EXACT_MASK) == EXACT_MARK);
    return a->term != b->term || a->log != b->log || (comparable && !digest_same(a, b));
}

bool digests_compare_fields(const struct digests *a, const struct digests *b, const struct inventory *names,
                            char list[FIELD_LIST_MAX]) {
    uint64_t latest = 0;
    *list = 0;
    for (int i = 0; i < DIGESTS; i++) {
        const struct digest *one = &a->at[i], *other = digests_find(b, one->index);
        if (one->index <= latest || !one->wide || !other || !other->wide) continue;
        latest = one->index;
        inventory_differences(names, &one->fields, &other->fields, list);
    }
    return latest != 0;
}

static uint64_t hash_custom(const struct host *h, uint32_t purpose, int64_t until, struct digest *digest) {
    const struct instance *in = h->instances;
    struct inventory inventory = {0};
    struct error failure = {0};
    uint64_t hash = in->machine->digest(in->machine_state, purpose, until, &inventory, &failure);
    bool gave_up = failure.status && until && stopwatch_work_ns() >= until;
    digest->fields = inventory.hashes;
    digest->wide = purpose & QRT_SAVE_COMPARED && !failure.status;
    if (purpose && !failure.status) h->digests->inventory = inventory;
    bool awaits_exact = in->machine->make_exact && !addresses_machine(in->addresses).exact;
    if (!gave_up && !awaits_exact) h->digests->failure = failure;
    return hash;
}

static struct digest take_digest(const struct host *h, const struct entry *entry, uint32_t purpose, int64_t until) {
    const struct instance *in = h->instances;
    const struct machine_class *m = in->machine;
    struct digest d = {.index = entry->index, .term = entry->term, .log = entry->hash};
    uint64_t machine = m->digest ? hash_custom(h, purpose, until, &d) : m->fingerprint(in->machine_state);
    d.sessions = sessions_fingerprint(in->sessions);
    d.state = hash_fold(machine, d.sessions);
    if (m->make_exact && addresses_machine(in->addresses).exact) d.state = (d.state & ~EXACT_MASK) | EXACT_MARK;
    return d;
}

#define FULLY (QRT_SAVE_KEPT | QRT_SAVE_COMPARED | SAVE_LASTING)

static uint64_t weight_of(const struct instance *in) {
    return in->machine->weight ? in->machine->weight(in->machine_state) : 0;
}

/* A machine that has given up at the limit is tried again after a second. One that cannot give up would stall its node
 * again, so the rest grows steeply: ten times the limit gives 17 minutes. */
static int64_t rest_after(int64_t cost_ns, int64_t limit_ns) {
    int64_t times = cost_ns / limit_ns < 100 ? cost_ns / limit_ns : 100;
    return times * times * times * 1000000000;
}

/* Records a digest at `place`, unless that fails or takes too long. The limit is for the snapshot: hashing its fields
 * afterwards may take about as long again. */
static void record_digest(const struct host *h, const struct entry *entry, uint32_t purpose, struct digest *place) {
    struct own_digests *d = h->digests;
    d->skips = weight_of(h->instances) > MACHINE_LARGE || stopwatch_ns() < d->resumes;
    if (d->skips) return;
    int64_t began = stopwatch_work_ns();
    struct digest digest = take_digest(h, entry, purpose, began + d->limit_ns);
    int64_t cost_ns = stopwatch_work_ns() - began;
    if (digest.wide && (digest.fields.count || d->inventory.lasting.count)) cost_ns /= 2;
    d->skips = cost_ns >= d->limit_ns;
    if (d->skips)
        d->resumes = stopwatch_ns() + rest_after(cost_ns, d->limit_ns);
    else if (!d->failure.status)
        *place = digest;
}

/* The machine is as its snapshot has made it, so only the user's own restore() can have changed a field. */
static void take_loaded(const struct host *h) {
    if (h->instances->machine->make_exact) return;
    hash_custom(h, FULLY, 0, &h->digests->arrived);
    h->digests->at_arrival = h->digests->inventory;
}

static void take_awaited(const struct host *h, const struct entry *entry) {
    struct skipping *s = h->instances->skipping;
    if (!h->digests->commanded && !s->owed) {
        take_loaded(h);
        return;
    }
    h->digests->arrived = take_digest(h, entry, FULLY, 0);
    h->digests->at_arrival = h->digests->inventory;
    s->refuted = s->owed && digests_conflict(&h->digests->arrived, s->owed);
    if (!s->refuted) s->owed = NULL;
}

static bool may_change_machine(const struct entry *entry) {
    return entry->kind == ENTRY_COMMAND || entry->kind == ENTRY_OPAQUE || entry->kind == ENTRY_SKIP ||
           entry->kind == ENTRY_MACHINE;
}

void digests_note(const struct host *h, const struct instance *in, const struct entry *entry) {
    if (!h->digests || in != h->instances) return;
    if (may_change_machine(entry)) h->digests->commanded = entry->index;
    if (entry->index == h->digests->awaited) take_awaited(h, entry);
    if (entry->index % DIGEST_OFTEN) return;
    uint64_t apart = DIGEST_OFTEN, reads = 8 * (uint64_t)sessions_count(in->sessions) + weight_of(in) / 1024;
    while (apart < reads) apart *= 2;
    uint32_t purpose = entry->index % (apart * DIGEST_WIDE) ? 0 : QRT_SAVE_COMPARED;
    if (entry->index % apart == 0 || h->digests->asked)
        record_digest(h, entry, purpose, digests_place(&h->digests->taken, entry->index));
    h->digests->asked = false;
}

/* A node that owes a digest has the majority's log. */
void digests_loaded(const struct host *h) {
    const struct own_digests *d = h->digests;
    if (!d || !d->awaited || d->awaited != h->instances->applied) return;
    const struct digest *owed = h->instances->skipping->owed;
    if (owed)
        take_awaited(h, &(struct entry){.index = owed->index, .term = owed->term, .hash = owed->log});
    else
        take_loaded(h);
}

/* False: no entry was applied, or the log does not fit a peer's snapshot yet. */
static bool find_last_applied(const struct host *h, struct entry *entry) {
    const struct instance *in = h->instances;
    const struct protocol_log *log = in->protocol->log;
    if (log->entry(in->state, in->applied, entry)) return true;
    if (h->digests->taken.at[DIGEST_LATEST].index != in->applied) h->digests->unlogged = in->applied;
    return log->saves && log->prefix(in->state, in->applied, entry);
}

void digests_look(const struct host *h) {
    const struct instance *in = h->instances;
    struct entry entry;
    if (!h->digests || !h->up) return;
    struct digest *latest = &h->digests->taken.at[DIGEST_LATEST];
    if (latest->index == in->applied || !find_last_applied(h, &entry)) return;
    record_digest(h, &entry, QRT_SAVE_COMPARED | SAVE_LASTING, latest);
    if (!h->digests->skips) h->digests->lasting = h->digests->inventory.lasting;
}

void digests_look_fully(const struct host *h, bool wide) {
    struct digest *latest = &h->digests->taken.at[DIGEST_LATEST];
    struct entry entry;
    if (!find_last_applied(h, &entry)) return;
    struct digest digest = take_digest(h, &entry, SAVE_FOR_STOP | (wide ? FULLY : QRT_SAVE_KEPT), 0);
    if (h->digests->failure.status) return;
    *latest = digest;
    h->digests->lasting = h->digests->inventory.lasting;
}

struct digests digests_for_peers(const struct own_digests *own) {
    struct digests d = own->taken;
    if (d.at[DIGEST_LATEST].index == own->unlogged) d.at[DIGEST_LATEST] = (struct digest){0};
    return d;
}

void digests_forget(const struct host *h) {
    if (h->digests) h->digests->taken = (struct digests){0};
}
