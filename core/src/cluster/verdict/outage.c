/* See outage.h. */
#include "cluster/verdict/outage.h"

#include "cluster/guest/rpc.h"
#include "cluster/reports/proposal_times.h"

#define OUTAGE_LEAST 3 /* operations */

/* When its caller gave up on an operation that found no service; INT64_MAX: it has an answer, or may still get one. A
 * proposal stays open after its caller's timeout. */
static int64_t given_up_at(const struct cluster *c, const struct history_operation *op) {
    if (op->outcome == HISTORY_PENDING) {
        int64_t due = time_add(op->invoke_ns, c->config.options.timeout);
        return op->function == HISTORY_PROPOSE && due <= cluster_now(c) ? due : INT64_MAX;
    }
    enum ending ending = ending_of(op);
    bool turned_down = op->outcome == HISTORY_FAILED && (op->status == QRT_ENOLEADER || op->status == QRT_EFULL);
    if (ending != ENDING_UNKNOWN && ending != ENDING_TIMED_OUT && ending != ENDING_FAILED && !turned_down)
        return INT64_MAX;
    return history_ended(op) == INT64_MAX ? op->invoke_ns : history_ended(op);
}

/* -1: nothing was answered. */
static int64_t last_answer(const struct history *h) {
    int64_t last = -1;
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        if ((op->outcome == HISTORY_OK || ending_of(op) == ENDING_ABORTED) && op->return_ns > last)
            last = op->return_ns;
    }
    return last;
}

/* Operations that fail side by side may have met one short fault. So one must have begun after another had failed. A
 * user's protocol need not answer at all, and a named workload demands progress by itself. */
bool outage_note(struct cluster *c, char *text, size_t size) {
    if (cluster_workload(c) || proposal_times_full(c)) return false;
    struct buffer room = {0};
    struct history h = history_with_proposals(c, cluster_history(c), &room);
    int64_t answered = last_answer(&h), first = INT64_MAX, last = 0, first_end = INT64_MAX, last_end = 0;
    int64_t due = INT64_MAX; /* before `first` if a client has waited for a session */
    size_t count = 0;
    for (size_t i = 0; i < h.count; i++) {
        int64_t begun = h.operations[i].invoke_ns, end = given_up_at(c, &h.operations[i]);
        if (begun < answered || end == INT64_MAX || end <= answered) continue;
        count++;
        if (begun < first) first = begun;
        if (begun - h.operations[i].late_ns < due) due = begun - h.operations[i].late_ns;
        if (begun > last) last = begun;
        if (end < first_end) first_end = end;
        if (end > last_end) last_end = end;
    }
    buffer_free(&room);
    if (count < OUTAGE_LEAST || last < first_end || last == first) return false;
    if (c->config.protocol->user && answered < 0) return false;
    if (due < answered) due = answered;
    text_format(text, size, "the cluster %s: the last %zu operations failed or timed out, from %.4g s to %.4g s",
                answered < 0 ? "served nothing" : "stopped serving", count, (double)due / 1e9, (double)last_end / 1e9);
    return true;
}
