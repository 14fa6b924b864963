/* Scans that take more than one answer: where the next one begins. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "quorate.h"

#define CLIENT_SCAN_MAX (1u << 30) /* bytes of a scan's whole answer */

bool scan_may_be_cut(struct bytes data); /* whether one more pair might not have fitted into this answer */
/* If the answer `data` may have been cut, turns its request into the one for the rest. False: nothing is left. */
bool scan_next(struct buffer *request, struct bytes data);
/* Joins the results of all reads of the scan; *data is the result of the last read, and then the whole. */
qrt_status scan_whole(struct buffer *pages, struct bytes *data);
