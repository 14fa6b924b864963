/* The properties of a log that a primary acknowledges, judged from the trace. A node's log is a place in the tree of
 * all logs (log_tree.h). The acknowledged log is an array with one place for each index.
 *
 *   one primary an epoch          on_role
 *   no acknowledged write lost    acknowledge: a primary of a later epoch acknowledges another log
 *   backups prefix                on_apply: a node applies only entries that a primary has acknowledged before
 *   lost window                   the same loss where it is allowed: measured, in entries and in time
 *
 * A commit with detail 1 or 3 was acknowledged by every node that must have it, so it must never be lost. A commit
 * with detail 2 was answered by the primary alone (the asynchronous modes), and may be lost.
 *
 * Why there is no false alarm. A new primary's first acknowledgement covers the whole log that it took over. So an
 * entry that was acknowledged in an earlier epoch and is missing from the newly acknowledged log is lost: its
 * primary can come back only as a backup of this log. Where a log is not known (an entry known only by its hash), the
 * property is unknown. Acknowledged means the primary's own commit: every message about it, to a client or a backup,
 * leaves later. */
#include "check/primary.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/lookup.h"
#include "base/memory.h"
#include "base/random.h"
#include "check/checker.h"
#include "check/log_tree.h"
#include "check/own_logs.h"

enum property_number { ONE_PRIMARY, NO_ACKNOWLEDGED_LOST, BACKUPS_PREFIX, LOST_WINDOW, PROPERTIES };

static const struct property_entry properties[PROPERTIES] = {
    {"one-primary-an-epoch", "at most one node is the primary of an epoch", "promotion(s)"},
    {"no-acknowledged-write-lost",
     "a write that a primary acknowledged together with its backups is on every later primary",
     "commit(s) with backups"},
    {"backups-prefix", "nodes apply only acknowledged writes, in the primary's order, without gaps", "apply event(s)"},
    {"lost-window", "acknowledged writes that a fail-over lost: measured, not checked",
     "commit(s) by the primary alone", .measured = true},
};

struct acknowledged {
    uint64_t epoch;
    int64_t time;
    uint32_t record; /* of the tree, at this index */
    uint16_t node;
    bool present, promised;
};

struct member {
    struct log_place tip;
    uint64_t applied;
    uint32_t incarnation;
    uint64_t unverified; /* the highest index that it applied without a known acknowledgement; 0: all are known */
};

struct loss { /* measured */
    uint64_t entries, switch_overs, epoch;
    uint64_t window_entries, widest_entries; /* of the switch-over into `epoch`; of the widest */
    int64_t window_first, window_last, widest_ns;
};

struct lost_entry {
    uint64_t epoch; /* in which it was acknowledged */
    struct log_place place;
};

struct group {
    struct log_tree tree;
    ARRAY(struct member) members;    /* by node id */
    ARRAY(struct acknowledged) acks; /* [i - 1]: index i */
    struct reigns reigns;
    struct loss loss;
    ARRAY(struct lost_entry) lost;
    struct lookup lost_places;  /* by index */
    struct acknowledged newest; /* the latest commit of the latest epoch */
    uint64_t known_from;        /* below this index, part of an acknowledged log is not known */
};

struct primary {
    ARRAY(struct group) groups; /* by number */
    struct log_budget budget;
    size_t unverified; /* how many members have such an index */
    bool custom;
    struct own_logs own;
};

struct step { /* the event being judged, with its context */
    struct primary *primary;
    struct judge *judge;
    struct group *group;
    struct member *member;
    const qrt_event *event;
    struct own_note note; /* of a custom protocol; else zero */
};

/* ---- groups and members ---- */

static struct group *group_of(struct primary *c, uint16_t number) {
    array_reach(&c->groups, (size_t)number + 1);
    struct group *g = &c->groups.at[number];
    if (!g->tree.budget) log_tree_init(&g->tree, &c->budget);
    return g;
}

static struct member *member_of(struct group *g, uint16_t node) {
    array_reach(&g->members, (size_t)node + 1);
    return &g->members.at[node];
}

static bool place_named(struct step *s, uint64_t index, uint64_t hash, struct log_place *place) {
    if (log_tree_named(&s->group->tree, index, hash, place)) return true;
    s->judge->spent = true;
    return false;
}

/* ---- logs ---- */

static void cut(struct step *s, uint64_t from) {
    struct member *m = s->member;
    if (from > 0 && from <= m->tip.index) m->tip = log_tree_cut(&s->group->tree, m->tip, from);
}

static void on_append(struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    struct log_tree *tree = &s->group->tree;
    struct log_place place;
    if (e->index == 0) return;
    cut(s, e->index);
    uint32_t parent = m->tip.index + 1 == e->index ? m->tip.record : LOG_TREE_UNKNOWN;
    if (!log_tree_find(tree, e->index, e->value, &place)) {
        if (!log_tree_add(tree, e->index, e->value, parent, &place)) {
            s->judge->spent = true;
            return;
        }
    } else if (log_tree_at(tree, place)->parent == LOG_TREE_UNKNOWN && parent != LOG_TREE_UNKNOWN) {
        log_tree_edit(tree, place)->parent = parent;
    }
    m->tip = place;
}

static void on_start(struct step *s) {
    const qrt_event *e = s->event;
    struct log_place tip;
    s->member->incarnation++;
    if (!place_named(s, e->index, e->value, &tip)) return;
    s->member->tip = tip;
    s->member->applied = e->link;
}

/* ---- what was acknowledged ---- */

/* The acknowledged entry `mine` is lost: `winner`, the primary of `epoch`, has another entry in its place. */
static void lose(struct step *s, uint64_t index, const struct acknowledged *mine, uint64_t epoch, uint16_t winner) {
    struct loss *l = &s->group->loss;
    if (mine->promised) {
        /* the later primary committed first */
        bool late = mine->node == s->event->node && mine->epoch == s->event->term;
        judge_violate(s->judge, NO_ACKNOWLEDGED_LOST,
                      against(KIND(COMMIT), late ? winner : mine->node, late ? epoch : mine->epoch, index),
                      "n%u acknowledged index %" PRIu64 " in epoch %" PRIu64
                      " with its backups; the log of n%u, primary of epoch %" PRIu64 ", is without it",
                      mine->node, index, mine->epoch, winner, epoch);
        return;
    }
    if (l->epoch != epoch || !l->switch_overs) {
        l->epoch = epoch;
        l->switch_overs++;
        l->window_entries = 0;
        l->window_first = l->window_last = mine->time;
    }
    lookup_add(&s->group->lost_places, random_mix(index), s->group->lost.count);
    array_push(&s->group->lost, (struct lost_entry){mine->epoch, {index, mine->record}});
    l->entries++;
    l->window_entries++;
    if (mine->time < l->window_first) l->window_first = mine->time;
    if (mine->time > l->window_last) l->window_last = mine->time;
    if (l->window_entries > l->widest_entries) l->widest_entries = l->window_entries;
    if (l->window_last - l->window_first > l->widest_ns) l->widest_ns = l->window_last - l->window_first;
    text_format(s->judge->properties[LOST_WINDOW].text, PROPERTY_TEXT_MAX,
                "%" PRIu64 " answered entr(ies) (were) lost in %" PRIu64 " switch-over(s); the widest window: %" PRIu64
                " entr(ies), answered within %.6f s",
                l->entries, l->switch_overs, l->widest_entries, (double)l->widest_ns / 1e9);
}

/* Acknowledges one entry. False when it was acknowledged before, and so were all entries before it. */
static bool acknowledge_one(struct step *s, struct log_place place, bool promised) {
    struct group *g = s->group;
    const qrt_event *e = s->event;
    struct acknowledged *a = &g->acks.at[place.index - 1], old = *a;
    struct acknowledged new = {e->term, e->time, place.record, e->node, true, promised};
    if (old.present && old.record == place.record) {
        a->promised = old.promised || promised;
        return false;
    }
    log_tree_edit(&g->tree, place)->applied = true; /* a primary has acknowledged it */
    if (old.present && old.epoch > e->term) {       /* a later primary has committed here already */
        lose(s, place.index, &new, old.epoch, old.node);
        return true;
    }
    *a = new;
    if (old.present) lose(s, place.index, &old, e->term, e->node);
    return true;
}

static bool acks_reach(struct step *s, uint64_t index) {
    struct group *g = s->group;
    while (g->acks.count < index) {
        if (g->acks.count == g->acks.capacity) {
            if (index - g->acks.count > g->tree.budget->limit / sizeof *g->acks.at) {
                s->judge->spent = true;
                return false;
            }
            array_reserve(&g->acks, g->acks.count + 1);
        }
        g->acks.at[g->acks.count++] = (struct acknowledged){0};
    }
    return true;
}

static void unknown_log(struct step *s, uint64_t index) {
    judge_unknown(s->judge, NO_ACKNOWLEDGED_LOST,
                  "no event shows whether the log of n%u, primary of epoch %" PRIu64
                  ", has the acknowledged entry at index %" PRIu64,
                  s->event->node, s->event->term, index);
}

/* Entries after `index` that earlier epochs acknowledged are lost if this primary's log lacks them. */
static void lose_the_rest(struct step *s, uint64_t index) {
    struct group *g = s->group;
    while (g->acks.count > index) {
        const struct acknowledged a = g->acks.at[g->acks.count - 1];
        struct log_place place = {g->acks.count, a.record};
        bool older = a.present && a.epoch < s->event->term;
        if (!older) return;
        enum log_holds holds = log_tree_holds(&g->tree, s->member->tip, place);
        if (holds == LOG_HOLDS_UNKNOWN && a.promised) unknown_log(s, place.index);
        if (holds != LOG_HOLDS_NO) return;
        g->acks.count--;
        lose(s, place.index, &a, s->event->term, s->event->node);
    }
}

/* The acknowledged log is known only from `index` on, so it cannot be compared with earlier promises below that. */
static void unknown_before(struct step *s, uint64_t index) {
    struct group *g = s->group;
    if (g->known_from < index) g->known_from = index;
    if (index > 1 && g->acks.at[index - 2].promised) unknown_log(s, index - 1);
}

/* A deposed primary still answers alone. What its successor lacks is lost at once, and never enters `acks`. */
static void acknowledge_late(struct step *s, struct log_place at) {
    struct group *g = s->group;
    const qrt_event *e = s->event;
    struct log_place tip = g->members.at[g->newest.node].tip;
    while (at.index > 0 && at.record != LOG_TREE_UNKNOWN && !log_tree_at(&g->tree, at)->applied) {
        log_tree_edit(&g->tree, at)->applied = true;
        if (log_tree_holds(&g->tree, tip, at) != LOG_HOLDS_YES)
            lose(s, at.index, &(struct acknowledged){e->term, e->time, at.record, e->node}, g->newest.epoch,
                 g->newest.node);
        at = (struct log_place){at.index - 1, log_tree_at(&g->tree, at)->parent};
    }
}

static void acknowledge(struct step *s, bool promised) {
    struct group *g = s->group;
    struct log_place at;
    if (!s->event->index || !place_named(s, s->event->index, s->event->value, &at)) return;
    judge_count(s->judge, promised ? NO_ACKNOWLEDGED_LOST : LOST_WINDOW);
    if (!promised && s->event->term < g->newest.epoch) return acknowledge_late(s, at);
    if (s->event->term >= g->newest.epoch) g->newest = (struct acknowledged){s->event->term, .node = s->event->node};
    if (!acks_reach(s, at.index)) return;
    while (at.index > 0 && acknowledge_one(s, at, promised)) {
        uint32_t parent = log_tree_at(&g->tree, at)->parent;
        if (parent == LOG_TREE_UNKNOWN) {
            unknown_before(s, at.index);
            break;
        }
        at = (struct log_place){at.index - 1, parent};
    }
    lose_the_rest(s, s->event->index);
}

static void on_commit(struct step *s) {
    if (s->event->detail) acknowledge(s, s->event->detail != 2);
}

/* ---- applied entries ---- */

/* The node applies an entry of the unknown part of the log. A later entry may still show that it was right. */
static void apply_unverified(struct step *s) {
    struct member *m = s->member;
    s->primary->unverified += !m->unverified;
    if (m->unverified < s->event->index) m->unverified = s->event->index;
    judge_unknown(s->judge, BACKUPS_PREFIX,
                  "n%u applied index %" PRIu64 ", but no event shows which entry a primary acknowledged there",
                  s->event->node, s->event->index);
}

/* The hash of an acknowledged entry covers all entries before it. */
static void apply_verified(struct step *s) {
    if (!s->member->unverified || s->event->index <= s->member->unverified) return;
    s->member->unverified = 0;
    if (--s->primary->unverified == 0) judge_known(s->judge, BACKUPS_PREFIX);
}

static void on_apply(struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    struct log_place place;
    judge_count(s->judge, BACKUPS_PREFIX);
    if (e->index != m->applied + 1 && !s->note.resumes)
        judge_violate(s->judge, BACKUPS_PREFIX, against(KIND(APPLY) | KIND(RESTORE) | KIND(START), e->node, 0, 0),
                      "n%u applied index %" PRIu64 " after index %" PRIu64, e->node, e->index, m->applied);
    m->applied = e->index;
    if (log_tree_find(&s->group->tree, e->index, e->value, &place) && log_tree_at(&s->group->tree, place)->applied)
        apply_verified(s);
    else if (e->index < s->group->known_from)
        apply_unverified(s);
    else
        judge_violate(s->judge, BACKUPS_PREFIX, against(KIND(APPEND), e->node, 0, e->index),
                      "n%u applied an entry at index %" PRIu64 " that no primary acknowledged", e->node, e->index);
}

/* ---- epochs ---- */

static void on_role(struct step *s) {
    const qrt_event *e = s->event;
    const struct member *m = s->member;
    if (e->detail != QRT_ROLE_LEADER) return;
    judge_count(s->judge, ONE_PRIMARY);
    const struct reign *same =
        reigns_begin(&s->group->reigns, &(struct reign){e->term, m->tip, m->incarnation, e->node});
    if (same && (same->node != e->node || same->incarnation != m->incarnation))
        judge_violate(s->judge, ONE_PRIMARY, against(KIND(ROLE), same->node, e->term, 0),
                      "n%u became the primary of epoch %" PRIu64 ", which had one in n%u%s", e->node, e->term,
                      same->node, same->node == e->node ? ", before its crash" : "");
}

static void primary_event(void *state, struct judge *j, const qrt_event *e) {
    struct primary *c = state;
    if (__builtin_expect(j->spent, 0) || e->node == 0 || e->node >= QRT_CLIENT) return;
    struct group *g = group_of(c, e->group);
    struct step s = {c, j, g, member_of(g, e->node), e};
    if (c->custom && !own_logs_read(&c->own, e, &s.note)) return;
    if (c->custom) s.event = &s.note.event;
    if (s.note.nameless)
        judge_unknown(j, e->kind == QRT_KIND_APPLY ? BACKUPS_PREFIX : NO_ACKNOWLEDGED_LOST,
                      "n%u does not say which entry it has at index %" PRIu64 ": note its appends, or give a value",
                      e->node, e->index);
    switch (e->kind) {
    case QRT_KIND_START: on_start(&s); break;
    case QRT_KIND_ROLE: on_role(&s); break;
    case QRT_KIND_APPEND: on_append(&s); break;
    case QRT_KIND_TRUNCATE: cut(&s, e->index); break;
    case QRT_KIND_COMMIT: on_commit(&s); break;
    case QRT_KIND_APPLY: on_apply(&s); break;
    case QRT_KIND_RESTORE: s.member->applied = e->index; break;
    default: break;
    }
}

/* ---- the interface ---- */

static void *primary_create(const struct check_config *config) {
    struct primary *c = mem_zero(1, sizeof *c);
    c->budget.limit = config->memory;
    c->custom = config->custom;
    return c;
}

static void group_free(struct group *g) {
    log_tree_free(&g->tree);
    array_free(&g->members);
    array_free(&g->acks);
    array_free(&g->lost);
    lookup_free(&g->lost_places);
    array_free(&g->reigns);
}

static void primary_destroy(void *state) {
    struct primary *c = state;
    for (size_t i = 0; i < c->groups.count; i++) group_free(&c->groups.at[i]);
    own_logs_free(&c->own);
    array_free(&c->groups);
    free(c);
}

static void group_clone(struct group *g, const struct group *from, struct primary *c) {
    if (from->tree.budget) log_tree_clone(&g->tree, &from->tree, &c->budget);
    array_copy(&g->members, &from->members);
    array_copy(&g->acks, &from->acks);
    array_copy(&g->lost, &from->lost);
    lookup_clone(&g->lost_places, &from->lost_places);
    reigns_clone(&g->reigns, &from->reigns);
}

static void *primary_clone(const void *state) {
    const struct primary *from = state;
    struct primary *c = mem_copy(from, sizeof *from);
    array_copy(&c->groups, &from->groups);
    for (size_t i = 0; i < from->groups.count; i++) group_clone(&c->groups.at[i], &from->groups.at[i], c);
    own_logs_clone(&c->own, &from->own);
    return c;
}

static uint64_t primary_memory(const void *state) {
    return ((const struct primary *)state)->budget.taken;
}

struct primary_losses primary_losses_of(const struct checkers *checkers) {
    const struct primary *c = checkers_state(checkers, &primary_checker);
    struct primary_losses sum = {0};
    for (size_t i = 0; c && i < c->groups.count; i++) {
        sum.entries += c->groups.at[i].loss.entries;
        sum.switch_overs += c->groups.at[i].loss.switch_overs;
    }
    return sum;
}

/* A later primary may have brought the entry back. */
bool primary_has_lost(const struct checkers *checkers, uint64_t index, uint64_t epoch, uint64_t mask) {
    const struct group *g = ((const struct primary *)checkers_state(checkers, &primary_checker))->groups.at;
    const struct acknowledged *now = index && index <= g->acks.count ? &g->acks.at[index - 1] : NULL;
    for (struct probe p = lookup_probe(&g->lost_places, random_mix(index)); lookup_next(&p);) {
        const struct lost_entry *l = &g->lost.at[p.place];
        if (l->place.index == index && (l->epoch & mask) == epoch)
            return !now || !now->present || now->record != l->place.record;
    }
    return false;
}

const struct checker primary_checker = {
    .name = "acknowledged-log",
    .kinds = KIND(START) | KIND(TERM) | KIND(ROLE) | KIND(APPEND) | KIND(TRUNCATE) | KIND(COMMIT) | KIND(APPLY) |
             KIND(RESTORE),
    .properties = properties,
    .property_count = PROPERTIES,
    .create = primary_create,
    .destroy = primary_destroy,
    .memory = primary_memory,
    .clone = primary_clone,
    .event = primary_event,
};
