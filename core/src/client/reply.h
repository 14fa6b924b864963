/* Validates the answers that clients receive, because a node may be faulty or Byzantine. */
#pragma once

#include "base/status.h"
#include "protocol/message.h"

/* Whether the node did not execute the request. If the reply has an index, its status is the machine's instead. */
bool reply_refuses(const struct wire_client_reply *r);
/* Whether a built-in machine could give this answer to such a command (enum command_operation). */
bool reply_fits(uint8_t function, qrt_status status, struct bytes data);
/* An answer as histories record it: nil, and not "", if it has no value. function: enum command_operation. */
struct bytes reply_told(uint8_t function, qrt_status status, struct bytes data);

struct answered { /* the last answer that was counted: its request, its index and its sender */
    uint64_t number, index;
    uint16_t from;
};

/* Whether the reply counts as a further answer; if so, it becomes the last. Some protocols answer a write from every
 * node, which counts once. */
bool reply_is_new(struct answered *last, const struct message *m);
