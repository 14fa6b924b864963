/* Values that no transaction wrote. Each key has one initial value, which is given or else inferred from the reads. Any
 * other such value is an anomaly.
 *
 * Afterwards the history looks as if every key had begun empty: a read of a register's initial value is a read of nil,
 * and a list has lost its initial elements. */
#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "check/transactions/found.h"
#include "record/history/edn.h"

/* A shell removes quotes, so the given text also stands for the string with these characters. */
static bool is_given(struct bytes text, struct bytes given) {
    bool string = text.size == given.size + 2 && text.data[0] == '"';
    return bytes_equal(string ? bytes_of(text.data + 1, given.size) : text, given);
}

static qrt_status rewritten_refuse(const struct transactions *t, const struct version *v, struct error *e) {
    struct buffer why = {0};
    buffer_printf(&why, "the value ");
    unicode_brief(&why, v->text, SHOWN_MAX, 0);
    buffer_printf(&why, " is written to ");
    unicode_brief(&why, t->keys.at[v->key].text, SHOWN_MAX, 0);
    buffer_printf(&why, ", which had it at first. Write a new value each time: else a read does not show which write "
                        "it has seen");
    return transaction_refuse(t, v->writer, &why, e);
}

/* ---- registers ---- */

static qrt_status registers_give(struct transactions *t, struct bytes given, struct error *e) {
    for (uint32_t i = 0; i < t->versions.count; i++) {
        struct version *v = &t->versions.at[i];
        if (!is_given(v->text, given)) continue;
        if (is_possible(t, v->writer)) return rewritten_refuse(t, v, e);
        v->writer = NONE;
        t->keys.at[v->key].initial = i;
    }
    for (uint32_t i = 0; i < t->keys.count; i++)
        if (t->keys.at[i].initial == NONE) t->keys.at[i].initial = version_find(t, i, given);
    return QRT_OK;
}

/* A key that was read as nil began as nil. Any other key began with the first unwritten value that was read. */
static bool registers_infer(struct transactions *t) {
    bool any = false;
    for (uint32_t i = (uint32_t)t->versions.count; i-- > 0;) {
        if (t->versions.at[i].writer != NONE) continue;
        t->keys.at[t->versions.at[i].key].initial = i;
        any = true;
    }
    for (size_t i = 0; i < t->actions.count && any; i++)
        if (t->actions.at[i].version == NONE) t->keys.at[t->actions.at[i].key].initial = NONE;
    return any;
}

static uint32_t initial_reader(const struct transactions *t, uint32_t key) {
    if (t->keys.at[key].initial != NONE) return t->versions.at[t->keys.at[key].initial].reader;
    for (uint32_t i = 0; i < t->count; i++)
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++)
            if (t->actions.at[k].key == key && t->actions.at[k].version == NONE) return i;
    return NONE;
}

static void registers_rebase(struct transactions *t, bool inferred, struct found *f) {
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) {
            struct action *a = &t->actions.at[k];
            if (a->writes) continue;
            if (a->version == t->keys.at[a->key].initial)
                a->version = NONE;
            else if (a->version == NONE)
                a->version = version_find(t, a->key, bytes_text("nil"));
            if (a->version == NONE || t->versions.at[a->version].writer != NONE || f->counts[ANOMALY_UNWRITTEN_VALUE])
                continue;
            uint32_t other = inferred ? initial_reader(t, a->key) : NONE;
            found_add(f, ANOMALY_UNWRITTEN_VALUE, i, other == i ? NONE : other, a->key, a->version);
        }
    }
}

/* ---- lists ---- */

static qrt_status unwritten_refuse(const struct transactions *t, struct error *e) {
    for (size_t i = 0; i < t->versions.count; i++) {
        const struct version *v = &t->versions.at[i];
        struct buffer why = {0};
        if (v->writer != NONE) continue;
        buffer_printf(&why, "the element ");
        unicode_brief(&why, v->text, SHOWN_MAX, 0);
        buffer_printf(&why, " was read in ");
        unicode_brief(&why, t->keys.at[v->key].text, SHOWN_MAX, 0);
        buffer_printf(&why, ", but no transaction appends it: either the history is not complete, or the element came "
                            "from nowhere. Say with `initial` what the lists held at first: nil, a list, or any");
        return transaction_refuse(t, v->reader, &why, e);
    }
    return QRT_OK;
}

struct prefix { /* a key's initial list, in transactions.elements */
    uint32_t start, count;
    uint32_t reader; /* the transaction that it is inferred from, or NONE */
    bool known;
};

static void element_add(struct transactions *t, struct prefix *p, uint32_t version) {
    if (!p->count++) p->start = (uint32_t)t->elements.count;
    array_push(&t->elements, version);
}

static qrt_status lists_give(struct transactions *t, struct bytes given, struct prefix *prefixes, struct error *e) {
    struct edn_reader whole = edn_reader_of(given, false);
    struct edn_form list, one;
    if (edn_next(&whole, &list, NULL) != QRT_OK || (list.kind != EDN_SEQUENCE && list.kind != EDN_NIL))
        return error_set(e, QRT_EINVAL, "`initial` of list-append is nil, a list such as [1 2], or any; not '%.*s'",
                         (int)given.size, (const char *)given.data);
    for (uint32_t key = 0; key < t->keys.count; key++) {
        struct edn_reader inside = edn_inside(&whole, &list);
        prefixes[key] = (struct prefix){.reader = NONE, .known = true};
        while (list.kind == EDN_SEQUENCE && edn_next(&inside, &one, NULL) == QRT_OK && one.kind != EDN_END) {
            uint32_t version = version_find(t, key, one.text);
            if (is_possible(t, t->versions.at[version].writer)) return rewritten_refuse(t, &t->versions.at[version], e);
            t->versions.at[version].writer = NONE;
            element_add(t, &prefixes[key], version);
        }
    }
    return QRT_OK;
}

static void prefix_infer(struct transactions *t, uint32_t transaction, const struct action *a, struct prefix *p) {
    *p = (struct prefix){.reader = transaction, .known = true};
    for (uint32_t i = 0; i < a->count && t->versions.at[t->elements.at[a->start + i]].writer == NONE; i++)
        element_add(t, p, t->elements.at[a->start + i]);
}

/* Leaves only appended elements in the read. */
static void list_rebase(struct transactions *t, uint32_t transaction, struct action *a, const struct prefix *p,
                        struct found *f) {
    uint32_t *elements = t->elements.at + a->start, kept = 0, other = p->reader == transaction ? NONE : p->reader;
    for (uint32_t i = 0; i < p->count; i++)
        if (i >= a->count || elements[i] != t->elements.at[p->start + i])
            found_add(f, ANOMALY_UNWRITTEN_VALUE, transaction, other, a->key, t->elements.at[p->start + i]);
    for (uint32_t i = 0; i < a->count; i++) {
        if (t->versions.at[elements[i]].writer != NONE)
            elements[kept++] = elements[i];
        else if (i >= p->count)
            found_add(f, ANOMALY_UNWRITTEN_VALUE, transaction, other, a->key, elements[i]);
    }
    a->count = kept;
    a->version = kept ? elements[kept - 1] : NONE;
}

static qrt_status lists_rebase(struct transactions *t, const char *given, struct found *f, struct error *e) {
    struct prefix *prefixes = mem_zero(t->keys.count, sizeof *prefixes);
    qrt_status status = given ? lists_give(t, bytes_text(given), prefixes, e) : QRT_OK;
    for (uint32_t i = 0; i < t->count && status == QRT_OK; i++) {
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) {
            struct action *a = &t->actions.at[k];
            if (a->writes) continue;
            if (!prefixes[a->key].known) prefix_infer(t, i, a, &prefixes[a->key]);
            if (a->count || prefixes[a->key].count) list_rebase(t, i, a, &prefixes[a->key], f);
        }
    }
    free(prefixes);
    return status;
}

qrt_status initial_judge(struct transactions *t, const char *initial, struct found *f, struct error *e) {
    const char *given = initial && strcmp(initial, "any") != 0 ? initial : NULL;
    if (!t->registers) return initial ? lists_rebase(t, given, f, e) : unwritten_refuse(t, e);
    qrt_status status = given && strcmp(given, "nil") != 0 ? registers_give(t, bytes_text(given), e) : QRT_OK;
    if (status == QRT_OK && (given || registers_infer(t))) registers_rebase(t, !given, f);
    return status;
}
