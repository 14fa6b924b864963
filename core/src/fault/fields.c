/* Fields of directives: how the value of each type is read from JSON, and written so that it comes back the same.
 *
 * Times are exact: they are written with nine decimals at most (or as "..ns" text where a double could not
 * carry them) and come back to the same nanosecond. Other reals are written with as many digits as it
 * takes. */
#include "fault/fields.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/slots.h"
#include "base/text.h"
#include "base/unicode.h"
#include "fault/roles.h"

#define SHAPE_MIN 0.1 /* of Weibull: below this, its mean explodes */
#define SHAPE_MAX 1000
#define DEVIATION_MAX 10                    /* of the logarithm of a lognormal: above this, its mean explodes */
#define DECIMAL_EXACT_NS ((int64_t)1 << 50) /* below, seconds with nine decimals in a double round back exactly */

/* Reading. */

int64_t node_name_number(const char *text) {
    size_t digits = text && text_lower(*text) == 'n' ? strspn(text + 1, "0123456789") : 0;
    return digits && digits < 10 && !text[1 + digits] ? atoll(text + 1) : -1;
}

static bool is_one_node(const json_t *value) {
    return json_is_integer(value) || node_name_number(json_string_value(value)) >= 0 ||
           role_is_word(json_string_value(value));
}

qrt_status read_node_number(const struct reading *r, const char *name, const json_t *value, int64_t last,
                            int64_t *out) {
    *out = node_name_number(json_string_value(value));
    if (*out >= 1 && *out <= last) return QRT_OK;
    return *out < 0 ? read_integer(r, name, value, 1, last, out)
                    : refuse(r, QRT_ERANGE, "'%s' must be one of n1 to n%d, not n%d", name, (int)last, (int)*out);
}

static qrt_status read_id(const struct reading *r, const char *name, const json_t *value, struct directive *d,
                          uint16_t *out) {
    const struct plan_nodes *n = r->context;
    int64_t id = 0;
    if (role_is_word(json_string_value(value))) {
        *out = role_add(&d->words, json_string_value(value));
        return *out ? QRT_OK
                    : refuse(r, QRT_ERANGE, "it names more than %d roles: give nodes by number", ROLE_WORDS_MAX);
    }
    qrt_status status = read_node_number(r, name, value, n->names ? n->names->last : n->count, &id);
    if (!status) *out = n->names ? n->names->place(n->names->context, (uint16_t)id) : (uint16_t)id;
    return status || *out ? status : refuse_value(r, QRT_ERANGE, name, "an existing node", value);
}

qrt_status read_pair(const struct reading *r, const char *name, const json_t *value, const char *wanted) {
    if (json_is_array(value) && json_array_size(value) == 2) return QRT_OK;
    return refuse_value(r, QRT_ETYPE, name, wanted, value);
}

static const char *const distribution_words[] = {"constant", "uniform", "normal",   "exponential",
                                                 "pareto",   "weibull", "lognormal"}; /* kind - 1 */
#define DISTRIBUTIONS (sizeof distribution_words / sizeof *distribution_words)

/* Whether the second parameter is a shape factor, not a time. */
static bool has_shape(uint8_t kind) {
    return kind >= DIST_PARETO;
}

/* {"uniform": [a, b]} and its like, a from low on and both up to high; a plain duration is left to the caller. */
qrt_status read_distribution(const struct reading *r, const char *name, const json_t *value, int64_t low, int64_t high,
                             struct distribution *d) {
    if (json_object_size(value) != 1)
        return refuse_value(r, QRT_ETYPE, name, "a duration, or one distribution such as {\"uniform\": [0.01, 0.02]}",
                            value);
    const char *key = json_object_iter_key(json_object_iter((json_t *)(uintptr_t)value));
    const json_t *of = json_object_get(value, key);
    *d = (struct distribution){0};
    for (uint8_t i = 0; i < DISTRIBUTIONS; i++)
        if (!strcmp(key, distribution_words[i])) d->kind = (uint8_t)(i + 1);
    if (!d->kind) return refuse_word(r, "distribution", key, distribution_words, DISTRIBUTIONS);
    if (d->kind == DIST_CONSTANT || d->kind == DIST_EXPONENTIAL) return read_time(r, key, of, low, high, &d->a);
    qrt_status status = read_pair(r, key, of, "a list of two");
    if (!status) status = read_time(r, key, json_array_get(of, 0), low, high, &d->a);
    if (status) return status;
    const json_t *second = json_array_get(of, 1);
    if (d->kind == DIST_PARETO) return read_real(r, "shape of the Pareto distribution", second, 0.01, 1000, &d->shape);
    if (d->kind == DIST_LOGNORMAL) return read_real(r, key, second, 0, DEVIATION_MAX, &d->shape);
    if (has_shape(d->kind)) return read_real(r, key, second, SHAPE_MIN, SHAPE_MAX, &d->shape);
    return read_time(r, key, second, d->kind == DIST_UNIFORM ? d->a : 0, high, &d->b);
}

/* The words of a field, or of a type. */
static size_t words_count(const char *const *words) {
    size_t count = 0;
    while (words && words[count]) count++;
    return count;
}

static bool word_place(const char *const *words, const char *word, uint8_t *place) {
    for (uint8_t i = 0; words && words[i]; i++)
        if (!strcmp(word, words[i])) return *place = i, true;
    return false;
}

static bool is_choice(const struct field *f, const json_t *value) {
    return json_is_string(value) && word_place(f->choices, json_string_value(value), &(uint8_t){0});
}

static qrt_status read_choice(const struct field *f, const struct reading *r, const json_t *value, uint8_t *out) {
    uint8_t place = 0;
    if (!json_is_string(value)) return refuse_value(r, QRT_ETYPE, f->name, "a word", value);
    const char *word = json_string_value(value);
    if (word_place(f->choices, role_meant(word), &place)) return *out = (uint8_t)(f->low + place), QRT_OK;
    char what[32];
    snprintf(what, sizeof what, "'%s'", f->name);
    return refuse_word(r, what, word, f->choices, words_count(f->choices));
}

static qrt_status read_node(const struct field *f, const struct reading *r, const json_t *value, struct directive *d) {
    char wanted[96] = "a node's number";
    for (size_t i = 0, used = 0; f->choices && f->choices[i]; i++)
        used += (size_t)snprintf(wanted + used, sizeof wanted - used, "%s%s",
                                 i                        ? ", "
                                 : f->low == FAULT_LEADER ? "a number, or "
                                                          : "a number, or leader, follower, ",
                                 f->choices[i]);
    if (is_one_node(value) && !is_choice(f, value))
        return d->target = FAULT_NODE, read_id(r, f->name, value, d, &d->node);
    double real = json_real_value(value);
    if (real >= 1 && real <= UINT16_MAX && real <= (uint16_t)real)
        text_format(wanted, sizeof wanted, "a node's number without a decimal point");
    if (!json_is_string(value) || !f->choices || text_is_digit(*json_string_value(value)))
        return refuse_value(r, QRT_ETYPE, f->name, wanted, value);
    return read_choice(f, r, value, &d->target);
}

static qrt_status read_end(const struct reading *r, const char *name, const json_t *value, struct directive *d,
                           uint16_t *out) {
    static const char wanted[] = "a node's number, \"any\", or a client as \"c3\"";
    if (is_one_node(value)) return read_id(r, name, value, d, out);
    const char *text = json_is_string(value) ? json_string_value(value) : "";
    if (!strcmp(text, "any")) return *out = 0, QRT_OK;
    char *end = NULL;
    long long client = text[0] == 'c' && text[1] >= '1' && text[1] <= '9' ? strtoll(text + 1, &end, 10) : 0;
    if (client < 1 || *end) return refuse_value(r, QRT_ETYPE, name, wanted, value);
    if (client >= QRT_CLIENT) return refuse_value(r, QRT_ERANGE, name, "a client up to \"c32767\"", value);
    *out = (uint16_t)(QRT_CLIENT + client);
    return QRT_OK;
}

static bool is_client(const char *text) {
    return text && text[0] == 'c' && text_is_digit(text[1]);
}

static qrt_status add_client(const struct reading *r, struct client_groups *c, uint16_t id, uint8_t group) {
    if (client_group(c, id)) return refuse(r, QRT_EINVAL, "'groups' has the client c%d twice", id - QRT_CLIENT);
    if (c->count == FAULT_CLIENTS_MAX)
        return refuse(r, QRT_ERANGE, "'groups' holds at most %d clients: use 'cut' for the others", FAULT_CLIENTS_MAX);
    c->ids[c->count] = id;
    c->groups[c->count++] = group;
    return QRT_OK;
}

/* To isolate a client is to cut all its links. */
static qrt_status read_isolated_client(const struct field *f, const struct reading *r, const json_t *value,
                                       struct directive *d) {
    if (d->moment_count)
        return refuse(r, QRT_EINVAL,
                      "'isolate' with 'on' takes no client: use a partition with the client in a group of its own");
    d->verb = FAULT_CUT;
    d->shape = FAULT_GROUPS;
    return read_end(r, f->name, value, d, &d->from);
}

static qrt_status read_group(const struct reading *r, const char *name, const json_t *group, uint8_t number,
                             struct directive *d) {
    if (!json_is_array(group)) return refuse_value(r, QRT_ETYPE, name, "a list of lists of node numbers", group);
    for (size_t i = 0; i < json_array_size(group); i++) {
        uint16_t id;
        const char *text = json_string_value(json_array_get(group, i));
        if (is_client(text) && d->verb != FAULT_PARTITION)
            return refuse(r, QRT_ETYPE, "'%s' takes nodes, and %.16s is a client", name, text);
        qrt_status status = (is_client(text) ? read_end : read_id)(r, name, json_array_get(group, i), d, &id);
        if (!status && id > QRT_CLIENT) status = add_client(r, &d->clients, id, number);
        if (status) return status;
        if (id > QRT_CLIENT) continue;
        if (d->group_of[id] && id_is_role(id))
            return refuse(r, QRT_EINVAL, "'%s' must not share nodes, but the %s is there twice", name, text);
        if (d->group_of[id])
            return refuse(r, QRT_EINVAL, "'%s' must not share nodes, but node %u is there twice", name, (unsigned)id);
        d->group_of[id] = number;
    }
    return QRT_OK;
}

/* Empty groups are skipped. Scripts often produce one, as the remainder of the other groups. */
static qrt_status read_groups(const struct field *f, const struct reading *r, const json_t *value,
                              struct directive *d) {
    if (json_is_string(value)) {
        struct field shape = *f;
        shape.low = FAULT_HALVES;
        return read_choice(&shape, r, value, &d->shape);
    }
    size_t count = json_array_size(value);
    for (size_t g = 0; g < count; g++) {
        if (json_is_array(json_array_get(value, g)) && !json_array_size(json_array_get(value, g))) continue;
        if (d->group_count == FAULT_GROUPS_MAX)
            return refuse(r, QRT_ERANGE, "'groups' holds at most %d groups, not %zu", FAULT_GROUPS_MAX, count);
        qrt_status status = read_group(r, f->name, json_array_get(value, g), ++d->group_count, d);
        if (status) return status;
    }
    return d->group_count ? QRT_OK : refuse_value(r, QRT_ETYPE, f->name, "a list of lists of node numbers", value);
}

static qrt_status read_link(const struct field *f, const struct reading *r, const json_t *value, struct directive *d) {
    qrt_status status = read_pair(r, f->name, value, "a list of two: the sender and the receiver");
    if (!status) status = read_end(r, f->name, json_array_get(value, 0), d, &d->from);
    return status ? status : read_end(r, f->name, json_array_get(value, 1), d, &d->to);
}

static qrt_status read_message(const struct reading *r, const char *name, const json_t *value, uint64_t *id) {
    if (json_object_get(value, "message")) value = json_object_get(value, "message"); /* a row of under_way */
    const char *text = json_is_string(value) ? json_string_value(value) : "-";
    *id = json_is_integer(value) ? (uint64_t)json_integer_value(value) : 0;
    if (*text == '#' && text[1 + strspn(text + 1, "0123456789abcdef")] == 0) *id = strtoull(text + 1, NULL, 16);
    return *id ? QRT_OK
               : refuse_value(r, QRT_ETYPE, name, "a message's name in the trace, such as \"#10000000005\"", value);
}

static qrt_status read_text(const struct field *f, const struct reading *r, const json_t *value, char *out) {
    if (!json_is_string(value) || json_string_length(value) > (size_t)f->high)
        return refuse(r, QRT_ETYPE, "'%s' must be a text of at most %d bytes", f->name, (int)f->high);
    memcpy(out, json_string_value(value), json_string_length(value) + 1);
    return QRT_OK;
}

static qrt_status read_timer(const struct field *f, const struct reading *r, const json_t *value, struct directive *d) {
    if (json_is_number(value)) return read_integer(r, f->name, value, f->low, f->high, &d->timer);
    if (!json_string_length(value) || json_string_length(value) >= sizeof d->name)
        return refuse_value(r, QRT_ETYPE, f->name, "a timer's name or number", value);
    memcpy(d->name, json_string_value(value), json_string_length(value) + 1);
    return QRT_OK;
}

/* A plain time is a constant delay, or the maximum for a FIELD_SPREAD. */
static qrt_status read_delay(const struct field *f, const struct reading *r, const json_t *value,
                             struct distribution *d) {
    if (json_is_object(value) && f->type != FIELD_SPAN) return read_distribution(r, f->name, value, f->low, f->high, d);
    bool spread = f->type == FIELD_SPREAD;
    *d = (struct distribution){.kind = spread ? DIST_UNIFORM : DIST_CONSTANT};
    return read_time(r, f->name, value, f->low, f->high, spread ? &d->b : &d->a);
}

qrt_status field_read(const struct field *f, const struct reading *r, const json_t *value, struct directive *d) {
    void *place = (char *)d + f->offset;
    int64_t whole = 0;
    qrt_status status;
    switch (f->type) {
    case FIELD_NODE: return read_node(f, r, value, d);
    case FIELD_NODES:
        if (!json_array_size(value)) return read_node(f, r, value, d);
        d->group_count = 1;
        return read_group(r, f->name, value, 1, d);
    case FIELD_SET:
        if (!json_is_array(value)) return refuse_value(r, QRT_ETYPE, f->name, "a list of node numbers", value);
        d->group_count = json_array_size(value) > 0;
        return read_group(r, f->name, value, 1, d);
    case FIELD_MOMENT:
    case FIELD_KIND:
    case FIELD_TEXT: return read_text(f, r, value, place);
    case FIELD_TIMER: return read_timer(f, r, value, d);
    case FIELD_ID:
        if (f->low == FAULT_ONE && is_client(json_string_value(value))) return read_isolated_client(f, r, value, d);
        if (is_choice(f, value) || (f->choices && json_is_string(value) && !is_one_node(value)))
            return read_choice(f, r, value, &d->shape);
        return read_id(r, f->name, value, d, place);
    case FIELD_END: return read_end(r, f->name, value, d, place);
    case FIELD_LINK: return read_link(f, r, value, d);
    case FIELD_GROUPS: return read_groups(f, r, value, d);
    case FIELD_CHOICE: return read_choice(f, r, value, place);
    case FIELD_DELAY:
    case FIELD_SPREAD:
    case FIELD_SPAN: return read_delay(f, r, value, place);
    case FIELD_TIME: return read_time(r, f->name, value, f->low, f->high, place);
    case FIELD_REAL: return read_real(r, f->name, value, (double)f->low, (double)f->high, place);
    case FIELD_SLOT:
        if (!json_is_string(value)) return read_integer(r, f->name, value, f->low, f->high, place);
        *(int64_t *)place = slot_of_key(bytes_of(json_string_value(value), json_string_length(value)));
        return QRT_OK;
    case FIELD_COUNT: return read_integer(r, f->name, value, f->low, f->high, place);
    case FIELD_FLAG: return read_bool(r, f->name, value, place);
    case FIELD_MESSAGE: return read_message(r, f->name, value, place);
    case FIELD_WHOLE: break;
    }
    status = read_integer(r, f->name, value, f->low, f->high, &whole);
    if (!status) *(int32_t *)place = (int32_t)whole;
    return status;
}

/* Writing. */

void print_time(struct buffer *out, int64_t ns) {
    if (ns <= -DECIMAL_EXACT_NS || ns >= DECIMAL_EXACT_NS) {
        buffer_printf(out, "\"%lldns\"", (long long)ns);
        return;
    }
    long long size = ns < 0 ? -ns : ns, whole = size / 1000000000, part = size % 1000000000;
    buffer_printf(out, "%s%lld", ns < 0 ? "-" : "", whole);
    if (!part) return;
    int digits = 9;
    for (; part % 10 == 0; part /= 10) digits--;
    buffer_printf(out, ".%0*lld", digits, part);
}

void print_distribution(struct buffer *out, const struct distribution *d) {
    bool pair = d->kind == DIST_UNIFORM || d->kind == DIST_NORMAL || has_shape(d->kind);
    bool known = d->kind && d->kind <= DISTRIBUTIONS;
    buffer_printf(out, "{\"%s\": %s", distribution_words[known ? d->kind - 1 : 0], pair ? "[" : "");
    print_time(out, d->a);
    if (pair) buffer_printf(out, ", ");
    if (has_shape(d->kind))
        buffer_real(out, d->shape);
    else if (pair)
        print_time(out, d->b);
    buffer_printf(out, pair ? "]}" : "}");
}

/* Escapes spaces, so that all spaces can be stripped from a plan's text. */
static void print_text(struct buffer *out, const char *text) {
    unicode_quote_coding(out, bytes_text(text), " \"\\\n");
}

void print_end(struct buffer *out, const struct directive *d, unsigned id) {
    if (id > QRT_CLIENT)
        buffer_printf(out, "\"c%u\"", id - QRT_CLIENT);
    else if (id_is_role(id))
        print_text(out, role_name(&d->words, id).text);
    else if (!id)
        buffer_printf(out, "\"any\"");
    else
        buffer_printf(out, "%u", id);
}

static void print_group(struct buffer *out, const struct directive *d, unsigned group) {
    const char *separator = "[";
    for (unsigned id = 1; id <= ID_OF_LAST; id++) {
        if (d->group_of[id] != group) continue;
        buffer_printf(out, "%s", separator);
        print_end(out, d, id);
        separator = ", ";
    }
    for (uint16_t i = 0; i < d->clients.count; i++) {
        if (d->clients.groups[i] != group) continue;
        buffer_printf(out, "%s", separator);
        print_end(out, d, d->clients.ids[i]);
        separator = ", ";
    }
    buffer_printf(out, "]");
}

static void print_groups(struct buffer *out, const struct directive *d) {
    buffer_printf(out, "[");
    for (unsigned g = 1; g <= d->group_count; g++) {
        if (g > 1) buffer_printf(out, ", ");
        print_group(out, d, g);
    }
    buffer_printf(out, "]");
}

static void print_node(struct buffer *out, const struct field *f, const struct directive *d) {
    if (d->node || d->target == FAULT_REGION)
        print_end(out, d, d->node ? d->node : ID_OF_WORD);
    else
        buffer_printf(out, "\"%s\"", f->choices[d->target - f->low]);
}

static void print_delay(struct buffer *out, enum field_type type, const struct distribution *d) {
    if (type != FIELD_SPREAD && d->kind == DIST_CONSTANT)
        print_time(out, d->a);
    else if (type == FIELD_SPREAD && d->kind == DIST_UNIFORM && !d->a)
        print_time(out, d->b);
    else
        print_distribution(out, d);
}

/* Whether the field has a value that is worth printing. */
static bool field_says(const struct field *f, const struct directive *d) {
    const void *place = (const char *)d + f->offset;
    switch (f->type) {
    case FIELD_NODE: return d->node || (f->choices && d->target >= f->low);
    case FIELD_NODES: return d->node || d->group_count;
    case FIELD_ID: return *(const uint16_t *)place;
    case FIELD_END: /* a cut needs a link, also if that is all links */
        return *(const uint16_t *)place || (verb_scope(d->verb) == SCOPE_REACH && !d->from && !d->to);
    case FIELD_GROUPS: return !d->shape;
    case FIELD_CHOICE: return *(const uint8_t *)place >= f->low;
    case FIELD_WHOLE: return *(const int32_t *)place >= 0;
    case FIELD_FLAG: return *(const bool *)place;
    case FIELD_SET: return d->group_count;
    case FIELD_LINK: return false;
    case FIELD_KIND:
    case FIELD_MOMENT: return *(const char *)place;
    case FIELD_MESSAGE: return !d->moment_count && d->message;
    case FIELD_REAL: return !d->moment_count; /* the probability of an aimed directive is written with "on" */
    case FIELD_DELAY: return d->delay.kind || !*d->release;
    case FIELD_SPAN: return !d->eio;
    case FIELD_TIME: return *(const int64_t *)place >= f->low;
    case FIELD_TEXT:
    case FIELD_TIMER:
    case FIELD_SPREAD:
    case FIELD_SLOT:
    case FIELD_COUNT: break;
    }
    return true;
}

void field_print(const struct field *f, const struct directive *d, struct buffer *out) {
    const void *place = (const char *)d + f->offset;
    if (f->unwritten || !field_says(f, d)) return;
    buffer_printf(out, ", \"%s\": ", f->name);
    switch (f->type) {
    case FIELD_NODES:
        if (d->group_count) return print_group(out, d, 1);
        return print_node(out, f, d);
    case FIELD_NODE: return print_node(out, f, d);
    case FIELD_ID:
    case FIELD_END: return print_end(out, d, *(const uint16_t *)place);
    case FIELD_GROUPS: return print_groups(out, d);
    case FIELD_CHOICE: return buffer_printf(out, "\"%s\"", f->choices[*(const uint8_t *)place - f->low]);
    case FIELD_DELAY:
    case FIELD_SPREAD:
    case FIELD_SPAN: return print_delay(out, f->type, place);
    case FIELD_TIME: return print_time(out, *(const int64_t *)place);
    case FIELD_REAL: return buffer_real(out, *(const double *)place);
    case FIELD_WHOLE: return buffer_printf(out, "%d", (int)*(const int32_t *)place);
    case FIELD_SLOT:
    case FIELD_COUNT: return buffer_printf(out, "%lld", (long long)*(const int64_t *)place);
    case FIELD_FLAG: return buffer_printf(out, "true");
    case FIELD_MESSAGE: return buffer_printf(out, "\"#%llx\"", (unsigned long long)*(const uint64_t *)place);
    case FIELD_MOMENT:
    case FIELD_KIND:
    case FIELD_TEXT: return print_text(out, place);
    case FIELD_TIMER: return *d->name ? print_text(out, d->name) : buffer_printf(out, "%lld", (long long)d->timer);
    case FIELD_SET: return print_group(out, d, 1);
    case FIELD_LINK: return;
    }
}
