/* What answers to clients may be, as a node may be wrong or lie. */
#pragma once

#include "base/status.h"
#include "protocol/message.h"

/* The node did not execute the request. With an index such a status is the machine's. */
bool reply_refuses(const struct wire_client_reply *r);
/* What the built-in machines answer to a workload's commands (enum command_operation). */
bool reply_fits(uint8_t function, qrt_status status, struct bytes data);
/* An answer as histories have it: nil, as opposed to "", where it tells no value. function: enum command_operation. */
struct bytes reply_told(uint8_t function, qrt_status status, struct bytes data);

struct answered { /* the last answer that was counted: to which request, at which index, by whom */
    uint64_t number, index;
    uint16_t from;
};

/* Whether it counts as one more answer, which becomes the last. Some protocols answer a write from every node: that is one. */
bool reply_is_new(struct answered *last, const struct message *m);
