/* A scan that takes more than one answer is read in pages. The client and the node both tell from a page whether
 * another one follows. client/scan.c and node/scans.c make all pages come from one state. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

/* The session field of a read, which is otherwise 0, says which state the page is to come from. Either it has the index
 * of the first page's answer, or this value, which asks for the present state. A node may ignore the field, so only the
 * index of its answer counts. */
#define SCAN_FIRST_PAGE UINT64_MAX

bool scan_may_be_cut(struct bytes page); /* whether one more pair might not have fitted into this answer */
/* If the answer to that request may have been cut, appends the request for the rest to `next`. False: nothing is left. */
bool scan_next(struct bytes request, struct bytes page, struct buffer *next);
