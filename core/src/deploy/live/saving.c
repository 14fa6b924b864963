/* See saving.h. */
#include "deploy/live/saving.h"

#include <poll.h>

#include "deploy/live/verify.h"
#include "runtime/live/log.h"

enum { POLL_MS = 5, COMMIT_POLLS = 100 };

static void request(struct actor *a, struct order *o) {
    struct live_node *n = &a->live->nodes[a->id];
    struct error e = {0};
    if (n->life.paused) {
        error_set(&e, QRT_EDOWN, "it is paused");
    } else if (n->unsaved.unreported) {
        e = n->unsaved.why;
        n->unsaved.unreported = false;
    } else {
        host_change(&n->host, &(struct wish){.what = CHANGE_CHECKPOINT}, &e);
    }
    o->status = e.status;
    buffer_printf(&o->data, "%s", e.text);
}

qrt_status saving_request(struct live *l, struct error *e) {
    return deploy_order(l, &(struct order){.kind = ORDER_CALL, .call = request}, e);
}

/* Waits a moment. False: the node does not run, or its machine is halted at a command. */
static bool runs_on(struct live *l, struct node_view *v) {
    poll(NULL, 0, POLL_MS);
    inbox_serve(l);
    live_class.view(l, deploy_of(l)->self, v);
    return v->up && !v->paused && !atomic_load(&deploy_of(l)->skips.own[SKIPS_HALTED]);
}

static void ask_writing(struct actor *a, struct order *o) {
    struct live_node *n = &a->live->nodes[a->id];
    bool writes = n->host.up && n->host.instances->checkpoint_pending && !n->host.instances->lacks_room;
    o->status = writes ? QRT_EBUSY : QRT_OK;
    node_publish(n);
}

/* Unlike status.saving, also one that was not requested. */
static bool is_writing_snapshot(struct live *l) {
    return deploy_order(l, &(struct order){.kind = ORDER_CALL, .call = ask_writing}, &(struct error){0}) == QRT_EBUSY;
}

void saving_at_stop(struct live *l) {
    struct node_view v;
    struct error e = {0};
    if (!l->config.machine->inventory || !deploy_of(l)->verify || !runs_on(l, &v)) return;
    uint64_t last = v.status.last; /* a follower may not know yet that it is committed */
    for (int i = 0; i < COMMIT_POLLS && v.status.applied < last; i++)
        if (!runs_on(l, &v)) return;
    while (is_writing_snapshot(l)) /* if it is the first one, new code can no longer replay the whole log */
        if (!runs_on(l, &v)) return;
    if (verify_is_idle(l)) return;
    const char *objection = verify_objection(l);
    if (!objection && saving_request(l, &e)) objection = e.text;
    if (objection) log_line(l->log, LOG_INFO, deploy_of(l)->self, "stops without a snapshot: %s", objection);
    while (runs_on(l, &v) && v.status.saving) continue; /* a second signal ends the process: see signals.c */
    verify_refresh(l);
}
