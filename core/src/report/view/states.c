/* The nodes' states, derived from their events. See view.h. */

#include "record/trace/named.h"
#include "report/view/view.h"

const char *const view_field_names[VIEW_FIELDS] = {"role",   "term", "vote",  "promised", "accepted",
                                                   "commit", "last", "state", "decided"};

struct changes {
    struct field_change *all;
    size_t count;
};

static struct field_change *change(struct changes *c, uint8_t field, const char *value) {
    struct field_change *f = &c->all[c->count++];
    f->field = field;
    text_format(f->value, sizeof f->value, "%s", value);
    return f;
}

static void change_index(struct changes *c, uint8_t field, uint64_t index) {
    trace_print_index(change(c, field, "")->value, FIELD_TEXT_MAX, index);
}

static void change_term(struct changes *c, uint8_t field, uint64_t term, bool ballots) {
    trace_print_term(change(c, field, "")->value, FIELD_TEXT_MAX, term, ballots);
}

static void change_vote(struct changes *c, uint16_t node) {
    struct field_change *f = change(c, FIELD_VOTE, "");
    if (node) text_format(f->value, sizeof f->value, "n%u", node);
}

static void start(struct changes *c, const qrt_event *e, bool ballots) {
    change(c, FIELD_ROLE, "up");
    if (e->term) change_term(c, FIELD_TERM, e->term, ballots);
    if (e->term) change_vote(c, e->peer);
    if (e->index || e->link) change_index(c, FIELD_COMMIT, e->link);
    if (e->index) change_index(c, FIELD_LAST, e->index);
}

static void matter(struct changes *c, const qrt_event *e, const char *says) {
    struct field_change *f = change(c, FIELD_STATE, "");
    size_t used = trace_print_index(f->value, sizeof f->value, e->index);
    text_format(f->value + used, sizeof f->value - used, " %s", says);
}

size_t states_of(const struct view_run *run, const qrt_event *e, const char *says, struct field_change *changes) {
    struct changes c = {changes, 0};
    char name[NAME_TEXT_MAX];
    if (!e->node || e->node >= QRT_CLIENT) return 0;
    switch (e->kind) {
    case QRT_KIND_START: start(&c, e, run->ballots); break;
    case QRT_KIND_CRASH: change(&c, FIELD_ROLE, "down"); break;
    case QRT_KIND_ROLE: change(&c, FIELD_ROLE, trace_role_name(e->detail)); break;
    case QRT_KIND_NOTE:
        if (e->detail == QRT_NAMED_ROLE && trace_own_name(e, name)) change(&c, FIELD_ROLE, name);
        break;
    case QRT_KIND_TERM:
        change_term(&c, FIELD_TERM, e->term, run->ballots);
        if (run->replicates) change(&c, FIELD_VOTE, "");
        break;
    case QRT_KIND_VOTE:
        if (!e->index) change_vote(&c, e->peer);
        break;
    case QRT_KIND_BALLOT:
        if (e->detail == QRT_BALLOT_PROMISE) change_term(&c, FIELD_PROMISED, e->term, run->ballots);
        if (e->detail == QRT_BALLOT_ACCEPTED) change_term(&c, FIELD_ACCEPTED, e->term, run->ballots);
        break;
    case QRT_KIND_RESTORE:
    case QRT_KIND_APPEND: change_index(&c, FIELD_LAST, e->index); break;
    case QRT_KIND_TRUNCATE: change_index(&c, FIELD_LAST, e->index ? e->index - 1 : 0); break;
    case QRT_KIND_COMMIT: change_index(&c, FIELD_COMMIT, e->index); break;
    case QRT_KIND_DECIDE: change_index(&c, FIELD_DECIDED, e->index); break;
    case QRT_KIND_MEMBERS:
        if (e->node <= 64) change(&c, FIELD_STATE, (e->link | e->value) >> (e->node - 1) & 1 ? "" : "may not vote");
        break;
    case QRT_KIND_STATE:
        if (e->index && *says) matter(&c, e, says);
        break;
    default: break;
    }
    return c.count;
}
