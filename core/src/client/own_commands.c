#include "client/own_commands.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"

const char *own_command_text(const struct workload *w, size_t i) {
    const char *text = w->texts;
    while (i--) text += strlen(text) + 1;
    return text;
}

static void put_value(const struct workload *w, uint16_t client, uint64_t number, struct buffer *out) {
    size_t begin = out->size;
    buffer_printf(out, "c%u-%" PRIu64, client, number);
    while (out->size - begin < w->value_size) buffer_append(out, ".", 1);
}

void own_command_draw(const struct workload *w, bool query, struct random *r, uint16_t client, uint64_t *written,
                      struct buffer *out) {
    size_t chosen = query ? w->commands + random_below(r, w->queries) : random_below(r, w->commands);
    for (const char *at = own_command_text(w, chosen); *at;) {
        if (text_skip(&at, "{key}"))
            buffer_printf(out, "k%" PRIu64, workload_key(w, r));
        else if (text_skip(&at, "{value}"))
            put_value(w, client, ++*written, out);
        else if (text_skip(&at, "{number}"))
            buffer_printf(out, "%" PRId64, random_between(r, 1, 9));
        else if (text_skip(&at, "{client}"))
            buffer_printf(out, "c%u", client);
        else
            buffer_append(out, at++, 1);
    }
}

void own_command_probe(const struct workload *w, uint64_t number, struct buffer *out) {
    struct random r = random_stream(number, 0, RANDOM_CONFIG);
    uint64_t written = number * WORKLOAD_TEXTS_MAX; /* more than a command has placeholders */
    own_command_draw(w, false, &r, 0, &written, out);
}
