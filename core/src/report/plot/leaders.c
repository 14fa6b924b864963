/* Who led when. A node counts as a leader while it has that role, is up and is not paused, as in qrt_cluster_leader. So
 * two intervals overlap if a leader that is cut off has not yet noticed its successor. */
#include <stdlib.h>

#include "report/plot/plot.h"

struct lead { /* a node that has the role in a group */
    uint16_t node, group;
    uint64_t term;
    size_t interval; /* its latest one */
};

struct leads {
    struct lead *items;
    size_t count, capacity;
};

static void lead_begin(struct lead *l, int64_t time, struct intervals *out) {
    struct interval *v = intervals_add(out, time, "leader", l->node);
    v->term = l->term;
    v->group = l->group;
    l->interval = out->count - 1;
}

static void on_landmark(struct leads *leads, const qrt_event *e, struct intervals *out) {
    bool role = e->kind == QRT_KIND_ROLE, leader = role && e->detail == QRT_ROLE_LEADER;
    if (e->kind == QRT_KIND_START) return;
    for (size_t i = leads->count; i-- > 0;) {
        struct lead *l = &leads->items[i];
        if (l->node != e->node || (role && l->group != e->group)) continue;
        if (leader && l->term == e->term) return;
        if (out->items[l->interval].end == ONGOING) out->items[l->interval].end = e->time;
        if (e->kind == QRT_KIND_RESUME) lead_begin(l, e->time, out);
        if (role || e->kind == QRT_KIND_CRASH) *l = leads->items[--leads->count];
    }
    if (!leader) return;
    leads->items = mem_grow(leads->items, &leads->capacity, leads->count + 1, sizeof *leads->items);
    leads->items[leads->count] = (struct lead){e->node, e->group, e->term, 0};
    lead_begin(&leads->items[leads->count++], e->time, out);
}

void leaders_of(const qrt_event *landmarks, size_t count, struct intervals *out) {
    struct leads leads = {0};
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) on_landmark(&leads, &landmarks[i], out);
    /* A leader that resumes may step down at the same instant. */
    for (size_t i = 0; i < out->count; i++)
        if (out->items[i].end > out->items[i].start) out->items[kept++] = out->items[i];
    out->count = kept;
    free(leads.items);
}
