/* See request.h. */
#include "runtime/sim/request.h"

#include "base/unicode.h"
#include "node/operations.h"
#include "runtime/sim/client.h"

/* The clients of the user and of the load may be busy, so these requests have their own. */
static uint16_t idle_requester(struct sim *s) {
    for (size_t i = 0; i < s->clients.count; i++)
        if (s->clients.at[i].triggered && s->clients.at[i].idle && !s->clients.at[i].ticket)
            return s->clients.at[i].out.node;
    uint16_t id = sim_client_add(s, NULL);
    if (id) s->clients.at[id - QRT_CLIENT - 1].triggered = true;
    return id;
}

struct directive sim_request(struct sim *s, const struct directive *d) {
    const struct protocol *p = s->config.protocol;
    struct directive request = *d;
    struct command command = {0};
    char number[16] = "";
    bool writes = protocol_operations(p) && operations_parse(p, d->value, &command, &(struct error){0});
    bool reads = protocol_operations(p) && !writes && command.operation == COMMAND_READ;
    if (d->firing && !reads) text_format(number, sizeof number, "-%u", (unsigned)d->firing + 1);
    text_fit(request.value, sizeof request.value - strlen(number), "%s%s", writes ? "write " : "", d->value);
    memcpy(request.value + strlen(request.value), number, strlen(number) + 1);
    if (protocol_operations(p) && !d->from) request.from = idle_requester(s);
    return request;
}
