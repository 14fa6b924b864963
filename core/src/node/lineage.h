/* A summary of what a replica has applied, as reigns: a reign is a range of log entries that have the same term.
 * Replicas of one cluster have the same reigns wherever both have applied entries. Copies of a cluster that ran
 * separately do not: each copy elects its own leader, which writes different entries.
 *
 *   applied   1 ... 3000   3001 ... 5000        1 ... 3000   3001 ... 9000
 *   in term       2             2                   2             3         <- a reign that the other copy lacks
 *
 * Two copies may begin the same term at the same entry. So each reign also has the log's hash at some of its first
 * entries. Only applied entries count, which are final: entries that a leader may still overwrite raise no false
 * alarm. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { LINEAGE_REIGNS = 128, LINEAGE_HASHES = 8 };

struct entry;

struct reign {
    uint64_t first, term;
    /* prefix hashes of the log up to entries first + 0, 1, 3, 7, 31, ...; 0: not known */
    uint64_t hashes[LINEAGE_HASHES];
};

struct lineage {       /* zeroed: nothing was applied */
    uint64_t from, to; /* every reign that began at an entry above `from`, and up to `to`, is there */
    uint64_t term;     /* of entry `to` */
    uint64_t count;
    struct reign reigns[LINEAGE_REIGNS]; /* the latest */
};

/* The next entry was applied. */
void lineage_note(struct lineage *l, const struct entry *entry);
/* Forgets all entries after that index. */
void lineage_cut(struct lineage *l, uint64_t index);
/* The replica continues from that entry, of that term. After a restart it applies the following entries again; a
 * snapshot from a peer may skip entries. */
void lineage_begin(struct lineage *l, uint64_t index, uint64_t term);
/* Changes when a reign has begun, or one more of its hashes is known. */
uint64_t lineage_news(const struct lineage *l);
/* The first index that proves that the two replicas have diverged; 0: nothing proves it. */
uint64_t lineage_parts(const struct lineage *a, const struct lineage *b);
