/* See scan.h. */
#include "client/scan.h"

#include "base/hash.h"
#include "machine/scan_pages.h"

void client_scan_free(struct client_scan *s) {
    buffer_free(&s->pages);
    buffer_free(&s->rest);
    *s = (struct client_scan){0};
}

struct client_scan client_scan_clone(const struct client_scan *s) {
    struct client_scan to = *s;
    to.pages = buffer_copy(&s->pages);
    to.rest = buffer_copy(&s->rest);
    return to;
}

uint64_t client_scan_fold(uint64_t hash, const struct client_scan *s) {
    if (s->restarts) hash = hash_fold(hash, s->restarts);
    if (!s->pages.size) return hash;
    return hash_bytes(s->pages.data, s->pages.size, hash_fold(hash_fold(hash, s->index), s->node));
}

uint64_t client_scan_state(const struct client_scan *s) {
    return s->rest.size ? s->index : SCAN_FIRST_PAGE;
}

/* Invariant 2. False: the scan has failed, which *r says. */
static bool client_scan_restart(struct client_scan *s, struct wire_client_reply *r) {
    buffer_clear(&s->pages);
    buffer_clear(&s->rest);
    if (++s->restarts < SCAN_ATTEMPTS) return true;
    r->status = (uint32_t)QRT_EFAILED;
    r->data = bytes_text("the scan did not get all its pages from one state: the store kept changing, and the node "
                         "kept no state for it. The node serves too many large scans. "
                         "Try again, scan less, or use the read mode stale");
    return false;
}

bool client_scan_hear(struct client_scan *s, struct bytes request, bool stale, struct wire_client_reply *r) {
    struct buffer next = {0};
    if (s->rest.size && !stale && (r->index != s->index || r->leader != s->node)) return client_scan_restart(s, r);
    if (s->pages.size + r->data.size > CLIENT_SCAN_MAX) {
        r->status = (uint32_t)QRT_ETOOLARGE;
        r->data = bytes_text("the scan found more than 1 GiB: use a limit or an end");
        return false;
    }
    bool more = scan_next(s->rest.size ? bytes_of(s->rest.data, s->rest.size) : request, r->data, &next);
    if (!more && !s->pages.size) return false;
    buffer_append(&s->pages, r->data.data, r->data.size);
    buffer_free(&s->rest);
    s->rest = next;
    s->index = r->index;
    s->node = r->leader;
    if (!more) r->data = bytes_of(s->pages.data, s->pages.size);
    return more;
}
