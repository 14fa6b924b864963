/* See reached.h. */
#include "tools/campaign/reached.h"

#include <string.h>

#include "base/text.h"
#include "option/option_json.h"
#include "record/trace/message_names.h"

#define CALLED "on_start on_message on_timer on_propose on_opinion on_read on_write on_cas"

static const char *const lists[] = {"messages", "handlers"}; /* by reached_entry.handler */

static void watch(struct reached *r, const char *name, uint8_t wire, bool handler) {
    if (r->count == REACHED_MAX || strlen(name) >= REACHED_NAME_MAX) return;
    struct reached_entry *entry = &r->entries[r->count++];
    *entry = (struct reached_entry){.wire = wire, .handler = handler};
    text_format(entry->name, sizeof entry->name, "%s", name);
    r->left++;
}

static void watch_built_in(struct reached *r, const struct protocol *p) {
    for (const uint8_t *k = protocol_kinds(p); k && *k; k++) watch(r, wire_kind_name(*k), *k, false);
}

static qrt_status read_names(const struct reading *r, const char *field, json_t *names, void *reached) {
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (!name) return refuse_value(r, QRT_ETYPE, field, "a list of names", names);
        watch(reached, name, 0, !strcmp(field, "handlers"));
    }
    return QRT_OK;
}

/* clang-format off */
static const struct option_spec fields[] = {
    {"messages", OPTION_LIST, .read = read_names, .help = "the kinds of messages that the code names"},
    {"handlers", OPTION_LIST, .read = read_names, .help = "the handlers that it defines"},
    {"methods", OPTION_LIST, .help = "those that override no rule of its paper, and that its code never names"},
    {0},
};
/* clang-format on */
const struct option_table reach_table = {"reach", fields};

qrt_status reached_begin(struct reached *r, const struct protocol *p, json_t *given, struct error *e) {
    watch_built_in(r, p);
    return option_read_json(&reach_table, r, given, e);
}

static void arrive(struct reached *r, struct reached_entry *entry) {
    r->left -= !entry->reached;
    entry->reached = true;
}

void reached_handler(struct reached *r, const char *name) {
    for (struct reached_entry *entry = r->entries; r->left && entry < r->entries + r->count; entry++)
        if (!entry->reached && entry->handler && !strcmp(entry->name, name)) arrive(r, entry);
}

static bool is_named(const struct reached_entry *entry, struct bytes name, bool message) {
    if (!entry->handler) return message && bytes_equal(bytes_text(entry->name), name);
    return !strncmp(entry->name, "on_", 3) && bytes_equal(bytes_text(entry->name + 3), name) &&
           !text_lists(CALLED, entry->name);
}

void reached_named(struct reached *r, struct bytes name, bool message) {
    for (struct reached_entry *entry = r->entries; r->left && entry < r->entries + r->count; entry++)
        if (!entry->reached && is_named(entry, name, message)) arrive(r, entry);
}

void reached_wire(struct reached *r, const uint64_t received[4]) {
    for (struct reached_entry *entry = r->entries; entry < r->entries + r->count; entry++)
        if (entry->wire && received[entry->wire / 64] >> entry->wire % 64 & 1) arrive(r, entry);
}

json_t *reached_value(const struct reached *r) {
    json_t *root = json_pack("{s:[], s:[]}", lists[1], lists[0]);
    for (const struct reached_entry *entry = r->entries; entry < r->entries + r->count; entry++)
        if (!entry->reached)
            json_array_append_new(json_object_get(root, lists[entry->handler]), json_string(entry->name));
    return root;
}

json_t *reached_names(const struct reached *r) {
    json_t *names = json_array();
    for (const struct reached_entry *entry = r->entries; entry < r->entries + r->count; entry++)
        if (!entry->reached && !entry->handler)
            json_array_append_new(names, json_string(entry->wire ? wire_kind_label(entry->wire) : entry->name));
    return names;
}

void reached_add(struct reached *r, const json_t *unreached) {
    for (struct reached_entry *entry = r->entries; unreached && entry < r->entries + r->count; entry++) {
        const json_t *names = json_object_get(unreached, lists[entry->handler]);
        bool listed = false;
        for (size_t i = 0; i < json_array_size(names) && !listed; i++) {
            const char *name = json_string_value(json_array_get(names, i));
            listed = name && !strcmp(name, entry->name);
        }
        if (!listed) arrive(r, entry);
    }
}
