#include "node/holdings.h"
#include "machine/inventory.h"

#include <stdlib.h>
#include <string.h>

#include "machine/command.h"
#include "machine/snapshot_hash.h"

static void put(struct buffer *out, const void *data, size_t size) {
    buffer_append(out, data, size);
}

static void put_entry(struct buffer *out, const struct entry *e) {
    put(out, &e->index, sizeof e->index);
    put(out, &e->term, sizeof e->term);
    put(out, &e->kind, sizeof e->kind);
    put(out, &e->data.size, sizeof e->data.size);
    put(out, e->data.data, e->data.size);
}

static qrt_status tell_log(const struct instance *i, uint64_t first, uint64_t last, struct buffer *out) {
    struct protocol_status s;
    struct entry e;
    const struct protocol_user *user = i->protocol->user;
    bool derived = user && user->entry && user->node(i->state).has_log;
    if (!i->protocol->log && !derived) return QRT_EUNSUPPORTED;
    i->protocol->status(i->state, &s);
    if (derived) s.last = user->node(i->state).log_length;
    put(out, &s.commit, sizeof s.commit);
    put(out, derived ? &s.commit : &i->applied, sizeof i->applied);
    if (first < s.first) first = s.first;
    if (last > s.last) last = s.last;
    for (uint64_t k = first, n = 0; k <= last && k && n < HOLD_ENTRIES_MAX && out->size < HOLD_BYTES_MAX; k++)
        if ((derived ? user->entry : i->protocol->log->entry)(i->state, k, &e)) {
            put_entry(out, &e);
            n++;
        }
    return QRT_OK;
}

/* Encodes the query for a built-in machine. A user's machine takes the key as its command. */
static bool command_for(const struct machine_class *m, struct bytes key, struct buffer *command) {
    struct command c = {.operation = strcmp(m->name, "kv") ? COMMAND_READ : COMMAND_GET, .key = key};
    if (machine_find(m->name) != m) {
        put(command, key.data, key.size);
        return true;
    }
    if (!strcmp(m->name, "lock") || (c.operation == COMMAND_READ && key.size)) return false;
    command_encode(&c, command);
    return true;
}

static qrt_status tell_value(const struct instance *i, struct bytes key, struct buffer *out) {
    scoped_buffer command = {};
    struct error e = {0};
    struct entry entry;
    int64_t number = 0; /* of an instance */
    if (i->protocol->store) return i->protocol->store->value(i->state, key, out);
    if (!i->protocol->log) return QRT_EUNSUPPORTED;
    if (i->protocol->values) {
        struct protocol_status s;
        i->protocol->status(i->state, &s);
        if (key.size && (!command_number(key, &number) || number < 1)) return QRT_EINVAL;
        if (!key.size) number = (int64_t)s.last;
        while (!i->protocol->log->entry(i->state, (uint64_t)number, &entry))
            if (key.size || --number < 1) return QRT_ENOTFOUND;
        put(out, entry.data.data, entry.data.size);
        return QRT_OK;
    }
    bool asked = command_for(i->machine, key, &command);
    qrt_status s =
        asked ? i->machine->query(i->machine_state, bytes_of(command.data, command.size), out, &e) : QRT_EUNSUPPORTED;
    if (!s || !asked) return s;
    buffer_clear(out); /* the answer is the error's text instead */
    put(out, e.text, strlen(e.text));
    return s;
}

static qrt_status tell_shard(const struct host *h, struct bytes asked, struct buffer *out) {
    struct reader r = reader_of(asked);
    const struct instance *i = host_instance(h, read_u16(&r));
    if (!i || !i->shard) return QRT_EUNSUPPORTED;
    struct shard_held *held = mem_zero(1, sizeof *held);
    shard_state_describe(i->shard, held);
    put(out, held, sizeof *held);
    free(held);
    return QRT_OK;
}

static qrt_status tell_slots(const struct host *h, struct bytes asked, struct buffer *out) {
    struct reader r = reader_of(asked);
    const struct instance *i = host_instance(h, read_u16(&r));
    if (!i || !i->shard) return QRT_EUNSUPPORTED;
    struct bytes table = shard_state_table(i->shard);
    put(out, table.data, table.size);
    return QRT_OK;
}

/* The fingerprint of a user's machine is the hash of its snapshot, which may fail. */
static qrt_status tell_fingerprint(const struct instance *i, struct buffer *out) {
    const struct machine_class *m = i->machine;
    scoped_buffer snapshot = {};
    qrt_status s = m->image ? m->snapshot(i->machine_state, &snapshot, NULL) : QRT_OK;
    uint64_t hash = m->image ? snapshot_hash(bytes_of(snapshot.data, snapshot.size)) : m->fingerprint(i->machine_state);
    if (!s) put(out, &hash, sizeof hash);
    return s;
}

static qrt_status tell_fields(const struct instance *i, struct buffer *out) {
    struct inventory fields;
    if (!i->machine_state || !i->machine->fields) return QRT_EUNSUPPORTED;
    i->machine->fields(i->machine_state, 0, &fields);
    put(out, &fields, sizeof fields);
    return QRT_OK;
}

qrt_status host_holds(const struct host *h, struct bytes question, struct buffer *answer) {
    uint64_t range[2] = {0};
    if (!h->up) return QRT_EDOWN;
    const struct instance *i = &h->instances[0];
    if (!question.size) return QRT_EINVAL;
    struct bytes rest = bytes_of(question.data + 1, question.size - 1);
    switch (question.data[0]) {
    case HOLD_LOG:
        if (rest.size != sizeof range) return QRT_EINVAL;
        memcpy(range, rest.data, sizeof range);
        return tell_log(i, range[0], range[1], answer);
    case HOLD_VALUE: return tell_value(i, rest, answer);
    case HOLD_SHARD: return tell_shard(h, rest, answer);
    case HOLD_SLOTS: return tell_slots(h, rest, answer);
    case HOLD_FINGERPRINT: return i->machine_state ? tell_fingerprint(i, answer) : QRT_EUNSUPPORTED;
    case HOLD_FIELDS: return h->digests ? QRT_EUNSUPPORTED : tell_fields(i, answer); /* it has no wire format */
    case HOLD_WRITES:
        if (!i->protocol->store) return QRT_EUNSUPPORTED;
        i->protocol->store->writes(i->state, answer);
        return QRT_OK;
    case HOLD_STATE:
        if (!i->protocol->user || !i->protocol->user->save) return QRT_EUNSUPPORTED;
        return i->protocol->user->save(i->state, answer) ? QRT_OK : QRT_ESCRIPT;
    default: return QRT_EUNSUPPORTED;
    }
}
