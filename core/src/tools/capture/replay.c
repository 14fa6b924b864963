/* Replays a capture, from its folder to the report. */
#include "tools/capture/replay.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "check/checker.h"
#include "cluster/reports/check.h"
#include "cluster/reports/values.h"
#include "cluster/verdict/breach.h"
#include "cluster/verdict/caveats.h"
#include "option/option_list.h"
#include "report/text/report.h"
#include "report/text/words.h"

#define HISTORY_SLICE 20000 /* records read at a time, some milliseconds */
#define KEEP 20000          /* the last events that are kept: a megabyte */
#define CHECK_SECONDS 60.0  /* limit for the history's check, as in a live cluster */

/* ---- capture.json ---- */

static qrt_status parse_about(const struct buffer *about, const char *folder, json_t **root, struct error *e) {
    json_error_t why;
    int format = 0;
    const char *version = "", *protocol;
    json_t *options;
    *root = text_to_json(about->data, about->size, 0, &why);
    if (!*root)
        return error_set(e, QRT_EPARSE, "%s/" CAPTURE_FILE ", line %d, column %d: %s", folder, why.line, why.column,
                         why.text);
    if (json_unpack(*root, "{s:s, s:i, s:s, s:o}", "quorate", &version, "capture", &format, "protocol", &protocol,
                    "options", &options) ||
        !json_is_object(options))
        return error_set(e, QRT_EPARSE, "%s/" CAPTURE_FILE " does not describe a capture", folder);
    if (format == CAPTURE_FORMAT) return QRT_OK;
    return error_set(e, format > CAPTURE_FORMAT ? QRT_ENEWER : QRT_EUNSUPPORTED,
                     "the capture in %s has format %d of Quorate %s; this version reads format %d", folder, format,
                     version, CAPTURE_FORMAT);
}

static struct cluster *configure(json_t *root, const char *bug, struct error *e) {
    struct option_list options = {0};
    const char *name, *protocol = json_string_value(json_object_get(root, "protocol"));
    json_t *value;
    json_object_foreach(json_object_get(root, "options"), name, value) {
        if (!json_is_string(value)) {
            error_set(e, QRT_EPARSE, CAPTURE_FILE ": the option %s is not a text", name);
            option_list_free(&options);
            return NULL;
        }
        bool retired = !strcmp(name, "revision"); /* captures up to 0.11.0 have it */
        if (capture_has_option(name) && !retired) option_list_add(&options, name, json_string_value(value));
    }
    if (bug) option_list_put(&options, "bug", bug);
    struct cluster *c = cluster_configured(protocol, options.at, options.count, NULL, &(struct cluster_extras){0}, e);
    option_list_free(&options);
    return c;
}

/* ---- the replay ---- */

struct capture_replay *capture_replay_new(const char *folder, const char *bug, struct error *e) {
    scoped_buffer about = {};
    struct capture_replay *r = mem_zero(1, sizeof *r);
    json_t *root = NULL;
    if (strlen(folder) >= OPTION_TEXT_MAX)
        error_set(e, QRT_ERANGE, "the path %.200s... is too long", folder);
    else if (!capture_about(folder, &about, e) && !parse_about(&about, folder, &root, e))
        r->cluster = configure(root, bug, e);
    if (r->cluster) {
        struct cluster *c = r->cluster;
        uint64_t identity = capture_identity(bytes_of(about.data, about.size));
        r->replay = replay_new(&c->config, folder, identity, cluster_sink(c, true));
        r->replay->kept.keep = KEEP;
        captured_history_open(&r->clients, folder, identity);
        r->with_clients = json_is_true(json_object_get(root, "clients"));
        r->of_nodes = r->replay->tells = !r->with_clients && !captured_history_there(&r->clients);
    }
    json_decref(root);
    if (r->replay) return r;
    capture_replay_free(r);
    return NULL;
}

void capture_replay_free(struct capture_replay *r) {
    if (!r) return;
    replay_free(r->replay);
    captured_history_close(&r->clients);
    cluster_free(r->cluster);
    buffer_free(&r->report);
    free(r);
}

bool capture_rerun(const char *folder, const char *bug, const struct onlooker *onlooker) {
    struct error e;
    struct capture_replay *r = capture_replay_new(folder, bug, &e);
    if (!r) return false;
    r->replay->onlooker = onlooker;
    replay_run(r->replay, 0);
    bool same = r->replay->onlooker != NULL;
    capture_replay_free(r);
    return same;
}

const struct history *capture_replay_history(const struct capture_replay *r) {
    return r->of_nodes ? &r->replay->history.history : &r->clients.history;
}

#define UNSENT "frames came before they were sent: a node's steps are missing, or clocks are far apart"

/* Why the history built from the nodes' answers proves nothing; NULL if it is usable. */
static const char *unproven(const struct replay *r) {
    if (r->first.node) return "a step differs, so the answers to clients after it are unknown";
    if (r->unsent) return UNSENT;
    return r->history.spoilt;
}

/* Why the clients' history cannot be checked; NULL if it can. */
static const char *unjudged(const struct capture_replay *r) {
    if (r->replay->inherited) return "the nodes started with the data of an earlier cluster, whose history is unknown";
    if (r->of_nodes) return unproven(r->replay);
    return captured_history_there(&r->clients) ? NULL : "no client's history was captured";
}

/* Why the history ends early; NULL if it is complete. */
static const char *history_end(const struct capture_replay *r) {
    if (!r->of_nodes) return r->clients.ended ? r->clients.why : NULL;
    return r->replay->blind_from == INT64_MAX ? NULL : "from there on a node could not be replayed";
}

/* Reads and then checks the clients' history, one slice at a time. True: done, or there is nothing to check. */
static bool judge_history(struct capture_replay *r, int64_t slice_ns) {
    if (!cluster_linear_model(r->cluster) || unjudged(r)) return true;
    if (!r->of_nodes && !r->cluster->judged.under_way &&
        !captured_history_read(&r->clients, slice_ns ? HISTORY_SLICE : SIZE_MAX))
        return false;
    return cluster_judge_history(r->cluster, &r->replay->kept, capture_replay_history(r), false,
                                 (struct check_budget){CHECK_SECONDS}, slice_ns, &(struct error){0}) != QRT_MORE;
}

/* These checkers read what clients note, and a capture has only the steps of nodes. */
static void doubt_checker(struct verdicts *v, const struct checker *checker) {
    for (size_t i = 0; i < checker->property_count; i++) {
        struct property p = {checker->properties[i].name, checker->properties[i].says};
        property_set(
            &p, VERDICT_UNKNOWN,
            "a capture does not say what clients knew of their waits and locks; check() of the cluster checks this");
        verdicts_put(v, &p);
    }
}

/* What the capture lacks makes verdicts unknown. If frames were replayed before their sends, a violation may be an
 * artifact. If the history ends early, only a violation is certain. */
static void doubt(struct capture_replay *r) {
    struct verdicts *v = &r->cluster->judged.verdicts;
    const char *why = unjudged(r), *end = history_end(r);
    char early[PROPERTY_TEXT_MAX];
    text_format(early, sizeof early, "this is true for the first %zu operation(s); the history ends after them: %s",
                capture_replay_history(r)->count, end ? end : "");
    if (cluster_linear_model(r->cluster) && (why || end) && !verdicts_find(v, "linearizability"))
        verdicts_put(v, &(struct property){"linearizability", LINEARIZABILITY_SAYS,
                                           .evidence = evidence_of_operations(0), .judge = BY_HISTORY});
    for (struct property *p = v->at; p && p < v->at + v->count; p++) {
        if (p->judge == BY_CHECKER && p->verdict == VERDICT_VIOLATED && r->replay->unsent)
            property_set(p, VERDICT_UNKNOWN, UNSENT);
        if (p->judge == BY_HISTORY && p->verdict == VERDICT_OK && (why || end))
            property_set(p, VERDICT_UNKNOWN, why ? why : early);
    }
    if (r->replay->waits) doubt_checker(v, &waits_checker);
    if (r->replay->locks) doubt_checker(v, &locks_checker);
}

void capture_replay_judge(struct capture_replay *r) {
    cluster_verdicts(r->cluster);
    if (r->done) doubt(r);
}

bool capture_replay_run(struct capture_replay *r, int64_t slice_ns) {
    if (!r->replayed) r->replayed = replay_run(r->replay, slice_ns);
    if (r->replayed && !r->done) r->done = judge_history(r, slice_ns);
    return r->done;
}

/* ---- the report ---- */

static json_t *outcome_value(const struct replay_outcome *o) {
    return json_pack("{s:o, s:o, s:b}", "state", hash_value(o->state), "events", hash_value(o->events), "died",
                     o->died);
}

static json_t *difference_value(const struct replay_difference *d) {
    if (!d->node) return json_null();
    return json_pack("{s:i, s:I, s:I, s:o, s:s, s:o, s:o}", "node", d->node, "incarnation", (json_int_t)d->incarnation,
                     "step", (json_int_t)d->step, "time", seconds_value(d->time), "input", d->input, "recorded",
                     outcome_value(&d->recorded), "replayed", outcome_value(&d->replayed));
}

static json_t *incarnation_value(const struct replay_incarnation *i) {
    return json_pack("{s:I, s:o, s:I, s:I, s:I, s:b, s:b, s:b}", "incarnation", (json_int_t)i->number, "time",
                     seconds_value(i->time), "steps", (json_int_t)i->steps, "matched", (json_int_t)i->matched,
                     "uncompared", (json_int_t)i->uncompared, "unfinished", i->unfinished, "unrecovered",
                     i->unrecovered, "differs", i->differs);
}

static json_t *nodes_value(const struct replay *r, uint64_t *steps, uint64_t *matched, uint64_t *uncompared) {
    json_t *nodes = json_array();
    for (uint16_t i = 1; i <= r->config.options.nodes; i++) {
        const struct replay_node *n = &r->nodes[i];
        json_t *incarnations = json_array();
        for (size_t k = 0; k < n->incarnations.count; k++) {
            *steps += n->incarnations.at[k].steps;
            *matched += n->incarnations.at[k].matched;
            *uncompared += n->incarnations.at[k].uncompared;
            json_array_append_new(incarnations, incarnation_value(&n->incarnations.at[k]));
        }
        json_array_append_new(nodes, json_pack("{s:i, s:I, s:I, s:s, s:o}", "node", i, "bytes",
                                               (json_int_t)n->reader.bytes, "gaps", (json_int_t)n->reader.gaps,
                                               "version", n->reader.version, "incarnations", incarnations));
    }
    return nodes;
}

static json_t *notes_value(const struct replay *r) {
    json_t *notes = json_array();
    for (size_t i = 0; i < r->note_count; i++)
        json_array_append_new(notes,
                              json_pack("{s:i, s:o}", "node", r->notes[i].node, "text", words_value(r->notes[i].text)));
    return notes;
}

/* The version that recorded the first differing step; NULL if that is this version, or no step differs. */
static const char *other_version(const struct replay *r) {
    return r->first.node && strcmp(r->first.version, version_text()) ? r->first.version : NULL;
}

/* A differing step of another version is not a fault of either version. */
struct outcome capture_replay_outcome(const struct capture_replay *r) {
    const struct replay *p = r->replay;
    struct outcome o = {0};
    struct verdicts v = r->cluster->judged.verdicts;
    if (p->inherited && v.count && v.at[v.count - 1].judge == BY_HISTORY && v.at[--v.count].verdict != VERDICT_OK)
        outcome_caveat(&o, CAVEAT_PARTLY_CHECKED, "the history was not checked\n  the nodes began with unknown data");
    if (other_version(p))
        outcome_caveat(&o, CAVEAT_INCOMPLETE, "Quorate %s made the capture, and its steps differ", other_version(p));
    else if (p->first.node)
        outcome_found(&o, QRT_VERDICT_DIFFERS);
    if (p->gaps) outcome_caveat(&o, CAVEAT_INCOMPLETE, "the capture has %zu gap(s)", p->gaps);
    outcome_properties(&o, &v);
    if (!r->of_nodes) caveat_of_breach(r->cluster, cluster_breach(r->cluster), &o); /* clocks may differ */
    return o;
}

/* ---- the report as text ---- */

static void say_incarnation(struct buffer *out, uint16_t node, const struct replay_incarnation *i) {
    buffer_printf(out, "n%u incarnation %u  %" PRIu64 " step(s)", node, i->number, i->steps);
    if (i->matched == i->steps)
        buffer_printf(out, ", all matched");
    else
        buffer_printf(out, ", %" PRIu64 " matched, %" PRIu64 " not compared", i->matched, i->uncompared);
    if (i->unfinished) buffer_printf(out, "; a kill interrupted the last one");
    if (i->unrecovered) buffer_printf(out, "; it ended before it had recovered");
    if (i->differs) buffer_printf(out, "; differs");
    buffer_printf(out, "\n");
}

static void say_outcome(struct buffer *out, const char *whose, const struct replay_outcome *o) {
    buffer_printf(out, "  %s: state %016" PRIx64 ", events %016" PRIx64 "%s\n", whose, o->state, o->events,
                  o->died ? ", and it died" : "");
}

static void say_difference(struct buffer *out, const struct replay_difference *d) {
    buffer_printf(out, "the first step that differs: n%u, incarnation %u, step %" PRIu64 ", at %.9f s, %s\n", d->node,
                  d->incarnation, d->step, (double)d->time / 1e9, d->input);
    say_outcome(out, "captured", &d->recorded);
    say_outcome(out, "replayed", &d->replayed);
}

/* Explains the violation with the first event. */
static void say_why(struct buffer *out, const struct capture_replay *r) {
    const struct property *first = NULL;
    struct explanation x;
    VERDICTS_EACH(p, &r->cluster->judged.verdicts) {
        if (p->judge == BY_CHECKER && p->verdict == VERDICT_VIOLATED && (!first || p->event < first->event)) first = p;
    }
    if (!first) return;
    cluster_explain(r->cluster, &r->replay->kept, first, &x);
    explain_print(&x, out);
}

static void say_properties(struct buffer *out, const struct capture_replay *r, const json_t *root) {
    struct buffer table = {0};
    report_append(write_properties, root, &table);
    if (table.size) buffer_printf(out, "%s\n", buffer_text(&table));
    buffer_free(&table);
    say_why(out, r);
    if (capture_replay_history(r)->count) {
        json_auto_t *counts = outcomes_value(capture_replay_history(r));
        buffer_printf(out, "%zu client operation(s)%s: %s\n", capture_replay_history(r)->count,
                      r->of_nodes ? ", as the nodes received and answered them" : "", endings_words(counts).text);
    }
    if (r->replay->blind_from == INT64_MIN)
        buffer_printf(out, "checked as far as the nodes could be replayed: one of them could not be replayed at all\n");
    else if (r->replay->blind_from != INT64_MAX)
        buffer_printf(out, "checked as far as the nodes could be replayed: up to %.6f s\n",
                      (double)r->replay->blind_from / 1e9);
}

static json_t *summary_value(const struct capture_replay *r, const json_t *root, const char *assumption) {
    const struct replay *p = r->replay;
    scoped_buffer out = {};
    buffer_printf(&out, "%s\n", text_at(json_object_get(root, "outcome"), "headline"));
    for (uint16_t i = 1; i <= p->config.options.nodes; i++)
        for (size_t k = 0; k < p->nodes[i].incarnations.count; k++)
            say_incarnation(&out, i, &p->nodes[i].incarnations.at[k]);
    for (size_t i = 0; i < p->note_count; i++) buffer_printf(&out, "n%u: %s\n", p->notes[i].node, p->notes[i].text);
    if (p->first.node) say_difference(&out, &p->first);
    if (other_version(p))
        buffer_printf(&out,
                      "it was captured by Quorate %s, whose nodes take different steps than those of %s: replay it "
                      "with that version\n",
                      other_version(p), version_text());
    say_properties(&out, r, root);
    if (*assumption) buffer_printf(&out, "%s\n", assumption);
    buffer_printf(&out, "%lld step(s) of %d node(s), %lld matched", whole_at(root, "steps"),
                  (int)p->config.options.nodes, whole_at(root, "matched"));
    if (p->gaps) buffer_printf(&out, "; %zu gap(s) in the capture", p->gaps);
    return words_value(buffer_text(&out));
}

static json_t *history_value(const struct capture_replay *r) {
    if (!r->of_nodes && !captured_history_there(&r->clients)) return json_null();
    json_t *value = outcomes_value(capture_replay_history(r));
    put_text(value, "of", r->of_nodes ? "nodes" : "clients");
    put_bool(value, "whole", !history_end(r));
    return value;
}

const char *capture_replay_report(struct capture_replay *r) {
    const struct replay *p = r->replay;
    uint64_t steps = 0, matched = 0, uncompared = 0;
    capture_replay_judge(r);
    json_t *properties = properties_value(r->cluster, &p->kept), *nodes = nodes_value(p, &steps, &matched, &uncompared);
    struct outcome outcome = capture_replay_outcome(r);
    r->verdict = outcome_verdict(&outcome);
    json_t *until = p->blind_from == INT64_MAX ? json_null() : seconds_value(p->blind_from > 0 ? p->blind_from : 0);
    json_t *root =
        json_pack("{s:s, s:s, s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:I, s:o, s:o, s:o}", "verdict",
                  verdict_name(r->verdict), "protocol", r->cluster->config.protocol->name, "steps", (json_int_t)steps,
                  "matched", (json_int_t)matched, "uncompared", (json_int_t)uncompared, "gaps", (json_int_t)p->gaps,
                  "differs", difference_value(&p->first), "nodes", nodes, "notes", notes_value(p), "events",
                  (json_int_t)p->events, "hash", hash_value(p->hash), "judged_until", until, "properties", properties);
    outcome_put(&outcome, root);
    json_object_set_new(root, "history", history_value(r));
    char assumption[ERROR_TEXT_MAX] = "";
    if (!r->of_nodes) report_assumption(r->cluster, root, assumption, sizeof assumption); /* clocks may differ */
    json_object_set_new(root, "text", summary_value(r, root, assumption));
    return dump_value(root, &r->report, 15);
}
