/* What a binding says about the fields of a user's machine on a standalone node.
 *
 * It follows the bytes of an exact snapshot, so it also arrives from a child process. It is cut off there, and is never
 * stored or sent with them. Each field has a line: its kind, 8 hexadecimal digits of its value's hash, and its name. The
 * last line has the size of the others:
 *
 *   p0a1b2c3dself.state
 *   o00000000self.database
 *   #fields 0000002b
 *
 * A name is printed up to its first zero byte. If a qrt_exact has only `check`, that returns the inventory. The
 * kinds p, q and i are always needed; o, u, r, d, l and f if qrt_reply_purpose is not 0; w and v if it has
 * QRT_SAVE_COMPARED; c and b likewise, but in `check`; k and n likewise, while qrt_reply_time_left lasts. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

enum field_kind {
    FIELD_PLAIN = 'p',    /* written, and covered by snapshot_hash */
    FIELD_WRITTEN = 'w',  /* any other written field */
    FIELD_VARIABLE = 'v', /* a written variable outside the machine */
    FIELD_INITIAL = 'i',  /* no command is known to have written it, so nodes may differ in it */
    FIELD_MEMO = 'q',     /* as FIELD_PLAIN, and a query has changed it */
    FIELD_CUSTOM = 'c',   /* written, and left to the user's snapshot(); compared only across a restart */
    FIELD_LOOSE = 'b',    /* with a hash of the code: that snapshot() may write other bytes for equal data */
    /* As FIELD_CUSTOM and FIELD_INITIAL, but of any size, and also compared if the code has changed. */
    FIELD_LASTING = 'k',
    FIELD_LASTING_INITIAL = 'n',
    /* These have no hash. */
    FIELD_OMITTED = 'o', /* commands keep data in it, and snapshots omit it */
    FIELD_UNSURE = 'u',  /* snapshots omit it, and a command may have written it unnoticed */
    FIELD_RESET = 'r',   /* the last snapshot that was loaded could not give it its earlier value */
    FIELD_STALE = 'd',   /* that snapshot has replaced its new default by the old one */
    FIELD_LOADED = 'l',  /* a variable that this snapshot has set */
    FIELD_OPENED = 'f',  /* a flag that snapshots omit, because commands set it together with a file or the like */
};

#define INVENTORY_OMITS "snapshots omit " /* in a node's warning, before the names and " (" */

enum { FIELDS_MAX = 32, FIELD_NAME_MAX = 64, FIELD_LIST_MAX = 160, FIELD_LINE_MAX = 640 };

#define MACHINE_LARGE (UINT64_C(4) << 20) /* bytes of a snapshot; a running node hashes no larger machine */
/* In a digest's purpose, and hidden from the machine. */
#define SAVE_FOR_STOP (1u << 31) /* the next snapshot may reuse the bytes */
#define SAVE_LASTING (1u << 30)  /* it may be stored or compared with the stored one, so it needs large values too */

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
    struct field_hashes hashes,
        lasting; /* lasting: of FIELD_LASTING and FIELD_LASTING_INITIAL; peers do not get them */
    char names[FIELDS_MAX][FIELD_NAME_MAX], lasting_names[FIELDS_MAX][FIELD_NAME_MAX];
    /* Lists of names. uncompared: the written fields that `hashes` has no room for. */
    char omitted[FIELD_LIST_MAX], unsure[FIELD_LIST_MAX], reset[FIELD_LIST_MAX], uncompared[FIELD_LIST_MAX];
    char stale[FIELD_LIST_MAX], loaded[FIELD_LINE_MAX], flags[FIELD_LINE_MAX];
};

/* Moves the inventory from the end of a reply to `out`, which is empty if the reply has none. */
void inventory_take(struct buffer *reply, struct inventory *out);
/* Lists the fields that both have with different values, if either has written them. Returns whether there is one. */
bool inventory_differences(const struct inventory *names, const struct field_hashes *a, const struct field_hashes *b,
                           char list[FIELD_LIST_MAX]);
/* The same for the fields that have this kind in `a`. A memo also differs if `b` lacks it. */
bool inventory_differences_of(enum field_kind kind, const struct inventory *names, const struct field_hashes *a,
                              const struct field_hashes *b, char list[FIELD_LIST_MAX]);
/* Whether both have a FIELD_LOOSE of the same code. */
bool fields_are_loose(const struct field_hashes *a, const struct field_hashes *b);
/* Whether both have the same values in all that snapshot_hash covers for either. That hash itself leaves out a field
 * that has its node's initial value, so it may differ between right nodes whose code has other defaults. */
bool fields_plainly_equal(const struct field_hashes *a, const struct field_hashes *b);
