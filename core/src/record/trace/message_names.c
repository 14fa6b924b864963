/* See message_names.h. */
#include "record/trace/message_names.h"

#include <jansson.h>
#include <string.h>

#include "base/cbor.h"
#include "base/text.h"
#include "base/unicode.h"
#include "protocol/face.h"
#include "protocol/rpc.h"

#define M(number, name, NAME, label, fields) number,
#define P(X, name, NAME) (const uint8_t[]){NAME##_MESSAGES(M) 0},
static const uint8_t *const own_kinds[] = {PROTOCOLS(P, )}; /* in the order of protocol_at */
static const uint8_t node_kinds[] = {NODE_MESSAGES(M) 0}, commit_kinds[] = {SHARED_MESSAGES(M) 0};
#undef P
#undef M

static const char *label_of(const struct message *m) {
    for (size_t i = 0; protocol_at(i); i++) {
        const struct protocol_pictures *p = protocol_at(i)->pictures;
        const char *label = p && p->label ? p->label(m) : NULL;
        if (label) return label;
    }
    return wire_kind_label(m->kind);
}

const char *message_name(const struct message *m, char room[MESSAGE_NAME_MAX]) {
    struct bytes text = rpc_is(m) ? rpc_body(m) : m->kind == WIRE_PROGRAM ? m->as.program.body : (struct bytes){0};
    json_t *body =
        text.size ? text_to_json(text.data, text.size, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL) : NULL;
    const char *type = json_string_value(json_object_get(body, "type"));
    struct bytes name;
    if (m->kind != WIRE_SCRIPT || !cbor_type(m->as.script.data, &name)) name = bytes_text(type ? type : label_of(m));
    text_fit(room, MESSAGE_NAME_MAX, "%.*s", (int)name.size, (const char *)name.data);
    json_decref(body);
    return room;
}

void message_name_join(char *name) {
    while ((name = strchr(name, ' '))) *name = '_';
}

const uint8_t *protocol_kinds(const struct protocol *p) {
    for (size_t i = 0; protocol_at(i); i++)
        if (protocol_at(i) == p) return own_kinds[i];
    return NULL;
}

static void list_name(const char *label, struct buffer *out) {
    char name[MESSAGE_NAME_MAX];
    text_format(name, sizeof name, "%s", label);
    message_name_join(name);
    if (!text_lists(buffer_text(out), name)) buffer_printf(out, "%s ", name);
}

/* A label depends on one field of one byte at most. So messages that are filled with each byte show all labels. */
static bool list_labels(const char *(*label)(const struct message *m), uint8_t kind, struct buffer *out) {
    struct message m = {.kind = kind};
    bool labelled = false;
    for (int byte = 0; label && byte <= UINT8_MAX; byte++) {
        memset(&m.as, byte, sizeof m.as);
        if (!label(&m)) continue;
        list_name(label(&m), out);
        labelled = true;
    }
    return labelled;
}

static void list_kinds(const struct protocol *p, const uint8_t *kinds, bool all, struct buffer *out) {
    for (; *kinds; kinds++) {
        if (!p->pictures || !list_labels(p->pictures->label, *kinds, out)) list_name(wire_kind_label(*kinds), out);
        if (p->pictures) list_labels(p->pictures->alias, *kinds, out);
        if (all) list_name(wire_kind_name(*kinds), out);
    }
}

void protocol_message_names(const struct protocol *p, bool all, struct buffer *out) {
    if (p->pictures && p->pictures->face && p->pictures->face->transacts) list_kinds(p, commit_kinds, all, out);
    list_kinds(p, protocol_kinds(p), all, out);
    if (all) list_kinds(p, node_kinds, all, out);
}
