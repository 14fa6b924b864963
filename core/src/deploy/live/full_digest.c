/* See full_digest.h. */
#include "deploy/live/full_digest.h"

static void *read_image(void *digest) {
    struct full_digest *w = digest;
    w->hash = w->machine->digest(w->image, QRT_SAVE_COMPARED, 0, &w->inventory, &w->failure);
    w->machine->destroy(w->image);
    atomic_store(&w->done, true);
    return NULL;
}

void full_digest_ask(struct full_digest *w, const struct host *h, uint64_t index) {
    if (h->up && !w->reads && !h->digests->image) digests_want(h, index);
}

bool full_digest_look(struct full_digest *w, const struct host *h) {
    struct own_digests *own = h->digests;
    if (own->image) {
        *w = (struct full_digest){.machine = w->machine, .image = own->image};
        own->image = NULL;
        w->reads = os_thread_start(&w->thread, read_image, w, "digest");
        if (!w->reads) read_image(w);
    }
    if (!atomic_load(&w->done)) return w->reads;
    if (w->reads) os_thread_join(w->thread);
    digests_finish(own, w->hash, &w->inventory, &w->failure);
    *w = (struct full_digest){.machine = w->machine};
    return false;
}

void full_digest_free(struct full_digest *w, struct own_digests *own) {
    if (w->reads) os_thread_join(w->thread);
    if (own->image) w->machine->destroy(own->image);
}
