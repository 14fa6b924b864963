/* A live node whose machine cannot write a snapshot goes on with its log, which then has all the data. The protocol
 * learns of the failure only after a pause, because it asks for the snapshot again at once. */
#include <string.h>

#include "runtime/live/live.h"
#include "runtime/live/log.h"

#define RETRY_NS INT64_C(10000000000)

void unsaved_show(const struct live_node *n, struct node_view *v) {
    v->conditions.held = v->conditions.used = 0;
    if (!n->unsaved.why.status) return;
    const char *why = n->unsaved.why.text;
    scoped_char *first_line = mem_format("%.*s", (int)strcspn(why, "\n"), why);
    condition_set(&v->conditions, NODE_UNSAVED, first_line);
}

int64_t unsaved_look(struct live_node *n) {
    struct unsaved *u = &n->unsaved;
    if (!u->untold || !n->host.up || n->life.paused) return NEVER;
    int64_t now = live_now(n->actor.live);
    if (!u->retries) u->retries = now + RETRY_NS;
    if (!u->logged)
        log_line(n->actor.live->log, LOG_WARN, n->actor.id, "takes no snapshot, and keeps its log: %s", u->why.text);
    u->logged = true;
    if (!u->requested && now < u->retries) return u->retries;
    u->unreported = u->requested;
    u->untold = u->requested = false;
    node_input(n, n->actor.time);
    host_change(&n->host, &(struct wish){.what = CHANGE_NO_CHECKPOINT}, &(struct error){0});
    node_input_end(n);
    node_publish(n);
    return 0;
}
