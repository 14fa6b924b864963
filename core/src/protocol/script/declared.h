/* One node of a class with `durable`: reads its attributes, and turns their changes into records (durable.h) and events
 * (derived.h). script.c makes effects of these. */
#pragma once

#include "protocol/script/derived.h"
#include "protocol/script/script.h"

struct declared;

/* byzantine: checkers do not hear of that node. */
struct declared *declared_new(const struct script_class *class, uint16_t node, bool byzantine);
void declared_free(struct declared *d);                      /* NULL is allowed, */
struct declared *declared_copy(const struct declared *from); /* and here too */
const struct derived *declared_derived(const struct declared *d);

/* These three tell the input of a step, before its handler runs. */
void declared_replay(struct declared *d, struct bytes record);
void declared_message(struct declared *d, struct bytes message);
/* If the class transacts, this appends the proposal as qrt_ctx_is_transaction says. refuse: see script_options. */
void declared_propose(struct declared *d, uint64_t ticket, struct bytes value, uint16_t nodes, double refuse,
                      struct buffer *parts);
void declared_end_step(struct declared *d);

struct declared_effects { /* valid until the next call */
    struct bytes record;  /* it comes first; no bytes: nothing has to be written */
    const qrt_event *events;
    size_t event_count;
    const char *error; /* not NULL: the step fails */
};

/* Each of the next four calls is followed by declared_effects. own: the user's node. */

/* Appends the durable attributes as a map, for the node's start. resumes: the disk has all that it ever had. */
void declared_start(struct declared *d, uint64_t own, bool resumes, struct buffer *stored);
/* A search keeps only a node's last record, so there each record has all attributes. search may be NULL. */
void declared_update(struct declared *d, uint64_t own, const struct script_search *search);
bool declared_vote(struct declared *d, uint8_t detail); /* as derived_vote; false: the step has begun no transaction */
void declared_answer(struct declared *d, uint64_t ticket, bool succeeds, uint64_t *index, struct bytes *answer);
struct declared_effects declared_effects(struct declared *d);

/* All that the disk has, as one record. */
void declared_put_whole(const struct declared *d, struct buffer *record);
size_t declared_size(const struct declared *d); /* about its bytes */

/* A copy that is valid until the next one. A binding may encode the attributes where it has encoded a message. */
struct bytes declared_keep(struct declared *d, struct bytes message);
bool declared_covers(const struct declared *d, uint8_t kind, uint64_t index, uint64_t value); /* see derived_covers */
