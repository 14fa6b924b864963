/* See verdicts.h. */
#include "explore/verdicts.h"

#include <string.h>

#include "base/text.h"
#include "cluster/json/values.h"

/* The same event occurs in very many runs, so a search counts different events. */
static const struct subject {
    const char *properties;
    uint64_t kinds;
    const char *unit;
} subjects[] = {
    {"agreement validity integrity atomicity decision-stable commit-validity non-triviality", KIND(DECIDE),
     "different decision"},
    {"ballot-quorum", KIND(BALLOT), "different ballot event"},
    {"election-safety leader-append-only leader-completeness one-leader-at-a-time", KIND(ROLE), "different election"},
    {"log-matching", KIND(APPEND), "different append"},
    {"state-machine-safety", KIND(COMMIT) | KIND(APPLY), "different commit"},
    {"committed-never-truncated commit-in-log commit-quorum", KIND(COMMIT), "different commit"},
    {"durability", KIND(VOTE) | KIND(ACK), "different promise"},
    {"no-creation no-duplication fifo-order causal-order total-order", KIND(DELIVER), "different delivery event"},
    {"monotonic", KIND(TERM) | KIND(COMMIT) | KIND(APPLY), "different event"},
};

static struct subject subject_of(const char *property) {
    for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++)
        if (text_lists(subjects[i].properties, property)) return subjects[i];
    return (struct subject){property, checkers_acts(property), "different event"};
}

/* Of the roles, only a leader can violate a property. */
static uint64_t count_events(const struct judges *j, uint64_t kinds) {
    uint64_t count = 0;
    for (const qrt_event *e = j->events; e && e < j->events + j->event_count; e++)
        count += kind_in(e->kind, kinds) && (e->kind != QRT_KIND_ROLE || e->detail == QRT_ROLE_LEADER);
    return count;
}

void verdicts_init(struct verdicts *v, bool complete) {
    *v = (struct verdicts){json_object(), json_object(), json_object(), .complete = complete};
}

void verdicts_add(struct verdicts *v, struct finding f) {
    char evidence[PROPERTY_TEXT_MAX] = "nothing to judge";
    enum verdict verdict = f.violated ? VERDICT_VIOLATED : f.unknown || !v->complete ? VERDICT_UNKNOWN : VERDICT_OK;
    if (!f.violated && json_object_get(v->properties, f.name)) return;
    if (f.violated && !f.judged) f.judged = 1;
    if (f.judged)
        text_format(evidence, sizeof evidence, "%llu %s%s", (unsigned long long)f.judged, f.unit,
                    f.judged == 1 ? "" : "s");
    if (f.unknown && !f.violated) text_format(evidence, sizeof evidence, "%s", f.unknown);
    if (f.violated)
        buffer_printf(&v->violated, "%s%s is violated: %s", v->violated.size ? "; " : "", f.name, f.violated);
    v->unknown = v->unknown || f.unknown;
    json_object_set_new(v->properties, f.name, json_string(verdict_name(verdict)));
    json_object_set_new(v->evidence, f.name, words_value(evidence));
    json_object_set_new(v->judged, f.name, json_integer((json_int_t)f.judged));
}

void verdicts_add_checkers(struct verdicts *v, const struct judges *j, uint32_t account) {
    struct checkers *c = judges_checkers(j, account);
    size_t count;
    const struct property *all = checkers_properties(c, &count);
    for (size_t i = 0; i < count; i++) {
        struct subject subject = subject_of(all[i].name);
        uint64_t judged = count_events(j, subject.kinds);
        if (all[i].at_end && judged) judged = j->rests;
        verdicts_add(v, (struct finding){all[i].name, judged, all[i].at_end ? "resting state" : subject.unit,
                                         all[i].verdict == VERDICT_VIOLATED ? all[i].text : NULL,
                                         *j->unknown[i] ? j->unknown[i] : NULL});
    }
    checkers_free(c);
}

void verdicts_say(const struct verdicts *v, struct buffer *text) {
    const char *name;
    json_t *value;
    int width = 0;
    json_object_foreach(v->properties, name, value) width = (int)strlen(name) > width ? (int)strlen(name) : width;
    json_object_foreach(v->properties, name, value) {
        const char *verdict = json_string_value(value);
        bool idle = !strcmp(verdict, "ok") && !json_integer_value(json_object_get(v->judged, name));
        buffer_printf(text, "\n%-*s  ", width, name);
        if (!idle) buffer_printf(text, "%-*s  ", v->complete && !v->unknown ? 2 : 8, verdict);
        buffer_printf(text, "%s", json_string_value(json_object_get(v->evidence, name)));
    }
}
