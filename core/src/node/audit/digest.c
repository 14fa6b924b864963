/* See digest.h. */
#include "node/audit/digest.h"

#include "base/stopwatch.h"
#include "node/audit/skip.h"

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

/* Until add_machine, `state` has only the mark. */
static struct digest begin_digest(const struct instance *in, const struct entry *entry) {
    bool exact = in->machine->make_exact && addresses_machine(in->addresses).exact;
    return (struct digest){entry->index, entry->term, entry->hash, exact ? EXACT_MARK : 0,
                           sessions_fingerprint(in->sessions)};
}

static void add_machine(struct digest *d, uint64_t hash) {
    uint64_t state = hash_fold(hash, d->sessions);
    d->state = d->state ? (state & ~EXACT_MASK) | EXACT_MARK : state;
}

static struct digest take_digest(const struct host *h, const struct entry *entry, uint32_t purpose, int64_t until) {
    const struct instance *in = h->instances;
    const struct machine_class *m = in->machine;
    struct digest d = begin_digest(in, entry);
    add_machine(&d, m->digest ? hash_custom(h, purpose, until, &d) : m->fingerprint(in->machine_state));
    return d;
}

#define FULLY (QRT_SAVE_KEPT | QRT_SAVE_COMPARED)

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
    if (digest.wide && digest.fields.count) cost_ns /= 2;
    d->skips = cost_ns >= d->limit_ns;
    if (d->skips)
        d->resumes = stopwatch_ns() + rest_after(cost_ns, d->limit_ns);
    else if (!d->failure.status)
        *place = digest;
}

static bool has_own_restore(const struct instance *in) {
    return in->machine->fields && !in->machine->make_exact && weight_of(in) <= MACHINE_LARGE;
}

static void take_loose(const struct host *h, int64_t until) {
    const struct instance *in = h->instances;
    struct inventory now;
    if (!has_own_restore(in) || h->digests->loose.index == in->applied) return;
    in->machine->fields(in->machine_state, until, &now);
    if (now.hashes.count) h->digests->loose = (struct digest){in->applied, .fields = now.hashes, .wide = true};
}

static void take_restored(const struct host *h, uint64_t index) {
    const struct instance *in = h->instances;
    struct own_digests *d = h->digests;
    if (d->has_loaded && index == d->loose_awaited && has_own_restore(in))
        in->machine->fields(in->machine_state, 0, &d->restored);
}

static void take_awaited(const struct host *h, const struct entry *entry) {
    struct skipping *s = h->instances->skipping;
    if (!h->digests->commanded && !s->owed) return; /* the machine is as its snapshot has made it */
    h->digests->arrived = take_digest(h, entry, FULLY, 0);
    h->digests->at_arrival = h->digests->inventory;
    s->refuted = s->owed && digests_conflict(&h->digests->arrived, s->owed);
    if (!s->refuted) s->owed = NULL;
}

static bool may_change_machine(const struct entry *entry) {
    return entry->kind == ENTRY_COMMAND || entry->kind == ENTRY_OPAQUE || entry->kind == ENTRY_SKIP ||
           entry->kind == ENTRY_MACHINE;
}

/* A machine that does not agree exactly yet has no image in the format that its peers compare. */
static void take_wanted(const struct host *h, const struct entry *entry) {
    struct own_digests *d = h->digests;
    const struct instance *in = h->instances;
    struct digest begun = begin_digest(in, entry);
    if (in->machine->image && (begun.state || !in->machine->make_exact)) {
        error_clear(&d->failure);
        d->image = in->machine->image(in->machine_state, FULLY, &d->failure);
        if (d->image) d->begun = begun;
        return;
    }
    struct digest digest = take_digest(h, entry, FULLY, 0);
    if (!in->machine->digest || digest.wide) d->taken.at[DIGEST_WANTED] = digest;
}

void digests_finish(struct own_digests *own, uint64_t hash, const struct inventory *inventory,
                    const struct error *failure) {
    struct digest d = own->begun;
    own->begun = (struct digest){0};
    if (!d.index) return; /* the state has been replaced meanwhile */
    own->failure = *failure;
    if (failure->status) return;
    add_machine(&d, hash);
    d.fields = inventory->hashes;
    d.wide = true;
    own->taken.at[DIGEST_WANTED] = d;
    own->inventory = *inventory;
}

void digests_note(const struct host *h, const struct instance *in, const struct entry *entry) {
    if (!h->digests || in != h->instances) return;
    if (may_change_machine(entry)) h->digests->commanded = entry->index;
    if (entry->index == h->digests->awaited) take_awaited(h, entry);
    take_restored(h, entry->index);
    if (entry->index == h->digests->wanted) take_wanted(h, entry);
    if (entry->index % DIGEST_OFTEN) return;
    uint64_t apart = DIGEST_OFTEN, reads = 8 * (uint64_t)sessions_count(in->sessions) + weight_of(in) / 1024;
    while (apart < reads) apart *= 2;
    uint32_t purpose = entry->index % (apart * DIGEST_WIDE) ? 0 : QRT_SAVE_COMPARED;
    if (entry->index % apart == 0) record_digest(h, entry, purpose, digests_place(&h->digests->taken, entry->index));
}

/* A node that owes a digest has the majority's log. */
void digests_loaded(const struct host *h) {
    struct own_digests *d = h->digests;
    if (d) d->has_loaded = true, take_restored(h, h->instances->applied);
    if (!d || !d->awaited || d->awaited != h->instances->applied) return;
    const struct digest *owed = h->instances->skipping->owed;
    if (owed) take_awaited(h, &(struct entry){.index = owed->index, .term = owed->term, .hash = owed->log});
}

/* False: no entry was applied, or the log does not fit a peer's snapshot yet. */
static bool find_last_applied(const struct host *h, struct entry *entry) {
    const struct instance *in = h->instances;
    const struct protocol_log *log = in->protocol->log;
    if (log->entry(in->state, in->applied, entry)) return true;
    if (!digests_find(&h->digests->taken, in->applied)) h->digests->unlogged = in->applied;
    return log->saves && log->prefix(in->state, in->applied, entry);
}

void digests_look(const struct host *h) {
    const struct instance *in = h->instances;
    struct entry entry;
    if (!h->digests || !h->up) return;
    struct digest *latest = &h->digests->taken.at[DIGEST_LATEST];
    if (latest->index == in->applied || !find_last_applied(h, &entry)) return;
    record_digest(h, &entry, QRT_SAVE_COMPARED, latest);
    if (!h->digests->skips) take_loose(h, stopwatch_work_ns() + h->digests->limit_ns);
}

void digests_want(const struct host *h, uint64_t index) {
    struct own_digests *d = h->digests;
    struct entry entry;
    d->wanted = index >= h->instances->applied ? index : 0;
    if (index == h->instances->applied && !digests_find(&d->taken, index) && find_last_applied(h, &entry))
        take_wanted(h, &entry);
}

void digests_look_fully(const struct host *h, bool wide) {
    struct digest *latest = &h->digests->taken.at[DIGEST_LATEST];
    struct entry entry;
    if (!find_last_applied(h, &entry)) return;
    struct digest digest = take_digest(h, &entry, SAVE_FOR_STOP | (wide ? FULLY : QRT_SAVE_KEPT), 0);
    if (!h->digests->failure.status) *latest = digest;
    take_loose(h, 0);
}

struct digests digests_for_peers(const struct own_digests *own) {
    struct digests d = own->taken;
    if (d.at[DIGEST_LATEST].index == own->unlogged) d.at[DIGEST_LATEST] = (struct digest){0};
    if (d.at[DIGEST_WANTED].index == own->unlogged) d.at[DIGEST_WANTED] = (struct digest){0};
    return d;
}

void digests_forget(const struct host *h) {
    if (!h->digests) return;
    h->digests->taken = (struct digests){0};
    h->digests->begun = (struct digest){0};
}
