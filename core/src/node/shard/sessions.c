/* See sessions.h. */
#include "node/shard/sessions.h"

#include <stdlib.h>

#include "base/order.h"
#include "node/shard/locks.h"
#include "node/shard/slots.h"

#define MOVED_RECORD_MAX (511u * 1024u) /* with the headers of a move, it fits into the largest proposal */

struct last { /* the head of a record; the answer follows it */
    uint64_t session, sequence;
    int32_t status;
    uint32_t slot; /* of the command; KEY_SLOTS: it has no slot, or its answer is in another group */
};

_Static_assert(sizeof(struct last) == SLOT_SESSION_HEAD, "the stored format");

static struct last last_read(struct bytes record, struct bytes *answer) {
    struct last last = {0};
    if (record.size < sizeof last) return last;
    memcpy(&last, record.data, sizeof last);
    *answer = bytes_of(record.data + sizeof last, record.size - sizeof last);
    return last;
}

/* Sequence 0: the session has had no command here. */
static struct last last_of(const struct shard_state *shard, uint64_t session, struct bytes *answer) {
    uint16_t client = session_client(session);
    struct bytes record = {0};
    tree_get(&shard->sessions, bytes_of(&client, sizeof client), &record);
    struct last last = last_read(record, answer);
    return last.session == session ? last : (struct last){0};
}

struct use {
    uint64_t sequence;
    uint16_t client;
};

static int by_sequence(const void *a, const void *b) {
    const struct use *x = a, *y = b;
    return x->sequence != y->sequence ? (x->sequence < y->sequence ? -1 : 1) : x->client - y->client;
}

/* Expires an eighth of the sessions at once, so that the sessions are seldom sorted. */
static void expire(struct shard_state *shard) {
    struct session_expiry *x = &shard->expiry;
    struct use *uses = mem_zero(shard->sessions.count, sizeof *uses);
    struct bytes client, record, unused;
    struct tree_cursor c;
    size_t count = 0;
    for (tree_seek(&shard->sessions, (struct bytes){0}, &c); tree_next(&c, &client, &record); count++) {
        uses[count].sequence = last_read(record, &unused).sequence;
        memcpy(&uses[count].client, client.data, sizeof uses->client);
    }
    sort_stable(uses, count, sizeof *uses, by_sequence);
    for (size_t i = 0; i < count - (x->limit - x->limit / 8); i++) {
        tree_delete(&shard->sessions, bytes_of(&uses[i].client, sizeof uses->client));
        if (uses[i].sequence > x->floor) x->floor = uses[i].sequence;
    }
    free(uses);
}

static void keep(struct shard_state *shard, const struct last *last, struct bytes answer) {
    uint16_t client = session_client(last->session);
    tree_put(&shard->sessions, bytes_of(&client, sizeof client), bytes_of(last, sizeof *last));
    if (answer.size) tree_append(&shard->sessions, bytes_of(&client, sizeof client), answer);
    if (shard->expiry.limit && shard->sessions.count > shard->expiry.limit) expire(shard);
}

static qrt_status execute(struct shard_state *shard, const struct entry *entry, struct buffer *reply) {
    struct move_command o; /* 0.3.0 moved slots in sessions */
    struct error unused;
    qrt_status status;
    if (move_command_read(entry->data, &o)) return slots_execute(shard, entry, &o, reply);
    if (key_locks_answer(shard, entry->index, entry->data, false, reply, &status)) return status;
    error_clear(&unused);
    return shard->config.machine->apply(shard->config.machine_state, entry->index, entry->data, reply, &unused);
}

qrt_status slot_sessions_apply(struct shard_state *shard, const struct entry *entry, struct buffer *reply) {
    uint16_t slot = slots_wanted(entry->data);
    struct bytes answer = {0};
    struct last last = last_of(shard, entry->session, &answer);
    struct move_command o;
    if (!entry->sequence && move_command_read(entry->data, &o)) return slots_execute(shard, entry, &o, reply);
    if (slots_refuse(shard, slot, reply)) return QRT_ENOTLEADER;
    if (entry->sequence > last.sequence) {
        if (entry->sequence <= shard->expiry.floor) return QRT_ESESSION;
        last = (struct last){entry->session, entry->sequence, execute(shard, entry, reply), slot};
        keep(shard, &last, bytes_of(reply->data, reply->size));
        return last.status;
    }
    if (entry->sequence < last.sequence || last.slot != slot) return QRT_ESESSION; /* a late copy of an old command */
    buffer_append(reply, answer.data, answer.size);
    return last.status;
}

struct bytes slot_sessions_export(struct bytes record, uint16_t slot, uint8_t head[SLOT_SESSION_HEAD]) {
    struct bytes answer;
    struct last last = last_read(record, &answer);
    if (last.slot == slot && record.size <= MOVED_RECORD_MAX) return record;
    last.slot = KEY_SLOTS;
    memcpy(head, &last, sizeof last);
    return bytes_of(head, sizeof last);
}

bool slot_sessions_take(struct shard_state *shard, struct bytes record, uint16_t slot, uint64_t mover) {
    struct bytes answer = {0}, unused;
    struct last theirs = last_read(record, &answer), ours = last_of(shard, theirs.session, &unused);
    bool newer = theirs.sequence > ours.sequence || (theirs.sequence == ours.sequence && theirs.slot == slot);
    if (record.size < sizeof theirs) return false;
    if (!newer || session_run(theirs.session) != session_run(mover)) return true;
    if (theirs.slot != slot) theirs = (struct last){theirs.session, theirs.sequence, QRT_ESESSION, KEY_SLOTS};
    if (!shard_errs(shard, SHARD_FORGETS_SESSIONS)) keep(shard, &theirs, answer);
    return true;
}

/* A group in which no client has opened a session takes the limit too. */
bool slot_sessions_take_expiry(struct shard_state *shard, struct bytes expiry) {
    struct session_expiry theirs, *ours = &shard->expiry;
    if (expiry.size != sizeof theirs) return false;
    memcpy(&theirs, expiry.data, sizeof theirs);
    if (theirs.floor > ours->floor) ours->floor = theirs.floor;
    if (!ours->limit) ours->limit = theirs.limit;
    return true;
}

bool slot_sessions_restore(struct shard_state *shard, struct bytes *snapshot) {
    struct tree fresh = {0};
    struct tree_cursor c;
    struct bytes client, record;
    struct reader r = reader_of(*snapshot);
    bool sound = tree_read(&fresh, &r, sizeof(uint16_t), WIRE_FRAME_MAX);
    for (tree_seek(&fresh, (struct bytes){0}, &c); sound && tree_next(&c, &client, &record);)
        sound = client.size == sizeof(uint16_t) && record.size >= sizeof(struct last);
    tree_free(sound ? &shard->sessions : &fresh);
    if (!sound) return false;
    shard->sessions = fresh;
    *snapshot = bytes_of(r.at, reader_left(&r));
    return true;
}
