/* See skip.h. */
#include "node/audit/skip.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { MARK_INDEX, MARK_BEGUN, MARK_COMMANDS, MARK_SKIPS_MAX = 256, MARK_MAX = MARK_COMMANDS + MARK_SKIPS_MAX };

void skipping_clear(struct skipping *s) {
    blob_unref(&s->base);
    s->halted = s->answered = s->base_index = s->begun = s->doubted = 0;
    s->waiting.count = s->skips.count = 0;
}

void skipping_free(struct skipping **s) {
    if (!*s) return;
    skipping_clear(*s);
    free((*s)->waiting.at);
    buffer_free(&(*s)->meta);
    free((*s)->skips.at);
    free(*s);
    *s = NULL;
}

static void add_skip(struct skipping *s, struct skip skip) {
    array_push(&s->skips, skip);
}

/* A skip that has been applied is listed too, because the log may have it a second time. */
struct blob *skipping_mark(const struct instance *in, uint64_t index) {
    const struct skipping *s = in->skipping;
    if (!s) return blob_ref(in->addresses);
    uint64_t mark[MARK_MAX] = {[MARK_INDEX] = index, [MARK_BEGUN] = s->begun};
    size_t count = MARK_COMMANDS;
    for (size_t i = 0; i < s->skips.count; i++) {
        uint64_t command = s->skips.at[i].command;
        if (!s->skips.at[i].obeyed || command > index) continue;
        if (s->skips.count - i <= MARK_SKIPS_MAX)
            mark[count++] = command;
        else if (command > mark[MARK_BEGUN])
            mark[MARK_BEGUN] = command;
    }
    return addresses_marked(in->addresses, mark, count);
}

/* A mark of another index has been passed on by a release that writes none. */
static void read_mark(struct instance *in, uint64_t index) {
    struct skipping *s = in->skipping;
    uint64_t mark[MARK_MAX];
    size_t count = addresses_mark(in->addresses, mark, MARK_MAX);
    s->begun = index;
    if (count < MARK_COMMANDS || mark[MARK_INDEX] != index) return;
    s->begun = mark[MARK_BEGUN];
    for (size_t i = MARK_COMMANDS; i < count; i++) add_skip(s, (struct skip){mark[i], 0, true});
}

void skipping_based(struct instance *in, struct blob *snapshot, uint64_t index, bool began) {
    struct skipping *s = in->skipping;
    if (!s) return;
    blob_ref(snapshot);
    if (began) skipping_clear(s);
    blob_unref(&s->base);
    s->base = snapshot;
    s->base_index = index;
    if (began) read_mark(in, index);
}

/* ---- what the log says ---- */

static struct skip *find(const struct skipping *s, uint64_t command) {
    for (size_t i = 0; i < s->skips.count; i++)
        if (s->skips.at[i].command == command) return &s->skips.at[i];
    return NULL;
}

void skipping_read(struct instance *in, uint64_t from, uint64_t to) {
    struct skipping *s = in->skipping;
    struct entry e;
    for (uint64_t i = from; i <= to && in->protocol->log->entry(in->state, i, &e); i++) {
        if (e.kind != ENTRY_SKIP || e.sequence >= i || find(s, e.sequence)) continue;
        add_skip(s, (struct skip){e.sequence, i, false});
    }
}

bool skipping_skips(struct instance *in, uint64_t command, struct buffer *reply) {
    struct skip *skip = find(in->skipping, command);
    struct entry e;
    if (!skip || !in->protocol->log->entry(in->state, skip->entry, &e)) return false;
    skip->obeyed = true;
    buffer_append(reply, e.data.data, e.data.size);
    return true;
}

/* ---- the state as it was ---- */

/* Rebuilds the state as it was after entry `to`, without skipped commands. False: that failed, which ends the node. */
static bool remake(struct host *h, struct instance *in, uint64_t to) {
    struct skipping *s = in->skipping;
    struct entry entry;
    struct error e = {0};
    service_end(in);
    service_begin(h, in);
    digests_forget(h);
    bool made = !s->base || service_load(in, blob_bytes(s->base), &e);
    s->remaking = true;
    for (uint64_t i = s->base_index + 1; i <= to && made; i++) {
        struct answer ignored = {0};
        made = in->protocol->log->entry(in->state, i, &entry) && service_execute(h, in, &entry, &ignored);
    }
    s->remaking = false;
    if (!made) driver_raise(h, e.status ? e.text : s->why);
    return made;
}

/* Whether the snapshot that is being saved has a command that the log skips, and that `base` does not have. */
static bool saves_skipped(const struct instance *in) {
    const struct skipping *s = in->skipping;
    for (size_t i = 0; i < s->skips.count && in->checkpoint_pending; i++) {
        const struct skip *skip = &s->skips.at[i];
        if (!skip->obeyed && skip->command > s->base_index && skip->command <= in->checkpoint.index) return true;
    }
    return false;
}

/* As remake, which obeys all known skips; so the pending snapshot must obey them too (invariant 3). Its file goes first,
 * because the rebuild may fail, and the new snapshot may find no room. */
static bool undo(struct host *h, struct instance *in, uint64_t to) {
    if (saves_skipped(in)) {
        service_withdraw(h, in, in->checkpoint.index);
        if (remake(h, in, in->checkpoint.index)) service_save_anew(h, in);
    }
    return !h->dying && remake(h, in, to);
}

/* ---- standing still ---- */

static void defer(struct skipping *s, const struct effect *e, struct bytes data) {
    array_push(&s->waiting, *e);
    if (e->kind != FX_CHECKPOINT) return;
    buffer_clear(&s->meta);
    buffer_append(&s->meta, data.data, data.size);
}

static void resume(struct host *h, struct instance *in) {
    struct skipping *s = in->skipping;
    struct effect *waiting = s->waiting.at;
    size_t count = s->waiting.count;
    s->halted = 0;
    s->waiting.at = NULL;
    s->waiting.count = s->waiting.capacity = 0;
    struct bytes meta = bytes_of(s->meta.data, s->meta.size);
    for (size_t i = 0; i < count && !h->dying; i++)
        driver_machine(h, in, &waiting[i], waiting[i].kind == FX_CHECKPOINT ? meta : (struct bytes){0});
    free(waiting);
}

bool skipping_defers(struct host *h, struct instance *in, const struct effect *e, struct bytes data) {
    struct skipping *s = in->skipping;
    if (s && s->refuted) return true;
    if (!s || !s->halted) return false;
    defer(s, e, data);
    if (e->kind == FX_APPLY) skipping_read(in, e->a, e->b);
    if (find(s, s->halted)) resume(h, in);
    return true;
}

void skipping_halt(struct host *h, struct instance *in, uint64_t command, uint64_t to) {
    struct skipping *s = in->skipping;
    s->halted = command;
    defer(s, &(struct effect){.kind = FX_APPLY, .a = command, .b = to}, (struct bytes){0});
    (void)!undo(h, in, command - 1);
}

bool skipping_decided(struct host *h, struct instance *in, const struct entry *entry) {
    struct skipping *s = in->skipping;
    uint64_t command = entry->sequence;
    const struct skip *skip = s ? find(s, command) : NULL;
    if (!skip || skip->obeyed || s->remaking) return true;
    if (command <= s->begun) {
        s->doubted = command;
        return true;
    }
    if (command > s->base_index) return undo(h, in, entry->index - 1);
    char why[160];
    h->spoiled = !service_withdraw(h, in, command);
    snprintf(why, sizeof why,
             "this node has executed the command at index %" PRIu64 ", which the cluster skipped: start it %s", command,
             h->spoiled ? "on an empty directory with --lost-data" : "again");
    driver_raise(h, why);
    return false;
}
