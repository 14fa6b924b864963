/* The faces of protocols (protocol/face.h) as JSON, for page/core.js. Only the page needs these calls, so quorate.h
 * does not have them. Each returns a text that lasts until the next call. */
#include <inttypes.h>

#include "abi/cluster.h"
#include "base/text.h"
#include "components/machine/command.h"
#include "node/shard/txn_commands.h"
#include "protocol/face.h"
#include "report/view/view.h"
#include "runtime/sim/sim.h"

const char *play_protocols(void);
const char *play_face(qrt_cluster *c, uint16_t node);
const char *play_fields(qrt_cluster *c, uint16_t node);
const char *play_captions(qrt_cluster *c, uint64_t first);

static struct buffer out;

/* Begins the next member of a list or object. */
static void put_comma(void) {
    if (!strchr("[{", out.data[out.size - 1])) buffer_printf(&out, ",");
}

static void write_text(const char *name, const char *text) {
    put_comma();
    if (name) view_text(&out, name, strlen(name));
    if (name) buffer_printf(&out, ":");
    view_text(&out, text ? text : "", text ? strlen(text) : 0);
}

static void begin(const char *bracket) {
    buffer_clear(&out);
    buffer_printf(&out, "%s", bracket);
}

static const char *end(const char *bracket) {
    buffer_printf(&out, "%s", bracket);
    return buffer_text(&out);
}

static const struct protocol_face *own_face(const struct protocol *p) {
    return p->pictures ? p->pictures->face : NULL;
}

/* [{"name","takes" ("propose"|"elect"|"transact"),"table","story","row","instances","leader","candidate","term",
 *   "names": {own: paper}}] of the protocols that have a face */
const char *play_protocols(void) {
    begin("[");
    for (size_t i = 0; protocol_at(i); i++) {
        const struct protocol *p = protocol_at(i);
        const struct protocol_face *f = own_face(p);
        if (!f) continue;
        put_comma();
        buffer_printf(&out, "{\"row\":%d,\"instances\":%d", f->in_a_row, f->instances);
        write_text("name", p->name);
        write_text("takes", p->elects ? "elect" : f->transacts ? "transact" : "propose");
        write_text("table", f->table);
        write_text("story", f->story);
        write_text("leader", f->leader);
        write_text("candidate", f->candidate);
        write_text("term", f->term);
        buffer_printf(&out, ",\"names\":{");
        for (const struct face_name *n = f->names; n && n->own; n++) write_text(n->own, n->paper);
        buffer_printf(&out, "}}");
    }
    return end("]");
}

/* ---- nodes ---- */

static void say_entry(const struct entry *e, struct face_cell *cell) {
    struct command c;
    struct txn_command step;
    const char *text = "...", *details = "an entry of the cluster itself";
    if (e->kind == ENTRY_COMMAND && command_decode(e->data, &c)) {
        text_format(cell->text, sizeof cell->text, "%s%s%s",
                    c.key.size ? face_value(c.key).text : command_name(c.operation), c.value.size ? "=" : "",
                    face_value(c.value).text);
        text_format(cell->details, sizeof cell->details, "%s %s", command_name(c.operation), cell->text);
        return;
    }
    struct face_text value = face_value(e->data);
    if (e->kind == ENTRY_OPAQUE) text = details = value.text;
    if (e->kind == ENTRY_NOOP) text = "no-op", details = "the first entry of a new leader";
    if (e->kind == ENTRY_OPEN) text = "client", details = "a client opens a session";
    if (e->kind == ENTRY_CONFIG) text = "config", details = "the members change";
    if (e->kind == ENTRY_COMMAND && txn_command_read(e->data, &step)) text = "txn", details = "a step of a transaction";
    text_format(cell->text, sizeof cell->text, "%s", text);
    text_format(cell->details, sizeof cell->details, "%s", details);
}

/* The last entries of a log, or the last decided values. */
static void add_entries(const struct instance *in, const struct protocol_status *s, struct face *f) {
    bool values = in->protocol->values;
    struct entry e;
    for (uint64_t i = s->last > FACE_CELLS_MAX ? s->last - FACE_CELLS_MAX + 1 : 1; i <= s->last; i++) {
        if (!in->protocol->log->entry(in->state, i, &e)) continue;
        struct face_cell *cell = face_cell(f, i, values || i <= s->commit ? CELL_FINAL : CELL_OPEN);
        cell->term = values ? 0 : e.term;
        if (values) e.kind = ENTRY_OPAQUE;
        text_format(cell->column, sizeof cell->column, "%" PRIu64, i);
        say_entry(&e, cell);
    }
}

/* When the timeout ends, in ns of the run; -1: no timeout is running. */
static int64_t due_of(const struct sim *s, const struct sim_node *n, uint16_t group, const struct face *f) {
    int64_t first = ALARM_NEVER, left = f->due - clock_mono(&n->clock, s->now);
    if (!f->timeout) return -1;
    if (f->due) return left > 0 ? clock_due(&n->clock, s->now, left) : -1;
    for (uint32_t id = f->timer; id <= f->last_timer; id++) {
        const struct alarm *a = alarms_find(&n->alarms, group, id);
        if (a && a->due < first) first = a->due;
    }
    return first == ALARM_NEVER ? -1 : first;
}

static void put_cells(const struct face *f) {
    static const char *const looks[] = {"open", "final", "bad"};
    buffer_printf(&out, ",\"cells\":[");
    for (const struct face_cell *cell = f->cells; cell < f->cells + f->cell_count; cell++) {
        put_comma();
        buffer_printf(&out, "{\"order\":%" PRIu64, cell->order);
        write_text("term", cell->term ? face_ballot(cell->term).text : "");
        write_text("look", looks[cell->look]);
        write_text("column", cell->column);
        write_text("text", cell->text);
        write_text("details", cell->details);
        buffer_printf(&out, "}");
    }
    buffer_printf(&out, "]");
}

static void put_replica(const struct sim *s, const struct sim_node *n, const struct instance *in) {
    const struct protocol *p = in->protocol;
    bool replicates = p->log && !p->values;
    struct protocol_status status = {0};
    struct face f = {0};
    p->status(in->state, &status);
    if (own_face(p)) face_of(p)->node(in->state, &f);
    if (p->log && !f.apart) add_entries(in, &status, &f);
    put_comma();
    buffer_printf(&out, "{\"shard\":%u,\"next\":%u,\"apart\":%d,\"leads\":%d,\"due\":%" PRId64 ",\"commit\":%" PRId64,
                  in->group, f.next, f.apart, status.role == QRT_ROLE_LEADER, due_of(s, n, in->group, &f),
                  replicates ? (int64_t)status.commit : -1);
    if (own_face(p) && face_of(p)->transacts) buffer_printf(&out, ",\"forgets\":true");
    write_text("role", f.role ? f.role : trace_role_name(status.role));
    write_text("term", replicates && status.term ? face_ballot(status.term).text : "");
    write_text("timeout", f.timeout);
    buffer_printf(&out, ",\"facts\":[");
    for (size_t i = 0; i < f.fact_count; i++) write_text(NULL, f.facts[i]);
    buffer_printf(&out, "]");
    put_cells(&f);
    buffer_printf(&out, "}");
}

/* The node's replicas: one, or one for each of its shards. A node that is down has none.
 *   [{"shard","role","facts","next","apart","leads","timeout","due" (ns; -1: none),"term","commit" (-1: it has no log),
 *     "forgets" (final cells may vanish), "cells": [{"order","column","text","details","term","look"}]}] */
const char *play_face(qrt_cluster *c, uint16_t node) {
    const struct sim *s = c->cluster->runtime;
    const struct sim_node *n = node <= s->config.options.nodes ? &s->nodes[node] : NULL;
    begin("[");
    for (uint16_t i = 0; n && n->host.up && i < n->host.instance_count; i++) put_replica(s, n, &n->host.instances[i]);
    return end("]");
}

static void put_field(void *instance, const char *name, const char *value) {
    const struct protocol_pictures *p = ((const struct instance *)instance)->protocol->pictures;
    bool ballot = p && p->ballots && text_lists("promised accepted ballot adopted", name);
    bool node = text_lists("leader vote primary head tail previous next", name);
    char id[24];
    text_format(id, sizeof id, "n%s", value);
    if ((ballot || node) && !strcmp(value, "0"))
        write_text(name, "none");
    else
        write_text(name, ballot ? face_ballot(strtoull(value, NULL, 10)).text : node ? id : value);
}

/* All fields of each replica: [{"name": "value"}] */
const char *play_fields(qrt_cluster *c, uint16_t node) {
    const struct sim *s = c->cluster->runtime;
    const struct host *h = node <= s->config.options.nodes ? &s->nodes[node].host : NULL;
    begin("[");
    for (uint16_t i = 0; h && h->up && i < h->instance_count; i++) {
        struct instance *in = &h->instances[i];
        put_comma();
        buffer_printf(&out, in->group ? "{\"shard\":%u" : "{", in->group);
        in->protocol->inspect(in->state, put_field, in);
        buffer_printf(&out, "}");
    }
    return end("]");
}

/* ---- captions ---- */

static void put_message(void *cluster, struct bytes frame) {
    const struct protocol_face *f = own_face(((const struct cluster *)cluster)->config.protocol);
    char id[24], caption[FACE_TEXT_MAX] = "";
    struct message m;
    if (!f || !f->message || !wire_decode_unsealed(frame, &m)) return;
    f->message(&m, caption);
    text_format(id, sizeof id, "#%" PRIx64, m.id);
    if (*caption) write_text(id, caption);
}

static void put_deed(const struct word *deed, const qrt_event *e, uint64_t number) {
    char name[24], caption[FACE_TEXT_MAX];
    size_t size = strcspn(deed->says, "#");
    size_t used = text_format(caption, sizeof caption, "%.*s%s", (int)size, deed->says,
                              deed->says[size] ? face_ballot(e->term).text : "");
    if (deed->of_peer) text_format(caption + used, sizeof caption - used, " n%u", e->peer);
    text_format(name, sizeof name, "%" PRIu64, number);
    write_text(name, caption);
}

/* The captions of the events from `first` on, by number, and of the messages since the last call, by id:
 *   {"17": "is primary", "#10000000005": "update"} */
const char *play_captions(qrt_cluster *c, uint64_t first) {
    struct cluster *k = c->cluster;
    const struct protocol_face *f = own_face(k->config.protocol);
    const struct trace *t = cluster_trace(k);
    begin("{");
    k->class->overhear(k->runtime, t->count, put_message, k);
    for (uint64_t i = first; f && i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        const struct word *deed = word_of(f->deeds, e->kind, e->detail);
        if (deed) put_deed(deed, e, i);
    }
    return end("}");
}
