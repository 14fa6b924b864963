#include "node/audit/best_log.h"

static bool ends_later(const struct recall *a, const struct recall *b) {
    return a->last_term != b->last_term ? a->last_term > b->last_term : a->last > b->last;
}

static bool is_better_log(const struct surveyed_log *a, const struct surveyed_log *b) {
    if ((a->trust == LOG_REFUSED) != (b->trust == LOG_REFUSED)) return b->trust == LOG_REFUSED;
    if (log_is_usable(a->log) != log_is_usable(b->log)) return log_is_usable(a->log);
    if ((a->trust == LOG_CONTRADICTED) != (b->trust == LOG_CONTRADICTED)) return b->trust == LOG_CONTRADICTED;
    return ends_later(a->log, b->log);
}

const struct surveyed_log *logs_best(const struct logs_survey *s) {
    const struct surveyed_log *best = s->at;
    for (size_t i = 1; i < s->count; i++)
        if (is_better_log(&s->at[i], best)) best = &s->at[i];
    return best;
}

/* least: only a log that ends no earlier counts; may be NULL. */
static bool has_voting_log(const struct logs_survey *s, uint16_t node, const struct recall *least) {
    for (size_t i = 0; i < s->count; i++)
        if (s->at[i].node == node && log_may_vote(&s->at[i]) && !(least && ends_later(least, s->at[i].log)))
            return true;
    return false;
}

static bool are_quorum(const struct logs_survey *s, struct electorate first, enum quorum_phase phase,
                       const struct recall *least) {
    uint64_t places[QUORUM_WORDS] = {};
    for (unsigned i = 0; i < first.count; i++)
        places[i / 64] |= (uint64_t)has_voting_log(s, first.members ? first.members[i] : (uint16_t)(i + 1), least)
                          << i % 64;
    return quorum_rule_met(first.rule, phase, places);
}

bool logs_meet(const struct logs_survey *s, struct electorate first, enum quorum_phase phase) {
    return are_quorum(s, first, phase, NULL);
}

bool logs_elect(const struct logs_survey *s, struct electorate first) {
    const struct recall *best = logs_best(s)->log;
    unsigned there = 0;
    for (uint16_t i = 0; i < best->voters; i++) there += has_voting_log(s, best->voter[i], NULL);
    return best->voters ? 2 * there > best->voters : logs_meet(s, first, QUORUM_READ);
}

bool logs_are_settled(const struct logs_survey *s, struct electorate first) {
    for (size_t i = 0; i < s->count; i++)
        if (!log_may_vote(&s->at[i])) return false;
    return are_quorum(s, first, QUORUM_WRITE, logs_best(s)->log);
}
