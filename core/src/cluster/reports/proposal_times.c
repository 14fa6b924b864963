/* See proposal_times.h. */
#include "cluster/reports/proposal_times.h"

struct timed {
    int64_t made, answered;
    qrt_status status; /* QRT_MORE: it has not ended */
    uint64_t term, index;
    bool lost; /* another value was chosen */
};

static struct timed timed_of(const struct cluster *c, const struct proposal *p, const struct ticket *t,
                             struct bytes answer) {
    bool transacts = face_of(c->config.protocol)->transacts || protocol_class_transacts(c->config.protocol);
    bool aborted = transacts && bytes_equal(answer, bytes_text("abort"));
    bool lost = face_of(c->config.protocol)->instances && t->done && !t->status && p->data &&
                !bytes_equal(answer, blob_bytes(p->data));
    return (struct timed){p->made,
                          t->answered > p->made ? t->answered : p->made,
                          !t->done  ? QRT_MORE
                          : aborted ? QRT_ECONFLICT
                                    : t->status,
                          t->term,
                          t->index,
                          lost};
}

bool proposal_times_full(const struct cluster *c) {
    return c->config.options.runtime == RUNTIME_LIVE && c->timed.size >= TIMED_LIVE_MAX * sizeof(struct timed);
}

void proposal_times_add(struct cluster *c, const struct proposal *p, const struct ticket *t, struct bytes answer) {
    if (p->operation || proposal_times_full(c)) return;
    struct timed one = timed_of(c, p, t, answer);
    buffer_append(&c->timed, &one, sizeof one);
}

static void append_timed(struct buffer *operations, struct timed t) {
    bool open = t.status == QRT_MORE || t.status == QRT_EUNKNOWN;
    struct history_operation op = {
        .function = HISTORY_PROPOSE,
        .outcome = t.status == QRT_MORE ? HISTORY_PENDING
                   : open               ? HISTORY_UNKNOWN
                   : t.status           ? HISTORY_FAILED
                                        : HISTORY_OK,
        .status = t.status,
        .invoke_ns = t.made,
        .return_ns = open ? INT64_MAX : t.answered,
        .return_order = open ? UINT64_MAX : 0,
        .waited_ns = t.answered - t.made,
        .log_index = t.index,
        .log_term = t.term & HISTORY_TERM_MASK,
        .result = t.lost ? bytes_text("another value") : (struct bytes){0},
    };
    buffer_append(operations, &op, sizeof op);
}

struct history history_with_proposals(struct cluster *c, const struct history *clients, struct buffer *room) {
    struct history h = *clients;
    const struct timed *told = (const void *)c->timed.data;
    for (size_t i = 0; i < c->timed.size / sizeof *told; i++) append_timed(room, told[i]);
    for (uint64_t i = 1; i <= c->proposals.last && !proposal_times_full(c); i = ledger_next(&c->proposals, i)) {
        const struct proposal *p = ledger_at(&c->proposals, i);
        struct ticket t = {0};
        struct bytes answer = {0};
        if (!p || p->told || p->operation) continue;
        if (p->inner) c->class->ticket(c->runtime, p->inner, &t, &answer);
        append_timed(room, timed_of(c, p, &t, answer));
    }
    if (!room->size) return h;
    buffer_append(room, h.operations, h.count * sizeof *h.operations);
    h.operations = (void *)room->data;
    h.count = room->size / sizeof *h.operations;
    return h;
}
