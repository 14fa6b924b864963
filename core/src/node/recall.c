/* Only the protocol can read its records. So a temporary instance recovers from them, is inspected, and is
 * destroyed. */
#include "node/recall.h"

#include <stdlib.h>
#include <string.h>

#include "machine/session.h"
#include "node/host.h"

struct reading {
    const struct protocol *protocol;
    uint64_t checkpoint_term;
    void *state;
    struct outbox out;
    struct instance *trial; /* snapshots are loaded into it; NULL: they are not checked */
    struct error error;     /* why a snapshot could not be loaded */
};

static void take(struct reading *r, const struct event *e) {
    r->protocol->step(r->state, e, &r->out);
    for (size_t i = 0; i < r->out.count; i++) blob_unref(&r->out.effects[i].blob);
    outbox_clear(&r->out);
}

static void on_checkpoint(void *context, const struct store_checkpoint *c) {
    struct event e = {.kind = EVENT_CHECKPOINT};
    e.as.checkpoint.index = c->index;
    e.as.checkpoint.term = c->term;
    e.as.checkpoint.meta = c->meta;
    e.as.checkpoint.blob = c->blob;
    e.as.checkpoint.recovered = true;
    struct reading *r = context;
    r->checkpoint_term = c->term;
    take(r, &e);
    if (r->trial && !r->error.status) (void)!service_load(r->trial, blob_bytes(c->blob), &r->error);
}

static void on_record(void *context, const struct store_record *record) {
    struct event e = {.kind = EVENT_RECORD};
    e.as.record.data = record->data;
    take(context, &e);
}

static void on_field(void *recall, const char *name, const char *value) {
    struct recall *r = recall;
    for (char *end; !strcmp(name, "voters") && r->voters < QUORUM_NODES_MAX; value = end) {
        unsigned long long node = strtoull(value, &end, 10);
        if (end == value) return;
        r->voter[r->voters++] = (uint16_t)node;
    }
}

static void read_pardon(struct recall *r, struct reading *reading) {
    const struct protocol *p = reading->protocol;
    struct outbox *out = &reading->out;
    if (!p->deployment || !p->deployment->pardon || !p->deployment->pardon(reading->state, out)) return;
    for (size_t i = 0; i < out->count; i++) {
        const struct effect *e = &out->effects[i];
        if (e->kind == FX_PERSIST) buffer_append(&r->pardon, out->arena.data + e->offset, e->size);
    }
    outbox_clear(out);
}

qrt_status recall_read(struct recall *r, struct store *s, const struct protocol *protocol,
                       const struct protocol_config *config, struct error *e) {
    struct reading reading = {.protocol = protocol, .state = protocol->create(config)};
    const struct store_visitor visitor = {on_checkpoint, on_record, &reading};
    const struct event start = {.kind = EVENT_START, .as.start.how = QRT_START_RECOVERED};
    struct protocol_status status;
    struct entry entry;
    *r = (struct recall){0};
    qrt_status read = store_visit(s, &visitor, e);
    protocol->status(reading.state, &status);
    r->term = status.term;
    r->first = status.first;
    r->last = status.last;
    r->last_term = reading.checkpoint_term;
    if (protocol->log && protocol->log->entry(reading.state, r->last, &entry)) r->last_term = entry.term;
    if (protocol->log && r->last >= r->first) r->hashes = mem_zero((size_t)(r->last - r->first + 1), sizeof *r->hashes);
    for (uint64_t i = r->first; r->hashes && i <= r->last; i++)
        if (protocol->log->entry(reading.state, i, &entry)) r->hashes[i - r->first] = entry.hash;
    take(&reading, &start);
    protocol->status(reading.state, &status);
    r->behind = status.role == QRT_ROLE_RECOVERING;
    if (status.voters) protocol->inspect(reading.state, on_field, r);
    if (r->behind || status.voters) read_pardon(r, &reading);
    protocol->destroy(reading.state);
    outbox_free(&reading.out);
    return read;
}

/* A machine answers QRT_EINVAL to bytes that are not one of its commands. Uncommitted commands do no harm here. */
static qrt_status try_commands(const struct reading *r, struct error *e) {
    const struct machine_class *machine = r->trial->machine;
    struct buffer reply = {0};
    struct protocol_status status;
    struct entry entry;
    bool any = false, known = false;
    r->protocol->status(r->state, &status);
    for (uint64_t i = status.first; i <= status.last && !known; i++) {
        if (!r->protocol->log->entry(r->state, i, &entry) || entry.kind != ENTRY_COMMAND) continue;
        any = true;
        known = machine->apply(r->trial->machine_state, i, entry.data, &reply, e) != QRT_EINVAL;
        buffer_clear(&reply);
    }
    buffer_free(&reply);
    return any && !known ? error_set(e, QRT_EINVAL, "the log has no command of a %s", machine->name) : QRT_OK;
}

qrt_status recall_suits(struct store *s, const struct protocol *protocol, const struct protocol_config *config,
                        const struct machine_class *machine, uint32_t sessions, struct error *e) {
    struct instance trial = {
        .machine = machine, .machine_state = machine->create(machine->context), .sessions = sessions_new(sessions)};
    struct reading reading = {.protocol = protocol, .state = protocol->create(config), .trial = &trial};
    const struct store_visitor visitor = {on_checkpoint, on_record, &reading};
    qrt_status status = store_visit(s, &visitor, e);
    if (!status && reading.error.status) {
        *e = reading.error;
        status = e->status;
    }
    if (!status && protocol->log) status = try_commands(&reading, e);
    machine->destroy(trial.machine_state);
    sessions_free(trial.sessions);
    blob_unref(&trial.addresses);
    protocol->destroy(reading.state);
    outbox_free(&reading.out);
    return status;
}

void recall_free(struct recall *r) {
    free(r->hashes);
    buffer_free(&r->pardon);
    *r = (struct recall){0};
}

/* A later term supersedes the proof. Within one term, entries that the leader has seen in the log are never removed.
 * Entries before the first are in a snapshot. */
bool recall_holds(const struct recall *r, const struct proof *p) {
    if (p->term != r->term) return p->term < r->term;
    if (p->index < r->first) return true;
    return p->index <= r->last && r->hashes && r->hashes[p->index - r->first] == p->hash;
}
