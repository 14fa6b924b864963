/* A node's side of a backup: it serves its newest checkpoint file in parts. The file stays open meanwhile, so newer
 * checkpoints may replace it.
 *
 *   {"ask": "copy", "index": 812}                 a checkpoint up to at least entry 812. If "ready" is false, the node
 *                                                 is saving one: ask again. Otherwise the answer has "cluster",
 *                                                 "file", "size", "terms" (the fixed options) and "life".
 *   {"ask": "copy", "file": "...", "at": 983040}  up to COPY_PART bytes from that offset, after the JSON */
#pragma once

#include <jansson.h>

#include "runtime/live/live.h"

enum { COPY_PART = 960 * 1024 }; /* a part and its JSON fit into one message */

struct copy { /* main thread only; zeroed: no file is open */
    int fd;
    char file[64];
    int64_t asked;
};

void copy_answer(struct live *l, const json_t *asked, json_t *answer, struct buffer *part, struct error *e);
void copy_tick(struct live *l); /* closes a file that is no longer requested */
void copy_close(struct copy *c);
