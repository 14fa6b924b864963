/* Files that stay, whoever removes them while their node runs: a cleaner of old files, or a hand in the wrong terminal. What has lost
 * its name stays as long as it is open, so it is written again from there. So it is where somebody has put another file in its
 * place, which the node would find at its next start, and write nothing into until then. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

#define RESTORE_TEMPORARY "kept.new"

struct restorable { /* all zero: none */
    struct restorable_file *files;
    size_t count, capacity;
};

/* From now on that file too, if it is there and there are not too many. */
void restorable_add(struct restorable *k, int folder, const char *name);
/* It is not as it was any more, by right. */
void restorable_forget(struct restorable *k, const char *name);
/* Writes those again that are gone, and appends their names to `told`, each with its zero byte. 0, or errno of one that cannot be. */
int restorable_restore(struct restorable *k, int folder, struct buffer *told);
void restorable_free(struct restorable *k);

/* The folder has no such file, or another one than fd's. */
bool file_was_deleted(int folder, const char *name, int fd);
/* Writes what fd has under that name, durably. A descriptor of the new file, to read and write; -1 and errno. */
int file_restore(int folder, const char *name, int fd);
