/* A saved sweep, which runs nothing. */
#include <string.h>

#include "base/text.h"
#include "cluster/figures/measure.h"
#include "fault/verbs.h"
#include "tools/sweep/sweep_state.h"

/* Adds the axes in the order of `names`; NULL: in that of the file, which is alphabetical. */
static qrt_status load_axes(struct sweep *s, const json_t *names, struct error *e) {
    json_t *over = json_object_get(s->root, "over"), *ordered = json_object(), *name;
    size_t i;
    json_array_foreach(names, i, name) {
        json_t *values = json_is_string(name) ? json_object_get(over, json_string_value(name)) : NULL;
        if (values) json_object_set(ordered, json_string_value(name), values);
    }
    bool whole =
        json_object_size(ordered) == json_object_size(over) && json_object_size(over) == json_array_size(names);
    if (names && whole) json_object_set(s->root, "over", ordered);
    json_decref(ordered);
    if (!names || whole) return sweep_read_axes(s, e);
    return error_set(e, QRT_EINVAL, "axes must name each of the %zu axes of the saved sweep once",
                     json_object_size(over));
}

static qrt_status refuse_unordered(const struct sweep *s, const struct sweep_saved *saved, struct error *e) {
    char names[ERROR_TEXT_MAX / 4];
    size_t at = 0, varied = 0;
    for (size_t i = 0; i < s->axis_count; i++) {
        at += text_format(names + at, sizeof names - at, "%s%s", i ? ", " : "", s->axes[i].name);
        varied += s->axes[i].count > 1;
    }
    if (varied < 2) return QRT_OK;
    return error_set(e, QRT_EINVAL,
                     "%.150s does not record the order of its axes, so the options of its rows are unknown: give %s "
                     "as `axes`, in the order that `over` had",
                     saved->path, names);
}

/* The measures of another release need not be known to this one. */
static qrt_status load_columns(struct sweep *s, struct error *e) {
    json_t *names = json_object_get(s->root, json_array_size(json_object_get(s->root, "own")) ? "own" : "measure");
    for (; s->columns < json_array_size(names) && s->columns < SWEEP_COLUMNS_MAX; s->columns++) {
        const char *name = s->names[s->columns] = json_string_value(json_array_get(names, s->columns));
        if (!name) break;
        if (column_named(name, &s->measures[s->columns], NULL)) s->measures[s->columns] = (struct column){MEASURES, 0};
    }
    if (s->columns && s->columns == json_array_size(names)) return QRT_OK;
    return error_set(e, QRT_ECORRUPT, "the first line of the saved sweep does not list its measures");
}

qrt_status sweep_read_saved(struct sweep *s, const json_t *axes, struct error *e) {
    s->seeds = 1;
    text_format(s->protocol, sizeof s->protocol, "%s",
                has(s->root, "protocol") ? text_at(s->root, "protocol") : protocol_at(0)->name);
    return load_axes(s, axes, e) ? e->status : load_columns(s, e);
}

struct extent { /* of the rows of a file */
    uint64_t first, last, point;
};

static void extend(void *context, const struct saved_row *row) {
    struct extent *x = context;
    if (row->seed < x->first) x->first = row->seed;
    if (row->seed > x->last) x->last = row->seed;
    if (row->point > x->point) x->point = row->point;
}

/* A file does not say which seeds were asked for: the table has all from its lowest to its highest. */
static qrt_status load_rows(struct sweep *s, struct sweep_saved *saved, struct error *e) {
    struct extent x = {.first = UINT64_MAX};
    if (sweep_saved_rows(saved, s->columns, extend, &x, e)) return e->status;
    if (x.first > x.last) x.first = x.last = 1;
    if (x.point >= s->points || x.last > INT64_MAX)
        return error_set(e, QRT_ECORRUPT, "%.300s has a row of another sweep: remove that line", saved->path);
    if (x.last - x.first >= ROWS_MAX / s->points)
        return error_set(e, QRT_ETOOLARGE, "the seeds in %.300s span more than %d runs: split the file", saved->path,
                         ROWS_MAX);
    s->first = x.first;
    s->seeds = x.last - x.first + 1;
    s->rows = s->points * s->seeds;
    return sweep_make_rows(s, e) ? e->status : sweep_saved_rows(saved, s->columns, sweep_take_saved_row, s, e);
}

static qrt_status load_all(struct sweep *s, struct sweep_saved *saved, const json_t *given, struct error *e) {
    const json_t *axes = json_object_get(saved->head, "axes") ? json_object_get(saved->head, "axes") : given;
    s->root = json_incref(json_object_get(saved->head, "sweep"));
    text_format(s->version, sizeof s->version, "%s", json_string_value(json_object_get(saved->head, "quorate")));
    s->unchecked = saved->unchecked;
    const char *statistic = text_at(saved->head, "statistic");
    bool known = !strcmp(statistic, "mean") || sweep_percentile(statistic) > 0;
    text_format(s->statistic, sizeof s->statistic, "%s", known ? statistic : "median");
    qrt_status status = sweep_read_saved(s, axes, e);
    if (!status && !axes) status = refuse_unordered(s, saved, e);
    if (!status) status = load_rows(s, saved, e);
    memcpy(s->mixed, saved->change, sizeof s->mixed);
    return status;
}

struct sweep *sweep_load(const char *path, const char *axes_json, struct error *e) {
    struct sweep_saved saved;
    struct sweep *s = mem_zero(1, sizeof *s);
    json_t *axes = axes_json ? text_to_json(axes_json, strlen(axes_json), 0, NULL) : NULL;
    thread_pool_init(&s->pool, 1, sweep_work, s);
    qrt_status status = sweep_saved_read(&saved, path, e);
    if (!status && axes_json && !json_is_array(axes)) status = error_set(e, QRT_ETYPE, "axes takes a list of names");
    if (!status) status = load_all(s, &saved, axes, e);
    sweep_saved_free(&saved);
    json_decref(axes);
    if (!status) return s;
    sweep_free(s);
    return NULL;
}
