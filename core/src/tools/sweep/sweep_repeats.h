/* The record of the user's code misses a changed library, object or input file. So a sweep that resumes also repeats a
 * few saved runs, and compares them. A difference is no error, because a measure may read the real clock. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define SWEEP_REPEATS_MAX 8

struct sweep_repeats { /* zeroed: no run is repeated */
    uint64_t saved;    /* how many rows came from the file */
    size_t count, compared, differing;
    struct {
        uint64_t row, hash; /* hash 0: the row has been compared */
    } rows[SWEEP_REPEATS_MAX];
};

/* Chooses rows, evenly from the first saved one to the last, and clears their hashes so that they count as missing. */
void sweep_repeats_choose(struct sweep_repeats *r, uint64_t *hashes, uint64_t rows, uint64_t saved);
/* Compares a run with its saved row, and returns that row's hash. 0: the row is not one to repeat. */
uint64_t sweep_repeats_compare(struct sweep_repeats *r, uint64_t row, uint64_t hash, const double *values,
                               const double *saved, size_t columns);
/* Puts a note first if runs or code differed, or if some saved runs were not compared. change: see sweep_file.h.
 * Returns whether rows may be stale; then it also leaves a warning. */
bool sweep_repeats_note(const struct sweep_repeats *r, const char *path, const char *change, json_t *notes);
