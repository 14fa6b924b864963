#include "client/cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "machine/tree.h"

#define CACHE_BYTES_MAX (16u << 20) /* a cache that would hold more is emptied */
#define CACHE_OVERHEAD 128u         /* the approximate bytes that an answer takes beside its key and value */

struct cached { /* precedes the value; has no padding, because its bytes are hashed */
    int64_t until;
    uint64_t index;
    uint32_t status, operation;
};

struct cache {
    struct cache_config config;
    struct tree answers; /* by key */
    size_t bytes;
    uint64_t called_back; /* the last request whose lease was called back */
};

struct cache *cache_new(const struct cache_config *config) {
    return config->lease_ns ? mem_copy(&(struct cache){.config = *config}, sizeof(struct cache)) : NULL;
}

void cache_clear(struct cache *c) {
    if (!c) return;
    tree_free(&c->answers);
    c->bytes = 0;
}

void cache_free(struct cache *c) {
    cache_clear(c);
    free(c);
}

struct cache *cache_clone(const struct cache *c) {
    if (!c) return NULL;
    struct cache *to = mem_copy(c, sizeof *c);
    tree_clone(&to->answers, &c->answers);
    return to;
}

uint64_t cache_fold(uint64_t hash, const struct cache *c) {
    return c ? hash_fold(hash_fold(hash, c->called_back), tree_fingerprint(&c->answers)) : hash;
}

static void drop(struct cache *c, struct bytes key) {
    struct bytes stored;
    if (!tree_get(&c->answers, key, &stored)) return;
    c->bytes -= CACHE_OVERHEAD + key.size + stored.size;
    tree_delete(&c->answers, key);
}

bool cache_find(const struct cache *c, const struct buffer *request, int64_t now, struct wire_client_reply *reply) {
    struct command command;
    struct bytes stored;
    struct cached k;
    if (!c || !command_decode(bytes_of(request->data, request->size), &command)) return false;
    if (!tree_get(&c->answers, command.key, &stored)) return false;
    memcpy(&k, stored.data, sizeof k);
    *reply = (struct wire_client_reply){.index = k.index, .status = k.status};
    reply->data = bytes_of(stored.data + sizeof k, stored.size - sizeof k);
    return k.operation == command.operation && now < k.until;
}

void cache_keep(struct cache *c, const struct buffer *request, int64_t asked, const struct wire_client_reply *reply) {
    struct command command;
    if (!c || !reply->term || !command_decode(bytes_of(request->data, request->size), &command)) return;
    if (reply->number <= c->called_back && !cache_errs(&c->config, CACHE_OVERTAKEN_ANSWER)) return;
    struct cached k = {asked + c->config.lease_ns, reply->index, reply->status, command.operation};
    size_t size = CACHE_OVERHEAD + command.key.size + sizeof k + reply->data.size;
    drop(c, command.key);
    if (c->bytes + size > CACHE_BYTES_MAX) cache_clear(c);
    tree_put(&c->answers, command.key, bytes_of(&k, sizeof k));
    tree_append(&c->answers, command.key, reply->data);
    c->bytes += size;
}

void cache_on_command(struct cache *c, const struct command *command) {
    if (c && !command_is_read(command->operation)) drop(c, command->key);
}

void cache_on_call_back(struct cache *c, const struct message *m, struct outbox *out) {
    const struct wire_lease_call_back *call = &m->as.lease_call_back;
    struct message release = {.kind = WIRE_LEASE_RELEASE, .as.lease_release = {call->number, call->key}};
    if (outbox_rejects(out, m, QRT_DROP_FOREIGN, !c)) return;
    drop(c, call->key);
    if (call->number > c->called_back) c->called_back = call->number;
    outbox_send(out, m->from, &release, 0, 0, 0);
}
