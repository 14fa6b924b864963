/* See conditions.h. */
#include "runtime/conditions.h"

#include <string.h>

#include "base/memory.h"
#include "base/unicode.h"

/* What has happened is before + detail + after. A client of 0.12.0 searches these words for the phrases that
 * deploy/live/view.c lists, so keep those. */
static const struct {
    const char *name, *before, *after, *advice;
} condition_words[NODE_CONDITIONS] = {
    [NODE_HALTED] = {"halted", "its machine failed at the command at index ",
                     ", and executes nothing until the nodes have decided whether to skip that command"},
    [NODE_DOUBTED] = {"doubted", "it cannot tell whether its snapshot has the skipped command at index ",
                      " (see its log)"},
    [NODE_DIVERGED] = {"diverged", "", ""},
    [NODE_PEER_OUTVOTED] = {"peer_outvoted", "", ""},
    [NODE_CONTRADICTED] = {"contradicted", "the majority has contradicted its data",
                           ", so it does not serve until the replay of its log agrees: that needs a leader"},
    [NODE_REPLAYED] = {"replayed", "the replay of the log has changed ", " (later writes are not checked)",
                       "the code has changed, or is not deterministic; start the old code again, then use `version` "
                       "and migrate()"},
    [NODE_RENAMED] = {"renamed", "loading a snapshot may have undone writes to ", " (the code has another name)",
                      "keep the old one, and change it in migrate()"},
    [NODE_OTHER_VALUES] = {"other_values", "it has other values in ", "",
                           "the nodes run different code, the machine is not deterministic, or a query writes there"},
    [NODE_UNSAVED] = {"unsaved", "it takes no snapshot: ", ""}, /* the reason has the advice */
    [NODE_UNCOMPARED] = {"uncompared", "these fields are not compared: ", "",
                         "the machine has too many; put them into one object"},
    [NODE_RESTORED] = {"restored", "restore() has changed ", "",
                       "snapshot() and restore() must keep the whole state, also the types of keys; list a cache in "
                       "`transient`"},
};

void condition_set(struct node_conditions *c, enum node_condition which, const char *detail) {
    size_t at = c->used < sizeof c->details ? c->used : sizeof c->details - 1;
    size_t room = sizeof c->details - at < CONDITIONS_TEXT_MAX ? sizeof c->details - at : CONDITIONS_TEXT_MAX;
    size_t length = unicode_cut(bytes_text(detail), room - 1);
    memcpy(c->details + at, detail, length);
    c->details[at + length] = 0;
    c->at[which] = (uint16_t)at;
    c->used = (uint16_t)(at + length + 1);
    c->held |= (uint16_t)(1u << which);
}

const char *condition_detail(const struct node_conditions *c, enum node_condition which) {
    return c->held >> which & 1 ? c->details + c->at[which] : NULL;
}

const char *condition_name(enum node_condition which) {
    return condition_words[which].name;
}

void condition_say_briefly(enum node_condition which, const char *detail, char *out, size_t size) {
    text_fit(out, size, "%s%s", condition_words[which].before, detail);
}

void condition_say(enum node_condition which, const char *detail, char *out, size_t size) {
    const char *advice = condition_words[which].advice;
    text_fit(out, size, "%s%s%s%s%s", condition_words[which].before, detail, condition_words[which].after,
             advice ? ": " : "", advice ? advice : "");
}

/* There is room for the advice of one condition. Several may be cut off, but not the way to the log. */
void conditions_say(const struct node_conditions *c, char out[CONDITIONS_TEXT_MAX]) {
    static const char see_log[] = ": see its log";
    scoped_buffer all = {};
    bool advises = false;
    *out = 0;
    for (enum node_condition i = 0; i < NODE_CONDITIONS; i++) {
        const char *detail = condition_detail(c, i);
        if (!detail) continue;
        if (c->held == 1u << i) return condition_say(i, detail, out, CONDITIONS_TEXT_MAX);
        buffer_printf(&all, "%s%s%s%s", all.size ? "; " : "", condition_words[i].before, detail,
                      condition_words[i].after);
        advises = advises || i >= NODE_REPLAYED; /* the log has these in full */
    }
    if (!all.size) return;
    text_fit(out, CONDITIONS_TEXT_MAX - (advises ? strlen(see_log) : 0), "%s", buffer_text(&all));
    if (advises) memcpy(out + strlen(out), see_log, sizeof see_log);
}
