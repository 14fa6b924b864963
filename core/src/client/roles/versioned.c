/* The roles of clients of a versioned store (protocol/version_request.h). A client with a workload keeps the context
 * of each key in `seen`, and sends it with its next request for that key.
 *
 * The history has the latest value of each read. */
#include "client/roles/role.h"
#include "protocol/message.h"
#include "protocol/version_request.h"

#define SAME_KEY_SHARE 0.75

/* Operation 0: the request is malformed. */
static struct command command_of(struct bytes request) {
    struct version_request r;
    if (!version_request_read(request, &r)) return (struct command){0};
    return (struct command){
        .operation = r.operation, .key = r.key, .value = r.operation == VERSION_PUT ? r.value : (struct bytes){0}};
}

/* Histories have no siblings, so they record the first value of an answer, which is the latest. */
static struct bytes result_of(struct bytes answer, qrt_status *status) {
    struct reader r = reader_of(answer);
    read_bytes(&r);
    if (!reader_left(&r)) *status = QRT_ENOTFOUND;
    return read_bytes(&r);
}

static void begin(struct role_state *s) {
    role_load_begin(s);
    s->sessionless = true;
}

/* As in applications, a write after a read mostly goes to the key of that read, instead of the drawn key. */
static uint8_t next(struct role_state *s, struct workload_draw *draw, struct buffer *request) {
    workload_draw(&s->job.workload, &s->draws, s->client, &s->written, &s->seen, draw);
    struct command *c = &draw->command, last = command_of(bytes_of(request->data, request->size));
    struct version_request r = {c->operation, c->key, c->value, {0}};
    struct buffer written = {0};
    if (c->operation != COMMAND_GET && last.operation == COMMAND_GET && random_chance(&s->draws, SAME_KEY_SHARE))
        r.key = last.key;
    tree_get(&s->seen, r.key, &r.context);
    version_request_write(&r, &written);
    buffer_free(request);
    *request = written;
    *c = command_of(bytes_of(request->data, request->size));
    return c->operation == COMMAND_GET ? CLIENT_READ : CLIENT_RAW;
}

/* Without an answer the client forgets the key's context, because that context may be the reason. */
static void ended(struct role_state *s, const struct role_result *r) {
    struct reader answer = reader_of(r->data);
    struct bytes context = read_bytes(&answer), key = command_of(r->request).key;
    if (r->status == QRT_OK && context.size)
        tree_put(&s->seen, key, context);
    else
        tree_delete(&s->seen, key);
}

const struct role role_versioned_manual = {.command_of = command_of, .result_of = result_of};

const struct role role_versioned_load = {
    .begin = begin, .next = next, .ended = ended, .command_of = command_of, .result_of = result_of};
