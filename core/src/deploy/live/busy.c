/* See busy.h. The node's thread wakes at least every AWAKE_NS. A longer gap was spent in the state machine, or the
 * computer stalled. */
#include "deploy/live/busy.h"

#include "runtime/live/log.h"

#define AWAKE_NS INT64_C(250000000)
#define AGAIN_NS INT64_C(60000000000)

void busy_look(struct live_node *n) {
    struct deploy *h = deploy_of(n->actor.live);
    int64_t now = live_now(n->actor.live), before = h->awake, busy = now - before - AWAKE_NS;
    h->awake = now;
    if (busy <= 0 || !before || !n->host.up || !n->host.instances->skipping || now < h->told_busy) return;
    int64_t timeout = runtime_election_timeout(&n->actor.live->config);
    if (busy <= timeout) return;
    h->told_busy = now + AGAIN_NS;
    log_line(
        n->actor.live->log, LOG_WARN, n->actor.id,
        "its machine, or the host, held this node up for %.1f s, and the others elect a new leader after %.2f s: raise "
        "election_timeout, or make the machine's methods faster",
        (double)busy / 1e9, (double)timeout / 1e9);
}
