#include "node/shard/txn_commands.h"

#define TXN_HEAD (1 + 2 + 8 + sizeof(struct transaction_id))

void txn_command_write(const struct txn_command *o, struct buffer *out) {
    struct writer w = writer_of(buffer_extend(out, TXN_HEAD - sizeof o->id), TXN_HEAD - sizeof o->id);
    write_u8(&w, o->kind);
    write_u16(&w, o->slot);
    write_u64(&w, o->number);
    buffer_append(out, &o->id, sizeof o->id);
    if (o->kind >= TRANSACTION_COMMIT)
        buffer_append(out, &o->slots, sizeof o->slots);
    else
        buffer_append(out, o->steps.data, o->steps.size);
}

bool txn_command_read(struct bytes command, struct txn_command *o) {
    struct reader r = reader_of(command);
    if (command.size < TXN_HEAD || *command.data < TRANSACTION_ALONE || *command.data > TRANSACTION_OVERDUE)
        return false;
    o->kind = read_u8(&r);
    o->slot = read_u16(&r);
    o->number = read_u64(&r);
    memcpy(&o->id, r.at, sizeof o->id);
    o->steps = bytes_of(command.data + TXN_HEAD, command.size - TXN_HEAD);
    if (o->kind >= TRANSACTION_COMMIT) {
        if (o->steps.size != sizeof o->slots) return false;
        memcpy(&o->slots, o->steps.data, sizeof o->slots);
    }
    return o->slot < KEY_SLOTS && o->id.slot < KEY_SLOTS;
}

uint16_t txn_command_slot(struct bytes command) {
    struct txn_command o;
    return txn_command_read(command, &o) && o.kind != TRANSACTION_OVERDUE ? o.slot : KEY_SLOTS;
}

void transaction_step_write(const struct transaction_step *s, struct buffer *out) {
    size_t size = 1 + 4 + (size_t)s->key.size + 4 + s->value.size;
    struct writer w = writer_of(buffer_extend(out, size), size);
    write_u8(&w, s->kind);
    write_bytes(&w, s->key);
    write_bytes(&w, s->value);
}

bool transaction_step_next(struct reader *steps, struct transaction_step *s) {
    if (!reader_left(steps)) return false;
    s->kind = read_u8(steps);
    s->key = read_bytes(steps);
    s->value = read_bytes(steps);
    if (s->kind < STEP_IS || s->kind > STEP_APPEND) steps->failed = true;
    return !steps->failed;
}

bool transaction_is_whole(struct bytes command) {
    struct txn_command o;
    struct transaction_step s;
    if (!txn_command_read(command, &o) || o.kind != TRANSACTION_ALONE || !o.steps.size) return false;
    struct reader steps = reader_of(o.steps);
    while (transaction_step_next(&steps, &s)) continue;
    return !steps.failed;
}

void transaction_found_write(struct bytes value, struct buffer *out) {
    size_t size = 1 + 4 + (size_t)value.size;
    struct writer w = writer_of(buffer_extend(out, size), size);
    write_u8(&w, value.data != NULL);
    write_bytes(&w, value);
}

struct bytes transaction_found_next(struct reader *answer) {
    bool there = read_u8(answer);
    struct bytes value = read_bytes(answer);
    return there ? value : (struct bytes){0};
}
