/* etcd-io/raft's published cases, compared with our Raft: tables of quorums and of changes of members, and scripts with
 * the state of every node after every block. All are files of blocks:
 *
 *     # a comment
 *     command arguments
 *     further input
 *     ----
 *     what is expected, up to an empty line
 *
 * Output that only that library has (its pictures, progress lines and error texts) is produced here, around our
 * code. */
#pragma once

#include <jansson.h>
#include <stdio.h>

#include "base/memory.h"

struct published {
    unsigned cases, agree;              /* of tables */
    unsigned quiet_blocks, quiet_agree; /* of scripts: blocks after which no message is in flight */
    json_t *first_difference;           /* {"file", "block", "command", "wanted", "got"}; NULL: none */
};

struct block {
    unsigned number; /* in its file, from 1 */
    char command[256];
    struct buffer input, wanted;
};

bool block_read(FILE *f, struct block *b); /* reads the next block; false at the end of the file, and b is empty */
/* Increments `agree` if our output is the expected one, and records the first difference. */
void published_judge(struct published *p, unsigned *agree, const char *file, const struct block *b, const char *wanted,
                     const char *got);

/* Every file below the folder. Scripts have a .state beside them; those in which members change are left out. False:
 * there is no such folder. */
bool published_run(struct published *p, const char *folder);
void published_quorums(struct published *p, const char *file, FILE *f);
void published_changes(struct published *p, const char *file, FILE *f);
void published_script(struct published *p, const char *file, FILE *f, FILE *states);
