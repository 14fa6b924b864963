/* Rows that run elsewhere: the tasks for workers, and the parts that they return. */
#include <string.h>

#include "base/stopwatch.h"
#include "base/text.h"
#include "base/unicode.h"
#include "cluster/guest/program.h"
#include "fault/idle.h"
#include "tools/sweep/sweep_state.h"

#define TASK_ROWS 16 /* at most, because the time of one point says little about the next */

/* The task has the value of each axis, so that the caller can choose its code. */
static json_t *task_of_rows(const struct sweep *s, uint64_t from, uint64_t to) {
    json_t *at = json_object();
    for (size_t i = 0; i < s->axis_count; i++) put_text(at, s->axes[i].name, sweep_axis_value(s, from / s->seeds, i));
    return json_pack("{s:I, s:I, s:i, s:o}", "from", (json_int_t)from, "to", (json_int_t)to, "jobs", 1, "at", at);
}

static json_t *next_rows(struct sweep *s) {
    uint64_t from = sweep_next_row(s), to = from + 1;
    if (from >= s->to) return nullptr;
    bool is_saved = s->repeated < s->repeats.count;
    uint64_t most = tasks_open(&s->tasks, s->to - from, is_saved ? 1 : TASK_ROWS);
    while (to - from < most && to % s->seeds && !s->hashes[to] && !sweep_repeats_wanted(&s->repeats, to)) to++;
    s->repeated += is_saved;
    if (!is_saved) s->next = to;
    return task_of_rows(s, from, to);
}

/* Whether no row with this row's protocol, machine and Byzantine nodes was asked about before. */
static bool has_new_code(struct sweep *s, uint64_t row) {
    scoped_buffer key = {};
    static const char *const axes[] = {"protocol", "machine", "byzantine"};
    for (size_t i = 0; i < sizeof axes / sizeof *axes; i++) {
        size_t axis = sweep_axis_named(s, axes[i]);
        buffer_printf(&key, "%zu ", axis < s->axis_count ? sweep_axis_place(s, row / s->seeds, axis) : 0);
    }
    if (!s->codes) s->codes = json_object();
    bool is_new = !has(s->codes, buffer_text(&key));
    put_bool(s->codes, buffer_text(&key), true);
    return is_new;
}

static json_t *row_to_repeat(struct sweep *s) {
    uint64_t row = s->latest - 1;
    if (!s->latest || !s->own || s->caveats[CAVEAT_IMPURE].weight > 0) return nullptr;
    const struct protocol *p = sweep_protocol_of(s, row / s->seeds);
    bool is_due = tasks_repeat(&s->tasks, s->tasks.runs);
    s->latest = 0;
    if ((p && protocol_is_program(p)) || !(has_new_code(s, row) || is_due)) return nullptr;
    s->doubted = row + 1;
    return task_of_rows(s, row, row + 1);
}

const char *sweep_task(struct sweep *s, bool again) {
    if (!s->started) s->ended = s->started = stopwatch_ns();
    json_t *task = again ? row_to_repeat(s) : next_rows(s);
    return dump_value(tasks_value(task, s->present, s->present == s->rows), &s->text, 17);
}

/* A value is written as its bits, because JSON lacks NaN and infinity. */
const char *sweep_part(struct sweep *s) {
    json_t *rows = json_array(), *caveats = json_array();
    for (uint64_t row = s->from; row < s->to; row++) {
        if (!s->hashes[row]) continue;
        json_t *one = json_pack("[I, I, s]", (json_int_t)row, (json_int_t)s->hashes[row], sweep_verdict(s, row));
        for (size_t i = 0; i < s->columns; i++) {
            json_int_t bits;
            memcpy(&bits, &s->values[row * s->columns + i], sizeof bits);
            json_array_append_new(one, json_integer(bits));
        }
        json_array_append_new(rows, one);
    }
    for (const struct caveat *c = s->caveats; c < s->caveats + CAVEATS; c++)
        json_array_append_new(caveats, json_pack("[f, I, o]", c->weight, (json_int_t)c->row, words_value(c->text)));
    return dump_value(json_pack("{s:s, s:o, s:o, s:O*, s:O*, s:f}", "version", version_text(), "rows", rows, "caveats",
                                caveats, "directives", s->directives, "notes", s->notes, "seconds",
                                (double)(s->ended - s->started) / 1e9),
                      &s->text, 17);
}

static qrt_status refuse_part(struct error *e) {
    return error_set(e, QRT_EPARSE,
                     "this is not a missing part of this sweep, or another version than this one (%s) ran it",
                     version_text());
}

static qrt_status take_row(struct sweep *s, json_t *given, struct error *e) {
    json_int_t number, hash;
    const char *verdict;
    double values[SWEEP_COLUMNS_MAX];
    if (json_unpack(given, "[I, I, s*]", &number, &hash, &verdict) || json_array_size(given) != 3 + s->columns ||
        (uint64_t)number >= s->rows || !sweep_is_verdict(verdict))
        return refuse_part(e);
    uint64_t row = (uint64_t)number;
    for (size_t i = 0; i < s->columns; i++) {
        json_int_t bits = json_integer_value(json_array_get(given, 3 + i));
        memcpy(&values[i], &bits, sizeof bits);
    }
    if (s->doubted == row + 1) {
        s->doubted = 0;
        if (s->hashes[row] == (uint64_t)hash && !strcmp(verdict, sweep_verdict(s, row)) &&
            sweep_same_measures(values, &s->values[row * s->columns], s->columns))
            return QRT_OK;
        tasks_differ(s->first + row % s->seeds, e);
        sweep_name_point(s, row / s->seeds, e);
        return e->status;
    }
    if (s->hashes[row]) return refuse_part(e);
    s->verdicts[row] = property_kept_name(verdict);
    s->latest = row + 1;
    return sweep_put(s, row, (uint64_t)hash, values, e);
}

static void take_remarks(struct sweep *s, const json_t *part) {
    size_t i;
    json_t *one;
    json_array_foreach(json_object_get(part, "caveats"), i, one) {
        struct caveat c = {json_number_value(json_array_get(one, 0))};
        uint64_t row = (uint64_t)json_integer_value(json_array_get(one, 1));
        text_fit(c.text, sizeof c.text, "%s", text_of(json_array_get(one, 2)));
        if (i < CAVEATS && row < s->rows) caveat_keep_worst(&s->caveats[i], &c, row);
    }
    if (has(part, "directives")) {
        if (!s->directives) s->directives = json_object();
        idle_add_sum(s->directives, json_object_get(part, "directives"));
    }
    json_array_foreach(json_object_get(part, "notes"), i, one) {
        size_t k = 0;
        while (k < json_array_size(s->notes) && !json_equal(one, json_array_get(s->notes, k))) k++;
        if (s->notes && k == json_array_size(s->notes)) json_array_append(s->notes, one);
    }
}

qrt_status sweep_add(struct sweep *s, struct bytes text, struct error *e) {
    json_auto_t *part = text_to_json(text.data, text.size, 0, nullptr);
    json_t *rows = json_object_get(part, "rows"), *row;
    size_t i;
    uint64_t before = s->present;
    if (!rows || strcmp(text_at(part, "version"), version_text())) return refuse_part(e);
    json_array_foreach(rows, i, row) if (take_row(s, row, e)) return e->status;
    if (s->present == before) return QRT_OK;
    take_remarks(s, part);
    tasks_close(&s->tasks, s->present - before, json_number_value(json_object_get(part, "seconds")));
    if (s->started) s->ended = stopwatch_ns();
    return QRT_OK;
}
