/* Encodes a node's view, which a node by hand sends to its clients. */
#pragma once

#include <jansson.h>

#include "runtime/live/live.h"

/* The caller releases the result. nodes: the number of nodes. */
json_t *view_write(const struct node_view *v, uint16_t nodes);
/* False: the JSON is not a valid view, and *v must not be used. */
bool view_read(const json_t *o, struct node_view *v);
/* Removes the fields that view_read does not need. Parsing them is much of an idle connection's CPU time. */
void view_drop_zeros(json_t *view);
