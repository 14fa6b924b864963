/* The sessions that clients have requested at this node, and have not used yet.
 *
 * Each new session evicts the one used least recently. So the node protects those whose first writes are on their way:
 *  1. A resent request opens no second session. It is dropped while the first copy is in the log, and later gets the
 *     same answer. A protocol that does not tolerate loss may never answer, so there a copy is proposed after a second.
 *  2. When the node has opened half of all sessions, and all that were free, it refuses further requests until no
 *     session is new. Their clients retry. So fast clients cannot push out the session of a slow one.
 *  3. A session is new until its client's first write or read arrives. If none arrives, it is new for twice the time
 *     that clients have lately needed, and at least a second. With a fixed time, slower clients would evict each other
 *     without end.
 *
 * The table is volatile, and no safety depends on it. It is emptied when the node's term or role changes, because its
 * proposals may then be lost. Shards need no table: there a request for a session evicts nothing. */
#pragma once

#include "node/host.h"

enum new_session_verdict {
    NEW_SESSION_PROPOSE,  /* the caller must propose it, or call new_sessions_answered */
    NEW_SESSION_WAITS,    /* a copy; the first one will be answered */
    NEW_SESSION_OPEN,     /* a copy; *session is its answer */
    NEW_SESSION_POSTPONE, /* rule 2 */
};

enum new_session_verdict new_sessions_ask(const struct host *h, struct instance *in, struct asker who,
                                          uint64_t *session);
/* Call these for every entry that opens a session, every answer to a client, and every write and read. */
void new_sessions_opened(struct new_sessions *t, int64_t now);
void new_sessions_answered(struct new_sessions *t, struct asker who, const struct answer *a);
void new_sessions_used(struct new_sessions *t, uint16_t client, uint64_t session, int64_t now);
void new_sessions_read(struct new_sessions *t, struct asker who);

/* NULL is allowed in these three. */
struct new_sessions *new_sessions_clone(const struct new_sessions *t);
uint64_t new_sessions_fold(uint64_t hash, const struct new_sessions *t);
void new_sessions_free(struct new_sessions **t);
