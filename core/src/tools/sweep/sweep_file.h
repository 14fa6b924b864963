/* Saves each row of a sweep when it is done, so that an interrupted sweep can resume.
 *
 * The first line is JSON, and names the sweep, the version, and the order of the axes, which numbers the points. Each
 * other line is one row: point, seed, hash, values. A last line without a newline was cut short, and does not count.
 *
 * That line's "runs" has the default revision and the level of fixes (sweep_fixes.h) of the build that began the file.
 * Releases up to 0.10.0 did not write it: their files have the revision of their release, and the level 0.
 *
 * A sweep of the user's code has format 2. Its first line also has "code" (tools/run/code.h). A further line of JSON is
 * such a record for the rows below it. */
#pragma once

#include <jansson.h>

#include "base/memory.h"
#include "base/status.h"

#define SWEEP_CHANGE_MAX 256

struct sweep_file { /* zeroed: there is no file, and added rows are dropped */
    bool open;
    int fd;
    unsigned fixes;                /* the level of the build that began it */
    json_t *code;                  /* the present record, if it resumes a file of format 2 */
    bool announce;                 /* the record is written before the next row */
    char change[SWEEP_CHANGE_MAX]; /* how the code of a saved row differs from the present code, or "" */
    char why[ERROR_TEXT_MAX];      /* what could not be written, and why */
};

/* The earliest release that gave the same rows as 0.10.0 does in the sweep's revision. This list and its rules in
 * sweep_trial.c are complete: a later change has a revision, or a level in sweep_fixes.c. */
enum sweep_rows { ROWS_OF_0_4, ROWS_OF_0_5, ROWS_OF_0_6, ROWS_OF_0_7, ROWS_OF_0_8, ROWS_OF_0_9, ROWS_OF_0_10 };

typedef void sweep_row_fn(void *context, uint64_t point, uint64_t seed, uint64_t hash, const double *values);

/* Creates the file, or passes its rows to `row`. Refuses the file of another sweep: only the number of seeds may
 * differ. Refuses that of another version too, unless that version made the same rows. */
qrt_status sweep_file_open(struct sweep_file *f, const char *path, json_t *spec, enum sweep_rows since, size_t columns,
                           sweep_row_fn *row, void *context, struct error *e);
/* The revision of the file's rows. 0: it is unknown, or the saved sweep has the option `revision` itself. */
int64_t sweep_file_revision(const char *path);
void sweep_file_add(struct sweep_file *f, uint64_t point, uint64_t seed, uint64_t hash, const double *values,
                    size_t columns);
/* Records that repeated runs gave other results, so that the next rows count as those of other code. */
void sweep_file_note_stale(struct sweep_file *f);
void sweep_file_close(struct sweep_file *f);

struct sweep_saved { /* a file of any release, only to be read */
    const char *path;
    struct buffer text;
    size_t rows_at;
    json_t *head; /* {"quorate": version, "format", "sweep": the spec, "axes": [names], from 0.4.0 on} */
    /* sweep_saved_rows sets the rest. */
    json_t *code;                  /* the last record */
    json_t *used;                  /* that of the last row */
    char change[SWEEP_CHANGE_MAX]; /* how the code of two rows differs, or "" */
};

/* `saved` is to be freed in any case. */
qrt_status sweep_saved_read(struct sweep_saved *saved, const char *path, struct error *e);
qrt_status sweep_saved_rows(struct sweep_saved *saved, size_t columns, sweep_row_fn *row, void *context,
                            struct error *e);
void sweep_saved_free(struct sweep_saved *saved);
