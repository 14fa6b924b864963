/* The role of a client that draws single operations from a workload. */
#include <string.h>

#include "client/preference.h"
#include "client/roles/role.h"
#include "protocol/message.h"

void role_load_begin(struct role_state *s) {
    const struct workload *w = &s->job.workload;
    s->timeout_ns = w->timeout_ns;
    s->retry_ns = w->retry_ns;
    s->think_ns = w->think_ns;
    s->adapts = w->adapts && !w->waiters && !w->ttl_ns; /* their requests wait at the nodes on purpose */
    s->resends = w->retry;
    s->sessionless = !strcmp(w->machine, "values");
    s->backoff_ns = w->backoff_ns;
}

static void draw_preferred(struct role_state *s, struct workload_draw *draw) {
    const struct workload *all = &s->job.workload;
    struct workload preferred = *all;
    preferred.mix_count = 0;
    for (const struct weighted *one = all->mix; one < all->mix + all->mix_count; one++)
        if (one->weight > 0 && command_is_read(one->operation) == (s->preference == PREFER_READS))
            preferred.mix[preferred.mix_count++] = *one;
    workload_draw(preferred.mix_count ? &preferred : all, &s->draws, s->client, &s->written, &s->seen, draw);
}

static uint8_t next(struct role_state *s, struct workload_draw *draw, struct buffer *request) {
    const struct workload *w = &s->job.workload;
    const struct command *command = &draw->command;
    buffer_clear(request);
    if (s->preference)
        draw_preferred(s, draw);
    else
        workload_draw(w, &s->draws, s->client, &s->written, &s->seen, draw);
    if (command->operation == COMMAND_PROPOSE) { /* no machine reads the value, so it is sent as it is */
        buffer_append(request, command->value.data, command->value.size);
        return CLIENT_RAW;
    }
    command_encode(command, request);
    return command_is_read(command->operation) ? workload_reading(w, &s->draws) : CLIENT_WRITE;
}

static void ended(struct role_state *s, const struct role_result *r) {
    if (r->outcome == HISTORY_OK) workload_see(&s->seen, r->request, r->status, r->data);
}

const struct role role_load = {.begin = role_load_begin, .next = next, .ended = ended, .checks_answers = true};
