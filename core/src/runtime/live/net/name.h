/* Resolves the host name in a peer's endpoint.
 *
 * Host names are case-insensitive. An interface's name, as in tcp://eth0:7001, stands for its first ADDRESSES_MAX
 * addresses. */
#pragma once

#include "runtime/live/net/net.h"

#define ADDRESSES_MAX 8 /* of one name; further ones are not tried */

struct addresses { /* as endpoints */
    size_t count;
    char text[ADDRESSES_MAX][ENDPOINT_MAX];
};

/* Blocks until the name server answers. Finds no address if the name is unknown, or if the endpoint has an address, a
 * path or an interface instead of a name. */
void addresses_find(const char *endpoint, struct addresses *out);
/* For an endpoint such as tcp://eth0:7001. libzmq itself would take only the interface's first IPv6 address. */
void addresses_of_interface(const char *endpoint, struct addresses *out);

struct name;
struct name *name_new(const char *endpoint); /* NULL: there is no name to look up */
void name_free(struct name *n);
/* The address to connect to now; NULL: no address is known. */
const char *name_address(const struct name *n);
/* Call this periodically. missed: the current address failed. True: there is another address to connect to. */
bool name_turn(struct name *n, bool missed, int64_t now);
bool name_unknown(const struct name *n); /* the name does not resolve */
/* Whether every address has been tried since the lookup. */
bool name_tried(const struct name *n);
