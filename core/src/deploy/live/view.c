/* A node's view as a JSON object, from the process of a node by hand to its clients: one table for both ends.
 *
 * A missing field is 0, because the answer to a poll omits zeros. A field with the wrong type or an invalid value
 * makes the whole answer invalid. */
#include <stddef.h>
#include <string.h>

#include "cluster/reports/values.h"
#include "deploy/live/view.h"

enum kind { FLAG, NUMBER, WORDS };

struct field {
    const char *name;
    size_t at, size; /* in struct node_view */
    enum kind kind;
};

#define FIELD(name, member, kind) \
    {name, offsetof(struct node_view, member), sizeof((struct node_view *)0)->member, kind}

static const struct field fields[] = {
    FIELD("node", node, NUMBER),
    FIELD("up", up, FLAG),
    FIELD("paused", paused, FLAG),
    FIELD("pid", pid, NUMBER),
    FIELD("captured", captured, NUMBER),
    FIELD("uncaptured", uncaptured, NUMBER),
    FIELD("why_uncaptured", why_uncaptured, WORDS),
    FIELD("refused", refused, NUMBER),
    FIELD("shut", shut, NUMBER),
    FIELD("unaccepted", unaccepted, NUMBER),
    FIELD("memory", memory, NUMBER),
    FIELD("memory_budget", memory_budget, NUMBER),
    FIELD("metrics_port", metrics_port, NUMBER),
    FIELD("restarts", restarts, NUMBER),
    FIELD("life", life, NUMBER),
    FIELD("sync", sync, NUMBER),
    FIELD("role", status.role, NUMBER),
    FIELD("term", status.term, NUMBER),
    FIELD("leader", status.leader, NUMBER),
    FIELD("changing", status.changing, FLAG),
    FIELD("first", status.first, NUMBER),
    FIELD("last", status.last, NUMBER),
    FIELD("commit", status.commit, NUMBER),
    FIELD("applied", status.applied, NUMBER),
    FIELD("saved", status.saved, NUMBER),
    FIELD("saving", status.saving, FLAG),
    FIELD("row_role", row.role, WORDS),
    FIELD("row_subject", row.subject, NUMBER),
    FIELD("row_0", row.numbers[0], NUMBER),
    FIELD("row_1", row.numbers[1], NUMBER),
    FIELD("row_2", row.numbers[2], NUMBER),
    FIELD("row_3", row.numbers[3], NUMBER),
    FIELD("row_value", row.value, WORDS),
    FIELD("row_digest", row.digest, NUMBER),
    FIELD("sent", counts.sent, NUMBER),
    FIELD("received", counts.received, NUMBER),
    FIELD("rejected", counts.rejected, NUMBER),
    FIELD("bytes_sent", counts.bytes_sent, NUMBER),
    FIELD("persisted", counts.persisted, NUMBER),
    FIELD("flushes", counts.flushes, NUMBER),
    FIELD("applied_entries", counts.applied, NUMBER),
    FIELD("proposals", counts.proposals, NUMBER),
    FIELD("reads", counts.reads, NUMBER),
    FIELD("other_version", counts.other_version, NUMBER),
    FIELD("their_version", counts.their_version, NUMBER),
    FIELD("their_node", counts.their_node, NUMBER),
    FIELD("disk_refused", counts.disk_refused, NUMBER),
    FIELD("disk_dropped", counts.disk_dropped, NUMBER),
    FIELD("full", full, FLAG),
    FIELD("filled", filled, FLAG),
    FIELD("reserve", reserve, NUMBER),
    FIELD("skipped", skipped, NUMBER),
    FIELD("why_down", why_down, WORDS),
    FIELD("damage", damage, WORDS),
    FIELD("unserved", unserved, WORDS),
    FIELD("differs", said, WORDS),
    FIELD("injected", injected, WORDS),
    FIELD("unapplied", unapplied, WORDS),
    FIELD("file_refused", file_refused, FLAG),
    FIELD("machine", machine, WORDS),
};
#undef FIELD
#define FIELDS (sizeof fields / sizeof *fields)

/* ---- writing ---- */

/* Reads a number of `size` bytes. base/bytes.h ensures a little-endian machine. */
static uint64_t number_of(const void *place, size_t size) {
    uint64_t number = 0;
    memcpy(&number, place, size);
    return number;
}

/* What the node's failure detector reports about each peer. Empty without a detector. */
static json_t *write_heard(const struct node_view *v, uint16_t nodes) {
    static const struct hearing nothing;
    json_t *list = json_array();
    bool hears = false;
    for (uint16_t i = 1; i <= nodes; i++) {
        const struct hearing *h = &v->heard[i];
        hears = hears || memcmp(h, &nothing, sizeof nothing) != 0;
        json_array_append_new(
            list, json_pack("[b, b, i, i, i, i]", h->suspected, h->failing, h->silent, h->lost, h->gaps, h->late_us));
    }
    if (!hears) json_array_clear(list);
    return list;
}

static json_t *write_levels(const struct node_view *v, uint16_t nodes) {
    json_t *list = json_array();
    for (uint16_t i = 1; i <= nodes && i <= FAULT_NODES_MAX; i++)
        json_array_append_new(list, v->heard[i].rated ? json_real((double)v->heard[i].suspicion) : json_null());
    return list;
}

static json_t *write_conditions(const struct node_conditions *c) {
    json_t *o = json_object();
    for (enum node_condition i = 0; i < NODE_CONDITIONS; i++)
        if (condition_detail(c, i)) json_object_set_new(o, condition_name(i), words_value(condition_detail(c, i)));
    return o;
}

json_t *view_write(const struct node_view *v, uint16_t nodes) {
    json_t *o = json_object(), *suspects = json_array(), *sample = json_array();
    for (size_t i = 0; i < FIELDS; i++) {
        const struct field *f = &fields[i];
        const char *place = (const char *)v + f->at;
        json_object_set_new(o, f->name,
                            f->kind == FLAG     ? json_boolean(*(const bool *)place)
                            : f->kind == NUMBER ? json_integer((json_int_t)number_of(place, f->size))
                                                : words_value(place));
    }
    for (uint16_t i = 1; i <= nodes; i++)
        if (v->suspects[(i - 1) / 64] >> (i - 1) % 64 & 1) json_array_append_new(suspects, json_integer(i));
    json_object_set_new(o, "suspects", suspects);
    for (int m = 0; m < METRICS; m++) json_array_append_new(sample, json_integer(v->sample.of[m]));
    json_object_set_new(o, "sample", sample);
    json_object_set_new(o, "heard", write_heard(v, nodes));
    json_object_set_new(o, "suspicion", write_levels(v, nodes));
    json_object_set_new(o, "conditions", write_conditions(&v->conditions));
    return o;
}

void view_drop_zeros(json_t *view) {
    for (size_t i = 0; i < FIELDS; i++) {
        const json_t *value = json_object_get(view, fields[i].name);
        if (!json_is_true(value) && !json_integer_value(value) && !json_string_length(value))
            json_object_del(view, fields[i].name);
    }
}

/* ---- reading ---- */

static bool read_number(const json_t *value, void *place, size_t size) {
    uint64_t n = (uint64_t)json_integer_value(value);
    if (!json_is_integer(value) || json_integer_value(value) < 0 || (size < 8 && n >> 8 * size)) return false;
    memcpy(place, &n, size);
    return true;
}

static bool read_field(const json_t *value, const struct field *f, struct node_view *v) {
    char *place = (char *)v + f->at;
    if (f->kind == NUMBER) return read_number(value, place, f->size);
    if (f->kind == FLAG) {
        *(bool *)place = json_is_true(value);
        return json_is_boolean(value);
    }
    if (!json_is_string(value)) return false;
    text_format(place, f->size, "%s", json_string_value(value));
    return true;
}

static bool read_suspects(const json_t *list, struct node_view *v) {
    json_t *one;
    size_t i;
    json_array_foreach(list, i, one) {
        json_int_t id = json_integer_value(one);
        if (!json_is_integer(one) || id < 1 || id > FAULT_NODES_MAX) return false;
        v->suspects[(id - 1) / 64] |= UINT64_C(1) << (id - 1) % 64;
    }
    return !list || json_is_array(list);
}

static void read_sample(const json_t *list, struct vitals *s) {
    *s = SAMPLE_UNKNOWN;
    for (size_t m = 0; m < METRICS && m < json_array_size(list); m++)
        s->of[m] = json_integer_value(json_array_get(list, m));
}

static bool read_heard(const json_t *list, struct node_view *v) {
    json_t *one;
    size_t i;
    json_array_foreach(list, i, one) {
        int suspected, failing, silent, lost, gaps, late;
        if (i >= FAULT_NODES_MAX ||
            json_unpack(one, "[b, b, i, i, i, i]", &suspected, &failing, &silent, &lost, &gaps, &late))
            return false;
        v->heard[i + 1] = (struct hearing){.suspected = suspected != 0,
                                           .failing = failing != 0,
                                           .silent = (uint8_t)silent,
                                           .lost = (uint8_t)lost,
                                           .gaps = (uint8_t)gaps,
                                           .late_us = late};
    }
    return !list || json_is_array(list);
}

static bool read_levels(const json_t *list, struct node_view *v) {
    for (size_t i = 0; i < json_array_size(list) && i < FAULT_NODES_MAX; i++) {
        double level = json_number_value(json_array_get(list, i));
        if (level < 0 || level > 1e30) return false;
        v->heard[i + 1].suspicion = (float)level;
        v->heard[i + 1].rated = json_is_number(json_array_get(list, i));
    }
    return true;
}

/* The one place that searches our own sentences: a node of 0.12.0 sends no "conditions". Its clients search the same
 * phrases in ours. Delete this with the release after 0.13. */
static void read_words_of_0_12(struct node_view *v) {
    static const char unsaved[] = "it takes no snapshot: ", file_refused[] = "the cluster file is not applied: ";
    static const char *const with_fields[NODE_CONDITIONS] = {[NODE_REPLAYED] = "the replay of the log has changed ",
                                                             [NODE_RENAMED] =
                                                                 "loading a snapshot may have undone writes to "};
    const char *reason = strstr(v->said, unsaved); /* it has a user's words */
    scoped_char *ours = mem_format("%.*s", (int)(reason ? reason - v->said : CONDITIONS_TEXT_MAX), v->said);
    if (reason) condition_set(&v->conditions, NODE_UNSAVED, reason + strlen(unsaved));
    if (strstr(ours, " differs from n") && !strstr(ours, "that node stops"))
        condition_set(&v->conditions, NODE_DIVERGED, v->said);
    if (strstr(ours, "the majority has contradicted its data")) condition_set(&v->conditions, NODE_CONTRADICTED, "");
    for (enum node_condition i = NODE_REPLAYED; i <= NODE_RENAMED; i++) {
        const char *at = strstr(v->said, with_fields[i]);
        if (!at) continue;
        at += strlen(with_fields[i]);
        const char *end = strstr(at, " (");
        scoped_char *names = mem_format("%.*s", (int)(end ? end - at : CONDITIONS_TEXT_MAX), at);
        condition_set(&v->conditions, i, names);
    }
    v->file_refused = !strncmp(v->unapplied, file_refused, strlen(file_refused));
}

static bool read_conditions(const json_t *o, struct node_view *v) {
    if (!o) read_words_of_0_12(v);
    for (enum node_condition i = 0; i < NODE_CONDITIONS; i++) {
        const json_t *detail = json_object_get(o, condition_name(i));
        if (detail && !json_is_string(detail)) return false;
        if (detail) condition_set(&v->conditions, i, json_string_value(detail));
    }
    return !o || json_is_object(o);
}

bool view_read(const json_t *o, struct node_view *v) {
    *v = (struct node_view){0};
    bool sound = json_is_object(o);
    for (size_t i = 0; i < FIELDS && sound; i++) {
        const json_t *value = json_object_get(o, fields[i].name);
        sound = !value || read_field(value, &fields[i], v);
    }
    read_sample(json_object_get(o, "sample"), &v->sample);
    return sound && read_suspects(json_object_get(o, "suspects"), v) && read_heard(json_object_get(o, "heard"), v) &&
           read_levels(json_object_get(o, "suspicion"), v) && read_conditions(json_object_get(o, "conditions"), v);
}
