/* The names by which users know messages. Traces, JSON and the wire have kinds instead (wire_kind_name). */
#pragma once

#include "protocol/protocol.h"

#define MESSAGE_NAME_MAX 48 /* bytes, with the NUL */

/* The name that diagrams show: "precommit ack", "coordinator"; of a user's message, its type. Returns `room`. */
const char *message_name(const struct message *m, char room[MESSAGE_NAME_MAX]);
/* Replaces each space by an underscore. In that form, plans compare the names of built-in messages. */
void message_name_join(char *name);
/* The kinds in a protocol's own table, ended by 0. NULL: it is not built in. */
const uint8_t *protocol_kinds(const struct protocol *p);
/* Appends the joined names of a built-in protocol's messages, each followed by a space. all: also their kinds, and the
 * messages that every node has. */
void protocol_message_names(const struct protocol *p, bool all, struct buffer *out);
