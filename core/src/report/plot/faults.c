/* The faults of a cluster as intervals. Crashes and pauses come from the nodes' own events, so they name the node that
 * was hit, and include those that no plan caused. All other faults come from the log of the fault engine. */
#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "fault/faults.h"
#include "fault/verbs.h"
#include "protocol/rpc.h"
#include "report/plot/plot.h"
#include "report/text/words.h"

#define SIDE_NAMES 4 /* a larger side of a partition is only counted */

#define SAY(v, ...) text_fit((v)->says + strlen((v)->says), sizeof(v)->says - strlen((v)->says), __VA_ARGS__)

/* ---- crashes and pauses ---- */

/* open: 1 + the number of an interval, or 0. */
static void finish(struct intervals *out, size_t *open, int64_t time) {
    if (*open) out->at[*open - 1].end = time;
    *open = 0;
}

static void say_disk(struct interval *v, uint8_t fate) {
    if (fate == QRT_DISK_WIPED) SAY(v, ", disk wiped");
    if (fate == QRT_DISK_DAMAGED) SAY(v, ", disk damaged");
    if (fate == QRT_DISK_GONE) SAY(v, ", host gone");
}

void faults_of_nodes(const qrt_event *landmarks, size_t count, struct intervals *out) {
    size_t *down = mem_zero(2 * QRT_CLIENT, sizeof *down), *paused = down + QRT_CLIENT;
    for (const qrt_event *e = landmarks; count--; e++) {
        if (e->node >= QRT_CLIENT) continue;
        if (e->kind == QRT_KIND_START || (e->kind == QRT_KIND_CRASH && out->own_disks))
            finish(out, &down[e->node], e->time);
        if (e->kind == QRT_KIND_RESUME || e->kind == QRT_KIND_CRASH) finish(out, &paused[e->node], e->time);
        if (e->kind == QRT_KIND_CRASH && !down[e->node]) {
            bool power = out->own_disks && (e->detail == QRT_DISK_UNSYNCED_LOST || e->detail == QRT_DISK_LOST);
            say_disk(intervals_add(out, e->time, power ? "power" : "crash", e->node), e->detail);
            down[e->node] = out->count;
        }
        if (e->kind == QRT_KIND_PAUSE && !paused[e->node]) {
            intervals_add(out, e->time, "pause", e->node);
            paused[e->node] = out->count;
        }
    }
    free(down);
}

/* ---- the log ---- */

static void say_delay(struct interval *v, const struct distribution *d) {
    SAY(v, " %s%s", d->kind == DIST_CONSTANT ? "" : "about ",
        cell_seconds((double)distribution_draw(d, MEDIAN_BITS) / 1e9).text);
}

static void say_skew(struct interval *v, const struct fault_record *r) {
    size_t at = 0;
    if (r->offset_ns)
        at = text_format(v->effect, sizeof v->effect, "its clock is %s %s",
                         cell_seconds((double)llabs(r->offset_ns) / 1e9).text, r->offset_ns < 0 ? "behind" : "ahead");
    if (r->drift_ppm < 0 || r->drift_ppm > 0)
        text_format(v->effect + at, sizeof v->effect - at, "%s drifts by %s ppm", at ? ", and" : "its clock",
                    cell_real(r->drift_ppm).text);
}

static void add_node_fault(const struct fault_record *r, struct intervals *out) {
    static const char *const calls[] = {NULL, "writes", "syncs", "writes and syncs"}; /* enum failing_calls */
    struct interval *v = intervals_add(out, r->since, fault_verb_name(r->verb), r->node);
    v->end = r->until;
    if (r->verb == FAULT_FILL && out->own_disks)
        text_format(v->effect, sizeof v->effect, "the disk refused %llu call(s)", (unsigned long long)r->messages);
    v->refused_nothing = r->verb == FAULT_FILL && out->own_disks && !r->messages;
    if (r->slows_disk) SAY(v, " disk");
    if (r->verb == FAULT_SLOW) say_delay(v, &r->delay);
    if (r->verb == FAULT_SKEW) say_skew(v, r);
    if (r->eio) SAY(v, ", EIO from %s", calls[r->eio]);
}

static struct words end_words(const struct intervals *list, uint16_t id) {
    struct words w = node_words(id);
    if (id && id < QRT_CLIENT) text_format(w.text, sizeof w.text, "%s", rpc_node_name(list->names, id).text);
    return w;
}

/* When a message that a trap has caught arrives, or its copy. */
static void say_arrival(struct interval *v, const struct fault_record *r) {
    if (*r->release) SAY(v, ", released on %s", r->release);
    if (r->delay.a) SAY(v, ", %s later", cell_seconds((double)r->delay.a / 1e9).text);
}

static void add_link_fault(const struct fault_record *r, struct intervals *out) {
    struct interval *v = intervals_add(out, r->since, fault_verb_name(r->verb), 0);
    struct words from = end_words(out, r->from), to = end_words(out, r->to);
    bool both = r->verb == FAULT_CUT ? !r->one_way : r->both;
    bool caught = r->single && *r->kind; /* any other kind is the trigger */
    v->end = r->single ? r->since : r->until;
    if (caught)
        SAY(v, " %s", r->kind);
    else if (r->verb == FAULT_DELAY || r->verb == FAULT_POSTPONE)
        say_delay(v, &r->delay);
    else if (r->verb == FAULT_BANDWIDTH)
        SAY(v, " %s B/s", cell_real((double)r->rate).text);
    else if (r->probability > 0)
        SAY(v, " %s", cell_share(r->probability).text);
    if (r->from && r->to)
        SAY(v, both ? " between %s and %s" : " from %s to %s", from.text, to.text);
    else if (r->from || r->to)
        SAY(v, " %s %s%s", both ? "at" : r->from ? "from" : "to", from.text, to.text);
    if (caught) say_arrival(v, r);
    v->of_client = r->from > QRT_CLIENT || r->to > QRT_CLIENT;
    if (r->from && r->from < QRT_CLIENT) v->nodes[v->node_count++] = r->from;
    if (r->to && r->to < QRT_CLIENT) v->nodes[v->node_count++] = r->to;
}

/* Names the sides, "n1 n2 | n3 n4 n5". The interval's nodes become those of the smallest side. */
static void say_sides(struct interval *v, const char *names, const uint8_t *group_of, const struct fault_record *r,
                      uint16_t bridge) {
    const char *before = " ";
    uint16_t least = INTERVAL_NODES + 1;
    for (uint16_t turn = 1; turn <= FAULT_GROUPS_MAX + 1; turn++) {
        uint16_t side[SIM_NODES_MAX], count = 0, group = turn > FAULT_GROUPS_MAX ? 0 : turn; /* 0: each is alone */
        for (uint16_t n = 1; n <= r->nodes; n++)
            if (group_of[n] == group && n != bridge) side[count++] = n;
        if (count > SIDE_NAMES) SAY(v, "%s%u nodes%s", before, count, group ? "" : " alone");
        for (uint16_t i = 0; i < count && count <= SIDE_NAMES; i++)
            SAY(v, "%s%s", !i ? before : group ? " " : " | ", rpc_node_name(names, side[i]).text);
        bool begun = count;
        for (uint16_t i = 0; i < r->clients.count; i++) {
            if (r->clients.groups[i] != group) continue;
            SAY(v, "%sc%d", begun ? " " : before, r->clients.ids[i] - QRT_CLIENT);
            begun = true;
        }
        if (begun) before = " | ";
        for (uint16_t i = 0; i < count && 2 * ((group ? count : 1) + (bridge != 0)) <= r->nodes; i++)
            v->apart[side[i] / 64] |= UINT64_C(1) << side[i] % 64;
        if (!count || count >= least) continue;
        v->node_count = least = count;
        memcpy(v->nodes, side, count * sizeof *side);
    }
    for (uint16_t n = 1; n <= r->nodes && r->nodes < INTERVAL_SIDES && !bridge; n++)
        v->sides[n] = group_of[n] ? group_of[n] : (uint8_t)(UINT8_MAX - n);
    if (bridge) SAY(v, ", bridge %s", rpc_node_name(names, bridge).text);
}

static void add_partition(const struct fault_record *r, const uint8_t *group_of, struct intervals *out) {
    struct interval *v = intervals_add(out, r->since, "partition", 0);
    if (r->shape == FAULT_RING)
        SAY(v, " in a ring");
    else
        say_sides(v, out->names, group_of, r, r->shape == FAULT_BRIDGE ? r->node : 0);
    if (r->one_way) SAY(v, ", one way");
    v->end = r->until;
}

static void say_effect(struct interval *v, const struct fault_record *r, const char *names) {
    size_t at = 0;
    if (*v->effect && *r->kind && text_lists("unsynced first-start", r->kind)) return; /* its crash point says more */
    if (*r->ending && !r->grace) at = text_format(v->effect, sizeof v->effect, "%s", r->ending);
    if (r->by)
        at = text_format(v->effect, sizeof v->effect, "on \"%s\" by %s%s", r->kind, rpc_node_name(names, r->by).text,
                         verb_of(r->verb)->did ? "; " : "");
    if (r->surplus)
        at += text_format(v->effect + at, sizeof v->effect - at, ", which first sent %u more", (unsigned)r->surplus);
    if (r->eio && r->verb == FAULT_CRASH)
        text_format(v->effect, sizeof v->effect, "it exited with code %d after an I/O error", r->exit_code);
    else if (r->eio)
        text_format(v->effect, sizeof v->effect, "%llu call(s) failed", (unsigned long long)r->messages);
    if (!r->single) say_messages_hit(r->verb, r->messages, v->effect + at, sizeof v->effect - at);
}

/* Says whose moment caused a crash or pause. The first `count` intervals are those, in order; *at moves along them. */
static void add_moment(const struct fault_record *r, size_t *at, size_t count, struct intervals *out) {
    while (*at < count && out->at[*at].start < r->since) ++*at;
    for (size_t i = *at; i < count && out->at[i].start == r->since; i++) {
        struct interval *v = &out->at[i];
        if (r->node && r->node != v->nodes[0]) continue;
        say_effect(v, r, out->names);
        bool of_message = !strncmp(r->kind, "send", 4) || !strncmp(r->kind, "receive", 7);
        if (r->verb == FAULT_CRASH && of_message && !strcmp(v->kind, "crash")) v->by = r->by;
    }
}

/* A graceful stop lasts until its node is down, which is one of the first `count` intervals. */
static void add_stop(const struct fault_record *r, size_t count, struct intervals *out) {
    struct interval *v = intervals_add(out, r->since, "stop", r->node);
    SAY(v, " with %s", r->signal);
    for (const struct interval *c = out->at; c < out->at + count && v->end == ONGOING; c++)
        if (c->nodes[0] == r->node && c->start >= v->start && strcmp(c->kind, "pause")) v->end = c->start;
    text_format(v->effect, sizeof v->effect, "%s", r->ending);
}

static void say_count(struct interval *v, uint32_t count, const char *what) {
    size_t at = strlen(v->effect);
    if (count)
        text_fit(v->effect + at, sizeof v->effect - at, at ? ", %u %s" : "%u message(s) %s", (unsigned)count, what);
}

static void add_scene(const struct fault_record *r, const uint8_t *group_of, struct intervals *out) {
    struct interval *v = intervals_add(out, r->since, "scene", r->node);
    const char *before = " with";
    for (uint16_t node = 1; node <= r->nodes; node++) {
        if (!group_of[node]) continue;
        SAY(v, "%s %s", before, rpc_node_name(out->names, node).text);
        before = "";
    }
    if (*before) SAY(v, " alone");
    v->end = r->until;
    say_count(v, r->scene.lost, "lost");
    say_count(v, r->scene.copied, "copied");
    say_count(v, r->scene.late, "late");
    say_count(v, r->scene.overtook, "out of order");
    say_count(v, r->scene.overdue, "before an overdue timer");
}

void faults_of_log(const struct fault_log *log, struct intervals *out) {
    size_t of_nodes = out->count, at = 0;
    for (size_t i = 0; i < log->records.count; i++) {
        const struct fault_record *r = &log->records.at[i];
        if (r->verb == FAULT_SCENE) add_scene(r, log->sides.at + r->sides, out);
        if (r->verb == FAULT_HOLD) intervals_add(out, r->since, "hold", 0)->end = r->until;
        if (!r->harms || (!r->single && !fault_verb_undo(r->verb))) continue;
        size_t before = out->count;
        if (r->grace)
            add_stop(r, of_nodes, out);
        else if (verb_of(r->verb)->stops)
            add_moment(r, &at, of_nodes, out);
        else if (r->verb == FAULT_PARTITION)
            add_partition(r, log->sides.at + r->sides, out);
        else if (verb_scope(r->verb) == SCOPE_HOST)
            add_node_fault(r, out);
        else
            add_link_fault(r, out);
        if (out->count > before) say_effect(&out->at[before], r, out->names);
    }
}

/* ---- crashes that a message has triggered ---- */

struct sends {
    bool any;
    unsigned in_step; /* the node's latest step, */
    int64_t step;     /* which was at this time */
};

/* sent NULL: the trace does not tell. whole: it tells from the start of the run. */
static void say_trigger(struct interval *v, const struct sends *sent, bool whole, const char *names) {
    size_t before = strlen(v->says);
    if (v->by != v->nodes[0])
        SAY(v, ", on a step of %s%s", rpc_node_name(names, v->by).text,
            sent && whole && !sent->any ? ", before it had sent anything itself" : "");
    else if (sent && sent->step == v->start && sent->in_step)
        SAY(v, ", after it finished its step and sent %u message%s", sent->in_step, sent->in_step > 1 ? "s" : "");
    else
        SAY(v, ", after it finished its step");
    v->remark = (uint8_t)(strlen(v->says) - before);
}

static void count_sends(struct sends *s, const qrt_event *e) {
    if (e->time != s->step || e->kind == QRT_KIND_RECEIVE || e->kind == QRT_KIND_TIMER) s->in_step = 0;
    s->step = e->time;
    s->in_step += e->kind == QRT_KIND_SEND;
    s->any |= e->kind == QRT_KIND_SEND;
}

/* The crashes are in the order of the trace, so one pass serves all. */
void faults_of_triggers(const struct trace *t, struct intervals *out) {
    struct sends *sent = NULL;
    uint64_t number = trace_first(t);
    for (size_t i = 0; i < out->count; i++) {
        struct interval *v = &out->at[i];
        bool found = false;
        if (!v->by) continue;
        if (!sent) sent = mem_zero(QRT_CLIENT, sizeof *sent);
        for (const qrt_event *e; !found && (e = trace_at(t, number)) && e->time <= v->start; number++) {
            found = e->kind == QRT_KIND_CRASH && e->node == v->nodes[0] && e->time == v->start;
            if (e->node < QRT_CLIENT) count_sends(&sent[e->node], e);
        }
        say_trigger(v, found ? &sent[v->nodes[0]] : NULL, !trace_first(t), out->names);
    }
    free(sent);
}

#undef SAY
