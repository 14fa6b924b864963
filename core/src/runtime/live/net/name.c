/* Resolves the host name in a peer's endpoint.
 *
 * libzmq resolves a name before each attempt to connect, uses only the first address, and blocks all connections of the
 * process meanwhile. So libzmq is only given addresses. A thread resolves the name, and its addresses are tried in
 * turn, because a name may have IPv4 and IPv6 addresses of which only one works. When all have failed, the name is
 * resolved again, because the peer may have moved. If the lookup fails, the old addresses remain. */
#include "runtime/live/net/name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGAIN_NS INT64_C(1000000000) /* between two lookups of one name */

struct lookup { /* shared by its thread and the requester; the last holder frees it */
    atomic_int holders;
    atomic_bool done;
    char endpoint[ENDPOINT_MAX];
    struct addresses found;
};

struct name {
    char endpoint[ENDPOINT_MAX];
    struct lookup *asked; /* NULL: nothing is being looked up */
    int64_t again;        /* the earliest time for the next lookup */
    bool answered, stale; /* stale: all addresses have failed since the last answer */
    struct addresses found;
    size_t at;
};

/* ---- finding ---- */

/* Splits "tcp://HOST:PORT"; false for any other form. */
static bool split(const char *endpoint, char host[ENDPOINT_MAX], const char **port) {
    const char *colon = strrchr(endpoint, ':');
    if (strncmp(endpoint, "tcp://", 6) || colon <= endpoint + 6) return false;
    snprintf(host, ENDPOINT_MAX, "%.*s", (int)(colon - endpoint - 6), endpoint + 6);
    *port = colon + 1;
    return true;
}

/* False if the host is an address or one of this host's interfaces. */
static bool has_name(const char *endpoint) {
    char host[ENDPOINT_MAX];
    const char *port;
    return split(endpoint, host, &port) && *host != '[' && strcmp(host, "*") && os_is_host_name(host);
}

struct name_search {
    const char *port;
    struct addresses *out;
};

static void take(void *name_search, const char *address) {
    const struct name_search *f = name_search;
    struct addresses *out = f->out;
    char text[ENDPOINT_MAX];
    int size = snprintf(text, sizeof text, strchr(address, ':') ? "tcp://[%s]:%s" : "tcp://%s:%s", address, f->port);
    if (out->count == ADDRESSES_MAX || size < 0 || size >= ENDPOINT_MAX) return;
    for (size_t i = 0; i < out->count; i++)
        if (!strcmp(out->text[i], text)) return;
    memcpy(out->text[out->count++], text, (size_t)size + 1);
}

void addresses_find(const char *endpoint, struct addresses *out) {
    char host[ENDPOINT_MAX];
    struct name_search f = {.out = out};
    *out = (struct addresses){0};
    if (has_name(endpoint) && split(endpoint, host, &f.port)) os_host_addresses(host, f.port, take, &f);
}

void addresses_of_interface(const char *endpoint, struct addresses *out) {
    char host[ENDPOINT_MAX];
    struct name_search f = {.out = out};
    *out = (struct addresses){0};
    if (split(endpoint, host, &f.port)) os_interface_addresses(host, take, &f);
}

/* ---- looking up ---- */

static void lookup_leave(struct lookup *l) {
    if (atomic_fetch_sub(&l->holders, 1) == 1) free(l);
}

static void *look_up(void *self) {
    struct lookup *l = self;
    addresses_find(l->endpoint, &l->found);
    atomic_store(&l->done, true);
    lookup_leave(l);
    return NULL;
}

/* Starts a lookup on a detached thread, so that a slow name server cannot delay closing the cluster. */
static void ask(struct name *n, int64_t now) {
    os_thread thread;
    struct error e = {0};
    bool running = false;
    struct lookup *l = mem_zero(1, sizeof *l);
    memcpy(l->endpoint, n->endpoint, sizeof l->endpoint);
    atomic_init(&l->holders, 2);
    n->again = now + AGAIN_NS;
    if (thread_start(&thread, &running, look_up, l, "qrt-name", &e)) {
        free(l); /* retried later, like a lookup without an answer */
        return;
    }
    os_thread_detach(thread);
    n->asked = l;
}

/* ---- a peer's name ---- */

struct name *name_new(const char *endpoint) {
    if (!has_name(endpoint)) return NULL;
    struct name *n = mem_zero(1, sizeof *n);
    snprintf(n->endpoint, sizeof n->endpoint, "%s", endpoint);
    ask(n, 0);
    return n;
}

void name_free(struct name *n) {
    if (n && n->asked) lookup_leave(n->asked);
    free(n);
}

const char *name_address(const struct name *n) {
    return n->found.count ? n->found.text[n->at] : NULL;
}

bool name_unknown(const struct name *n) {
    return n->answered && !n->found.count;
}

bool name_tried(const struct name *n) {
    return n->answered && (n->stale || n->found.count == 1);
}

/* Takes the result of a finished lookup. True: the addresses have changed. */
static bool answer(struct name *n) {
    struct lookup *l = n->asked;
    if (!l || !atomic_load(&l->done)) return false;
    bool other = l->found.count && memcmp(&l->found, &n->found, sizeof n->found) != 0;
    if (other) n->found = l->found;
    if (other) n->at = 0;
    n->asked = NULL;
    n->answered = true;
    n->stale = !n->found.count;
    lookup_leave(l);
    return other;
}

bool name_turn(struct name *n, bool missed, int64_t now) {
    bool other = answer(n);
    if (missed && !other && n->found.count) {
        n->at = (n->at + 1) % n->found.count;
        n->stale = n->stale || !n->at;
        other = n->found.count > 1;
    }
    if (n->stale && !n->asked && now >= n->again) ask(n, now);
    return other;
}
