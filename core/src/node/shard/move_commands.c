#include "node/shard/move_commands.h"

#define HEAD (1 + 2 + 2 + 4 + 8)

void move_command_write(const struct move_command *o, struct buffer *out) {
    struct writer w = writer_of(buffer_extend(out, HEAD), HEAD);
    write_u8(&w, o->kind);
    write_u16(&w, o->slot);
    write_u16(&w, o->group);
    write_u32(&w, o->version);
    write_u64(&w, o->counter);
    buffer_append(out, o->data.data, o->data.size);
}

bool move_command_read(struct bytes command, struct move_command *o) {
    struct reader r = reader_of(command);
    if (command.size < HEAD || *command.data < SLOT_GIVE || *command.data > SLOT_MOVING) return false;
    o->kind = read_u8(&r);
    o->slot = read_u16(&r);
    o->group = read_u16(&r);
    o->version = read_u32(&r);
    o->counter = read_u64(&r);
    o->data = bytes_of(r.at, reader_left(&r));
    return o->slot < KEY_SLOTS;
}
