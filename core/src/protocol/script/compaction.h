/* Keeps the records of a user's node few, so that neither its disk nor a restart grows with its age.
 *
 * When the records outweigh the state several times, the state after one record is kept. Once that record is durable,
 * the state becomes the meta of a checkpoint, in the form of a record. The store then deletes old records. */
#pragma once

#include "protocol/protocol.h"

struct compaction {      /* zero-initialise; the owner copies and frees `state` */
    uint64_t weight;     /* of the records since the last state */
    uint64_t index;      /* the record after which `state` was kept; 0: no compaction has begun */
    struct buffer state; /* the owner appends it, when compaction_begins says so */
    bool saving;
};

void compaction_count(struct compaction *c, size_t record_size); /* for each record, written or recovered */
bool compaction_begins(struct compaction *c, uint64_t index, size_t state_size);  /* after writing that record */
void compaction_stored(struct compaction *c, uint64_t index, struct outbox *out); /* that record is durable */
void compaction_end(struct compaction *c);                                        /* so is the checkpoint */
