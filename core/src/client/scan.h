/* A user's scan, which may take several pages (machine/scan_pages.h).
 *
 * Invariants
 *  1. Unless the scan is stale, all its pages have come from one node, with one index. So they show one state.
 *  2. After a page of another state, the scan begins again. It fails after SCAN_ATTEMPTS, so it ends even if no node
 *     keeps a state for it. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "protocol/message.h"
#include "quorate.h"

#define CLIENT_SCAN_MAX (1u << 30) /* bytes of a scan's whole answer */
#define SCAN_ATTEMPTS 32

struct client_scan {     /* zero-initialise */
    struct buffer pages; /* the earlier ones */
    struct buffer rest;  /* the request for the next page; empty: the operation's own request is under way */
    uint64_t index;      /* of the first page */
    uint16_t node;
    uint8_t restarts;
};

void client_scan_free(struct client_scan *s); /* and zeroes it */
struct client_scan client_scan_clone(const struct client_scan *s);
uint64_t client_scan_fold(uint64_t hash, const struct client_scan *s);

/* The session field of the request under way. */
uint64_t client_scan_state(const struct client_scan *s);
/* Takes a page of the scan `request`. True: another request must follow. Otherwise *r becomes the scan's whole answer. */
bool client_scan_hear(struct client_scan *s, struct bytes request, bool stale, struct wire_client_reply *r);
