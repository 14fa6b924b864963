/* States that differ only in the names of nodes count as one (Ip and Dill 1996).
 *
 * A protocol declares which nodes are alike (protocol_untimed.role). A renaming exchanges such nodes. The protocol has
 * no code that renames: the image of a place, a message or an account is what its own code makes of the renamed steps.
 *
 * Why the answer is the same. Each step that the search computes is also computed under each renaming, and must lead to
 * the image of its place and send the images of its messages. So each run from a state has an image from the renamed
 * state, with as many steps. The checkers treat all nodes alike, so both runs violate the same properties. If a step
 * fails that test, `broken` is set, and the search begins again without symmetry.
 *
 * A user's protocol is trusted even less. What it tells the checkers is tested in every step, its own properties judge
 * all images of a state, and a failed test is an error (symmetric.h).
 *
 * If a protocol never inspects a proposed value, the values are alike too, and a node receives its proposals in only
 * one order. */
#pragma once

#include "base/array.h"
#include "tools/explore/model/nodes.h"

#define RENAMINGS_MAX 120u /* those of 5 nodes; further nodes keep their names */

struct system;
struct words;

struct images {      /* of places, parcels, reactions or accounts */
    ARRAY(uint32_t); /* of each thing, under each renaming: the image + 1; 0: not known yet */
};

struct origin { /* the first step that led to an account */
    uint32_t account, reaction;
    bool known;
};

struct symmetry {
    uint8_t (*names)
        [EXPLORE_NODES_MAX]; /* of each renaming: the new name of each node, both from 0. The first is the identity */
    uint32_t count;          /* renamings; below 2: there is no symmetry */
    struct images places, parcels, reactions, accounts;
    ARRAY(struct origin) origins; /* by account */
    size_t tested;                /* reactions */
    bool broken;
    struct asymmetry {
        enum { ASYMMETRY_START, ASYMMETRY_STEP, ASYMMETRY_PROPERTY, ASYMMETRY_CONSTRAINT } kind;
        uint32_t renaming, reaction, image; /* of a step: it, and the renamed step */
    } why;                                  /* the first test that failed */
};

/* fixed: bit i - 1, node i keeps its name. account: that of the first state. */
void symmetry_begin(struct system *s, uint32_t fixed, uint32_t account);
void symmetry_free(struct symmetry *y);
/* Tests the steps that were computed since the last call. */
void symmetry_test(struct system *s);
/* That reaction, by its number, has led from one account to another. */
void symmetry_note(struct system *s, uint32_t from, uint32_t reaction, uint32_t to);
/* Tests that the renamed reaction leads from the image of one account to the image of the other. */
void symmetry_test_account(struct system *s, uint32_t from, uint32_t reaction, uint32_t to);
/* The image of a place or a parcel of a step that has passed symmetry_test. */
uint32_t symmetry_image(const struct symmetry *y, const struct images *of, uint32_t thing, uint32_t renaming);
/* The places of the state's image under that renaming. */
void symmetry_places(const struct system *s, uint32_t renaming, const uint32_t *state, uint32_t *to);
/* The words of the state's least image, which is the same for all its images. They are the state's own, or follow
 * them. */
const uint32_t *symmetry_least(struct system *s, struct words *state);
uint64_t symmetry_memory(const struct symmetry *y);
