/* The fields of a server definition and of its services, read from JSON and checked against each other. */
#pragma once

#include <jansson.h>

#include "guest/server/server.h"

#define SERVER_DATE "2027-01-15" /* a saved run has its own, so a release may advance this */

/* Checks each field alone, because a file and the arguments may each give a part of the definition. */
qrt_status server_check_fields(json_t *part, struct error *e);
/* Reads a whole definition, except the environments, and borrows its strings. */
qrt_status server_read_fields(json_t *value, struct server *out, struct error *e);
/* Appends the names of the services' nodes, as the option node_names has them: "db,worker-1,worker-2". */
void server_node_names(const struct server *s, struct buffer *out);
extern const struct option_table server_table;
