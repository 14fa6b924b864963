/* Formats and opens the data folder of a node by hand. If opening is refused, nothing changes.
 *
 * If the folder or its files are removed while the node runs, the node creates them again within a second, and logs
 * that. */
#pragma once

#include "deploy/member.h"
#include "runtime/live/live.h"

struct folder {
    bool marked;              /* it was formatted and has not taken part yet */
    bool lost;                /* it has never held anything, and we were told that its data is lost */
    struct member member;     /* as last saved; if never saved, derived from the other files */
    struct member_file *file; /* NULL: the disk has no room for it */
};

/* folder_open sets the node's store and `start` from its disk. A cluster file that contradicts the folder is refused,
 * with the line. */
/* Whether this node's machine can continue from the data of the named machine. */
bool folder_suits(const struct deploy_config *c, const char *machine);
qrt_status folder_open(struct live *l, struct live_node *n, const struct deploy_config *c, struct folder *f,
                       struct error *e);
/* Removes the mark: from now on the node has taken part. Call it before the host starts. */
qrt_status folder_begin(struct live_node *n, struct folder *f, struct error *e);
/* On the node's thread: restores deleted files of the folder, and a deleted socket file. Returns when to call it
 * next. */
int64_t folder_keep(struct actor *a);
