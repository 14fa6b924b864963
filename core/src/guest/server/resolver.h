/* The host names that a computer knows. They are in its /etc/hosts, because there is no name server.
 *
 * Most clients take the first address of a name. So the replicas of a service are listed in a random order, which
 * changes after each step in which the computer has opened a connection. */
#pragma once

#include "guest/server/computer.h"

bool resolver_shuffles(const struct computer *c);
bool resolver_knows_test(const struct computer *c);
void resolver_print_hosts(const struct computer *c, struct buffer *out);
void resolver_shuffle(struct computer *c); /* after a step. A file that the server has edited stays */
