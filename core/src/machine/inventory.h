/* What a binding says about the fields of a user's machine.
 *
 * It follows the bytes of an exact snapshot, so it also arrives from a child process. It is cut off there, and is never
 * stored or sent with them. Each field has a line: its kind, 8 hexadecimal digits of its value's hash, and its name. The
 * last line has the size of the others:
 *
 *   p0a1b2c3dself.state
 *   o00000000self.database is a Connection
 *   #fields 0000003b
 *
 * Only a standalone node needs the kinds with a hash, and FIELD_WRITTEN only with QRT_SAVE_COMPARED. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

enum field_kind {
    FIELD_PLAIN = 'p',     /* written, and covered by snapshot_hash */
    FIELD_WRITTEN = 'w',   /* any other written field */
    FIELD_INITIAL = 'i',   /* no command has changed it, so nodes may differ in it */
    FIELD_TRANSIENT = 't', /* never compared, also if another node's code still saves it */
    /* These have no hash. */
    FIELD_OMITTED = 'o', /* the snapshot lacks data; in place of a name, the line says where and why */
    FIELD_LOADED = 'l',  /* a variable that the last loaded snapshot has, and the next would lack */
    FIELD_RENAMED = 'r', /* the last snapshot that was loaded has it, and the code seems to have renamed it */
};

#define INVENTORY_REMEDY \
    "keep data in fields that can be saved, write snapshot() and restore(), or list the name in `transient`"

enum { FIELDS_MAX = 32, FIELD_NAME_MAX = 64, FIELD_LIST_MAX = 160 };

#define MACHINE_LARGE (UINT64_C(4) << 20) /* bytes of a snapshot; a node hashes a larger machine only on request */
#define SAVE_FOR_STOP \
    (1u << 31) /* in a digest's purpose, hidden from the machine: the next snapshot may reuse the bytes */

struct field_hash {
    uint32_t name, value;
    char kind;
};

struct field_hashes {
    uint8_t count;
    bool complete; /* it has all that snapshot_hash covers */
    struct field_hash at[FIELDS_MAX];
};

struct inventory {
    struct field_hashes hashes;
    char names[FIELDS_MAX][FIELD_NAME_MAX];
    /* Lists. uncompared: the written fields that `hashes` has no room for. */
    char omitted[2 * FIELD_LIST_MAX], renamed[FIELD_LIST_MAX], uncompared[FIELD_LIST_MAX];
    bool never_saved; /* `omitted` has more than FIELD_LOADED */
};

/* Moves the inventory from the end of a reply to `out`, which is empty if the reply has none. */
void inventory_take(struct buffer *reply, struct inventory *out);
/* Fails with QRT_ESCRIPT if the snapshot lacks data, so that it must not replace the log. */
qrt_status inventory_whole(const struct inventory *i, struct error *e);
/* Lists the fields that both have with different values, if either has written them. Returns whether there is one. */
bool inventory_differences(const struct inventory *names, const struct field_hashes *a, const struct field_hashes *b,
                           char list[FIELD_LIST_MAX]);
/* Whether both have the same values in all that snapshot_hash covers for either. That hash itself leaves out a field
 * that has its node's initial value, so it may differ between right nodes whose code has other defaults. */
bool fields_plainly_equal(const struct field_hashes *a, const struct field_hashes *b);
