/* See replicas.h. */
#include "deploy/replicas.h"

#include <stdio.h>

#include "base/memory.h"

static bool logs_differ(const struct digests *a, const struct digests *b) {
    for (int i = 0; i < DIGESTS; i++) {
        const struct digest *one = &a->at[i], *other = digests_find(b, one->index);
        if (other && (one->term != other->term || one->log != other->log)) return true;
    }
    return false;
}

/* How many members have the same digest `as` as the node `of`, and do not part from its log later. */
static uint16_t count_same(const struct digests *all, uint16_t last, const struct digests *of,
                           const struct digest *as) {
    uint16_t count = 0;
    for (uint16_t i = 1; i <= last; i++) {
        const struct digest *d = digests_find(&all[i], as->index);
        count = (uint16_t)(count + (d && digest_same(d, as) && !logs_differ(&all[i], of)));
    }
    return count;
}

static bool may_get_majority(const struct digests *all, uint16_t last, uint16_t members, uint64_t index) {
    int missing = members, most = 0;
    for (uint16_t i = 1; i <= last; i++) {
        const struct digest *d = digests_find(&all[i], index);
        int same = d ? count_same(all, last, &all[i], d) : 0;
        missing -= d != NULL;
        if (same > most) most = same;
    }
    return 2 * (most + missing) > members;
}

static struct replicas_verdict judge_at(const struct digests *all, uint16_t last, uint16_t members, uint16_t self,
                                        const struct digest *own) {
    struct replicas_verdict v = {.index = own->index};
    for (uint16_t i = 1; i <= last && v.step != REPLICAS_SELF; i++) {
        const struct digest *d = digests_find(&all[i], own->index);
        /* Its own two digests of one index differ if a query has changed a field between them. */
        if (i == self || !d || !digests_conflict(d, own)) continue;
        bool right = 2 * count_same(all, last, &all[i], d) > members;
        if (v.step && !right) continue;
        v.step = right                                                  ? REPLICAS_SELF
                 : 2 * count_same(all, last, &all[self], own) > members ? REPLICAS_PEER
                                                                        : REPLICAS_SPLIT;
        v.who = i;
        v.log = d->term != own->term || d->log != own->log;
    }
    v.open = v.step == REPLICAS_SPLIT && may_get_majority(all, last, members, own->index);
    return v;
}

struct replicas_verdict replicas_judge(const struct digests *all, uint16_t last, uint16_t members, uint16_t self) {
    struct replicas_verdict worst = {0};
    for (int i = 0; i < DIGESTS; i++) {
        const struct digest *own = &all[self].at[i];
        struct replicas_verdict v = own->index ? judge_at(all, last, members, self, own) : worst;
        if (v.step > worst.step || (v.step == worst.step && worst.open && !v.open)) worst = v;
    }
    return worst;
}

/* The text for equal logs from which the user's machine has derived different states. */
static void say_machine(const struct replicas_verdict *v, const char *machine, char *out, size_t size) {
    bool peer = v->step == REPLICAS_PEER;
    size_t n = text_format(out, size, "after the same commands up to index %llu, its data differs from n%u%s: ",
                           (unsigned long long)v->index, v->who, v->step == REPLICAS_SELF ? " and the majority" : "");
    n += text_format(out + n, size - n,
                     "the code has changed, or %.24s is not deterministic (clock, random numbers, set order?); ",
                     machine);
    text_format(out + n, size - n,
                peer      ? "that node stops"
                : v->open ? "erase nothing: start all nodes, and let the majority decide"
                : v->step != REPLICAS_SELF
                    ? "correct it; start the others one by one on empty directories with --lost-data"
                : v->saved ? "correct it, and start on an empty directory with --lost-data"
                           : "start the old code, or on an empty directory with --lost-data");
}

void replicas_text(const struct replicas_verdict *v, const char *machine, char *out, size_t size) {
    if (machine && v->step && !v->log) {
        say_machine(v, machine, out, size);
        return;
    }
    const char *what = v->log ? "log" : "data";
    unsigned long long index = v->index;
    switch (v->step) {
    case REPLICAS_ALIKE: *out = 0; break;
    case REPLICAS_SPLIT:
        snprintf(out, size,
                 "its %s up to index %llu differs from n%u, and no majority decides which is right: start all nodes; "
                 "if they are up, %s",
                 what, index, v->who,
                 v->log ? "stop them, and run `quorate rebuild` with the right directory"
                        : "start the wrong one on an empty directory with --lost-data");
        break;
    case REPLICAS_PEER:
        snprintf(out, size, "the %s of n%u up to index %llu differs from the majority: that node stops", what, v->who,
                 index);
        break;
    case REPLICAS_SELF:
        snprintf(
            out, size,
            "its %s up to index %llu differs from n%u and the majority: stop it, move its data directory away, and "
            "start it with --lost-data",
            what, index, v->who);
        break;
    }
}
