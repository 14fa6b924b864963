/* A client of a versioned store (protocol/version_request.h). One with a workload remembers the context of each key, and hands it
 * back with its next request. */
#pragma once

#include "client/workload.h"
#include "protocol/version_request.h"

/* Replaces the last request by that of a drawn get, put or delete; returns its enum client_operation. A write after a read mostly goes
 * to the key of that read instead of the drawn one, as in applications. */
uint8_t contexts_request(const struct tree *contexts, struct random *r, struct workload_draw *draw,
                         struct buffer *request);
/* What the answer to a request teaches. No answer: the context may be what kept it back, so it goes. */
void contexts_see(struct tree *contexts, const struct buffer *request, qrt_status status, struct bytes answer);
/* A request as histories have it; operation 0: the request is malformed. */
struct command contexts_command(struct bytes request);
/* The first value of an answer, which is the latest: histories have no siblings. QRT_ENOTFOUND: there is no value. */
struct bytes contexts_latest(struct bytes answer, qrt_status *status);
