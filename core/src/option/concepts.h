/* From a concept of the field to the calls and options that implement it. synonyms.h is for a word that one name answers. */
#pragma once

/* Where a user has typed a word. */
enum guess {
    GUESS_PROTOCOL = 1,
    GUESS_OPTION = 2,
    GUESS_CLUSTER = 4, /* as a method */
    GUESS_CLIENT = 8,
    GUESS_MODULE = 16,
    GUESS_ARGUMENT = 32,  /* as a keyword of a call */
    GUESS_VALUE = 64,     /* as one of several words, such as a kind of fault */
    GUESS_DETECTOR = 128, /* as an option of a cluster that has a failure detector */
};

/* Advice in words that fit every language; NULL: the name is no known concept. */
const char *concept_named(const char *name, enum guess where);
/* The same for a part of the name, as in "plot_failover_time". The longest part wins. */
const char *concept_within(const char *name, enum guess where);
