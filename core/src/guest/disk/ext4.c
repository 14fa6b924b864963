/* The journal of ext4 with its default options: data=ordered, delayed allocation, no fast commits.
 *
 * Each change of a name, a size or permissions is an entry of one running transaction, which the whole disk shares. Data is not in it.
 *
 *   entries  1 ...... committed ...... closed ...... last
 *            | durable        | a sync waits | running  |
 *
 * An inode knows the last entry that has changed it. A sync of a file commits the transaction with that entry, and so all
 * earlier changes of other files too. The kernel also commits by itself, so a power cut keeps any prefix of the entries.
 *
 * Our timestamps are exact; on Linux, an fsync of an overwrite in the same tick as the previous write may commit nothing.
 * A punched hole and a write into a hole count as overwrites, so a cut keeps or loses them regardless of the journal. */
#include "guest/disk/inode.h"

uint64_t ext4_new_entry(struct node_disk *d) {
    return ++d->journal.last;
}

/* No cut sets times back, so they share the next entry. */
void ext4_touch(struct node_disk *d, struct inode *inode) {
    d->changed = (struct changed_name){inode->parent, inode->slot};
    inode->changed = d->now;
    inode->entry = d->journal.last + 1;
}

uint64_t ext4_begin_sync(struct node_disk *d, const struct inode *synced, bool data_only) {
    struct ext4_journal *j = &d->journal;
    uint64_t needed = UINT64_MAX; /* the kernel forces a commit for a folder; of a mapped file we see no writes */
    if (synced && S_ISREG(synced->mode) && !synced->mapped)
        needed = data_only || synced->layout_entry > synced->entry ? synced->layout_entry : synced->entry;
    if (needed <= j->committed || inode_is_in_memory(synced)) return 0;
    if (needed > j->closed) j->closed = ext4_new_entry(d);
    return j->closed;
}

void ext4_commit(struct node_disk *d, uint64_t entry) {
    if (entry <= d->journal.committed) return;
    d->journal.committed = entry;
    names_commit(d, entry);
}

void ext4_cut(struct node_disk *d, struct cut *cut) {
    struct ext4_journal *j = &d->journal;
    cut->entry = j->committed + (cut->share < 1 ? random_below(&cut->random, j->last - j->committed + 1) : 0);
    j->committed = j->closed = ext4_new_entry(d);
}
