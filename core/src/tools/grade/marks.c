/* See marks.h. */
#include "tools/grade/marks.h"

#include <string.h>

#include "base/text.h"
#include "cluster/reports/values.h"
#include "protocol/shared/models.h"

void marks_add_up(json_t *grade) {
    double points = 0, of = 0;
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(grade, "properties"), i, row) {
        points += real_at(row, "points");
        of += real_at(row, "of");
    }
    put_real(grade, "points", points);
    put_real(grade, "of", of);
}

/* ---- one total ---- */

static json_t *row_named(const json_t *grade, const char *name) {
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(grade, "properties"), i,
                       row) if (!strcmp(text_at(row, "name"), name)) return row;
    return NULL;
}

/* A row without points is listed only where it is violated. Elsewhere it has held, if seeds ran. */
static json_t *row_lacking(const json_t *grade, const char *name, double of) {
    bool ran = real_at(grade, "events") > 0, held = ran && of <= 0;
    const char *text = held ? "" : ran ? "it is not checked" : "nothing has run";
    return json_pack("{s:s, s:s, s:f, s:f, s:i, s:i, s:n, s:s, s:i, s:s}", "name", name, "verdict",
                     held ? "ok" : "unknown", "points", 0.0, "of", of, "held", 0, "seeds", 0, "first", "text", text,
                     "judged", held, "evidence", "");
}

static void level(json_t *grade, json_t *worth) {
    json_t *rows = json_array(), *of;
    const char *name;
    json_object_foreach(worth, name, of) {
        json_t *row = json_incref(row_named(grade, name));
        json_array_append_new(rows, row ? row : row_lacking(grade, name, json_real_value(of)));
    }
    json_object_set_new(grade, "properties", rows);
    marks_add_up(grade);
}

qrt_status marks_level(struct bytes text, struct buffer *out, struct error *e) {
    json_t *root = text_to_json(text.data, text.size, 0, NULL), *grades = json_object_get(root, "grades"), *grade, *row;
    size_t i, k;
    if (!json_is_array(grades)) {
        json_decref(root);
        return error_set(e, QRT_EPARSE, "marks are JSON of the form {\"grades\": [..]}");
    }
    json_t *worth = json_object();
    json_array_foreach(grades, i, grade) json_array_foreach(json_object_get(grade, "properties"), k, row) {
        const char *name = text_at(row, "name");
        if (real_at(row, "of") >= real_at(worth, name)) put_real(worth, name, real_at(row, "of"));
    }
    json_array_foreach(grades, i, grade) level(grade, worth);
    json_decref(worth);
    dump_value(root, out, 12);
    return QRT_OK;
}

/* ---- words ---- */

json_t *marks_excluded(const struct protocol *own) {
    json_t *list = json_array();
    char text[80];
    if (!own) return list;
    const struct fault_model *m = own->model;
    bool crashes = !model_rules_out_crashes(m);
    const struct {
        bool excluded;
        const char *text;
    } faults[] = {
        {!crashes, "crashes"},
        {crashes && !m->crash_recovers, "restarts after crashes"},
        {crashes && !m->loses_unsynced, "the loss of unsynced writes"},
        {!m->tolerates_loss, "loss"},
        {!m->tolerates_partition, "partitions"},
        {!m->tolerates_reorder, "reordering"},
        {!m->tolerates_duplicates, "duplicates"},
        {!m->tolerates_corruption, "corruption"},
        {!m->tolerates_pause, "pauses"},
        {!m->tolerates_skew, "clock skew"},
        {m->tolerates_skew && m->states_drift, "clock drift beyond its bound"},
        {m->never_fail.count, "failures of the nodes in never_fail"},
        {m->synchrony, "delays"},
        {protocol_byzantine(own).count, "verdicts about its Byzantine nodes"},
    };
    bool bounded = m->crash_recovers ? !m->all_may_crash : strcmp(m->crashes, MODEL_MINORITY);
    text_format(text, sizeof text, "crashes of more than %s nodes at a time", m->crashes);
    if (crashes && bounded && model_down(m->crashes, 7) < 7) json_array_append_new(list, words_value(text));
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
        if (faults[i].excluded) json_array_append_new(list, json_string(faults[i].text));
    return list;
}

void marks_why_stopped(const json_t *stopped, char *out, size_t size) {
    const char *why = text_at(stopped, "why"), *what = text_at(stopped, "what"), *where = text_at(stopped, "where");
    double limit = real_at(stopped, "limit");
    size_t used;
    if (!strcmp(why, "time") || !strcmp(why, "run"))
        used = text_format(out, size, "time limit: its code took more than %.3g s of processor time%s", limit,
                           *why == 'r' ? " in one run" : "");
    else if (!strcmp(why, "sleep"))
        used = text_format(out, size, "time limit: its code slept or waited for more than %.3g s", limit);
    else if (!strcmp(why, "loop"))
        used = text_format(out, size, "time limit: a handler did not return; %.120s", what);
    else if (!strcmp(why, "memory"))
        used = text_format(out, size, "memory limit: its code needed more than %.0f MiB", limit / (1 << 20));
    else if (!strcmp(why, "durable"))
        used = text_format(out, size, "the exam does not allow `durable`: save the state with persist()");
    else if (!strcmp(why, "import"))
        used = text_format(out, size, "the exam does not allow the import of %.60s", what);
    else
        used = text_format(out, size, "its process ended before the marking did: %.120s", what);
    if (*where) text_format(out + used, size - used, " (%s)", where);
}
