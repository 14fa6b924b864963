/* See traps.h. */
#include "fault/traps.h"

#include <string.h>

#include "fault/fields.h"
#include "fault/roles.h"

static qrt_status check_release(const struct reading *r, const struct directive *d) {
    if (d->to > QRT_CLIENT) return refuse(r, QRT_EINVAL, "'release' is a moment of a node; for a client, give a time");
    if (!strcmp(d->release, RELEASE_AGAIN)) return QRT_OK;
    qrt_status status = aim_check(r, d->release);
    if (status) return status;
    struct aim_moment m = aim_moment(d->release);
    if (aim_moment_is_plain(&m)) return QRT_OK;
    return refuse(r, QRT_EINVAL, "'release' cannot be '%s'; name what the receiver does, such as role, start or again",
                  d->release);
}

qrt_status trap_check(const struct reading *r, const struct directive *d) {
    const char *verb = fault_verb_name(d->verb);
    for (size_t i = 0; i < d->moment_count; i++)
        if (aim_moment(d->on[i]).bit != QRT_KIND_SEND)
            return refuse(r, QRT_EINVAL,
                          "'%s' hits messages as they are sent: 'on' is \"send\" or \"send:KIND\", not '%s'", verb,
                          d->on[i]);
    if (d->by) return refuse(r, QRT_EINVAL, "'%s' names the sender with 'from', not with 'by'", verb);
    if (directive_has_roles(d))
        return refuse(r, QRT_EINVAL, "'%s' with 'on' takes no role in its link; give a node's number", verb);
    if (d->message) return refuse(r, QRT_EINVAL, "it has both 'message' and 'on'");
    if (d->hold) return refuse(r, QRT_EINVAL, "'%s' with 'on' has no 'for'; end it with 'count' or 'until'", verb);
    if (d->from > QRT_CLIENT)
        return refuse(r, QRT_EINVAL, "'on' hits only what nodes send, so 'from' cannot be a client");
    return *d->release ? check_release(r, d) : QRT_OK;
}

void traps_add(struct traps *t, const struct directive *d) {
    size_t place = t->count; /* they catch in the order of their plans, also one that begins to wait late */
    while (place && t->at[place - 1].directive.rank > d->rank) place--;
    if (place < t->count) waitlist_clear(&t->index);
    struct trap *trap = array_insert(t, place);
    *trap = (struct trap){.directive = *d, .key = random_keyed(d->key, d->id, 0)};
    for (size_t i = 0; i < d->moment_count; i++) trap->kinds[i] = aim_moment(d->on[i]);
}

static bool aims_between(const struct directive *d, uint16_t from, uint16_t to) {
    return (!d->from || d->from == from) && (!d->to || d->to == to);
}

/* A message to a client is caught only if the trap names its kind or that client. */
static bool is_meant(const struct trap *trap, const struct sent_message *m) {
    const struct directive *d = &trap->directive;
    if (!aims_between(d, m->from, m->to) && !(d->both && aims_between(d, m->to, m->from))) return false;
    for (const struct aim_moment *kind = trap->kinds; kind < trap->kinds + d->moment_count; kind++) {
        bool named = (kind->label || d->to == m->to) && !*d->release;
        bool fits =
            aim_moment_names(kind, m->label) || (kind->label && (kind->label == m->name || kind->label == m->alias));
        if ((m->to < QRT_CLIENT || named) && fits) return true;
    }
    return false;
}

static bool has_ended(const struct trap *trap, int64_t now) {
    return now > trap->directive.until || (trap->caught && trap->caught >= trap->directive.count);
}

static uint64_t link_key(uint16_t from, uint16_t to) {
    return (uint64_t)from << 16 | to;
}

static void index_extend(struct traps *t, int64_t now) {
    while (t->count > WAITLIST_FEW && t->index.seen < t->count) {
        const struct trap *trap = &t->at[t->index.seen];
        const struct directive *d = &trap->directive;
        if (!waitlist_admits(&t->index, d->at, has_ended(trap, now) ? INT64_MIN : d->until, now)) continue;
        for (size_t i = 0; i < d->moment_count; i++) {
            waitlist_add(&t->index, trap->kinds[i].label, link_key(d->from, d->to));
            if (d->both) waitlist_add(&t->index, trap->kinds[i].label, link_key(d->to, d->from));
        }
    }
}

/* In a key, 0 stands for any kind and any node. */
static void find_concerned(struct traps *t, const struct sent_message *m, int64_t now, struct concerned *c) {
    const uint64_t labels[] = {0, m->label, m->name, m->alias};
    index_extend(t, now);
    concerned_begin(c, &t->index, now);
    for (size_t i = 0; !c->all && i < sizeof labels / sizeof *labels; i++)
        for (int ends = 0; ends < 4 && (!i || labels[i]); ends++)
            concerned_add(c, &t->index, labels[i], link_key(ends & 1 ? m->from : 0, ends & 2 ? m->to : 0));
}

bool traps_heed(struct traps *t, const struct sent_message *m, int64_t now) {
    struct concerned c;
    find_concerned(t, m, now, &c);
    for (size_t i = 0; (i = concerned_next(&c, i)) < t->count; i++) {
        const struct trap *trap = &t->at[i];
        if (has_ended(trap, now) || (now >= trap->directive.at && is_meant(trap, m))) return true;
    }
    if (c.all) waitlist_clear(&t->index);
    return false;
}

static void remove_ended(struct traps *t, int64_t now) {
    size_t kept = 0;
    for (size_t i = 0; i < t->count; i++)
        if (!has_ended(&t->at[i], now) && kept++ < i) t->at[kept - 1] = t->at[i];
    t->count = kept;
    waitlist_clear(&t->index);
}

bool traps_catch(struct traps *t, const struct sent_message *m, int64_t now, size_t *at, struct trap_catch *out) {
    struct concerned c;
    find_concerned(t, m, now, &c);
    if (!*at && c.all) remove_ended(t, now);
    for (size_t i; (i = concerned_next(&c, *at)) < t->count;) {
        struct trap *trap = &t->at[i];
        *at = i + 1;
        const struct directive *d = &trap->directive;
        if (now < d->at || !is_meant(trap, m)) continue;
        if (trap->passed < d->passes) {
            trap->passed++;
            continue;
        }
        if (d->probability > 0 && random_unit_of(random_keyed(trap->key, m->id, 0)) >= d->probability) continue;
        int64_t delay = d->delay.kind ? distribution_draw(&d->delay, random_keyed(trap->key, m->id, 1)) : 0;
        *out = (struct trap_catch){d, trap->caught++, delay};
        if (has_ended(trap, now)) t->index.until = INT64_MIN;
        return true;
    }
    return false;
}
