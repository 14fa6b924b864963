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

bool sweep_repeats_note(const struct sweep_repeats *r, const char *path, const char *change, json_t *notes) {
    char text[ERROR_TEXT_MAX];
    if (r->differing)
        text_fit(text, sizeof text,
                 "this result has stale rows from %.150s: %zu of %zu repeated runs gave other results now, because %s. "
                 "Save to a new file",
                 path, r->differing, r->compared,
                 *change ? change : "your code or its data has changed, or it is not deterministic");
    else if (*change)
        text_fit(text, sizeof text,
                 "%.150s has rows from another version of your code: %s. Run the sweep again with a new file", path,
                 change);
    else if (r->compared < r->saved)
        text_fit(text, sizeof text,
                 "%" PRIu64 " runs come from %.150s, and %zu of them were repeated with the same results; if you "
                 "have changed your code or its settings, save to a new file",
                 r->saved, path, r->compared);
    else
        return false;
    bool confirmed = r->saved && r->compared == r->saved; /* the present code gives every row of this result */
    bool stale = r->differing || (*change && !confirmed);
    if (stale && r->compared == r->count) warning_set("%s", text);
    json_array_insert_new(notes, 0, words_value(text));
    return stale;
}
