/* Writes the log of the fault engine: see log.h. */
#include <string.h>

#include "base/text.h"
#include "base/unicode.h"
#include "fault/engine.h"

size_t fault_log_add(struct faults *f, const struct directive *d) {
    struct fault_log *log = &f->log;
    if (log->records.count == FAULT_LOG_MAX) return FAULT_LOG_MAX;
    array_reserve(&log->records, log->records.count + 1);
    struct fault_record *r = &log->records.at[log->records.count];
    *r = (struct fault_record){.since = f->now,
                               .until = INT64_MAX,
                               .sides = log->sides.count,
                               .delay = d->delay,
                               .probability = d->probability,
                               .rate = d->rate,
                               .offset_ns = d->offset_ns,
                               .drift_ppm = d->drift_ppm,
                               .eio = d->eio,
                               .outcome = d->outcome,
                               .clients = d->clients,
                               .nodes = f->nodes,
                               .node = d->node,
                               .from = d->from,
                               .to = d->to,
                               .verb = d->verb,
                               .shape = d->shape,
                               .one_way = d->one_way,
                               .both = d->both,
                               .slows_disk = d->slows_disk,
                               .single = d->message != 0,
                               .harms = directive_harms(d)};
    for (uint16_t i = 0; (d->verb == FAULT_PARTITION || d->verb == FAULT_SCENE) && i <= f->nodes; i++)
        array_push(&log->sides, d->group_of[i]);
    return log->records.count++;
}

/* Whoever gives `nth` may expect the crash right after that message. */
static void note_surplus(struct fault_record *r, const struct moment *m, const struct directive *d) {
    if (!m->surplus || m->number || !d->nth_given || d->verb != FAULT_CRASH || d->node != m->by) return;
    if (aim_moment(r->kind).bit == QRT_KIND_SEND) r->surplus = m->surplus;
}

size_t fault_log_firing(struct faults *f, const struct moment *m, const struct directive *d, uint16_t node) {
    size_t record = fault_log_add(f, d);
    if (record == FAULT_LOG_MAX) return record;
    f->log.records.at[record].node = node;
    if (!d->moment_count || !d->given) return record;
    f->log.records.at[record].by = m->by;
    memcpy(f->log.records.at[record].kind, d->on[m->number % d->moment_count], FAULT_MOMENT_MAX);
    note_surplus(&f->log.records.at[record], m, d);
    return record;
}

void fault_log_count_firing(struct faults *f, const struct directive *d) {
    if (d->outcome) f->log.outcomes.at[d->outcome - 1].firings++;
}

void fault_log_reaches(struct faults *f) {
    bool certain = false;
    for (size_t i = 0; i < f->links.count; i++) certain |= f->links.at[i].probability >= 1;
    array_reach(&f->reaches, f->nodes + 1u);
    for (uint16_t from = 1; from <= f->nodes; from++) {
        struct fault_reach now = {f->now, .node = from};
        memcpy(now.misses, f->of[from].cuts, sizeof now.misses);
        for (uint16_t i = 0; certain && i < f->nodes; i++)
            now.misses[i / 64] |= (uint64_t)(faults_link(f, from, i + 1, f->now).loss >= 1) << i % 64;
        if (!memcmp(now.misses, f->reaches.at[from].misses, sizeof now.misses)) continue;
        array_push(&f->log.reaches, f->reaches.at[from] = now);
    }
}

void fault_log_message(struct faults *f, size_t record) {
    if (record == FAULT_LOG_MAX) return;
    f->log.records.at[record].messages++;
    if (f->shared) f->shared[record]++;
}

void faults_log_stop(struct faults *f, const struct directive *d, uint16_t node, const char *signal) {
    size_t record = fault_log_add(f, d);
    if (record == FAULT_LOG_MAX) return;
    f->log.records.at[record].node = node;
    f->log.records.at[record].grace = d->grace;
    text_format(f->log.records.at[record].signal, sizeof f->log.records.at->signal, "%s", signal);
}

void faults_log_stopped(struct faults *f, uint16_t node, const char *ending) {
    for (size_t i = f->log.records.count; i-- > 0;) {
        struct fault_record *r = &f->log.records.at[i];
        if (!r->grace || r->node != node) continue;
        text_format(r->ending, sizeof r->ending, "%s", ending);
        return;
    }
}

void faults_log_exit(struct faults *f, uint16_t node, int code, int64_t now) {
    f->now = now;
    size_t record = fault_log_add(f, &(struct directive){.verb = FAULT_CRASH, .node = node, .eio = FAILING_SYNCS});
    if (record != FAULT_LOG_MAX) f->log.records.at[record].exit_code = code;
}

void faults_log_point(struct faults *f, uint16_t node, const char *point, int64_t now) {
    f->now = now;
    size_t record = fault_log_add(f, &(struct directive){.verb = FAULT_CRASH, .node = node});
    if (record != FAULT_LOG_MAX)
        text_fit(f->log.records.at[record].ending, sizeof f->log.records.at->ending, "%s", point);
}

void faults_log_scene(struct faults *f, uint16_t focus, uint64_t group, int64_t now) {
    struct directive d = {.verb = FAULT_SCENE, .node = focus};
    if (f->scene_record) f->log.records.at[f->scene_record - 1].until = now;
    for (uint16_t node = 1; node <= SCENE_NODES_MAX; node++) d.group_of[node] = node != focus && group >> node & 1;
    f->now = now;
    size_t record = focus ? fault_log_add(f, &d) : FAULT_LOG_MAX;
    f->scene_record = record == FAULT_LOG_MAX ? 0 : record + 1;
}

void faults_log_hold(struct faults *f, bool begins, int64_t now) {
    size_t last = f->log.records.count;
    while (last && f->log.records.at[last - 1].verb != FAULT_HOLD) last--;
    bool lasts = last && f->log.records.at[last - 1].until == INT64_MAX;
    if (lasts && !begins) f->log.records.at[last - 1].until = now;
    if (lasts || !begins) return;
    size_t record = fault_log_add(f, &(struct directive){.verb = FAULT_HOLD});
    if (record != FAULT_LOG_MAX) f->log.records.at[record].since = now;
}

void faults_log_tally(struct faults *f, struct scene_tally more) {
    if (!f->scene_record) return;
    struct scene_tally *t = &f->log.records.at[f->scene_record - 1].scene;
    t->lost += more.lost;
    t->copied += more.copied;
    t->late += more.late;
    t->overtook += more.overtook;
    t->overdue += more.overdue;
}

void faults_note(struct faults *f, const struct directive *d, enum fault_miss miss) {
    outcomes_note(&f->log.outcomes, d, miss);
}

void faults_share_counts(struct faults *f, _Atomic uint64_t *counters) {
    f->shared = counters;
}

const struct fault_log *faults_log(const struct faults *f) {
    return &f->log;
}
