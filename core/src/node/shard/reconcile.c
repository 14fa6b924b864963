/* See reconcile.h. */
#include "node/shard/reconcile.h"

#include "node/shard/move_commands.h"

struct claim {
    uint16_t group; /* 0: no claim */
    uint32_t version;
};

/* The group that owns the slot according to this group's table, or will own it when the move goes on. */
static struct claim claim_of(const struct shard_slot (*tables)[KEY_SLOTS], uint16_t group, uint16_t slot) {
    struct shard_slot s = tables[group - 1][slot];
    if (slot_stays(s) || slot_is_served(s, group)) return (struct claim){group, s.version};
    if (!slot_leaves(s)) return (struct claim){0};
    struct shard_slot target = tables[s.group - 1][slot];
    bool open = target.version < s.version || (target.version == s.version && target.state == SLOT_ARRIVES);
    return (struct claim){open ? s.group : 0, s.version};
}

static void order(struct buffer *commands, uint8_t kind, uint16_t slot, uint16_t group, uint32_t version) {
    size_t begin = commands->size + sizeof(uint32_t);
    buffer_extend(commands, sizeof(uint32_t));
    move_command_write(&(struct move_command){.kind = kind, .slot = slot, .group = group, .version = version},
                       commands);
    uint32_t size = (uint32_t)(commands->size - begin);
    memcpy(commands->data + begin - sizeof size, &size, sizeof size);
}

static void keep_slot(struct buffer *commands, struct shard_slot s, uint16_t slot, struct claim owner) {
    if (slot_stays(s)) order(commands, SLOT_CANCEL, slot, s.group, s.version);
    if (s.state == SLOT_ARRIVES) order(commands, SLOT_OWN, slot, s.group, s.version); /* it keeps what has arrived */
    order(commands, SLOT_OWN, slot, owner.group, owner.version);
}

static void yield_slot(struct buffer *commands, uint16_t group, struct shard_slot s, uint16_t slot,
                       struct claim owner) {
    bool rests = s.state == SLOT_HERE && s.group == group;
    if (rests) order(commands, SLOT_OFFER, slot, owner.group, s.version++);
    if (rests || slot_leaves(s)) {
        order(commands, SLOT_FREEZE, slot, owner.group, s.version);
        order(commands, SLOT_HAND, slot, owner.group, s.version);
        order(commands, SLOT_DROP, slot, owner.group, s.version);
    }
    order(commands, SLOT_TELL, slot, owner.group, owner.version);
}

static bool reconcile_slot(const struct shard_slot (*tables)[KEY_SLOTS], uint16_t groups, uint16_t slot,
                           struct buffer *commands) {
    struct claim best = {0}, latest = {0};
    bool rivals = false;
    for (uint16_t group = 1; group <= groups; group++) {
        struct shard_slot s = tables[group - 1][slot];
        struct claim c = claim_of(tables, group, slot);
        if (!latest.group || s.version > latest.version) latest = (struct claim){s.group, s.version};
        rivals = rivals || (c.group && best.group); /* a move that goes on has one claim at a time */
        bool has_arrived = c.version == best.version && s.state == SLOT_HERE; /* the source has only offered it */
        if (c.group && (!best.group || c.version > best.version || has_arrived)) best = c;
    }
    if (best.group && !rivals && best.version == latest.version) return false;
    struct claim owner = {best.group ? best.group : latest.group, latest.version + 2}; /* an offer or a cancel adds 1 */
    for (uint16_t group = 1; group <= groups; group++)
        if (group == owner.group)
            keep_slot(&commands[group - 1], tables[group - 1][slot], slot, owner);
        else
            yield_slot(&commands[group - 1], group, tables[group - 1][slot], slot, owner);
    return true;
}

unsigned slots_reconcile(const struct shard_slot (*tables)[KEY_SLOTS], uint16_t groups, struct buffer *commands) {
    unsigned count = 0;
    for (uint16_t slot = 0; slot < KEY_SLOTS; slot++) count += reconcile_slot(tables, groups, slot, commands);
    return count;
}
