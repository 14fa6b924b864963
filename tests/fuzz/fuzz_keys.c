/* A node applies arbitrary entries to its key-value store, and answers arbitrary reads. A refused entry changes nothing,
 * and the state survives a snapshot. A snapshot with a changed byte is refused, or gives the same state. */
#include "base/check.h"
#include "machine/machines.h"
#include "node/keys/expiry.h"
#include "node/keys/keys.h"
#include "node/keys/waits.h"
#include "node/keys/write_set.h"
#include "node/shard/txn_commands.h"

static struct bytes some_bytes(struct reader *r, size_t most) {
    size_t size = read_u8(r) % (most + 1);
    struct bytes taken = bytes_of(r->at, size < reader_left(r) ? size : reader_left(r));
    r->at += taken.size;
    return taken;
}

/* There are few keys, and they are prefixes of each other. */
static struct bytes some_key(struct reader *r) {
    uint8_t choice = read_u8(r);
    return bytes_of(&"aa\xff\xff\0ab"[choice % 4], choice / 4 % 4);
}

static void some_write(struct reader *r, struct buffer *out) {
    struct command c = {.operation = (uint8_t)(COMMAND_PUT + read_u8(r) % 4)};
    c.key = some_key(r);
    c.value = some_bytes(r, 2);
    command_encode(&c, out);
}

static void some_transaction(struct reader *r, struct buffer *out) {
    txn_command_write(&(struct txn_command){.kind = TRANSACTION_ALONE}, out);
    for (int count = read_u8(r) % 6; count; count--) {
        struct transaction_step s = {.kind = read_u8(r) % 8};
        s.key = some_key(r);
        s.value = some_bytes(r, 2);
        transaction_step_write(&s, out);
    }
}

static void some_coordination(struct reader *r, const struct instance *in, struct buffer *out) {
    struct coordination c = {.ttl_ns = LOCK_TTL_MIN_NS, .wait_ns = 1};
    c.kind = (uint8_t)(COORDINATION_FIRST + read_u8(r) % (COORDINATION_LAST - COORDINATION_FIRST + 1));
    c.token = machine_kv.locks(in->machine_state)->last_token - read_u8(r) % 3;
    if (c.kind <= COORDINATION_EXPIRE) c.index = in->applied - read_u8(r) % 8;
    if (coordination_wraps(c.kind)) some_write(r, out);
    c.rest = out->size ? bytes_of(out->data, out->size) : some_key(r);
    coordination_encode(&c, out);
}

/* Returns the kind of the entry. */
static uint8_t some_entry(struct reader *r, const struct instance *in, struct buffer *out) {
    uint8_t choice = read_u8(r);
    switch (choice % 8) {
    case 0: expiry_opening(choice & 8 ? KV_LOCKS : KV_MANY_KEYS, choice / 64, 0, out); return ENTRY_MACHINE;
    case 1: some_write(r, out); break;
    case 2: some_transaction(r, out); break;
    case 3: break;
    default: some_coordination(r, in, out);
    }
    struct bytes tail = !out->size || choice >= 224 ? some_bytes(r, 64) : (struct bytes){0};
    buffer_append(out, tail.data, tail.size);
    return ENTRY_COMMAND;
}

static void read_and_apply(struct host *h, struct instance *in, uint8_t kind, struct bytes data) {
    struct entry entry = {.kind = kind, .index = in->applied + 1, .session = 1, .sequence = in->applied, .data = data};
    struct answer a = {0};
    struct write_set set;
    qrt_status status;
    uint64_t before = machine_kv.fingerprint(in->machine_state);
    buffer_clear(&in->reply);
    if (!waits_answer(h, in, (struct asker){QRT_CLIENT + 1, entry.index}, data, &status))
        keys_answer(h, in, data, &status);
    if (write_set_of(data, &set)) write_set_has(set, bytes_text("aa"));
    CHECK(machine_kv.fingerprint(in->machine_state) == before);
    CHECK(service_execute(h, in, &entry, &a));
    CHECK(a.status == QRT_OK || machine_kv.fingerprint(in->machine_state) == before);
    in->applied++;
}

/* Restoring checks that each bound key exists, and that its lock is held. */
static void check_snapshot(const void *state, size_t at, uint8_t flip) {
    struct buffer snapshot = {0};
    struct error e = {0};
    void *copy = machine_kv.create(NULL);
    CHECK(!machine_kv.snapshot(state, &snapshot, &e));
    CHECK(!machine_kv.restore(copy, bytes_of(snapshot.data, snapshot.size), &e));
    CHECK(machine_kv.fingerprint(copy) == machine_kv.fingerprint(state));
    snapshot.data[at % snapshot.size] ^= flip;
    machine_kv.restore(copy, bytes_of(snapshot.data, snapshot.size), &e);
    CHECK(machine_kv.fingerprint(copy) == machine_kv.fingerprint(state));
    machine_kv.destroy(copy);
    buffer_free(&snapshot);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct host h = {.config = {.machine = &machine_kv, .sessions_limit = 1, .tables = 4}};
    struct instance in = {.protocol = protocol_find("raft"), .applied = 1};
    struct reader r = reader_of(bytes_of(data, size));
    uint32_t damage = read_u32(&r);
    service_begin(&h, &in);
    sessions_open(in.sessions, 1);
    while (reader_left(&r)) {
        struct buffer entry = {0};
        uint8_t kind = some_entry(&r, &in, &entry);
        read_and_apply(&h, &in, kind, bytes_of(entry.data, entry.size));
        buffer_free(&entry);
    }
    check_snapshot(in.machine_state, damage >> 8, (uint8_t)damage);
    service_end(&in);
    outbox_free(&in.service);
    buffer_free(&in.reply);
    return 0;
}
