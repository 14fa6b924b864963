/* See harm.h. */
#include "cluster/figures/harm.h"

#include "check/primary.h"
#include "check/versioned.h"
#include "cluster/guest/rpc.h"
#include "cluster/reports/proposal_times.h"
#include "runtime/effective.h"

static struct runtime_counts counts_of(const struct cluster *c) {
    struct runtime_counts counts;
    c->class->counts(c->runtime, &counts);
    return counts;
}

static bool has_own_machine(const struct cluster *c) {
    return c->config.machine == &c->machine;
}

static bool has_written(const struct history_operation *op) {
    bool reads = op->function == HISTORY_GET || op->function == HISTORY_READ || op->function == HISTORY_SCAN;
    return !reads && ending_of(op) == ENDING_OK && op->status != QRT_ECAS;
}

/* Not every entry that a primary has committed is a write, and not every answer has arrived. So this counts the answers
 * that name a lost entry. The history lacks them with shards, and lacks the user's calls of an own machine. */
static int64_t lost_by_primaries(struct cluster *c) {
    if (!primary_losses_of(c->checkers).entries) return 0;
    if (c->config.shards.count || proposal_times_full(c) || (has_own_machine(c) && c->clients_made)) return -1;
    scoped_buffer room = {};
    struct history h = history_with_proposals(c, cluster_history(c), &room);
    int64_t lost = 0;
    for (size_t i = 0; i < h.count; i++) {
        const struct history_operation *op = &h.operations[i];
        lost += has_written(op) && primary_has_lost(c->checkers, op->log_index, op->log_term, HISTORY_TERM_MASK);
    }
    return lost;
}

/* Where a checker has found a violation, it has not counted the rest. */
int64_t harm_lost_writes(struct cluster *c) {
    const struct protocol *p = c->config.protocol;
    struct versioned_counts versions;
    char why[ERROR_TEXT_MAX];
    if (!c->checkers || p->user || c->remote || c->config.bugs || checkers_violated(c->checkers)) return -1;
    if (versioned_counts_of(c->checkers, &versions)) return (int64_t)(versions.discarded + versions.lost);
    if (p->leaderless || !p->log) return -1;
    if (counts_of(c).wipes && !cluster_is_led(c, why, sizeof why)) return -1; /* no log shows what is left */
    return lost_by_primaries(c);
}

/* Of the siblings that a versioned store returns, a history has only the one that is latest by the nodes' clocks. A
 * deletion leaves those that it does not know. */
static bool hides_siblings(const struct cluster *c) {
    if (!c->config.protocol->versioned) return false;
    return endings_all(&c->tally.of[HISTORY_DELETE].endings) || counts_of(c).effective >> EFFECTIVE_SKEW & 1;
}

int64_t harm_stale_reads(struct cluster *c, struct stale_reads *s) {
    const struct history *h = cluster_history(c);
    if (c->config.protocol->versioned) tally_look(&c->tally, h);
    if (has_own_machine(c) || hides_siblings(c) || (c->class->inherited && c->class->inherited(c->runtime))) return -1;
    stale_reads_look(s, h);
    return s->unknown || !s->reads ? -1 : (int64_t)s->count;
}
