/* See fixed_options.h. */
#include "deploy/fixed_options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "deploy/deploy.h"

/* The fixed cluster options. The number of nodes and the protocol are fixed too. */
static const char agreed[] = "machine quorum sessions";

bool fixed_options_add(struct fixed_options *t, const char *name, const char *value, unsigned line) {
    if (t->count == FIXED_OPTIONS_MAX || strlen(name) >= sizeof t->at->name || strlen(value) >= sizeof t->at->value)
        return false;
    struct fixed_option *to = &t->at[t->count++];
    *to = (struct fixed_option){.line = line};
    memcpy(to->name, name, strlen(name));
    memcpy(to->value, value, strlen(value));
    return true;
}

/* Adds the table's options that `list` names, each with the file's value or the default. */
static void add_listed(struct fixed_options *t, const struct deploy_file *f, const struct option_table *table,
                       size_t size, const char *list) {
    void *options = mem_zero(1, size + 1);
    struct buffer value = {0};
    struct error ignored;
    option_defaults(table, options);
    for (const struct option_spec *s = table->specs; s->name; s++) {
        const struct deploy_setting *given = deploy_setting_named(f, s->name);
        if (!text_lists(list, s->name)) continue;
        if (given) (void)!option_set(table, &options, 1, s->name, given->value, &ignored); /* the file was checked */
        buffer_clear(&value);
        option_print(s, options, &value);
        fixed_options_add(t, s->name, buffer_text(&value), given ? given->line : 0);
    }
    buffer_free(&value);
    free(options);
}

void fixed_options_of(const struct deploy_file *f, struct fixed_options *t) {
    const struct protocol *p = protocol_find(f->protocol);
    char nodes[8];
    *t = (struct fixed_options){0};
    snprintf(nodes, sizeof nodes, "%u", f->config.node_count);
    fixed_options_add(t, "nodes", nodes, f->config.nodes[f->config.node_count].line);
    fixed_options_add(t, "protocol", f->protocol, f->protocol_line);
    add_listed(t, f, &cluster_option_table, sizeof(struct cluster_options), agreed);
    if (p && p->deployment && p->deployment->agreed)
        add_listed(t, f, &p->options, p->options_size, p->deployment->agreed);
}

static const struct fixed_option *term_named(const struct fixed_options *t, const char *name) {
    for (size_t i = 0; i < t->count; i++)
        if (!strcmp(t->at[i].name, name)) return &t->at[i];
    return NULL;
}

const char *fixed_options_value(const struct fixed_options *t, const char *name) {
    const struct fixed_option *found = term_named(t, name);
    return found ? found->value : NULL;
}

void fixed_options_put(struct fixed_options *t, const char *name, const char *value) {
    for (size_t i = 0; i < t->count && value; i++)
        if (!strcmp(t->at[i].name, name)) {
            text_format(t->at[i].value, sizeof t->at[i].value, "%s", value);
            t->at[i].line = 0;
        }
}

const struct fixed_option *fixed_options_differ(const struct fixed_options *ours, const struct fixed_options *theirs,
                                                const struct fixed_option **other) {
    for (size_t i = 0; i < ours->count; i++) {
        *other = term_named(theirs, ours->at[i].name);
        if (*other && strcmp((*other)->value, ours->at[i].value)) return &ours->at[i];
    }
    return NULL;
}

void fixed_option_text(const struct fixed_option *t, char *out, size_t size) {
    size_t n = text_format(out, size, "%s = %s", t->name, t->value);
    if (t->line) text_format(out + n, size - n, " (line %u)", t->line);
}

json_t *fixed_options_write(const struct fixed_options *t) {
    json_t *o = json_object();
    for (size_t i = 0; i < t->count; i++) json_object_set_new(o, t->at[i].name, json_string(t->at[i].value));
    return o;
}

void fixed_options_read(const json_t *o, struct fixed_options *t) {
    const char *name;
    json_t *value;
    *t = (struct fixed_options){0};
    json_object_foreach((json_t *)(uintptr_t)o, name, value) if (json_is_string(value))
        fixed_options_add(t, name, json_string_value(value), 0);
}
