/* What a node by hand is in its cluster, and what it has heard of the others: a file in its data folder, beside the store.
 *
 *   member    | what it is | the same, as it was before | what it has heard of places 1 to 128 |
 *             0            8 KiB                        16 KiB                                 32 KiB
 *
 * The file is made once, with all its blocks, so that a node starts on a full disk too. What the node is, is text that people can read,
 * written in turn into one place or the other and synced; the newest whole one counts. What it has heard changes with every message,
 * so that part is mapped: a killed process loses nothing of it, a power cut what the kernel has not written yet (member_sync). */
#pragma once

#include "deploy/config.h"
#include "deploy/fixed_options.h"

#define MEMBER_WHY_MAX 256

/* Nothing of it is said to others before it is durable. */
struct standing {
    uint64_t number;                        /* of its folder's format, drawn; 0: that of an earlier version */
    uint64_t founders[FAULT_NODES_MAX + 1]; /* the numbers with which the cluster began, or may have; [1..n] */
    bool founded;                           /* they are there */
    bool begun;                             /* it has taken part, in this life or an earlier one */
    uint64_t incarnation;                   /* of its latest start; 0: none */
    uint64_t life;                          /* of the cluster: higher with each rebuild (rebuild.h); 0: its first */
};

struct member {
    char cluster[DEPLOY_NAME_MAX];                                   /* its name at the latest start, */
    char endpoint[DEPLOY_ENDPOINT_MAX], public_key[DEPLOY_KEY_TEXT]; /* and the node's address and key */
    uint64_t store; /* the cluster's id in all that the store has written: of its first name */
    struct standing standing;
    uint64_t caught_up; /* the latest incarnation that began behind what the node had been; 0: none has */
    /* By the majority: why, and what to do. "": it is not. Only a new folder is without it. */
    char contradicted[MEMBER_WHY_MAX];
    struct fixed_options terms;
    bool unproven; /* the terms are only what the cluster file says, as version 0.1.0 wrote none down: not saved yet */
};

/* How far a member has come, as it told somebody who may rely on it: its log up to index holds what this leader's did in that term.
 * index 0: it has been in the term. */
struct reached {
    uint64_t incarnation, term, index, hash; /* hash: the log's, up to there */
};

struct heard {
    uint64_t incarnation; /* of its latest start */
    struct reached reached;
};

struct member_file;

/* Opens it, or makes it where there is none and `create`. QRT_ENOTFOUND: there is none. QRT_EFULL: there is no room for it.
 * m: as it was last saved; zeroed where nothing sound is there. */
qrt_status member_open(struct member_file **out, const char *folder, bool create, struct member *m, struct error *e);
/* The same without changing anything, and without what it has heard; false: nothing sound is there. */
bool member_read(const char *folder, struct member *m);
void member_close(struct member_file **f); /* NULL is allowed */
/* Durable when it returns. A crash in the middle leaves what was there. */
qrt_status member_save(struct member_file *f, const struct member *m, struct error *e);

/* What was heard of who is in that place; zeroed: nothing. One thread at a time, of these four. */
struct heard member_heard(const struct member_file *f, uint16_t member);
/* That node is there: what was heard of another in its place does not count. Until this is said, and with 0, it is the node of the place's
 * own number. */
void member_meet(struct member_file *f, uint16_t member, uint16_t node);
/* It has started, and caught up in that incarnation or an earlier one (0: never): what it had reached before that, it may lack. */
void member_started(struct member_file *f, uint16_t member, uint64_t incarnation, uint64_t caught_up);
void member_reached(struct member_file *f, uint16_t member, const struct reached *r); /* keeps the later one */
qrt_status member_sync(struct member_file *f, struct error *e); /* what has changed of it since the last time */
/* Somebody else has removed the file, or put another in its place: it is written again, with all that it had. Nobody else may be at it
 * meanwhile. */
bool member_gone(const struct member_file *f);
qrt_status member_again(struct member_file *f, struct error *e);
