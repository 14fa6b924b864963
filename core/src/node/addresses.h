/* Where members are that joined while the cluster ran: what the log says of each (ENTRY_MEMBER), for the runtime to read. It is a part of
 * the replicated state, and so of every snapshot. A book is a blob that does not change, shared by reference; NULL: it is empty. */
#pragma once

#include "base/blob.h"
#include "machine/machine.h"

#define ADDRESSES_TEXT_MAX 256
/* In the place of a node's number: the text is the name of the user's own machine whose state this is. Without it, the state is of the
 * machine that the log began with. */
#define ADDRESSES_MACHINE UINT16_MAX

/* The same with this text of the node, and without any other of its place; the caller's reference. */
struct blob *addresses_with(const struct blob *addresses, uint16_t node, struct bytes text, uint16_t places);
/* The next in a reader of its bytes; false: there is none, or it is none (in->failed). */
bool addresses_next(struct reader *in, uint16_t *node, struct bytes *text);
bool addresses_machine(const struct blob *addresses, char name[MACHINE_NAME_MAX]); /* false: it has none */
/* What a snapshot has of it: all that is left to read. False: it is malformed. */
bool addresses_read(struct reader *in, struct blob **addresses);
