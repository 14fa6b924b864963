/* The addresses of members that joined while the cluster ran, as the log records them (ENTRY_MEMBER). The runtime
 * reads them. They are part of the replicated state, and so of every snapshot. The list is an immutable blob, shared
 * by reference; NULL: it is empty. */
#pragma once

#include "base/blob.h"
#include "machine/machine.h"

#define ADDRESSES_TEXT_MAX 256
/* Used in place of a node's number: the text names the user's state machine that this state belongs to. Without such
 * a record, the state belongs to the machine that the log began with. */
#define ADDRESSES_MACHINE UINT16_MAX
/* Also in place of a node's number: each record has one of the numbers of a snapshot's mark (skip.h). In a snapshot of
 * 0.10.0 or earlier, they may be missing, or be those of an earlier snapshot. */
#define ADDRESSES_MARK (UINT16_MAX - 1)
/* Follows that name once the replicas agree exactly (machine_class.make_exact). */
#define ADDRESSES_EXACT " (snapshot format 2)"

struct machine_version {
    char name[MACHINE_NAME_MAX]; /* "": not known */
    bool exact;
};

/* Returns a new list in which `text` is the node's record, and replaces any record for the node's place. The caller
 * owns the reference. */
struct blob *addresses_with(const struct blob *addresses, uint16_t node, struct bytes text, uint16_t places);
/* Returns a new list whose mark consists of these numbers. The caller owns the reference. */
struct blob *addresses_marked(const struct blob *addresses, const uint64_t *numbers, size_t count);
size_t addresses_mark(const struct blob *addresses, uint64_t *numbers, size_t capacity); /* returns their count */
/* Reads the next record of a list. False: the list has ended, or the record is malformed (in->failed). */
bool addresses_next(struct reader *in, uint16_t *node, struct bytes *text);
struct machine_version addresses_version(struct bytes text); /* reads the text of a record ADDRESSES_MACHINE */
struct machine_version addresses_machine(const struct blob *addresses);
/* Reads the list from a snapshot: all remaining bytes. False: it is malformed. */
bool addresses_read(struct reader *in, struct blob **addresses);
