/* See change.h. */
#include "protocol/shared/change.h"

static struct member_set slots_of(const struct members *m, const struct wish *w) {
    struct member_set who = {0};
    for (uint8_t i = 0; i < w->count; i++) set_add(&who, members_place(m, w->nodes[i]));
    return who;
}

/* ---- refusals ---- */

/* Checks a change for a node whose slot is held by another node, `has`. */
static qrt_status refuse_other(const struct change_leader *l, uint8_t what, uint16_t node, uint16_t has,
                               struct error *e) {
    int slot = members_place(l->members, node);
    if (node < has)
        return error_set(e, QRT_EINVAL, "n%u was removed permanently: n%u has taken its place, and ids are not reused",
                         node, has);
    if (what != CHANGE_ADD) return error_set(e, QRT_ENOTFOUND, "n%u is not a member", node);
    if (configuration_votes(l->config, slot) || set_has(&l->config->learners, slot))
        return error_set(e, QRT_EINVAL,
                         "n%u cannot be added yet: it would take the place of n%u, which must be removed first", node,
                         has);
    if (slot == members_place(l->members, l->node))
        return error_set(e, QRT_EBUSY, "n%u was removed, and leads until another node is elected: try again", has);
    return QRT_OK;
}

static qrt_status refuse_one(const struct change_leader *l, uint8_t what, uint16_t node, struct error *e) {
    int slot = members_place(l->members, node);
    if (slot < 0)
        return error_set(e, QRT_ENOTFOUND, "there is no n%u, and no place for it: the option spares sets their number",
                         node);
    if (l->members->ids[slot] != node) return refuse_other(l, what, node, l->members->ids[slot], e);
    if (set_has(&l->config->gone, slot) && !l->members->returns)
        return error_set(e, QRT_EINVAL, "n%u was removed, and ids are not reused", node);
    bool votes = configuration_votes(l->config, slot), learns = set_has(&l->config->learners, slot);
    if (what == CHANGE_ADD && (votes || learns)) return error_set(e, QRT_EINVAL, "n%u is already a member", node);
    if (what == CHANGE_PROMOTE && votes) return error_set(e, QRT_EINVAL, "n%u already votes", node);
    if (what != CHANGE_ADD && !votes && !learns) return error_set(e, QRT_ENOTFOUND, "n%u is not a member", node);
    return QRT_OK;
}

static qrt_status refuse_members(const struct change_leader *l, const struct wish *w, struct error *e) {
    if (l->quorum->kind != QUORUM_MAJORITY)
        return error_set(e, QRT_EUNSUPPORTED,
                         "members can change only with quorum=majority: other rules are for a fixed number of nodes");
    for (uint8_t i = 0; i < w->count; i++)
        if (refuse_one(l, w->what, w->nodes[i], e)) return e->status;
    struct member_set who = slots_of(l->members, w);
    if (w->what == CHANGE_REMOVE && set_holds(&who, &l->config->voters))
        return error_set(e, QRT_EINVAL, "no voter would be left, and the cluster could not decide anything");
    if (l->fresh)
        return error_set(e, QRT_ENOLEADER, "n%u has just become the leader and has committed nothing yet: try again",
                         l->node);
    if (l->changing) return error_set(e, QRT_EBUSY, "another change of the members is in progress: wait until it ends");
    return QRT_OK;
}

static qrt_status refuse_successor(const struct change_leader *l, uint16_t node, struct error *e) {
    int slot = node ? members_index(l->members, node) : -1;
    if (node && slot < 0) return error_set(e, QRT_ENOTFOUND, "n%u is not a member", node);
    if (node == l->node) return error_set(e, QRT_EINVAL, "n%u is already the leader", node);
    if (set_count(&l->config->voters) == 1)
        return error_set(e, QRT_EINVAL, "n%u is the only voter: no other node can take over", l->node);
    if (slot >= 0 && !set_has(&l->config->voters, slot))
        return error_set(e, QRT_EINVAL, "n%u does not vote, and only voters can lead", node);
    if (l->yields) return error_set(e, QRT_EBUSY, "n%u is already transferring leadership", l->node);
    return QRT_OK;
}

qrt_status change_refused(const struct change_leader *l, const struct wish *w, struct error *e) {
    return w->what == CHANGE_LEADER ? refuse_successor(l, w->count ? w->nodes[0] : 0, e) : refuse_members(l, w, e);
}

/* ---- waiting ---- */

struct waiting_change change_begin(const struct members *m, const struct wish *w, uint64_t round, uint64_t last,
                                   int64_t now) {
    return (struct waiting_change){w->what, slots_of(m, w), round, last, 0, now, *w};
}

struct configuration change_result(const struct waiting_change *w, const struct members *m,
                                   const struct configuration *c) {
    struct configuration result = *c;
    for (uint8_t i = 0; i < w->asked.count; i++) {
        int slot = members_place(m, w->asked.nodes[i]);
        configuration_put(&result, slot, w->what);
        result.nodes[slot] = w->asked.nodes[i];
    }
    if (!configuration_is_near(&result, c)) result.before = c->voters;
    return result;
}

bool change_is_backed(const struct configuration *result, const struct member_set *answered) {
    return configuration_met(&(struct configuration){.voters = result->voters}, answered);
}

bool change_has_caught_up(struct waiting_change *w, uint64_t slowest, uint64_t last, int64_t now, int64_t timeout) {
    if (w->what != CHANGE_PROMOTE) return true;
    if (slowest < w->target) return false;
    if (now - w->since <= timeout) return true;
    w->target = last;
    w->since = now;
    return false;
}

bool change_goes_on(struct waiting_change *w, uint64_t progress) {
    if (w->what != CHANGE_PROMOTE || progress == w->progress) w->what = 0;
    w->progress = progress;
    return w->what != 0;
}
