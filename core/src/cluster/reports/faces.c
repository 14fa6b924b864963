/* See faces.h. */
#include "cluster/reports/faces.h"

#include <stdlib.h>

#include "base/json.h"
#include "cluster/transaction.h"
#include "protocol/shared/faces.h"

static struct face_node face_node_of(const struct node_view *v) {
    return v->up ? (struct face_node){v->node, true, v->status, v->row} : (struct face_node){.id = v->node};
}

static void append_cell(void *cells, const char *column, const char *text) {
    json_array_append_new(cells, json_pack("[s, o]", column, words_value(text)));
}

static bool is_removed(struct cluster *c, uint16_t node) {
    struct cluster_seen seen;
    if (!c->config.founders || c->remote || c->config.shards.count) return false;
    c->class->look(c->runtime, 0, &seen);
    return seen_removed(&seen, node);
}

void add_cells(struct cluster *c, const struct node_view *v, json_t *node) {
    const struct protocol_face *face = face_of(c->config.protocol);
    struct face_node n = face_node_of(v);
    json_t *cells = json_array();
    const char *role = text_at(node, "role");
    if (face->transacts) cluster_transaction_rows(c, &n, 1);
    if (face->leader && !strcmp(role, "leader")) role = face->leader;
    bool named_in_full = c->config.protocol->user && v->state; /* a row has only the beginning of a long name */
    if (*n.row.role && !c->config.shards.count && !named_in_full) role = n.row.role;
    if (v->status.role != QRT_ROLE_LEADER && is_removed(c, v->node)) role = "removed";
    append_cell(cells, "role", !v->up ? "down" : v->paused ? "paused" : role);
    if (v->up) face->cells(&n, &(struct face_line){c->config.protocol, append_cell, cells});
    json_object_set_new(node, "cells", cells);
}

void say_headline(struct cluster *c, struct buffer *out) {
    const struct protocol_face *face = face_of(c->config.protocol);
    uint16_t count = (uint16_t)c->config.options.nodes;
    size_t leaders = 0;
    if (!(face->headline || c->config.protocol->user) || c->config.shards.count) return;
    struct face_node *nodes = mem_zero(count, sizeof *nodes);
    for (uint16_t i = 0; i < count; i++) {
        struct node_view v = cluster_view(c, i + 1);
        nodes[i] = face_node_of(&v);
        if (v.paused) nodes[i].status.role = QRT_ROLE_NONE; /* it does not lead */
        leaders += nodes[i].status.role == QRT_ROLE_LEADER;
    }
    if (face->transacts) cluster_transaction_rows(c, nodes, count);
    if (face->headline)
        face->headline(c->config.protocol, nodes, count, out);
    else if (leaders > 1)
        leader_headline(c->config.protocol, nodes, count, out);
    free(nodes);
}

void add_periods(const struct protocol *p, json_t *rows) {
    size_t i;
    json_t *row;
    if (!strcmp(face_term_name(p), "term")) return;
    json_array_foreach(rows, i, row) {
        struct face_text term = face_term(p, (uint64_t)whole_at(row, "term"));
        json_object_set_new(row, "period", json_pack("[s, s]", face_term_name(p), term.text));
    }
}

void add_log_columns(const struct protocol *p, json_t *log) {
    const char *index = face_of(p)->index ? face_of(p)->index : "index", *term = face_term_name(p);
    size_t i;
    json_t *entry;
    json_array_foreach(json_object_get(log, "entries"), i, entry) {
        if (!json_object_get(entry, index)) put_int(entry, index, whole_at(entry, "index"));
        if (!json_object_get(entry, term)) put_text(entry, term, face_term(p, (uint64_t)whole_at(entry, "term")).text);
    }
    json_object_set_new(log, "columns",
                        face_of(p)->instances ? json_pack("[s, s, s]", index, term, "value")
                                              : json_pack("[s, s, s, s]", index, term, "committed", "says"));
}

/* A simulation's result must not depend on when it is fetched, so its ticket has the answer. */
static bool winner_is_down(struct cluster *c, const struct proposal *p) {
    struct ticket t;
    if (!c->class->ticket(c->runtime, p->inner, &t, &(struct bytes){0})) return false;
    if (c->class->step) return t.leader_down;
    return t.leader && t.leader <= c->config.options.nodes && !cluster_view(c, t.leader).up;
}

const char *report_outcome(struct cluster *c, uint64_t ticket, struct error *e) {
    const struct protocol *p = c->config.protocol;
    qrt_result r;
    if (cluster_result(c, ticket, &r, e) < 0) return NULL;
    const struct proposal *proposal = cluster_proposal(c, ticket, e);
    json_t *root = json_object();
    if (r.status || proposal->operation) return dump_value(root, &c->text, 15);
    struct face_outcome o = {r.node, r.term, r.index, blob_bytes(proposal->data), bytes_of(r.data, r.size)};
    buffer_clear(&c->text);
    if (face_of(p)->outcome) face_of(p)->outcome(p, &o, &c->text);
    if (c->text.size) put_text(root, "says", buffer_text(&c->text));
    if (face_of(p)->instances) put_bool(root, "chosen", bytes_equal(o.proposed, o.answer));
    if (p->elects && !p->user) put_bool(root, "election", true);
    if (p->elects && winner_is_down(c, proposal)) put_bool(root, "crashed", true);
    return dump_value(root, &c->text, 15);
}
