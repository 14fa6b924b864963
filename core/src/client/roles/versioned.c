#include "client/roles/versioned.h"

#include "protocol/message.h"

#define SAME_KEY_SHARE 0.75

uint8_t contexts_request(const struct tree *contexts, struct random *r, struct workload_draw *draw,
                         struct buffer *request) {
    struct command *c = &draw->command, last = contexts_command(bytes_of(request->data, request->size));
    struct version_request next = {c->operation, c->key, c->value, {0}};
    struct buffer written = {0};
    if (c->operation != COMMAND_GET && last.operation == COMMAND_GET && random_chance(r, SAME_KEY_SHARE))
        next.key = last.key;
    tree_get(contexts, next.key, &next.context);
    version_request_write(&next, &written);
    buffer_free(request);
    *request = written;
    *c = contexts_command(bytes_of(request->data, request->size));
    return c->operation == COMMAND_GET ? CLIENT_READ : CLIENT_RAW;
}

void contexts_see(struct tree *contexts, const struct buffer *request, qrt_status status, struct bytes answer) {
    struct reader r = reader_of(answer);
    struct bytes context = read_bytes(&r), key = contexts_command(bytes_of(request->data, request->size)).key;
    if (status == QRT_OK && context.size)
        tree_put(contexts, key, context);
    else
        tree_delete(contexts, key);
}

struct command contexts_command(struct bytes request) {
    struct version_request r;
    if (!version_request_read(request, &r)) return (struct command){0};
    return (struct command){
        .operation = r.operation, .key = r.key, .value = r.operation == VERSION_PUT ? r.value : (struct bytes){0}};
}

struct bytes contexts_latest(struct bytes answer, qrt_status *status) {
    struct reader r = reader_of(answer);
    read_bytes(&r);
    if (!reader_left(&r)) *status = QRT_ENOTFOUND;
    return read_bytes(&r);
}
