/* The fault engine. It holds every directive of its plans as an item, a heap of moments (a directive begins, repeats or
 * ends), and the list of active conditions (`standing`). After every change, it derives from that list the tables that
 * are consulted for each message.
 *
 * 1. A verdict is a keyed function of (seed, directive id, link, sequence): no other directive, message or call changes
 *    it. What is drawn at a firing is keyed by (seed, id, number of the firing).
 * 2. Moments come in the order (time, id, number, end after begin, node). The order is total, so the heap's shape does
 *    not matter.
 * 3. The derived tables (cuts, links, clocks, calm) depend on `standing` alone; faults_refresh rebuilds them.
 * 4. An item lives as long as a moment or an active condition refers to it, so a long script's verbs do not pile up. */
#include "fault/faults.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/order.h"
#include "base/unicode.h"
#include "fault/verbs.h"

#define APPLIED_ID 0x80000000u /* ids of a script's own verbs; a plan's stay below */
#define NO_ITEM UINT32_MAX
#define HITS_MAX 64                   /* aimed directives that one step sets off; further ones keep waiting */
#define STEP_NS 100000                /* that a node's step takes where a hog leaves it half of the processor */
#define WAITING (INT64_MAX - 1)       /* the time of a firing that waits for the leader */
#define SEED_SALT 0x6661756c74732121u /* keeps our keyed draws apart from others of the same seed */

/* What the keyed bits of one firing or verdict are used for. */
enum draw {
    DRAW_VERDICT = 0,
    DRAW_DELAY = 1,
    DRAW_BIT = 2,
    DRAW_SHUFFLE = 3,
    DRAW_LIE = 4,
    DRAW_GAP = 5,
    DRAW_LENGTH = 6,
};

struct item {
    struct directive d; /* times of the run, absolute */
    int64_t end;        /* of the latest firing; INT64_MAX: none */
    uint32_t references;
    uint32_t next_free;
    bool follows; /* it is aimed, and names no node: it hits the node that had the moment */
    bool cast;    /* it is one firing of a directive with roles, and has their nodes */
};

struct moment {
    int64_t time;
    uint32_t id, number, item;
    uint16_t node; /* that an end concerns alone, or that had an aimed directive's moment; 0: what the directive says */
    bool ends;
    bool worst;  /* the peak of a strain: the node is stopped, or that stop is undone */
    bool waited; /* for the leader; it is counted already */
};

struct condition { /* an active condition */
    uint32_t item, number;
    int64_t since;
    bool open;       /* has no end of its own */
    uint16_t leader; /* FAULT_SOLO: the node that the runtime named */
    uint64_t random;
    uint64_t freed[SIM_NODE_WORDS]; /* fills and strains: the nodes that were freed of it since */
    size_t record;                  /* in the log; FAULT_LOG_MAX: the log was full */
    bool cuts;                      /* it has cut a link */
};

struct link {     /* a link condition, in the form that is consulted for each message */
    uint64_t key; /* directive id in the upper half */
    struct distribution delay;
    double probability;
    int64_t rate;
    uint16_t from, to;
    uint8_t verb;
    bool both, by_chance;
    bool hit;      /* the latest message */
    size_t record; /* as in its condition */
};

struct strain {
    int64_t since, within; /* within 0: no strain */
};

struct node_faults {               /* what the active conditions do to one node */
    uint64_t cuts[SIM_NODE_WORDS]; /* a bit for each node (id - 1) that it cannot reach */
    int64_t offset, slowness;
    double drift;
    bool full;
    struct strain strains[3]; /* leak, hog, wear */
};

struct faults {
    bool calm, single_requests, spares_clients;
    uint16_t nodes;
    uint64_t seed;
    struct node_faults *of; /* [0..nodes] */
    struct link *links;     /* in id order */
    size_t link_count, link_capacity;
    struct item *items;
    size_t item_count, item_capacity;
    uint32_t free_item, applied_count;
    struct moment *moments; /* a binary heap */
    size_t moment_count, moment_capacity;
    uint32_t (*held)[2];        /* [0..nodes]: how many timed crashes and pauses hold that node */
    struct condition *standing; /* in the order in which they began */
    size_t standing_count, standing_capacity;
    struct aims *aims; /* each directive that waits there has a reference */
    struct traps traps;
    struct fault_log log;
    int64_t now; /* of the latest moment; only for the log */
    bool needs_roles, waits_for_leaders;
    struct fault_roles roles;
    struct condition *cutting; /* within faults_refresh */
    uint32_t *cut_by;          /* by link, if it is cut: the record of the latest condition that cuts it. May be NULL */
    _Atomic uint64_t *shared;  /* see faults_share_counts */
};

static uint64_t draw_bits(uint64_t bits, enum draw use, uint64_t position) {
    return random_mix(bits ^ (position << 8 | (uint64_t)use) * 0xd1342543de82ef95u);
}

/* Items and moments. */

static uint32_t item_new(struct faults *f, const struct directive *d, int64_t origin) {
    uint32_t i = f->free_item;
    if (i == NO_ITEM) {
        f->items = mem_grow(f->items, &f->item_capacity, f->item_count + 1, sizeof *f->items);
        i = (uint32_t)f->item_count++;
    } else {
        f->free_item = f->items[i].next_free;
    }
    struct item *it = &f->items[i];
    memset(it, 0, sizeof *it);
    it->d = *d;
    it->d.at = time_add(origin, d->at);
    if (directive_has_until(d)) it->d.until = time_add(origin, d->until);
    bool centred = d->shape == FAULT_ONE || d->shape == FAULT_BRIDGE;
    it->follows = d->moment_count && (d->verb == FAULT_PARTITION ? centred && !d->node : !d->target);
    it->end = INT64_MAX;
    return i;
}

static void item_release(struct faults *f, uint32_t i) {
    struct item *it = &f->items[i];
    CHECK(it->references > 0);
    if (--it->references) return;
    it->next_free = f->free_item;
    f->free_item = i;
}

static bool same_directive(const struct faults *f, uint32_t a, uint32_t b) {
    return a == b || (f->items[a].cast && f->items[a].d.id == f->items[b].d.id);
}

/* Returns NO_ITEM if the item has been released. */
static uint32_t item_of(const struct faults *f, const struct fault_action *a) {
    const struct item *it = a->item < f->item_count ? &f->items[a->item] : NULL;
    return it && it->references && it->d.id == a->directive.id ? a->item : NO_ITEM;
}

/* The moment's verb. At its peak, a hog pauses its node, and other strains crash it. */
static uint8_t moment_verb(const struct faults *f, const struct moment *m) {
    uint8_t verb = f->items[m->item].d.verb;
    return !m->worst ? verb : verb == FAULT_HOG ? FAULT_PAUSE : FAULT_CRASH;
}

/* The counter in `held` for the node whose crash or pause this moment ends. NULL for any other moment. */
static uint32_t *holds(struct faults *f, const struct moment *m) {
    const struct directive *d = &f->items[m->item].d;
    uint16_t node = m->node ? m->node : d->target == FAULT_NODE ? d->node : 0;
    uint8_t verb = moment_verb(f, m);
    return m->ends && verb_of(verb)->stops && node <= f->nodes ? &f->held[node][verb == FAULT_PAUSE] : NULL;
}

static bool moment_before(const struct moment *a, const struct moment *b) {
    if (a->time != b->time) return a->time < b->time;
    if (a->id != b->id) return a->id < b->id;
    if (a->number != b->number) return a->number < b->number;
    if (a->ends != b->ends) return b->ends;
    return a->node < b->node;
}

static void moment_push(struct faults *f, struct moment m) {
    if (m.time == INT64_MAX) return;
    f->items[m.item].references++;
    uint32_t *held = holds(f, &m);
    if (held) ++*held;
    f->moments = mem_grow(f->moments, &f->moment_capacity, f->moment_count + 1, sizeof *f->moments);
    size_t i = f->moment_count++;
    while (i > 0 && moment_before(&m, &f->moments[(i - 1) / 2])) {
        f->moments[i] = f->moments[(i - 1) / 2];
        i = (i - 1) / 2;
    }
    f->moments[i] = m;
}

/* The caller releases the moment's item when it is done with it. */
static struct moment moment_pop(struct faults *f) {
    struct moment least = f->moments[0], last = f->moments[--f->moment_count];
    size_t i = 0;
    for (size_t child; (child = 2 * i + 1) < f->moment_count; i = child) {
        if (child + 1 < f->moment_count && moment_before(&f->moments[child + 1], &f->moments[child])) child++;
        if (!moment_before(&f->moments[child], &last)) break;
        f->moments[i] = f->moments[child];
    }
    f->moments[i] = last;
    uint32_t *held = holds(f, &least);
    if (held) --*held;
    return least;
}

/* Targets and shapes. */

static bool is_for_runtime(uint8_t verb) {
    return verb_scope(verb) < SCOPE_LINK;
}

static bool is_cut_verb(uint8_t verb) {
    return verb == FAULT_CUT || verb == FAULT_RECONNECT;
}

/* Fisher and Yates, from keyed bits. */
static uint16_t shuffled_nodes(uint16_t *ids, uint16_t nodes, uint64_t random) {
    for (uint16_t i = 0; i < nodes; i++) ids[i] = (uint16_t)(i + 1);
    for (uint16_t i = 0; i + 1 < nodes; i++) {
        uint16_t j = (uint16_t)(i + random_scale(draw_bits(random, DRAW_SHUFFLE, i), (uint64_t)(nodes - i)));
        uint16_t swapped = ids[i];
        ids[i] = ids[j];
        ids[j] = swapped;
    }
    return nodes;
}

/* The most eligible nodes that a target takes. */
static uint16_t target_count(uint8_t target, uint16_t nodes) {
    if (target == FAULT_MAJORITY) return (uint16_t)(nodes / 2 + 1);
    return (uint16_t)(target == FAULT_MINORITY ? (nodes - 1) / 2 : 1);
}

uint16_t fault_targets(const struct directive *d, uint64_t random, uint16_t nodes, uint16_t leader, const bool *suits,
                       uint16_t *out) {
    uint16_t candidates = 0, taken = 0;
    CHECK(nodes >= 1 && nodes <= SIM_NODES_MAX);
    if (d->target == FAULT_NODE || d->target == FAULT_LEADER) {
        out[0] = d->target == FAULT_NODE ? d->node : leader;
        return out[0] >= 1 && out[0] <= nodes;
    }
    for (uint16_t i = 1; i <= nodes; i++)
        if ((!suits || suits[i]) && !(d->target == FAULT_FOLLOWER && i == leader)) out[candidates++] = i;
    if (d->target == FAULT_ALL) return candidates;
    for (; taken < target_count(d->target, nodes) && taken < candidates; taken++) { /* Fisher and Yates */
        uint64_t left = (uint64_t)(candidates - taken);
        uint64_t pick = taken + random_scale(random_keyed(random, taken, 0), left);
        uint16_t picked = out[pick];
        out[pick] = out[taken];
        out[taken] = picked;
    }
    return taken;
}

static uint32_t *cutter(const struct faults *f, uint16_t from, uint16_t to) {
    return &f->cut_by[(size_t)(from - 1) * f->nodes + to - 1];
}

static void cut_one(struct faults *f, uint16_t from, uint16_t to) {
    if (!f->cut_by) f->cut_by = mem_zero((size_t)f->nodes * f->nodes, sizeof *f->cut_by);
    *cutter(f, from, to) = (uint32_t)f->cutting->record;
    f->cutting->cuts = true;
    f->of[from].cuts[(to - 1) / 64] |= (uint64_t)1 << ((to - 1) % 64);
}

/* Cuts the links between different groups, and isolates nodes without a group. The bridge (0: no bridge) keeps all its
 * links. */
static void cut_groups(struct faults *f, const uint8_t *group_of, bool one_way, uint16_t bridge) {
    for (uint16_t from = 1; from <= f->nodes; from++)
        for (uint16_t to = 1; to <= f->nodes; to++) {
            bool apart = group_of[from] != group_of[to] || group_of[from] == 0;
            if (from == to || !apart || from == bridge || to == bridge) continue;
            if (one_way && group_of[from] != 1) continue;
            cut_one(f, from, to);
        }
}

/* The nodes are placed on a shuffled ring, and each keeps its links to the nearest k on either side, the fewest that
 * make a majority with itself; of three, where that would be all, one link is cut. One way, each hears exactly a
 * majority: the window of m = n/2 + 1 nodes around it (Jepsen's majorities ring). */
static void cut_ring(struct faults *f, uint64_t random, bool one_way) {
    uint16_t ids[SIM_NODES_MAX], n = shuffled_nodes(ids, f->nodes, random);
    unsigned m = n / 2u + 1, before = one_way ? (m - 1) / 2 : m / 2, after = m / 2;
    if (n == 3 && !one_way) {
        cut_one(f, ids[0], ids[1]);
        cut_one(f, ids[1], ids[0]);
        return;
    }
    for (unsigned at = 0; at < n; at++)
        for (unsigned step = after + 1; step + before < n; step++) cut_one(f, ids[(at + step) % n], ids[at]);
}

static bool is_between(const struct directive *d, uint16_t from, uint16_t to) {
    return (!d->from || d->from == from) && (!d->to || d->to == to);
}

/* One link, or all of a node: cut, or open again, whatever had cut them before. */
static void cut_link(struct faults *f, const struct directive *d) {
    for (uint16_t from = 1; from <= f->nodes; from++)
        for (uint16_t to = 1; to <= f->nodes; to++) {
            if (from == to || !(is_between(d, from, to) || (!d->one_way && is_between(d, to, from)))) continue;
            if (d->verb == FAULT_CUT)
                cut_one(f, from, to);
            else
                f->of[from].cuts[(to - 1) / 64] &= ~((uint64_t)1 << ((to - 1) % 64));
        }
}

/* Whether the shape isolates a node that the runtime names when the directive fires: the leader or a candidate. */
static bool names_node(const struct directive *d) {
    return d->shape == FAULT_SOLO || d->shape == FAULT_RUNNER;
}

uint16_t fault_sides(const struct directive *d, uint64_t random, uint16_t leader, uint16_t nodes, uint8_t *group_of) {
    uint16_t ids[SIM_NODES_MAX], n = shuffled_nodes(ids, nodes, random);
    uint16_t alone = names_node(d) ? leader : d->node ? d->node : ids[0];
    uint16_t bridge = d->shape == FAULT_BRIDGE ? alone : 0, rest = (uint16_t)(bridge ? n - 1 : n);
    uint16_t half = (uint16_t)((rest + (draw_bits(random, DRAW_BIT, 0) & 1)) / 2);
    for (uint16_t i = 0, placed = 0; i < n; i++) {
        if (d->shape == FAULT_HALVES || (bridge && ids[i] != bridge))
            group_of[ids[i]] = placed++ < half ? 1 : 2;
        else
            group_of[ids[i]] = ids[i] == alone ? 1 : 2;
    }
    return bridge;
}

static void cut_shape(struct faults *f, const struct directive *d, uint64_t random, uint16_t leader) {
    uint8_t group_of[SIM_NODES_MAX + 1] = {0};
    if (names_node(d) && !leader) return;
    cut_groups(f, group_of, d->one_way, fault_sides(d, random, leader, f->nodes, group_of));
}

static void cut_partition(struct faults *f, const struct directive *d, const struct condition *c) {
    if (d->shape == FAULT_GROUPS)
        cut_groups(f, d->group_of, d->one_way, 0);
    else if (d->shape == FAULT_RING)
        cut_ring(f, c->random, d->one_way);
    else
        cut_shape(f, d, c->random, c->leader);
}

/* Active conditions, and the tables derived from them. */

static void link_insert(struct faults *f, const struct directive *d, size_t record) {
    bool by_chance = verb_of(d->verb)->by_chance;
    if (!directive_harms(d)) return;
    f->links = mem_grow(f->links, &f->link_capacity, f->link_count + 1, sizeof *f->links);
    uint64_t key = (uint64_t)d->id << 32;
    size_t i = f->link_count++;
    for (; i > 0 && f->links[i - 1].key > key; i--) f->links[i] = f->links[i - 1];
    f->links[i] = (struct link){key,     d->delay, d->probability, d->rate, d->from, d->to,
                                d->verb, d->both,  by_chance,      false,   record};
}

static bool is_freed(const struct condition *c, uint16_t node) {
    return c->freed[(node - 1) / 64] >> (node - 1) % 64 & 1;
}

static void set_freed(struct condition *c, uint16_t node) {
    c->freed[(node - 1) / 64] |= UINT64_C(1) << (node - 1) % 64;
}

/* Clocks, slowness, disks, strains. */
static void node_set(struct faults *f, const struct directive *d, const struct condition *c) {
    uint16_t who[SIM_NODES_MAX], count = fault_targets(d, c->random, f->nodes, 0, NULL, who);
    for (uint16_t i = 0; i < count; i++) {
        struct node_faults *n = &f->of[who[i]];
        if (is_freed(c, who[i])) continue;
        if (fault_strains(d->verb)) n->strains[d->verb - FAULT_LEAK] = (struct strain){c->since, d->delay.a};
        if (d->verb == FAULT_SLOW) n->slowness = d->delay.a;
        if (d->verb == FAULT_FILL) n->full = true;
        if (d->verb == FAULT_SKEW) {
            n->offset = d->offset_ns;
            n->drift = d->drift_ppm;
        }
    }
}

static void faults_refresh(struct faults *f) {
    memset(f->of, 0, (f->nodes + 1u) * sizeof *f->of);
    f->link_count = 0;
    for (size_t i = 0; i < f->standing_count; i++) {
        const struct condition *c = f->cutting = &f->standing[i];
        const struct directive *d = &f->items[c->item].d;
        if (d->verb == FAULT_PARTITION)
            cut_partition(f, d, c);
        else if (is_cut_verb(d->verb))
            cut_link(f, d);
        else if (verb_scope(d->verb) == SCOPE_LINK)
            link_insert(f, d, c->record);
        else
            node_set(f, d, c);
    }
    uint64_t any_cut = 0;
    int64_t any_slow = 0;
    for (uint16_t from = 1; from <= f->nodes; from++) {
        any_slow |= f->of[from].slowness | f->of[from].strains[FAULT_HOG - FAULT_LEAK].within;
        for (unsigned w = 0; 64 * w < f->nodes; w++) any_cut |= f->of[from].cuts[w];
    }
    f->calm = !any_cut && !any_slow && f->link_count == 0;
}

static size_t log_add(struct faults *f, const struct directive *d, uint64_t random) {
    struct fault_log *log = &f->log;
    if (log->count == FAULT_LOG_MAX) return FAULT_LOG_MAX;
    log->records = mem_grow(log->records, &log->capacity, log->count + 1, sizeof *log->records);
    struct fault_record *r = &log->records[log->count];
    *r = (struct fault_record){.since = f->now,
                               .until = INT64_MAX,
                               .random = random,
                               .delay = d->delay,
                               .probability = d->probability,
                               .rate = d->rate,
                               .outcome = d->outcome,
                               .nodes = f->nodes,
                               .node = d->node,
                               .from = d->from,
                               .to = d->to,
                               .verb = d->verb,
                               .target = d->target,
                               .shape = d->shape,
                               .one_way = d->one_way,
                               .both = d->both,
                               .single = d->message != 0,
                               .skews = d->offset_ns || d->drift_ppm < 0 || d->drift_ppm > 0};
    memcpy(r->group_of, d->group_of, sizeof r->group_of);
    return log->count++;
}

static void standing_remove(struct faults *f, size_t at) {
    if (f->standing[at].record < FAULT_LOG_MAX) f->log.records[f->standing[at].record].until = f->now;
    item_release(f, f->standing[at].item);
    f->standing_count--;
    memmove(&f->standing[at], &f->standing[at + 1], (f->standing_count - at) * sizeof *f->standing);
}

static bool same_selectors(const struct directive *a, const struct directive *b) {
    if (is_cut_verb(a->verb) && is_cut_verb(b->verb))
        return a->from == b->from && a->to == b->to && a->one_way == b->one_way;
    if (a->verb != b->verb) return false;
    if (verb_scope(a->verb) == SCOPE_LINK) return a->from == b->from && a->to == b->to && a->both == b->both;
    if (a->verb == FAULT_PARTITION)
        return a->shape == FAULT_GROUPS && b->shape == FAULT_GROUPS && a->one_way == b->one_way &&
               memcmp(a->group_of, b->group_of, sizeof a->group_of) == 0;
    return a->target == FAULT_NODE && b->target == FAULT_NODE && a->node == b->node;
}

static void standing_add(struct faults *f, struct condition c) {
    const struct directive *d = &f->items[c.item].d;
    f->items[c.item].references++;
    for (size_t i = f->standing_count; i-- > 0;) {
        const struct condition *s = &f->standing[i];
        bool replaced = c.open && s->open && same_selectors(&f->items[s->item].d, d);
        if (same_directive(f, s->item, c.item) || replaced) standing_remove(f, i);
    }
    f->standing = mem_grow(f->standing, &f->standing_capacity, f->standing_count + 1, sizeof *f->standing);
    f->standing[f->standing_count++] = c;
    faults_refresh(f);
}

/* Ends partitions and link conditions. */
static void heal(struct faults *f) {
    for (size_t i = f->standing_count; i-- > 0;)
        if (verb_scope(f->items[f->standing[i].item].d.verb) != SCOPE_HOST) standing_remove(f, i);
    faults_refresh(f);
}

/* Cancels all future beginnings. Directives that have begun keep their ends. */
static void cancel(struct faults *f) {
    size_t count = f->moment_count;
    for (uint32_t item; aims_drop(f->aims, &item);) item_release(f, item);
    f->traps.count = 0;
    outcomes_cancel(&f->log.outcomes, f->now);
    f->moment_count = 0;
    memset(f->held, 0, (f->nodes + 1u) * sizeof *f->held);
    for (size_t i = 0; i < count; i++) {
        struct moment m = f->moments[i];
        if (m.ends || m.worst) moment_push(f, m);
        item_release(f, m.item);
    }
}

/* Frees these nodes from every fill (or strain). Other nodes that the same fault hit keep it. */
static void free_nodes(struct faults *f, const struct directive *d, uint64_t random) {
    uint16_t who[SIM_NODES_MAX], count = fault_targets(d, random, f->nodes, 0, NULL, who);
    for (size_t i = f->standing_count; i-- > 0;) {
        struct condition *c = &f->standing[i];
        if (fault_verb_undo(f->items[c->item].d.verb) != d->verb) continue;
        for (uint16_t k = 0; k < count; k++) set_freed(c, who[k]);
        if (d->target == FAULT_ALL) standing_remove(f, i);
    }
    faults_refresh(f);
}

static struct condition *standing_find(struct faults *f, uint32_t item, uint32_t number) {
    for (size_t i = 0; i < f->standing_count; i++)
        if (f->standing[i].item == item && f->standing[i].number == number) return &f->standing[i];
    return NULL;
}

/* A crash frees the process's memory, so it ends the node's leaks. */
static void end_leaks(struct faults *f, uint16_t node) {
    if (node > f->nodes || !f->of[node].strains[0].within) return;
    for (size_t i = 0; i < f->standing_count; i++)
        if (f->items[f->standing[i].item].d.verb == FAULT_LEAK) set_freed(&f->standing[i], node);
    faults_refresh(f);
}

/* Moments become actions. */

/* The random gap before that firing. A constant gap starts with a random fraction, or all nodes would fail at once. */
static int64_t gap_before(const struct faults *f, const struct directive *d, uint32_t number) {
    uint64_t bits = draw_bits(random_keyed(f->seed, d->id, number), DRAW_GAP, 0);
    bool part = !number && d->gap.kind == DIST_CONSTANT;
    int64_t gap = part ? (int64_t)random_scale(bits, (uint64_t)d->gap.a) : distribution_draw(&d->gap, bits);
    return gap > FAULT_PERIOD_MIN_NS ? gap : FAULT_PERIOD_MIN_NS;
}

static int64_t firing_length(const struct directive *d, uint64_t random) {
    if (!d->length.kind) return d->hold;
    int64_t length = distribution_draw(&d->length, draw_bits(random, DRAW_LENGTH, 0));
    return length ? length : 1;
}

static void schedule_repeat(struct faults *f, const struct moment *m, const struct directive *d) {
    if (d->timing != FAULT_EVERY) return;
    int64_t length = firing_length(d, random_keyed(f->seed, d->id, m->number));
    int64_t next = time_add(m->time, d->period);
    if (d->gap.kind) next = time_add(time_add(m->time, length), gap_before(f, d, m->number + 1));
    if (next <= d->until) moment_push(f, (struct moment){next, m->id, m->number + 1, m->item, 0, false});
}

static void schedule_worst(struct faults *f, const struct moment *m, const struct directive *d, uint64_t random) {
    uint16_t who[SIM_NODES_MAX], count = fault_targets(d, random, f->nodes, 0, NULL, who);
    int64_t time = time_add(m->time, d->delay.a);
    for (uint16_t i = 0; i < count && fault_strains(d->verb); i++)
        moment_push(f, (struct moment){time, m->id, m->number, m->item, who[i], false, true});
}

/* False: the node has been freed of the strain. */
static bool kill(struct faults *f, const struct moment *m, struct fault_action *action) {
    struct directive d = f->items[m->item].d;
    const struct condition *c = standing_find(f, m->item, m->number);
    if (!c || is_freed(c, m->node)) return false;
    d.verb = moment_verb(f, m);
    d.target = FAULT_NODE;
    d.node = m->node;
    uint64_t random = random_keyed(f->seed, d.id, m->number);
    *action = (struct fault_action){d, random, m->number, false, m->item};
    moment_push(f, (struct moment){f->items[m->item].end, m->id, m->number, m->item, m->node, true, true});
    return true;
}

/* The directive's earlier firing has ended by now, so nothing needs the node that it hit. */
static void follow(struct directive *d, uint16_t node) {
    d->node = node;
    if (d->verb != FAULT_PARTITION) d->target = FAULT_NODE;
}

/* Notes the effect of a firing that the engine has carried out itself. */
static void note_applied(struct faults *f, const struct directive *d, const struct condition *c, uint64_t random) {
    if (!d->outcome) return;
    if (verb_scope(d->verb) == SCOPE_HOST) {
        uint16_t who[SIM_NODES_MAX], count = fault_targets(d, random, f->nodes, 0, NULL, who);
        if (!count) faults_note(f, d, MISS_NO_NODE);
        while (count--) faults_note(f, d, d->cannot);
        return;
    }
    bool absent = (d->from > f->nodes && d->from < QRT_CLIENT) || (d->to > f->nodes && d->to < QRT_CLIENT);
    bool cuts_nothing = (d->verb == FAULT_PARTITION || d->verb == FAULT_CUT) && !c->cuts;
    faults_note(f, d, absent || cuts_nothing || (d->from && d->from == d->to) ? MISS_NO_LINK : d->cannot);
}

/* The trace has crashes and pauses. The log has them only to say whose moment it was. */
static size_t log_firing(struct faults *f, const struct moment *m, const struct directive *d, uint64_t random) {
    bool aimed = d->moment_count && d->given;
    if (is_for_runtime(d->verb) && verb_scope(d->verb) != SCOPE_MESSAGE && !aimed) return FAULT_LOG_MAX;
    size_t record = log_add(f, d, random);
    if (!aimed || record == FAULT_LOG_MAX) return record;
    f->log.records[record].by = m->node;
    memcpy(f->log.records[record].kind, d->on[m->number % d->moment_count], FAULT_MOMENT_MAX);
    return record;
}

static void fire(struct faults *f, const struct moment *m, struct fault_action *action) {
    if (f->items[m->item].follows) follow(&f->items[m->item].d, m->node);
    struct directive d = f->items[m->item].d;
    uint64_t random = random_keyed(f->seed, d.id, m->number);
    int64_t length = firing_length(&d, random);
    int64_t end = d.timing == FAULT_DURING ? d.until : length > 0 ? time_add(m->time, length) : INT64_MAX;
    if (d.moment_count && d.hold == FAULT_AT_ONCE) end = m->time;
    if (d.verb == FAULT_POSTPONE) d.delay = (struct distribution){DIST_CONSTANT, distribution_draw(&d.delay, random)};
    bool ends = fault_verb_undo(d.verb) && end != INT64_MAX;
    f->items[m->item].end = ends ? end : INT64_MAX;
    if (ends) moment_push(f, (struct moment){end, m->id, m->number, m->item, 0, true});
    bool needs_leader = d.verb == FAULT_PARTITION && names_node(&d);
    *action = (struct fault_action){d, random, m->number, !is_for_runtime(d.verb) && !needs_leader, m->item};
    size_t record = log_firing(f, m, &d, random);
    if (d.verb == FAULT_HEAL)
        heal(f);
    else if (d.verb == FAULT_CANCEL)
        cancel(f);
    else if (d.verb == FAULT_FREE || d.verb == FAULT_RELIEVE)
        free_nodes(f, &d, random);
    else if (!is_for_runtime(d.verb))
        standing_add(f, (struct condition){m->item, m->number, m->time, !ends, 0, random, {0}, record});
    schedule_worst(f, m, &d, random);
    if (action->applied) note_applied(f, &d, standing_find(f, m->item, m->number), random);
}

/* The firing gets an item of its own, because the next one may find other nodes. False: no node has the role. */
static bool fire_at_roles(struct faults *f, struct moment m, struct fault_action *action) {
    struct directive d = f->items[m.item].d;
    if (!directive_cast(&d, f->roles)) {
        faults_note(f, &d, f->roles.leader ? MISS_NO_NODE : MISS_NO_LEADER);
        return false;
    }
    m.item = item_new(f, &d, 0);
    f->items[m.item].cast = true;
    f->items[m.item].references++;
    fire(f, &m, action);
    item_release(f, m.item);
    return true;
}

static void count_firing(struct faults *f, const struct directive *d) {
    if (d->outcome) f->log.outcomes.all[d->outcome - 1].firings++;
}

static void wait_for_leader(struct faults *f, struct moment m) {
    faults_note(f, &f->items[m.item].d, MISS_NO_LEADER); /* in case the plan ends first */
    m.time = WAITING;
    m.waited = true;
    moment_push(f, m);
}

static bool begin(struct faults *f, const struct moment *m, struct fault_action *action) {
    const struct directive *d = &f->items[m->item].d;
    if (!m->waited) {
        count_firing(f, d);
        schedule_repeat(f, m, d);
        if (f->waits_for_leaders && directive_needs_leader(d)) return wait_for_leader(f, *m), false;
    } else if (d->timing == FAULT_DURING && m->time >= d->until) {
        return false;
    }
    if (directive_has_roles(d)) return fire_at_roles(f, *m, action);
    fire(f, m, action);
    return true;
}

/* The end of a firing; false when there is nothing left to undo. */
static bool finish(struct faults *f, const struct moment *m, struct fault_action *action) {
    struct directive d = f->items[m->item].d;
    const uint32_t *held = holds(f, m);
    d.verb = moment_verb(f, m);
    if (is_for_runtime(d.verb)) {
        uint16_t node = m->node ? m->node : d.target == FAULT_NODE ? d.node : 0;
        if (!node || (held && *held)) return false; /* another crash (or pause) with an end still holds it */
        d.target = FAULT_NODE;
        d.node = node;
        d.disk = QRT_DISK_KEPT;
        d.guarded = false;
        d.effect = -1;
    } else {
        struct condition *c = standing_find(f, m->item, m->number);
        if (!c) return false;
        standing_remove(f, (size_t)(c - f->standing));
        faults_refresh(f);
    }
    uint8_t verb = d.verb;
    d.verb = fault_verb_undo(verb);
    uint64_t random = random_keyed(f->seed, d.id, m->number);
    *action = (struct fault_action){d, random, m->number, !is_for_runtime(verb), m->item};
    return true;
}

bool faults_take(struct faults *f, int64_t now, struct fault_action *action) {
    while (f->moment_count && f->moments[0].time <= now) {
        struct moment m = moment_pop(f);
        f->now = m.time;
        bool due = m.ends ? finish(f, &m, action) : m.worst ? kill(f, &m, action) : begin(f, &m, action);
        item_release(f, m.item);
        if (due) return true;
    }
    return false;
}

int64_t faults_next(const struct faults *f) {
    return f->moment_count && f->moments[0].time != WAITING ? f->moments[0].time : INT64_MAX;
}

bool faults_aim(const struct faults *f) {
    return aims_wait(f->aims) || f->traps.count;
}

/* Brings the ends of an item's firings forward; or with NO_ITEM, the firings that wait for the leader. */
static void bring_forward(struct faults *f, uint32_t item, int64_t now) {
    size_t count = f->moment_count;
    f->moment_count = 0;
    memset(f->held, 0, (f->nodes + 1u) * sizeof *f->held);
    for (size_t i = 0; i < count; i++) {
        struct moment m = f->moments[i];
        if (item == NO_ITEM ? m.waited : !m.waited && same_directive(f, m.item, item)) m.time = now;
        moment_push(f, m);
        item_release(f, m.item);
    }
}

bool faults_see(struct faults *f, const struct step_done *step, int64_t now) {
    struct aim_hit hits[HITS_MAX];
    size_t count = aims_wait(f->aims) ? aims_hit(f->aims, step, now, hits, HITS_MAX) : 0;
    bool due = false;
    for (const struct aim_hit *h = hits; h < hits + count; h++) {
        if (h->number != AIM_OVER) {
            bring_forward(f, h->item, now);
            moment_push(f, (struct moment){now, f->items[h->item].d.id, h->number, h->item, step->node, false});
            due = true;
        }
        if (h->last) item_release(f, h->item);
    }
    return due;
}

bool faults_have_traps(const struct faults *f) {
    return f->traps.count;
}

bool faults_catch(struct faults *f, const struct sent_message *m, int64_t now, size_t *at, struct trap_catch *out) {
    if (!traps_catch(&f->traps, m, now, at, out)) return false;
    f->now = now;
    count_firing(f, out->directive);
    size_t record = log_add(f, out->directive, 0);
    if (record == FAULT_LOG_MAX) return true;
    struct fault_record *r = &f->log.records[record];
    r->single = true;
    r->both = false;
    r->from = m->from;
    r->to = m->to;
    r->delay = (struct distribution){DIST_CONSTANT, out->delay};
    text_fit(r->kind, sizeof r->kind, "%.*s", (int)m->kind.size, (const char *)m->kind.data);
    memcpy(r->release, out->directive->release, sizeof r->release);
    return true;
}

void faults_note(struct faults *f, const struct directive *d, enum fault_miss miss) {
    outcomes_note(&f->log.outcomes, d, miss);
}

bool faults_need_roles(const struct faults *f) {
    return f->needs_roles;
}

void faults_set_roles(struct faults *f, struct fault_roles roles) {
    f->roles = roles;
}

void faults_wait_for_leaders(struct faults *f) {
    f->waits_for_leaders = true;
}

bool faults_waiting(const struct faults *f) {
    bool waiting = false;
    for (size_t i = 0; f->waits_for_leaders && i < f->moment_count; i++) waiting |= f->moments[i].waited;
    return waiting;
}

void faults_end_wait(struct faults *f, int64_t now) {
    bring_forward(f, NO_ITEM, now);
}

void faults_share_counts(struct faults *f, _Atomic uint64_t *counters) {
    f->shared = counters;
}

void faults_hit(struct faults *f, const struct fault_action *action, uint16_t node) {
    const struct directive *d = &action->directive;
    uint32_t item = item_of(f, action);
    if (d->verb == FAULT_CRASH) end_leaks(f, node);
    if (item == NO_ITEM || d->target == FAULT_NODE || !fault_verb_undo(d->verb)) return;
    moment_push(f, (struct moment){f->items[item].end, d->id, action->number, item, node, true});
}

void faults_partition(struct faults *f, const struct fault_action *action, uint16_t leader) {
    uint32_t item = item_of(f, action);
    struct condition *c = item == NO_ITEM ? NULL : standing_find(f, item, action->number);
    if (!c) return;
    c->leader = leader <= f->nodes ? leader : 0;
    if (c->record < FAULT_LOG_MAX) f->log.records[c->record].leader = c->leader;
    faults_refresh(f);
    note_applied(f, &action->directive, c, action->random);
}

/* Adding and removing. */

static void directive_schedule(struct faults *f, const struct directive *d, int64_t origin, bool taken) {
    uint32_t item = item_new(f, d, origin);
    struct directive *own = &f->items[item].d;
    if (!own->id || taken) own->id = APPLIED_ID + f->applied_count++;
    if (own->gap.kind) own->at = time_add(own->at, gap_before(f, own, 0));
    own->outcome = outcomes_add(&f->log.outcomes, own, d->id);
    f->needs_roles |= directive_has_roles(own);
    bool never = own->timing == FAULT_EVERY && own->at > own->until;
    f->items[item].references++; /* while it may be that no moment holds it */
    if (directive_is_trap(own))
        traps_add(&f->traps, own, f->seed);
    else if (own->moment_count)
        return aims_add(&f->aims, own, item, f->seed);
    else if (!never)
        moment_push(f, (struct moment){own->at, own->id, 0, item, 0, false});
    item_release(f, item);
}

/* The ids of all items and traps, ascending. */
static uint32_t *ids_taken(const struct faults *f, size_t *count) {
    uint32_t *ids = mem_alloc((f->item_count + f->traps.count) * sizeof *ids);
    for (*count = 0; *count < f->traps.count; ++*count) ids[*count] = f->traps.all[*count].directive.id;
    for (size_t i = 0; i < f->item_count; i++)
        if (f->items[i].references) ids[(*count)++] = f->items[i].d.id;
    sort_stable(ids, *count, sizeof *ids, order_u32);
    return ids;
}

void faults_add(struct faults *f, const struct plan *plan, int64_t now) {
    int64_t previous = 0;
    size_t count;
    uint32_t *taken = ids_taken(f, &count); /* within a plan they are unique */
    for (size_t i = 0; plan && i < plan->count; i++) {
        struct directive d = plan->directives[i];
        if (d.timing == FAULT_AFTER) d.at = time_add(previous, d.at);
        previous = d.at;
        directive_schedule(f, &d, now, bsearch(&d.id, taken, count, sizeof d.id, order_u32) != NULL);
    }
    free(taken);
}

struct faults *faults_new(const struct plan *plan, uint64_t seed, uint16_t nodes) {
    CHECK(nodes >= 1 && nodes <= SIM_NODES_MAX);
    struct faults *f = mem_zero(1, sizeof *f);
    f->seed = random_mix(seed ^ SEED_SALT);
    f->nodes = nodes;
    f->of = mem_zero(nodes + 1u, sizeof *f->of);
    f->held = mem_zero(nodes + 1u, sizeof *f->held);
    f->free_item = NO_ITEM;
    f->calm = true;
    faults_add(f, plan, 0);
    return f;
}

void faults_spare_clients(struct faults *f) {
    f->spares_clients = true;
}

void faults_single_requests(struct faults *f, bool single) {
    f->single_requests = single;
}

void faults_grow(struct faults *f, uint16_t nodes) {
    f->of = mem_resize(f->of, (nodes + 1u) * sizeof *f->of);
    f->held = mem_resize(f->held, (nodes + 1u) * sizeof *f->held);
    for (unsigned i = f->nodes + 1u; i <= nodes; i++) f->held[i][0] = f->held[i][1] = 0;
    free(f->cut_by);
    f->cut_by = NULL;
    f->nodes = nodes;
    faults_refresh(f);
}

void faults_free(struct faults *f) {
    if (!f) return;
    free(f->of);
    free(f->held);
    free(f->links);
    free(f->items);
    free(f->moments);
    free(f->standing);
    free(f->cut_by);
    fault_log_free(&f->log);
    aims_free(f->aims);
    free(f->traps.all);
    free(f);
}

struct faults *faults_clone(const struct faults *f) {
    struct faults *copy = mem_copy(f, sizeof *f);
    copy->of = mem_copy(f->of, (f->nodes + 1u) * sizeof *f->of);
    copy->held = mem_copy(f->held, (f->nodes + 1u) * sizeof *f->held);
    copy->links = mem_copy_array(f->links, f->link_count, &copy->link_capacity, sizeof *f->links);
    copy->items = mem_copy_array(f->items, f->item_count, &copy->item_capacity, sizeof *f->items);
    copy->moments = mem_copy_array(f->moments, f->moment_count, &copy->moment_capacity, sizeof *f->moments);
    copy->standing = mem_copy_array(f->standing, f->standing_count, &copy->standing_capacity, sizeof *f->standing);
    copy->aims = aims_clone(f->aims);
    copy->traps.all = mem_copy_array(f->traps.all, f->traps.count, &copy->traps.capacity, sizeof *f->traps.all);
    if (f->cut_by) copy->cut_by = mem_copy(f->cut_by, (size_t)f->nodes * f->nodes * sizeof *f->cut_by);
    copy->log = fault_log_copy(&f->log);
    return copy;
}

/* Questions. */

const struct fault_log *faults_log(const struct faults *f) {
    return &f->log;
}

bool faults_calm(const struct faults *f) {
    return f->calm;
}

bool faults_cut(const struct faults *f, uint16_t from, uint16_t to) {
    if (from < 1 || from > f->nodes || to < 1 || to > f->nodes) return false;
    return f->of[from].cuts[(to - 1) / 64] >> ((to - 1) % 64) & 1;
}

static void count_message(struct faults *f, size_t record) {
    if (record == FAULT_LOG_MAX) return;
    f->log.records[record].messages++;
    if (f->shared) f->shared[record]++;
}

bool faults_drop(struct faults *f, uint16_t from, uint16_t to) {
    if (!faults_cut(f, from, to)) return false;
    count_message(f, *cutter(f, from, to));
    return true;
}

static bool link_matches(const struct faults *f, const struct link *l, uint16_t from, uint16_t to) {
    if (f->spares_clients && (from > QRT_CLIENT || to > QRT_CLIENT) && l->from < QRT_CLIENT && l->to < QRT_CLIENT)
        return false;
    if ((!l->from || l->from == from) && (!l->to || l->to == to)) return true;
    return l->both && (!l->from || l->from == to) && (!l->to || l->to == from);
}

static int64_t wire_time(uint32_t bytes, int64_t rate) {
    __int128 ns = (__int128)bytes * 1000000000 / rate;
    return ns > FAULT_TIME_MAX_NS ? FAULT_TIME_MAX_NS : (int64_t)ns;
}

/* A draw of the link's delay on top. */
static int64_t later(int64_t ns, const struct link *l, uint64_t bits) {
    return time_add(ns, distribution_draw(&l->delay, draw_bits(bits, DRAW_DELAY, 0)));
}

/* The key is (seed, directive, link), the position the message's sequence number: see 1. above. False: the
 * condition spares the message. */
static bool link_judge(const struct faults *f, const struct link *l, uint64_t way, uint64_t sequence,
                       uint32_t frame_size, struct fault_fate *fate) {
    uint64_t bits = random_keyed(f->seed, l->key | way, sequence);
    if (l->by_chance && random_unit_of(bits) >= l->probability) return false;
    int64_t wire;
    switch (l->verb) {
    case FAULT_LOSS: fate->drop = QRT_DROP_LOSS; break;
    case FAULT_DELAY: fate->extra_ns = later(fate->extra_ns, l, bits); break;
    case FAULT_REORDER:
        fate->reorder = true;
        fate->extra_ns = later(fate->extra_ns, l, bits);
        break;
    case FAULT_DUPLICATE:
        if (f->single_requests && (way >> 16 > QRT_CLIENT || (way & UINT16_MAX) > QRT_CLIENT)) return false;
        fate->duplicate = true;
        fate->duplicate_ns = later(fate->duplicate_ns, l, bits);
        break;
    case FAULT_BANDWIDTH:
        wire = wire_time(frame_size, l->rate);
        if (wire > fate->wire_ns) fate->wire_ns = wire;
        break;
    case FAULT_LIE:
        if ((way & UINT16_MAX) >= QRT_CLIENT) return false;
        fate->lie = draw_bits(bits, DRAW_LIE, 0) | 1;
        break;
    case FAULT_CORRUPT:
        fate->corrupt = frame_size > 0;
        fate->corrupt_bit = (uint32_t)random_scale(draw_bits(bits, DRAW_BIT, 0), (uint64_t)frame_size * 8);
        break;
    }
    return true;
}

void faults_message(struct faults *f, uint16_t from, uint16_t to, uint64_t sequence, uint32_t frame_size,
                    struct fault_fate *fate) {
    *fate = (struct fault_fate){0};
    if (f->calm) return;
    if (faults_drop(f, from, to)) {
        fate->drop = QRT_DROP_PARTITION;
        return;
    }
    uint64_t way = (uint64_t)from << 16 | to;
    for (size_t i = 0; i < f->link_count; i++)
        f->links[i].hit =
            link_matches(f, &f->links[i], from, to) && link_judge(f, &f->links[i], way, sequence, frame_size, fate);
    for (size_t i = 0; i < f->link_count; i++) /* nothing else happens to a lost message */
        if (f->links[i].hit && (!fate->drop || f->links[i].verb == FAULT_LOSS)) count_message(f, f->links[i].record);
}

struct link_state faults_link(const struct faults *f, uint16_t from, uint16_t to, int64_t now) {
    enum { SMALL_FRAME = 64 };
    struct link_state s = {.cut = faults_cut(f, from, to), .delay_ns = faults_slowness(f, to, now)};
    for (size_t i = 0; i < f->link_count; i++) {
        const struct link *l = &f->links[i];
        if (!link_matches(f, l, from, to)) continue;
        if (l->verb == FAULT_LOSS || l->verb == FAULT_CORRUPT) s.loss = 1 - (1 - s.loss) * (1 - l->probability);
        if (l->verb == FAULT_DELAY) s.delay_ns = time_add(s.delay_ns, distribution_draw(&l->delay, MEDIAN_BITS));
        if (l->verb == FAULT_BANDWIDTH) s.delay_ns = time_add(s.delay_ns, wire_time(SMALL_FRAME, l->rate));
    }
    return s;
}

int64_t faults_offset(const struct faults *f, uint16_t node) {
    return node <= f->nodes ? f->of[node].offset : 0;
}

double faults_drift(const struct faults *f, uint16_t node) {
    return node <= f->nodes ? f->of[node].drift : 0;
}

bool faults_full(const struct faults *f, uint16_t node) {
    return node <= f->nodes && f->of[node].full;
}

int64_t faults_strain(const struct faults *f, uint8_t verb, uint16_t node, int64_t now) {
    const struct strain *s = &f->of[node <= f->nodes ? node : 0].strains[verb - FAULT_LEAK];
    if (!s->within || now <= s->since) return 0;
    if (now - s->since >= s->within) return FAULT_WHOLE;
    return (int64_t)((__int128)(now - s->since) * FAULT_WHOLE / s->within);
}

/* Models queueing: a step waits as it would for a server with this utilisation. */
static int64_t hogged(const struct faults *f, uint16_t node, int64_t now) {
    int64_t taken = faults_strain(f, FAULT_HOG, node, now);
    return taken * STEP_NS / (FAULT_WHOLE - taken + FAULT_WHOLE / 1000);
}

int64_t faults_slowness(const struct faults *f, uint16_t node, int64_t now) {
    return node <= f->nodes ? f->of[node].slowness + hogged(f, node, now) : 0;
}

/* Active conditions, for reports. */

static bool concerns(const struct faults *f, const struct condition *c, uint16_t node) {
    const struct directive *d = &f->items[c->item].d;
    uint16_t who[SIM_NODES_MAX], count;
    if (d->verb == FAULT_PARTITION) return true;
    if (verb_scope(d->verb) == SCOPE_LINK)
        return directive_harms(d) && (!d->from || !d->to || d->from == node || d->to == node);
    if (is_cut_verb(d->verb)) return d->verb == FAULT_CUT && (!d->from || !d->to || d->from == node || d->to == node);
    if (is_freed(c, node)) return false;
    count = fault_targets(d, c->random, f->nodes, 0, NULL, who);
    while (count && who[count - 1] != node) count--;
    return count != 0;
}

/* Whether the condition still has an effect. Only a node's latest skew or slowness applies, and it may be zero. */
static bool is_in_effect(const struct faults *f, size_t at, uint16_t node) {
    const struct directive *d = &f->items[f->standing[at].item].d;
    if (!verb_of(d->verb)->replaces) return true;
    if (!directive_harms(d)) return false;
    for (size_t i = at + 1; i < f->standing_count; i++)
        if (f->items[f->standing[i].item].d.verb == d->verb && concerns(f, &f->standing[i], node)) return false;
    return true;
}

bool faults_standing(const struct faults *f, uint16_t node, size_t *at, struct fault_standing *out) {
    for (; *at < f->standing_count; ++*at) {
        const struct condition *c = &f->standing[*at];
        if (!concerns(f, c, node) || !is_in_effect(f, *at, node)) continue;
        *out = (struct fault_standing){&f->items[c->item].d, c->since, c->open ? INT64_MAX : f->items[c->item].end};
        ++*at;
        return true;
    }
    return false;
}

int64_t faults_release(struct faults *f, uint8_t verb, uint16_t node) {
    int64_t last = 0;
    for (size_t i = 0; i < f->moment_count && node <= f->nodes; i++) {
        const struct moment *m = &f->moments[i];
        if (holds(f, m) == &f->held[node][verb == FAULT_PAUSE] && m->time > last) last = m->time;
    }
    return last ? last : INT64_MAX;
}

bool faults_coming(const struct faults *f) {
    bool coming = faults_aim(f);
    for (size_t i = 0; i < f->moment_count; i++) coming |= !f->moments[i].ends && !f->moments[i].worst;
    return coming;
}

bool faults_steps_coming(const struct faults *f) {
    bool coming = false;
    for (size_t i = 0; i < f->moment_count; i++)
        coming |= verb_scope(f->items[f->moments[i].item].d.verb) == SCOPE_ORDER;
    return coming;
}

/* Fingerprint. */

static uint64_t bits_of(double x) {
    uint64_t b;
    memcpy(&b, &x, sizeof b);
    return b;
}

static uint64_t hash_distribution(const struct distribution *d, uint64_t hash) {
    hash = hash_fold(hash_fold(hash, d->kind), (uint64_t)d->a);
    return hash_fold(hash_fold(hash, (uint64_t)d->b), bits_of(d->shape));
}

/* What the directive does, without when: moments carry the times. */
static uint64_t directive_hash(const struct directive *d, uint16_t nodes) {
    const uint64_t fields[] = {d->id,
                               (uint64_t)d->verb << 32 | (uint64_t)d->timing << 24 | (uint64_t)d->target << 16 |
                                   (uint64_t)d->disk << 8 | d->shape,
                               (uint64_t)d->one_way << 2 | (uint64_t)d->guarded << 1 | d->both,
                               (uint64_t)d->node << 32 | (uint64_t)d->from << 16 | d->to,
                               (uint64_t)(int64_t)d->effect,
                               (uint64_t)d->period,
                               (uint64_t)d->hold,
                               bits_of(d->probability),
                               d->delay.kind,
                               (uint64_t)d->delay.a,
                               (uint64_t)d->delay.b,
                               bits_of(d->delay.shape),
                               (uint64_t)d->offset_ns,
                               bits_of(d->drift_ppm),
                               d->group_count,
                               (uint64_t)d->rate};
    size_t named = (nodes > FAULT_NODES_MAX ? nodes : FAULT_NODES_MAX) + 1u;
    uint64_t hash = hash_bytes(d->group_of, named, hash_bytes(fields, sizeof fields, 0));
    if (directive_has_roles(d)) hash = hash_bytes(d->group_of + ID_OF_LEADER, 2, hash);
    if (d->message) hash = hash_fold(hash, d->message);
    if (verb_scope(d->verb) == SCOPE_ORDER)
        hash =
            hash_bytes(d->value, strlen(d->value), hash + ((uint64_t)d->timer << 10) + 2 * (uint64_t)d->draw + d->copy);
    return d->gap.kind ? hash_distribution(&d->length, hash_distribution(&d->gap, hash)) : hash;
}

static uint64_t trap_hash(const struct trap *t, uint16_t nodes) {
    const struct directive *d = &t->directive;
    const uint64_t fields[] = {directive_hash(d, nodes), (uint64_t)d->at, (uint64_t)d->until, d->count, t->caught};
    uint64_t hash = hash_bytes(t->kinds, sizeof t->kinds, hash_bytes(fields, sizeof fields, 0));
    return hash_bytes(d->release, strlen(d->release), hash);
}

/* Times count from the next moment. Moments are summed, because a heap's order depends on its history. */
uint64_t faults_fingerprint(const struct faults *f) {
    uint64_t sum = 0, hash = hash_fold(f->seed, f->nodes);
    int64_t base = f->moment_count ? f->moments[0].time : 0;
    for (size_t i = 0; i < f->moment_count; i++) {
        const struct moment *m = &f->moments[i];
        const struct item *it = &f->items[m->item];
        uint64_t h = hash_fold(directive_hash(&it->d, f->nodes), (uint64_t)(m->time - base));
        h = hash_fold(h, (uint64_t)m->number << 32 | (uint64_t)m->node << 1 | m->ends);
        if (m->worst) h = hash_fold(h, m->worst);
        if (it->d.timing == FAULT_EVERY && it->d.until != INT64_MAX) h = hash_fold(h, (uint64_t)(it->d.until - base));
        sum += h;
    }
    for (size_t i = 0; aims_wait(f->aims) && i < f->item_count; i++)
        if (f->items[i].references && f->items[i].d.moment_count) sum += directive_hash(&f->items[i].d, f->nodes);
    for (size_t i = 0; i < f->traps.count; i++) sum += trap_hash(&f->traps.all[i], f->nodes);
    hash = aims_fingerprint(f->aims, hash_fold(hash_fold(hash, sum), f->applied_count));
    for (size_t i = 0; i < f->standing_count; i++) {
        const struct condition *c = &f->standing[i];
        hash = hash_fold(hash, directive_hash(&f->items[c->item].d, f->nodes));
        hash = hash_fold(hash, (uint64_t)c->number << 32 | (uint64_t)c->leader << 1 | c->open);
        hash = hash_fold(hash, c->random);
        for (size_t w = 0; w < SIM_NODE_WORDS; w++)
            if (c->freed[w]) hash = hash_fold(hash_fold(hash, w), c->freed[w]);
    }
    return hash;
}
