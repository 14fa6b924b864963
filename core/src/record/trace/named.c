/* See named.h. */
#include "record/trace/named.h"

#include <string.h>

#include "base/text.h"
#include "option/option.h"
#include "record/trace/trace.h"

#define WORDS_MAX 64

/* Whether a name is a known word with a typo. An inflection, such as "voted", is a name of its own. */
static bool misspells(const char *name, const char *known) {
    size_t size = strlen(name), length = strlen(known);
    bool inflected = size > length && !strncmp(name, known, length) && text_lists("s d ed ted ing r er", name + length);
    return !inflected && length > 4 && size > 4 && !strncmp(name, known, 2) &&
           option_edits(name, known) <= 1u + !strncmp(name, known, length);
}

static qrt_status own_name(const char *name, uint8_t kind, uint8_t detail, qrt_event *out, struct error *e) {
    if (!*name || strlen(name) >= NAME_TEXT_MAX)
        return error_set(e, QRT_ERANGE, "the name of a note, role or state has 1 to %d bytes, not '%.60s'",
                         NAME_TEXT_MAX - 1, name);
    *out = (qrt_event){.kind = kind, .detail = detail, .link = name_number(name)};
    return QRT_OK;
}

static qrt_status own_note(const char *name, const char *detail, qrt_event *out, struct error *e) {
    for (uint8_t kind = QRT_KIND_TERM; strcmp(trace_kind_name(kind), "unknown"); kind++)
        if (misspells(name, trace_kind_name(kind)))
            return error_set(
                e, QRT_ENOTFOUND,
                "there is no kind of event '%s'; did you mean '%s'? If not, note \"note\" with that detail", name,
                trace_kind_name(kind));
    if (detail) return error_set(e, QRT_EINVAL, "the note '%.60s' has a name of your own, and so no detail", name);
    return own_name(name, QRT_KIND_NOTE, QRT_NAMED_NOTE, out, e);
}

/* The roles in ballots, such as "proposer acceptor", added up. 0: that is no such list. */
static uint8_t ballot_roles(const char *names) {
    static const char *const roles[] = {"proposer", "acceptor", "learner"};
    size_t size = 0;
    unsigned sum = 0;
    for (unsigned i = 0; i < 3; i++) {
        if (!text_lists(names, roles[i])) continue;
        sum |= 1u << i;
        size += strlen(roles[i]) + 1;
    }
    return size == strlen(names) + 1 ? (uint8_t)sum : 0;
}

static qrt_status find_detail(const char *kind, const char *name, qrt_event *out, struct error *e) {
    const char *near = NULL;
    char all[ERROR_TEXT_MAX / 2] = "";
    size_t used = 0;
    for (qrt_event one = {.kind = out->kind, .index = 1}; one.detail < WORDS_MAX; one.detail++) {
        const char *known = trace_detail_name(&one);
        if (!*known || !strcmp(known, "unknown")) continue;
        out->detail = one.detail;
        if (!strcmp(known, name)) return QRT_OK;
        if (misspells(name, known)) near = known;
        used += text_format(all + used, sizeof all - used, "%s%s", used ? ", " : "", known);
    }
    if (out->kind == QRT_KIND_ROLE && near)
        return error_set(e, QRT_ENOTFOUND, "there is no role '%s'; did you mean '%s'?", name, near);
    if (out->kind == QRT_KIND_ROLE) return own_name(name, QRT_KIND_NOTE, QRT_NAMED_ROLE, out, e);
    if (out->kind == QRT_KIND_STATE && (out->detail = ballot_roles(name))) return QRT_OK;
    if (out->kind == QRT_KIND_NOTE || out->kind == QRT_KIND_STATE)
        return own_name(name, out->kind, QRT_NAMED_NOTE, out, e);
    return error_set(e, QRT_ENOTFOUND, "an event '%s' has no detail '%.60s'; it has %s", kind, name,
                     used ? all : "only numbers");
}

qrt_status trace_event_named(const char *kind, const char *detail, qrt_event *out, struct error *e) {
    *out = (qrt_event){.kind = 1};
    while (strcmp(trace_kind_name(out->kind), kind) && strcmp(trace_kind_name(out->kind), "unknown")) out->kind++;
    if (!strcmp(trace_kind_name(out->kind), "unknown")) return own_note(kind, detail, out, e);
    return detail ? find_detail(kind, detail, out, e) : QRT_OK;
}

bool trace_own_name(const qrt_event *e, char name[NAME_TEXT_MAX]) {
    if ((e->kind != QRT_KIND_NOTE && e->kind != QRT_KIND_STATE) || e->detail < QRT_NAMED_ROLE || !e->link) return false;
    name_text(e->link, name);
    return true;
}
