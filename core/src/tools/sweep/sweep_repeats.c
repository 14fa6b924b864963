/* See sweep_repeats.h. */
#include "tools/sweep/sweep_repeats.h"

#include <inttypes.h>

#include "base/json.h"
#include "base/status.h"
#include "base/text.h"

void sweep_repeats_choose(struct sweep_repeats *r, uint64_t *hashes, uint64_t rows, uint64_t saved) {
    uint64_t passed = 0;
    r->saved = saved;
    for (uint64_t row = 0; row < rows && r->count < SWEEP_REPEATS_MAX; row++) {
        if (!hashes[row] || passed++ < r->count * (saved - 1) / (SWEEP_REPEATS_MAX - 1)) continue;
        r->rows[r->count].row = row;
        r->rows[r->count++].hash = hashes[row];
        hashes[row] = 0;
    }
}

static bool same_measures(const double *a, const double *b, size_t columns) {
    for (size_t i = 0; i < columns; i++)
        if (a[i] != b[i] && !(__builtin_isnan(a[i]) && __builtin_isnan(b[i]))) return false;
    return true;
}

uint64_t sweep_repeats_compare(struct sweep_repeats *r, uint64_t row, uint64_t hash, const double *values,
                               const double *saved, size_t columns) {
    for (size_t i = 0; i < r->count; i++) {
        uint64_t saved_hash = r->rows[i].hash;
        if (r->rows[i].row != row || !saved_hash) continue;
        r->rows[i].hash = 0;
        r->compared++;
        r->differing += hash != saved_hash || !same_measures(values, saved, columns);
        return saved_hash;
    }
    return 0;
}

void sweep_repeats_note(const struct sweep_repeats *r, const char *path, json_t *notes) {
    char text[ERROR_TEXT_MAX];
    if (!r->differing && r->compared == r->saved) return;
    if (r->differing) {
        text_format(
            text, sizeof text,
            "this result has stale rows from %.150s: %zu of %zu repeated runs gave other results now. Your code "
            "or its settings have changed, or it is not deterministic: save to a new file",
            path, r->differing, r->compared);
        warning_set("%s", text);
    } else {
        text_format(text, sizeof text,
                    "%" PRIu64 " runs come from %.150s, and %zu of them were repeated with the same results; if you "
                    "have changed your code or its settings, save to a new file",
                    r->saved, path, r->compared);
    }
    json_array_append_new(notes, words_value(text));
}
