/* The data folder of a node by hand: its format, and its opening, which changes nothing where it is refused. */
#pragma once

#include "deploy/member.h"
#include "runtime/live/live.h"

struct folder {
    bool marked;              /* it was formatted and has not taken part yet */
    bool lost;                /* it has never held anything, and we were told that its data is lost */
    struct member member;     /* as it was last written down; where it never was, what follows from the rest */
    struct member_file *file; /* NULL: there is no room for it */
};

/* The node's store and `start`, as its disk has them. What the cluster file says otherwise than the folder is refused, with its line. */
/* Whether this node's machine can go on with the data of that one. */
bool folder_suits(const struct deploy_config *c, const char *machine);
qrt_status folder_open(struct live *l, struct live_node *n, const struct deploy_config *c, struct folder *f,
                       struct error *e);
/* The mark goes: from now on the node has taken part. Before its host starts. */
qrt_status folder_begin(struct live_node *n, struct folder *f, struct error *e);
/* The node's thread: what somebody removes of the folder, or its socket's file, comes back. When it wants to be called next. */
int64_t folder_keep(struct actor *a);
