/* Builds a client history from the nodes' captures. See history.h. */
#include "tools/capture/history.h"

#include "base/hash.h"
#include "client/reply.h"
#include "machine/command.h"
#include "machine/coordination.h"
#include "node/keys/keys.h"

#define NONE UINT64_MAX /* an answer completes no operation: it has already ended, or is ambiguous */

enum request_kind { REQUEST = 1, WRITE = 2 };

/* A request's key is (client and number, node and incarnation). A write's key is (session, sequence). */
struct replay_request {
    uint64_t first, second, third;
    uint64_t number; /* of the history's operation */
    uint64_t check;  /* of a write's command */
    uint8_t kind;    /* enum request_kind */
};

static uint64_t hash_of(const struct replay_request *key) {
    return hash_fold(hash_fold(hash_fold(key->kind, key->first), key->second), key->third);
}

/* NULL: not found. */
static struct replay_request *find(const struct replay_history *h, const struct replay_request *key) {
    for (struct probe at = lookup_probe(&h->places, hash_of(key)); lookup_next(&at);) {
        struct replay_request *p = &h->requests.at[at.place];
        if (p->kind == key->kind && p->first == key->first && p->second == key->second && p->third == key->third)
            return p;
    }
    return NULL;
}

static void put(struct replay_history *h, struct replay_request *known, const struct replay_request *key) {
    if (!known) {
        lookup_add(&h->places, hash_of(key), h->requests.count);
        known = array_add(&h->requests);
    }
    *known = *key;
}

static struct replay_request request_of(uint16_t node, uint32_t life, uint16_t client, uint64_t number) {
    return (struct replay_request){client, number, (uint64_t)life << 16 | node, NONE, 0, REQUEST};
}

/* ---- requests ---- */

static uint64_t invoke(struct replay_history *h, uint16_t client, const struct command *c, int64_t time) {
    struct history_operation op = {
        .process = (uint32_t)(client - QRT_CLIENT),
        .function = c->operation,
        .invoke_ns = time,
        .return_ns = INT64_MAX,
        .return_order = UINT64_MAX,
        .key = c->key,
        .value = c->value,
        .expected = c->has_expected ? c->expected : (struct bytes){0},
    };
    return history_invoke(&h->history, &op);
}

/* Returns the operation of a write. The first copy of the write begins it. */
static uint64_t write_number(struct replay_history *h, const struct message *m, const struct command *c, int64_t time) {
    const struct wire_client_request *r = &m->as.client_request;
    struct replay_request key = {r->session, r->sequence, 0, NONE, hash_bytes(r->data.data, r->data.size, 0), WRITE};
    const struct replay_request *known = find(h, &key);
    if (known && known->check != key.check) h->spoilt = "two commands have the same number in one session";
    if (known) return known->number;
    key.number = invoke(h, m->from, c, time);
    put(h, NULL, &key);
    return key.number;
}

static bool is_open(const struct replay_history *h, uint64_t number) {
    return number != NONE && h->history.operations[number].outcome == HISTORY_PENDING;
}

void replay_history_request(struct replay_history *h, uint16_t node, uint32_t life, const struct message *m,
                            int64_t time) {
    const struct wire_client_request *r = &m->as.client_request;
    struct command c;
    bool write = r->operation == CLIENT_WRITE && r->session, read = r->operation == CLIENT_READ;
    if (!write && !read && r->operation != CLIENT_RAW) return;
    if (keys_level(r->data) == KV_MANY_KEYS)
        h->spoilt = "the nodes' captures give no history of transactions, prefix deletes and bound keys";
    if (!command_decode(coordination_unfenced(r->data), &c) || c.operation == COMMAND_SCAN ||
        !history_function_name(c.operation))
        return;
    struct replay_request key = request_of(node, life, m->from, r->number);
    if (write) {
        key.number = write_number(h, m, &c, time);
        put(h, find(h, &key), &key);
        return;
    }
    struct replay_request *known = find(h, &key);
    if (known && read && is_open(h, known->number)) return;
    key.number = invoke(h, m->from, &c, time);
    if (known && !read) key.number = NONE; /* unknown which copy an answer belongs to */
    put(h, known, &key);
}

/* ---- answers ---- */

void replay_history_reply(struct replay_history *h, uint16_t node, uint32_t life, const struct message *m,
                          int64_t time) {
    const struct wire_client_reply *r = &m->as.client_reply;
    struct replay_request key = request_of(node, life, m->to, r->number);
    const struct replay_request *known = find(h, &key);
    if (!known || !is_open(h, known->number)) return;
    const struct history_operation *op = &h->history.operations[known->number];
    qrt_status status = (qrt_status)(int32_t)r->status;
    if (status == QRT_OK || status == QRT_ECAS || status == QRT_ENOTFOUND)
        history_return(&h->history, known->number, HISTORY_OK, status, reply_told(op->function, status, r->data), time);
    else if (command_is_read(op->function) || status == QRT_EFENCED)
        history_return(&h->history, known->number, HISTORY_FAILED, status, (struct bytes){0}, time);
}

void replay_history_free(struct replay_history *h) {
    history_free(&h->history);
    array_free(&h->requests);
    lookup_free(&h->places);
    *h = (struct replay_history){0};
}
