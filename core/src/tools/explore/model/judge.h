/* The checkers' part of a state. An account is a list of events. Lists that leave the checkers in the same state are
 * one account. Each account is judged once, by the checkers of check/, which see its events and nothing else. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "check/check.h"

struct fingerprint {
    uint64_t low, high;
};

struct fingerprint fingerprint_of(const void *data, size_t size);
static inline bool fingerprint_same(struct fingerprint a, struct fingerprint b) {
    return a.low == b.low && a.high == b.high;
}

struct account {
    struct fingerprint print;
    uint32_t before;    /* the account whose events come first, */
    uint32_t at, count; /* and then these, by number, in `lists` */
    bool violated;
    bool has_evidence; /* some property had something to check */
    bool owes;         /* a run must not end here: see rest.h */
};

struct entry_made {
    uint32_t from, event, to;
};

struct judges {
    struct check_config config;
    ARRAY(qrt_event) events;
    ARRAY(uint32_t) numbers; /* of each of the caller's events: 1 + its number in `events`; 0: not known yet */
    ARRAY(uint32_t) lists;
    ARRAY(struct account) accounts;
    ARRAY(struct entry_made) made;
    struct lookup events_by, accounts_by, made_by;
    uint64_t kinds; /* bit k: nodes can violate a property by events of the kind k */
    bool saves;     /* the checkers can save their state */
    bool ends, due; /* a property is about the end of a run; the search has stopped where it is violated */
    uint64_t rests; /* states in which these properties were judged */
    struct buffer saved;
    /* By property, in the checkers' order: why it could not be judged in some account; "": it always could. */
    char (*unknown)[PROPERTY_TEXT_MAX];
    size_t property_count;
    ARRAY(bool) counted; /* by event and then by property: the event was evidence for the property, in some account */
    uint64_t *before, *after; /* by property: its evidence around the event that is being judged */
    bool frozen, missed;      /* a frozen copy makes no account: it sets `missed`, and answers with the old one */
};

/* Account 0 has no events. The config's arrays outlive it. */
void judges_init(struct judges *j, const struct check_config *config);
void judges_free(struct judges *j);
/* The account after one more event, all[at]. The caller's array may move and grow, but its events stay as they are. */
uint32_t judges_enter(struct judges *j, uint32_t account, const qrt_event *all, size_t at);
/* Checkers that have seen that account's events, for checkers_free. */
struct checkers *judges_checkers(const struct judges *j, uint32_t account);
/* The different events that the property at that index has counted as evidence, as it would in a run. */
uint64_t judges_evidence(const struct judges *j, size_t property);
uint64_t judges_memory(const struct judges *j);
