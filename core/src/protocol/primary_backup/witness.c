/* Primary-backup: a witness whose disk was wiped or damaged.
 *
 * It has forgotten the epochs that it promised and the views that it accepted. It is silent, and asks every node with
 * data for its epoch and its view. When all have answered, it stores the highest of each, and takes part again. It
 * promises that epoch to no other node.
 *
 * Why that is safe. Only nodes with data ask for epochs and views, and each stores its request before it sends it. So
 * the answers cover all that the witness has ever granted. The highest view may never have been granted. Its author
 * reports it to every candidate too, so the witness tells a candidate nothing that it could not hear otherwise.
 *
 * A quorum of answers would not be enough: the witness may have promised an epoch that only its candidate knows. */
#include "protocol/primary_backup/primary.h"

static bool all_have_answered(const struct primary *p) {
    return set_count(&p->informants) == primary_holders(p);
}

void witness_ask(struct primary *p) {
    struct message m = {.kind = WIRE_WITNESS_REQUEST, .as.witness_request.nonce = p->nonce};
    for (uint16_t i = 0; i < primary_holders(p); i++)
        if (!set_has(&p->informants, i)) outbox_send(p->out, p->members.ids[i], &m, 0, p->epoch, 0);
    outbox_timer(p->out, PRIMARY_TIMER_RECOVER, p->options.heartbeat_interval);
}

void witness_recover(struct primary *p, int64_t wall) {
    /* Two incarnations must not share a nonce, even if their seeds do. */
    p->nonce = hash_fold(hash_fold(random_u64(&p->random), (uint64_t)p->now), (uint64_t)wall) | 1;
    witness_ask(p);
}

void witness_on_request(struct primary *p, const struct message *m) {
    struct message a = {.kind = WIRE_WITNESS_REPLY,
                        .as.witness_reply = {.nonce = m->as.witness_request.nonce,
                                             .epoch = p->epoch,
                                             .view_epoch = p->view.epoch,
                                             .view_version = p->view.version,
                                             .in_sync_low = p->view.in_sync.words[0],
                                             .in_sync_high = p->view.in_sync.words[1]}};
    outbox_send(p->out, m->from, &a, 0, p->epoch, 0);
}

void witness_on_reply(struct primary *p, const struct message *m, int slot) {
    const struct wire_witness_reply *a = &m->as.witness_reply;
    struct primary_view told = {a->view_epoch, a->view_version, {{a->in_sync_low, a->in_sync_high}}};
    bool sound = slot < primary_holders(p) && a->epoch <= PRIMARY_NUMBER_MAX && told.epoch <= a->epoch &&
                 told.version <= PRIMARY_NUMBER_MAX && primary_is_sound_set(p, a->in_sync_low, a->in_sync_high);
    if (outbox_rejects(p->out, m, QRT_DROP_CORRUPT, !sound)) return;
    if (!p->nonce || a->nonce != p->nonce || set_has(&p->informants, slot)) return;
    set_add(&p->informants, slot);
    if (a->epoch > p->epoch) p->epoch = a->epoch;
    if (view_after(&told, &p->view)) p->view = told;
    if (!all_have_answered(p)) return;
    outbox_timer(p->out, PRIMARY_TIMER_RECOVER, INT64_MAX);
    outbox_note(p->out, QRT_KIND_TERM, 0, 0, p->epoch, 0, 0, 0);
    p->vote = p->node;
    p->unsaved = true;
}

/* The witness waits for its record. So after a crash, a promise to itself shows that this note may be missing. */
void witness_on_stored(struct primary *p) {
    p->silent = false;
    p->nonce = 0;
    outbox_note(p->out, QRT_KIND_CAUGHT_UP, 0, 0, p->epoch, 0, 0, 0);
    primary_set_role(p, QRT_ROLE_FOLLOWER);
}
