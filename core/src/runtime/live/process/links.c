/* A cluster of processes is ready when its links are connected. A message to a peer whose handshake is still in
 * progress has no queue (ZMQ_IMMEDIATE) and is dropped. That is right if the peer is gone, but at the start it would
 * lose the first proposal. So a node's first incarnation waits for its links before it starts its protocol, and the
 * owner waits for the clients' links. A restarted node does not wait, because a peer that is down would block it. */
#include <stdio.h>
#include <time.h>

#include "runtime/live/hosting.h"
#include "runtime/live/log.h"
#include "runtime/live/process/share.h"

#define LINK_LOOK_NS 500000

/* A socket is writable only once its handshake is complete. */
static bool is_connected(const struct actor *a, uint16_t peer) {
    const struct hosting *hosting = a->live->hosting;
    if (!a->sockets.out[peer] || (peer && hosting->down && hosting->down(a->live, peer))) return true;
    return has_room(a->sockets.out[peer]);
}

uint16_t links_wait(struct actor *a, int64_t patience) {
    int64_t until = live_now(a->live) + patience;
    uint16_t missing = 0;
    for (uint16_t i = 0; i <= live_node_count(a->live); i++) {
        char who[16] = "the clients";
        if (i) snprintf(who, sizeof who, "n%u", i);
        while (!is_connected(a, i) && live_now(a->live) < until) nanosleep(&(struct timespec){0, LINK_LOOK_NS}, NULL);
        if (is_connected(a, i)) continue;
        log_line(a->live->log, LOG_WARN, a->id,
                 "there is no connection to %s after %.3g s: messages sent there are lost", who,
                 (double)patience / 1e9);
        missing++;
    }
    return missing;
}
