/* Who led when. A node counts as a leader while it has that role, is up and is not paused, as in qrt_cluster_leader. So
 * two intervals overlap if a leader that is cut off has not yet noticed its successor. */

#include "base/array.h"
#include "report/plot/plot.h"

struct lead { /* a node that has the role in a group */
    uint16_t node, group;
    uint64_t term;
    size_t interval; /* its latest one */
};

struct leads {
    ARRAY(struct lead);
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
        struct lead *l = &leads->at[i];
        if (l->node != e->node || (role && l->group != e->group)) continue;
        if (leader && l->term == e->term) return;
        if (out->at[l->interval].end == ONGOING) out->at[l->interval].end = e->time;
        if (e->kind == QRT_KIND_RESUME) lead_begin(l, e->time, out);
        if (role || e->kind == QRT_KIND_CRASH) *l = leads->at[--leads->count];
    }
    if (!leader) return;
    array_push(leads, (struct lead){e->node, e->group, e->term, 0});
    lead_begin(array_last(leads), e->time, out);
}

void leaders_of(const qrt_event *landmarks, size_t count, struct intervals *out) {
    scoped_array struct leads leads = {};
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) on_landmark(&leads, &landmarks[i], out);
    /* A leader that resumes may step down at the same instant. */
    for (size_t i = 0; i < out->count; i++)
        if (out->at[i].end > out->at[i].start) out->at[kept++] = out->at[i];
    out->count = kept;
}
