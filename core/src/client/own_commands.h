/* What a workload sends to a state machine of the user's own: texts with placeholders, such as "pay {key} {number}".
 *
 *   {key}     one of the workload's keys: k0, k1, ...      {number}  1 to 9
 *   {value}   a value that no other command has: c3-17     {client}  the client's name: c3
 *
 * Any other text stays as it is, also in braces. */
#pragma once

#include "client/workload.h"

/* Appends one of the workload's commands or queries, drawn with equal chances. written: as in workload_draw. */
void own_command_draw(const struct workload *w, bool query, struct random *r, uint16_t client, uint64_t *written,
                      struct buffer *out);
/* Appends a command for a proposal that no client makes. */
void own_command_probe(const struct workload *w, uint64_t number, struct buffer *out);
/* The i-th text: first the commands, then the queries. */
const char *own_command_text(const struct workload *w, size_t i);
