/* See sweep_repeats.h. */
#include "tools/sweep/sweep_repeats.h"

#include <inttypes.h>

#include "base/json.h"
#include "base/status.h"
#include "base/unicode.h"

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

bool sweep_same_measures(const double *a, const double *b, size_t columns) {
    for (size_t i = 0; i < columns; i++)
        if (a[i] != b[i] && !(__builtin_isnan(a[i]) && __builtin_isnan(b[i]))) return false;
    return true;
}

uint64_t sweep_repeats_wanted(const struct sweep_repeats *r, uint64_t row) {
    for (size_t i = 0; i < r->count; i++)
        if (r->rows[i].row == row) return r->rows[i].hash;
    return 0;
}

bool sweep_repeats_agree(struct sweep_repeats *r, uint64_t row, uint64_t hash, const double *values,
                         const double *saved, size_t columns) {
    if (hash != sweep_repeats_wanted(r, row) || !sweep_same_measures(values, saved, columns)) return false;
    for (size_t i = 0; i < r->count; i++)
        if (r->rows[i].row == row) r->rows[i].hash = 0;
    r->compared++;
    return true;
}

void sweep_repeats_note(const struct sweep_repeats *r, const char *path, json_t *notes) {
    char text[ERROR_TEXT_MAX];
    if (r->compared == r->saved) return;
    text_fit(text, sizeof text,
             "%" PRIu64 " runs come from %.150s, and %zu of them were repeated with the same results", r->saved, path,
             r->compared);
    json_array_append_new(notes, words_value(text));
}
