/* Saves failing runs as files. Each is written when it is found, so an interrupted campaign keeps them. */
#pragma once

#include "base/memory.h"
#include "base/status.h"

#define SAVED_MAX 10 /* runs of a campaign that are kept as files */

struct save {
    char folder[512]; /* "": nothing is saved */
    char name[160];   /* what a file's name begins with: protocol, bug */
    char why[512];    /* the first write error; "": no error */
};

/* QRT_EIO if the path exists and is not a writable folder. The first write creates the folder and its parents. */
qrt_status save_begin(struct save *s, const char *folder, const char *protocol, const char *bug, struct error *e);
/* The path of the run's file, for free(). */
char *save_path(const struct save *s, uint64_t seed);
/* False: `why` has the reason. */
bool save_write(struct save *s, uint64_t seed, const char *run);
void save_remove(const struct save *s, uint64_t seed);
