/* The role of a client that draws commands and queries for a state machine of the user's own. The history has a command
 * as a write and a query as a read, each with its text as the value. */
#include "client/own_commands.h"
#include "client/roles/role.h"
#include "protocol/message.h"

static uint8_t next(struct role_state *s, struct workload_draw *draw, struct buffer *request) {
    const struct workload *w = &s->job.workload;
    uint8_t operation = workload_operation(w, &s->draws);
    buffer_clear(request);
    own_command_draw(w, operation == COMMAND_READ, &s->draws, s->client, &s->written, request);
    draw->command = (struct command){.operation = operation, .value = bytes_of(request->data, request->size)};
    return operation == COMMAND_READ ? workload_reading(w, &s->draws) : CLIENT_WRITE;
}

const struct role role_own_load = {.begin = role_load_begin, .next = next};
