#include "tools/grade/grade.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/hash.h"
#include "check/outcome.h"
#include "cluster/guest/rpc.h"
#include "cluster/reports/evidence.h"
#include "cluster/reports/values.h"
#include "option/option_json.h"
#include "tools/grade/marks.h"
#include "tools/run/together.h"
#include "tools/run/totals.h"

#define REPEATS_EVERY 100 /* every such seed runs twice and must give the same hash, as in a campaign */
#define APART_FIRST 3     /* the first seeds, and the repeated ones, also run without shared variables */
#define SCENARIOS_MAX 32
#define TIME_NS INT64_C(10000000000) /* the time limit of a seed, */
#define TIME_EVENT_NS 1000000        /* plus this for each event: about thirty times what a Python handler takes */
#define HINTS_MAX 4
#define IN_SCENARIO (UINT64_MAX - 1) /* the place of all scenarios: after every seed */

struct row {
    char name[PROPERTY_NAME_MAX], text[PROPERTY_TEXT_MAX];
    double of;
    uint64_t held, seeds;
    uint64_t least;     /* evidence that earns its points; 0: any */
    struct total total; /* its seeds are named by their places */
    uint64_t first;     /* the first place that violates it; UINT64_MAX: it holds */
    bool wanted;        /* it is listed even if it was not judged */
    bool pointed;       /* points were given for it, so it is listed too */
    bool absent;        /* only its points are known: this protocol is not judged by it */
    bool acted;         /* some seed had events of its checker */
    size_t lost_in;     /* the row of the scenario that gave it its text, from 1; 0: none did */
    bool scenario;
    bool required; /* it is in must_reach, and `held` counts the seeds that reached it */
};

struct grade {
    char name[256], secret[256];
    int64_t first, step; /* of the seeds' numbers */
    ARRAY(struct row) rows;
    bool exam;        /* the rows are fixed, whatever the protocol does */
    bool several;     /* other hand-ins get the same points, and may have other checkers */
    bool worked;      /* in some seed */
    bool alone;       /* some seed is no evidence, because its nodes did not work together */
    json_t *excluded; /* what its fault model leaves out */
    bool passive;     /* the protocol takes no proposals */
    json_t *raised;   /* the fields of add_raised, in the first seed that violates no-exception; or NULL */
    char hints[HINTS_MAX][PROPERTY_TEXT_MAX];
    size_t hint_count;
    char unloaded[PROPERTY_TEXT_MAX]; /* why there is nothing to run */
    int64_t time_ns;
    uint64_t undrained;           /* seeds with the caveat not-drained */
    uint64_t begun;               /* seeds of a process that was stopped */
    char late[PROPERTY_TEXT_MAX]; /* why no more seeds run: the code took too long; "": seeds still run */
};

/* ---- the spec ---- */

static struct row *row_named(struct grade *g, const char *name) {
    for (size_t i = 0; i < g->rows.count; i++)
        if (!strcmp(g->rows.at[i].name, name)) return &g->rows.at[i];
    return NULL;
}

static struct row *row_of(struct grade *g, const char *name, bool wanted) {
    struct row *row = row_named(g, name);
    if (row) return row;
    row = array_add(&g->rows);
    *row = (struct row){.of = wanted, .first = UINT64_MAX, .wanted = wanted};
    text_format(row->name, sizeof row->name, "%s", name);
    return row;
}

static void list_checked(struct grade *g, const struct protocol *own, bool served) {
    uint16_t member = 1;
    struct check_config config = {
        .members = &member, .member_count = 1, .fixed_members = true, .judged_by = own->judged_by};
    config.no_lemmas = protocol_declares_state(own);
    struct checkers *c = checkers_new(&config);
    size_t count;
    const struct property *p = checkers_properties(c, &count);
    for (size_t i = 0; i < count; i++) row_of(g, p[i].name, true);
    checkers_free(c);
    const struct specification *s = protocol_specification(own);
    for (size_t i = 0; s && i < s->count; i++)
        if ((claims_of_safety(s) | claims_of_progress(s)) & claim_bit(i)) row_of(g, s->claims[i].name, true);
    if (protocol_operations(own) && !served) row_of(g, "linearizability", true);
}

static void list_required(struct grade *g, const struct specification *s) {
    for (size_t i = 0; s && i < s->count; i++)
        if (s->required & claim_bit(i) && !row_named(g, s->claims[i].name))
            row_of(g, s->claims[i].name, true)->required = true;
}

static void list_served(struct grade *g, const struct rpc_options *served) {
    row_of(g, "valid-replies", true);
    row_of(g, rpc_property(served), true);
    row_of(g, "availability", true);
}

static qrt_status list_own(struct grade *g, json_t *names, struct error *e) {
    size_t i;
    json_t *name;
    json_array_foreach(names, i, name) {
        const char *text = json_string_value(name);
        if (!text || !*text || strlen(text) >= PROPERTY_NAME_MAX)
            return error_set(e, QRT_ERANGE, "a property's name has 1 to %d bytes", PROPERTY_NAME_MAX - 1);
        if (row_named(g, text))
            return error_set(e, QRT_EINVAL, "%s is checked already: give the property of your own another name", text);
        row_of(g, text, true);
    }
    return QRT_OK;
}

/* A scenario has run before the seeds. What it has violated is lost, as in a seed. */
static qrt_status list_scenarios(struct grade *g, json_t *scenarios, struct error *e) {
    size_t i;
    json_t *one, *names = json_array(), *why;
    const char *name, *property;
    size_t first = g->rows.count;
    json_array_foreach(scenarios, i, one) json_array_append(names, json_object_get(one, "name"));
    qrt_status s = json_array_size(names) != json_array_size(scenarios) || json_array_size(names) > SCENARIOS_MAX
                       ? error_set(e, QRT_ERANGE, "a grade has at most %d scenarios, each with a name", SCENARIOS_MAX)
                       : list_own(g, names, e);
    json_decref(names);
    if (s) return s;
    json_array_foreach(scenarios, i, one) {
        struct row *row = &g->rows.at[first + i];
        json_int_t runs = json_integer_value(json_object_get(one, "runs"));
        name = row->name;
        row->scenario = true;
        row->held = row->seeds = runs > 0 ? (uint64_t)runs : 0;
        for (uint64_t k = 0; k < row->seeds && k < 1000; k++) total_count(&row->total, evidence_of_runs(1));
        json_object_foreach(json_object_get(one, "violated"), property, why) {
            const char *text = json_is_string(why) ? json_string_value(why) : "it does not hold";
            struct row *lost = row_named(g, property);
            if (row->first == UINT64_MAX) text_format(row->text, sizeof row->text, "%s", text);
            row->first = IN_SCENARIO;
            row->held = row->seeds ? row->seeds - 1 : 0;
            if (!lost || lost->first != UINT64_MAX) continue;
            lost->first = IN_SCENARIO;
            lost->lost_in = first + i + 1;
            text_format(lost->text, sizeof lost->text, "in the scenario %s: %s", name, text);
        }
    }
    return QRT_OK;
}

/* The row that points or evidence are given for. NULL and an error: there is no such property. */
static struct row *row_given(struct grade *g, const char *what, const char *name, struct error *e) {
    struct row *row = row_named(g, name);
    if (row) return row;
    const char **known = mem_alloc(g->rows.count * sizeof *known);
    scoped_buffer all = {};
    for (size_t i = 0; i < g->rows.count; i++)
        buffer_printf(&all, "%s%s", i ? ", " : "", known[i] = g->rows.at[i].name);
    const char *hint = option_hint(name, known, g->rows.count, "");
    bool misspelt = *hint && !checkers_acts(name);
    if (g->exam ? !strcmp(name, "linearizability") : g->several ? !misspelt : grade_ended(g))
        (row = row_of(g, name, true))->absent = true;
    else
        error_set(e, QRT_EINVAL, "there %s for '%.60s', which is not checked%s; checked are %s", what, name, hint,
                  buffer_text(&all));
    free(known);
    return row;
}

static qrt_status read_evidence(struct grade *g, json_t *evidence, struct error *e) {
    const char *name;
    json_t *value;
    json_object_foreach(evidence, name, value) {
        struct row *row = row_given(g, "is evidence", name, e);
        if (!row) return e->status;
        int64_t least;
        if (read_integer(&(struct reading){e, "evidence"}, name, value, 1, INT64_MAX, &least)) return e->status;
        row->least = (uint64_t)least;
    }
    return QRT_OK;
}

static qrt_status read_points(struct grade *g, json_t *points, struct error *e) {
    const char *name;
    json_t *value;
    json_object_foreach(points, name, value) {
        bool others = !strcmp(name, "*");
        struct row *row = others ? NULL : row_given(g, "are points", name, e);
        if (!row && !others) return e->status;
        double worth;
        if (read_real(&(struct reading){e, "points"}, name, value, 0, 1e9, &worth)) return e->status;
        for (size_t i = 0; others && i < g->rows.count; i++)
            if (g->rows.at[i].wanted && !g->rows.at[i].pointed) g->rows.at[i].of = worth;
        if (others) continue;
        row->of = worth;
        row->pointed = true;
    }
    return QRT_OK;
}

/* Warns of misspelt handlers. A protocol that does nothing would violate no property. */
static void hint_at(struct grade *g, json_t *unheard) {
    static const char *const handlers[] = {"on_start", "on_message", "on_timer", "on_propose", "on_opinion"};
    size_t i;
    json_t *name;
    json_array_foreach(unheard, i, name) {
        const char *text = json_string_value(name);
        if (!text || g->hint_count == HINTS_MAX) continue;
        text_format(g->hints[g->hint_count++], sizeof *g->hints, "nothing calls %s%s", text,
                    option_hint(text, handlers, sizeof handlers / sizeof *handlers, ""));
    }
}

#define AT(member) OPTION_MEMBER(struct grade, member)
/* clang-format off */
static const struct option_spec fields[] = {
    {"name", OPTION_DOCUMENT, .help = "what is graded (default: the protocol's name)"},
    {"secret", OPTION_DOCUMENT, .help = "a text from which the seeds are derived"},
    {"first", OPTION_INTEGER, AT(first), -0x1p63, 0x1p63, "1", NULL, "the number of the first seed"},
    {"step", OPTION_INTEGER, AT(step), -0x1p63, 0x1p63, "1", NULL, "between the numbers of two seeds"},
    {"points", OPTION_OBJECT, .help = "for each property (default: 1)"},
    {"evidence", OPTION_OBJECT, .help = "for each property, the least that earns its points"},
    {"properties", OPTION_LIST, .help = "the names of the caller's own properties"},
    {"exam", OPTION_BOOL, AT(exam), 0, 0, "false", NULL, "a lecturer has set checkers and faults"},
    {"several", OPTION_BOOL, AT(several), 0, 0, "false", NULL, "points may name checkers of other hand-ins"},
    {"scenarios", OPTION_LIST, .internal = true, .help = "the results of the scenarios that the caller has run"},
    {"unheard", OPTION_LIST, .internal = true, .help = "handlers that nothing calls"},
    {"unloaded", OPTION_DOCUMENT, .internal = true, .help = "why there is nothing to run"},
    {"stopped", OPTION_OBJECT, .internal = true, .help = "why the caller has ended the process that ran the seeds"},
    {0},
};
/* clang-format on */
const struct option_table grade_table = {"grade", fields};

/* The caller has ended the process that ran the seeds, or has refused the code. */
static void read_stopped(struct grade *g, json_t *stopped) {
    if (!json_is_object(stopped)) return;
    marks_why_stopped(stopped, g->late, sizeof g->late);
    json_int_t begun = json_integer_value(json_object_get(stopped, "seeds"));
    g->begun = begun > 0 ? (uint64_t)begun : 0;
}

struct grade *grade_new(json_t *given, const struct protocol *own, const struct rpc_options *served, uint64_t events,
                        struct error *e) {
    struct grade *g = mem_zero(1, sizeof *g);
    qrt_status s = option_read_json(&grade_table, g, given, e);
    g->time_ns = TIME_NS + (int64_t)events * TIME_EVENT_NS;
    g->excluded = marks_excluded(g->exam ? NULL : own);
    read_stopped(g, json_object_get(given, "stopped"));
    text_format(g->name, sizeof g->name, "%s", json_object_get(given, "name") ? text_at(given, "name") : own->name);
    text_format(g->secret, sizeof g->secret, "%s", text_at(given, "secret"));
    text_format(g->unloaded, sizeof g->unloaded, "%s", text_at(given, "unloaded"));
    if ((!*g->unloaded || g->exam) && !(served && own->user->usual)) list_checked(g, own, served != NULL);
    if (served) list_served(g, served);
    row_of(g, PROGRESS, true);
    row_of(g, NO_EXCEPTION, true);
    if (!s) s = list_own(g, json_object_get(given, "properties"), e);
    row_of(g, DETERMINISM, true);
    row_of(g, NO_SHARING, false); /* no points for sharing nothing */
    if (!*g->unloaded || g->exam) list_required(g, protocol_specification(own));
    if (!s) s = list_scenarios(g, json_object_get(given, "scenarios"), e);
    if (!s) s = read_evidence(g, json_object_get(given, "evidence"), e);
    if (!s) s = read_points(g, json_object_get(given, "points"), e);
    if (*g->unloaded) text_format(g->hints[g->hint_count++], sizeof *g->hints, "%s", g->unloaded);
    hint_at(g, json_object_get(given, "unheard"));
    if (!s) return g;
    grade_free(g);
    return NULL;
}

void grade_free(struct grade *g) {
    if (!g) return;
    json_decref(g->raised);
    json_decref(g->excluded);
    array_free(&g->rows);
    free(g);
}

/* ---- the seeds ---- */

static int64_t number_at(const struct grade *g, uint64_t place) {
    return g->first + (int64_t)place * g->step;
}

uint64_t grade_seed(const struct grade *g, uint64_t place) {
    char text[sizeof g->secret + 24];
    if (!*g->secret) return (uint64_t)number_at(g, place);
    int size = snprintf(text, sizeof text, "%s/%" PRId64, g->secret, number_at(g, place));
    return hash_bytes(text, (size_t)size, 0) >> 2;
}

bool grade_repeats(uint64_t place) {
    return place % REPEATS_EVERY == 0;
}

uint8_t grade_asks(uint64_t place) {
    uint8_t asks = RUN_ASKS_PROPERTIES;
    if (place < APART_FIRST || place % REPEATS_EVERY == 0) asks |= RUN_ASKS_SHARING;
    return place ? asks : asks | RUN_ASKS_TWICE;
}

bool grade_is_exam(const struct grade *g) {
    return g && g->exam;
}

int64_t grade_time(const struct grade *g) {
    return g->time_ns;
}

bool grade_ended(const struct grade *g) {
    return *g->late || *g->unloaded;
}

/* ---- results ---- */

static void violate(struct row *row, uint64_t place, const char *text) {
    row->seeds++;
    if (place >= row->first) return;
    row->first = place;
    text_format(row->text, sizeof row->text, "%s", text);
}

/* Call it before violate(). raised: borrowed. */
static void keep_raised(struct grade *g, const struct row *row, uint64_t place, json_t *raised) {
    if (strcmp(row->name, NO_EXCEPTION) || place >= row->first) return;
    json_decref(g->raised);
    g->raised = json_incref(raised);
}

/* In an exam that has points for progress, code that takes no requests does no work. */
static bool has_worked(struct grade *g, const struct run_result *s) {
    return s->worked && !(g->passive && g->exam && row_named(g, PROGRESS)->of > 0);
}

static bool could_violate(struct grade *g, const struct run_result *s, const struct property *p) {
    uint64_t acts = checkers_acts(p->name);
    if (acts) return s->kinds & acts && p->evidence.judged;
    if (!strcmp(p->name, PROGRESS)) return (s->probed || p->verdict == VERDICT_VIOLATED) && p->evidence.judged;
    if (g->exam && verdicts_violate(&s->verdicts, NO_EXCEPTION) && !text_lists(DETERMINISM " " NO_SHARING, p->name))
        return false; /* a dead node has no state to judge */
    return has_worked(g, s) && p->evidence.judged;
}

/* In an exam, checkers judge how nodes work together. Removes the evidence that nodes have produced alone. */
static void discount(struct grade *g, const struct runner *r, struct run_result *s) {
    if (!g->exam || s->nodes < 2) return;
    struct together t = together_in(cluster_trace(r->cluster));
    for (struct property *p = s->verdicts.at; p && p < s->verdicts.at + s->verdicts.count; p++) {
        const struct row *row = row_named(g, p->name);
        if (!row || !checkers_acts(row->name)) continue;
        bool compares = text_lists("agreement atomicity", row->name);
        uint64_t most = !t.talked ? 0 : compares ? t.decisions : UINT64_MAX;
        g->alone = g->alone || (!most && p->evidence.judged);
        if (p->evidence.judged > most) p->evidence.judged = most;
        if (compares && !most && row->of > 0) s->worked = false;
    }
}

void grade_enter(struct grade *g, uint64_t place, const struct runner *r) {
    struct run_result result = {0}, *s = &result;
    result_copy(s, &r->result);
    discount(g, r, s);
    g->passive = g->passive || r->passive;
    g->worked = g->worked || has_worked(g, s);
    g->undrained += r->cluster->liveness.kind == CAVEAT_NOT_DRAINED;
    VERDICTS_EACH(p, &s->verdicts) {
        const char *name = p->name;
        if (s->late && strcmp(name, NO_EXCEPTION)) continue; /* it was cut short */
        if (s->late) text_format(g->late, sizeof g->late, "%s", p->text);
        struct row *row = row_of(g, name, !g->exam);
        if (r->passive && !strcmp(name, PROGRESS)) continue;
        bool possible = could_violate(g, s, p), unknown = p->verdict == VERDICT_UNKNOWN;
        row->absent = false;
        row->acted = row->acted || s->kinds & checkers_acts(name);
        if (possible || !unknown || checkers_acts(name)) total_enter(&row->total, p, place);
        if (p->verdict == VERDICT_VIOLATED) {
            json_t *raised = json_object();
            add_raised(raised, s->raisers, s->why_raised);
            keep_raised(g, row, place, raised);
            json_decref(raised);
            violate(row, place, p->text);
        } else if (possible && unknown) {
            row->seeds++;
        } else if (possible) {
            row->held++;
            row->seeds++;
        }
    }
    result_free(s);
}

bool grade_lacks_repeat(struct grade *g, const struct run_result *s) {
    const struct row *row = row_named(g, DETERMINISM);
    return row->total.judged && !row->seeds && has_worked(g, s);
}

void grade_compare(struct grade *g, uint64_t place, const struct run_result *first, const struct run_result *second,
                   const char *why) {
    struct row *row = row_named(g, DETERMINISM);
    char text[PROPERTY_TEXT_MAX];
    total_count(&row->total, evidence_of_runs(1));
    if (first->hash != second->hash) {
        text_format(text, sizeof text,
                    "two runs of the seed hash %016" PRIx64 " and %016" PRIx64 "; twice() names the first event that "
                    "differs",
                    first->hash, second->hash);
        violate(row, place, why ? why : text);
    } else if (has_worked(g, first)) {
        row->held++;
        row->seeds++;
    }
}

void grade_reached(struct grade *g, const json_t *report) {
    const json_t *missed = json_object_get(report, "missed");
    for (struct row *r = g->rows.at; r < g->rows.at + g->rows.count; r++) {
        if (!r->required) continue;
        r->seeds = (uint64_t)real_at(report, "seeds");
        r->held = (uint64_t)real_at(json_object_get(report, "sometimes"), r->name);
        for (size_t i = 0; i < json_array_size(missed); i++)
            if (!strcmp(text_of(json_array_get(missed, i)), r->name)) r->held = 0;
        r->total = (struct total){0};
        for (uint64_t i = 0; i < r->held; i++) total_count(&r->total, evidence_of_runs(1));
    }
}

/* ---- parts ---- */

json_t *grade_part(const struct grade *g) {
    json_t *rows = json_array();
    for (size_t i = 0; i < g->rows.count; i++) {
        const struct row *r = &g->rows.at[i];
        if (r->scenario) continue; /* the receiver has their results */
        json_array_append_new(rows,
                              json_pack("[s, I, I, I, o, o, b, b]", r->name, (json_int_t)r->held, (json_int_t)r->seeds,
                                        r->first >= IN_SCENARIO ? (json_int_t)-1 : (json_int_t)r->first,
                                        words_value(r->text), total_part(&r->total), r->acted, r->absent));
    }
    return json_pack("{s:o, s:b, s:b, s:b, s:o, s:O*, s:I}", "late", words_value(g->late), "passive", g->passive,
                     "worked", g->worked, "alone", g->alone, "rows", rows, "raised", g->raised, "undrained",
                     (json_int_t)g->undrained);
}

bool grade_add(struct grade *g, json_t *part) {
    size_t i;
    json_t *rows = json_object_get(part, "rows"), *one;
    const char *late = json_string_value(json_object_get(part, "late"));
    if (late && *late) text_format(g->late, sizeof g->late, "%s", late);
    g->passive = g->passive || json_is_true(json_object_get(part, "passive"));
    g->worked = g->worked || json_is_true(json_object_get(part, "worked"));
    g->alone = g->alone || json_is_true(json_object_get(part, "alone"));
    g->undrained += (uint64_t)whole_at(part, "undrained");
    json_array_foreach(rows, i, one) {
        const char *name, *text;
        json_int_t held, seeds, first;
        json_t *total;
        int acted, absent;
        if (json_unpack(one, "[s, I, I, I, s, o, b, b]", &name, &held, &seeds, &first, &text, &total, &acted, &absent))
            return false;
        struct row *row = row_of(g, name, !g->exam);
        if (!total_add(&row->total, total)) return false;
        row->acted = row->acted || acted;
        row->absent = row->absent && absent;
        row->held += (uint64_t)held;
        if (first >= 0) {
            keep_raised(g, row, (uint64_t)first, json_object_get(part, "raised"));
            violate(row, (uint64_t)first, text);
            seeds--;
        }
        row->seeds += (uint64_t)seeds;
    }
    return json_is_array(rows);
}

/* ---- the report ---- */

static bool is_progress(const struct row *r) {
    return !strcmp(r->name, PROGRESS);
}

/* What the property has judged. A property of whole runs counts the runs in which it held. */
static uint64_t evidence_of(const struct row *r) {
    return !*r->total.unit || r->total.of_runs ? r->held : r->total.judged;
}

/* Whether nodes share variables, and that has no points of its own. Such runs prove nothing about separate machines. */
static bool shares(const struct grade *g) {
    for (size_t i = 0; i < g->rows.count; i++)
        if (!strcmp(g->rows.at[i].name, NO_SHARING)) return g->rows.at[i].first != UINT64_MAX && !g->rows.at[i].pointed;
    return false;
}

static bool is_left_out(const struct grade *g, const struct row *r, const char *left_out) {
    return left_out || (r->absent && !grade_ended(g));
}

/* Why a property earns no points, apart from violations. False: it earns them. */
static bool earns_nothing(const struct grade *g, const struct row *r, const char *left_out, char *why, size_t size) {
    const char *text = NULL;
    if (is_left_out(g, r, left_out))
        text = "it is not checked";
    else if (grade_ended(g))
        text = *g->unloaded ? "nothing has run" : "not every seed has run";
    else if (shares(g))
        text = "nodes share variables, so these runs prove nothing";
    else if (r->required && !r->held)
        text = "no seed reached it, but it is in must_reach";
    else if (g->alone && (checkers_acts(r->name) ? !r->seeds : !g->worked))
        text =
            "no seed had anything to check: the nodes exchange no messages, or no two of them decide the same instance";
    else if (is_progress(r) && !r->seeds && g->passive)
        text = "it takes no requests: it has no on_propose";
    else if (r->total.cut_short && !r->total.judged)
        text = "not tested, so no points: it is checked at the end of a run, and a violation of another property "
               "stopped the runs early";
    else if (is_progress(r) && !r->seeds)
        text = "no seed reached the point at which progress is required";
    else if (checkers_acts(r->name) && !r->seeds && !r->acted)
        text = checkers_acts(r->name) & KIND(CRITICAL)
                   ? "no seed had anything to check: no node called note_enter"
                   : "no seed had anything to check: no node decided, led or committed";
    else if (checkers_acts(r->name) && !r->seeds)
        text = "no seed had anything to check: the nodes note no events that this property is about";
    else if (!r->seeds && g->worked && !(g->exam && g->raised))
        text = "no seed had anything to check: nothing happened that this property is about";
    else if (!r->seeds || ((r->scenario || r->required) && !g->worked))
        text = g->worked ? "no seed had anything to check: a node died of an exception in each"
                         : "no seed had anything to check: no request was answered";
    if (text) {
        text_format(why, size, "%s", text);
        return true;
    }
    if (evidence_of(r) >= r->least) return false;
    struct evidence found = {evidence_of(r), *r->total.unit ? r->total.unit : "run(s)", .silent = r->total.silent};
    text_format(why, size, "too little evidence: %s; the points need %" PRIu64, evidence_words(found).text, r->least);
    return true;
}

/* A seed as the report names it. A secret hides the seed, and only its position is shown. */
static json_int_t seed_shown(const struct grade *g, uint64_t place) {
    return *g->secret ? (json_int_t)place + 1 : (json_int_t)number_at(g, place);
}

/* In an exam, progress earns the share of the seeds that made it, rounded down to two decimals. */
static double points_of(const struct grade *g, const struct row *r) {
    if (r->first == UINT64_MAX && !r->total.unknown) return r->of;
    if (!g->exam || !is_progress(r)) return 0;
    return (double)(uint64_t)(r->of * 100 * (double)r->held / (double)r->seeds + 1e-6) / 100;
}

/* left_out: why the checkers do not judge it; NULL: they do. */
static json_t *row_value(const struct grade *g, const struct row *r, const char *left_out) {
    char why[TOTAL_WHY_MAX] = "";
    bool violated = r->first != UINT64_MAX, nothing = earns_nothing(g, r, left_out, why, sizeof why);
    if (violated)
        text_format(why, sizeof why, "%s", r->text);
    else if (r->total.unknown)
        total_why(&r->total, (uint64_t)seed_shown(g, r->total.first_unknown), why);
    const char *verdict = violated ? "violated" : nothing || r->total.unknown ? "unknown" : "ok";
    json_t *value = json_pack(
        "{s:s, s:s, s:f, s:f, s:I, s:I, s:o, s:o}", "name", r->name, "verdict", verdict, "points",
        nothing ? 0 : points_of(g, r), "of", r->of, "held", (json_int_t)r->held, "seeds", (json_int_t)r->seeds, "first",
        r->first < IN_SCENARIO ? json_integer(seed_shown(g, r->first)) : json_null(), "text", words_value(why));
    add_evidence(value, total_evidence(&r->total));
    if (violated)
        json_object_set_new(value, "scenario",
                            words_value(r->first == IN_SCENARIO && r->lost_in ? g->rows.at[r->lost_in - 1].name : ""));
    else if (!r->total.unknown && is_left_out(g, r, left_out))
        put_bool(value, "left_out", true);
    return value;
}

static bool is_listed(const struct grade *g, const struct row *r) {
    if (r->first != UINT64_MAX) return true;
    if (g->exam) return r->of > 0;
    if (r->pointed) return true;
    return r->wanted && !(g->passive && !r->seeds && is_progress(r));
}

static json_t *undrained_hint(const struct grade *g, uint64_t seeds) {
    char text[ERROR_TEXT_MAX];
    text_format(text, sizeof text,
                "progress was not tested in %" PRIu64 " of %" PRIu64 " runs (not-drained): the nodes were "
                "still answering queued requests long after the clients had stopped",
                g->undrained, seeds);
    return json_string(text);
}

json_t *grade_value(const struct grade *g, uint64_t seeds, uint64_t events, double seconds, json_t *left_out) {
    json_t *properties = json_array(), *hints = json_array();
    bool ok = !grade_ended(g);
    for (size_t i = 0; i < g->rows.count; i++) {
        const struct row *r = &g->rows.at[i];
        ok = ok && (!r->required || r->held);
        if (!is_listed(g, r)) continue;
        json_t *row = row_value(g, r, json_string_value(json_object_get(left_out, r->name)));
        bool lost = json_real_value(json_object_get(row, "points")) < r->of;
        ok = ok && r->first == UINT64_MAX && !r->total.unknown && !(lost && (g->exam || r->least));
        json_array_append_new(properties, row);
    }
    for (size_t i = 0; i < g->hint_count; i++) json_array_append_new(hints, words_value(g->hints[i]));
    if (*g->late) json_array_append_new(hints, words_value(g->late));
    if (g->undrained) json_array_append_new(hints, undrained_hint(g, seeds));
    json_t *value = json_pack("{s:o, s:I, s:I, s:f, s:f, s:f, s:b, s:o, s:o, s:O, s:O}", "name", words_value(g->name),
                              "seeds", (json_int_t)(seeds + g->begun), "events", (json_int_t)events, "seconds", seconds,
                              "points", 0.0, "of", 0.0, "ok", ok, "properties", properties, "hints", hints,
                              "not_judged", left_out, "excluded", g->excluded);
    marks_add_up(value);
    if (g->raised) json_object_update(value, g->raised);
    return value;
}
