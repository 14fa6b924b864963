/* Saves failing runs as files. Each is written when it is found, so an interrupted campaign keeps them.
 *
 * No .old copy is made of a file that differs only in the version, "shrunk" or its hashes, unless its "hash" is "0". */
#pragma once

#include "base/memory.h"
#include "base/status.h"

#define SAVED_MAX 10 /* runs of a campaign that are kept as files */

struct save {
    char folder[512]; /* "": nothing is saved */
    char name[160];   /* what a file's name begins with: protocol, bug */
    char why[512];    /* the first write error; "": no error */
    char kept[768];   /* what became of the first file that was in the way (earlier.h) */
    size_t kept_count;
};

/* QRT_EIO if the path exists and is not a writable folder. The first write creates the folder and its parents. */
qrt_status save_begin(struct save *s, const char *folder, const char *protocol, const char *bug, struct error *e);
/* The path of the run's file, for free(). */
char *save_path(const struct save *s, uint64_t seed);
bool save_exists(const struct save *s, uint64_t seed);
/* False: `why` has the reason. */
bool save_write(struct save *s, uint64_t seed, const char *run);
void save_remove(const struct save *s, uint64_t seed);
/* What the user must know about the files that were written, as a new list of lines. */
struct json_t *save_remarks(const struct save *s);
