/* Files that stay, whoever removes them while their node runs: a cleaner of old files, or a hand in the wrong terminal. What has lost
 * its name stays as long as it is open, so it is written again from there. So it is where somebody has put another file in its
 * place, which the node would find at its next start, and write nothing into until then. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

#define KEPT_TEMPORARY "kept.new"

struct kept { /* all zero: none */
    struct kept_file *files;
    size_t count, capacity;
};

/* From now on that file too, if it is there and there are not too many. */
void kept_add(struct kept *k, int folder, const char *name);
/* It is not as it was any more, by right. */
void kept_forget(struct kept *k, const char *name);
/* Writes those again that are gone, and appends their names to `told`, each with its zero byte. 0, or errno of one that cannot be. */
int kept_mend(struct kept *k, int folder, struct buffer *told);
void kept_free(struct kept *k);

/* The folder has no such file, or another one than fd's. */
bool kept_gone(int folder, const char *name, int fd);
/* Writes what fd has under that name, durably. A descriptor of the new file, to read and write; -1 and errno. */
int kept_again(int folder, const char *name, int fd);
