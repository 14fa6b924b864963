/* Which handlers and kinds of messages the seeds of a campaign have reached. A built-in protocol has a table of its
 * messages. Of a user's protocol the binding names what it finds in the code, in the campaign's field "reach":
 * {"handlers": ["on_timer", "on_vote"], "messages": ["vote"]}. A handler that Quorate does not call itself is reached
 * with the message or timer of its name. "methods" are those of a changed paper that override nothing, and that none of
 * its code names. No seed reaches them. */
#pragma once

#include <jansson.h>

#include "protocol/protocol.h"

#define REACHED_MAX 128     /* names; further ones are not watched */
#define REACHED_NAME_MAX 48 /* bytes, with the NUL; longer ones are not watched */

struct reached {
    struct reached_entry {
        char name[REACHED_NAME_MAX];
        uint8_t wire; /* of a built-in message; else 0 */
        bool handler, reached;
    } entries[REACHED_MAX];
    size_t count, left; /* left: not reached so far */
};

extern const struct option_table reach_table;

/* given: the field "reach", or NULL. */
qrt_status reached_begin(struct reached *r, const struct protocol *p, json_t *given, struct error *e);
void reached_handler(struct reached *r, const char *name);
void reached_named(struct reached *r, struct bytes name,
                   bool message);                                 /* a message of that kind arrived, or a timer rang */
void reached_wire(struct reached *r, const uint64_t received[4]); /* a bit for each enum wire_kind */
/* {"handlers": [..], "messages": [..]}: what was not reached. reached_add enters that value of another part. */
json_t *reached_value(const struct reached *r);
void reached_add(struct reached *r, const json_t *unreached);
json_t *reached_names(const struct reached *r); /* the messages of reached_value, as diagrams name them */
