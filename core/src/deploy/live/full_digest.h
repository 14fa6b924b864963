/* The digest of an index that `quorate wait` names, however large the machine is. A child process writes the bytes, as
 * for a snapshot, and a thread waits for them, so the node keeps running. A node takes one such digest at a time. */
#pragma once

#include <stdatomic.h>

#include "base/os/os.h"
#include "node/audit/digest.h"
#include "node/host.h"

struct full_digest { /* only the node's thread calls these functions */
    const struct machine_class *machine;
    bool reads; /* the thread exists, and owns the fields below */
    atomic_bool done;
    os_thread thread;
    void *image;
    uint64_t hash;
    struct inventory inventory;
    struct error failure;
};

/* Asks for that index. It is ignored while another digest is being taken. */
void full_digest_ask(struct full_digest *w, const struct host *h, uint64_t index);
/* Reads an image that digests_note has left, and records its digest. True: call again soon. */
bool full_digest_look(struct full_digest *w, const struct host *h);
void full_digest_free(struct full_digest *w, struct own_digests *own);
