/* What is wrong with a live node's data or machine, as values. Only conditions_say turns them into a sentence, and no
 * code decides by that sentence. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* In the order of the sentence. The comments say what a condition's detail is. */
enum node_condition {
    NODE_HALTED,        /* the index of the command at which its machine has failed */
    NODE_DOUBTED,       /* the index of a skipped command that its snapshot may have */
    NODE_DIVERGED,      /* how it differs from a peer. It serves, because no majority decides */
    NODE_PEER_OUTVOTED, /* how a peer differs from the majority */
    NODE_CONTRADICTED,  /* none. It must first show that its data agrees with the majority's again */
    NODE_REPLAYED,      /* the fields that the replay of its log has changed */
    NODE_RENAMED,       /* the fields whose code has another name than in the snapshot */
    NODE_OTHER_VALUES,  /* the fields in which it differs from a peer */
    NODE_UNSAVED,       /* why it takes no snapshot */
    NODE_UNCOMPARED,    /* the fields that are not compared */
    NODE_RESTORED,      /* the fields that the machine's own restore() has changed */
    NODE_CONDITIONS
};

enum { CONDITIONS_TEXT_MAX = 256 };

/* A zeroed struct has no condition. */
struct node_conditions {
    uint16_t held, used;          /* bit i: it has condition i; how many bytes of `details` are taken */
    uint16_t at[NODE_CONDITIONS]; /* where each detail begins */
    char details[2 * CONDITIONS_TEXT_MAX];
};

/* A detail is cut if it has no room. The condition holds anyway. */
void condition_set(struct node_conditions *c, enum node_condition which, const char *detail);
const char *condition_detail(const struct node_conditions *c, enum node_condition which); /* NULL: it does not hold */
const char *condition_name(enum node_condition which);                                    /* in a node's status */

/* What has happened, in a few words and without advice. */
void condition_say_briefly(enum node_condition which, const char *detail, char *out, size_t size);
/* The same in full, for a log. */
void condition_say(enum node_condition which, const char *detail, char *out, size_t size);
/* All that hold; "" if none does. */
void conditions_say(const struct node_conditions *c, char out[CONDITIONS_TEXT_MAX]);
