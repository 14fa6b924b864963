/* Restores files that are deleted while their node runs, for example by a cleanup job or an operator's mistake. A
 * deleted file exists as long as it is open, so it is copied back from its descriptor. The same is done if another file
 * has replaced it. Otherwise the node would keep writing to the old file, and find the other one at its next start. */
#pragma once

#include "base/array.h"
#include "base/bytes.h"
#include "base/memory.h"

#define RESTORE_TEMPORARY "kept.new"

struct restorable { /* all zero: no files */
    ARRAY(struct restorable_file);
};

/* Protects this file too, if it exists and the limit on files is not reached. */
void restorable_add(struct restorable *k, int folder, const char *name);
/* Stops protecting a file, because the store itself removes or replaces it. */
void restorable_forget(struct restorable *k, const char *name);
/* Restores the deleted files, and appends their NUL-terminated names to `told`. Returns 0, or the errno of a file that
 * cannot be restored. */
int restorable_restore(struct restorable *k, int folder, struct buffer *told);
void restorable_free(struct restorable *k);

/* Whether the name is missing from the folder, or refers to a different file than fd. */
bool file_was_deleted(int folder, const char *name, int fd);
/* Durably writes the content of fd under that name. Returns a read-write descriptor of the new file, or -1 with
 * errno. */
int file_restore(int folder, const char *name, int fd);
