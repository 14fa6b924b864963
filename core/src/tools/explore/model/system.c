/* See system.h. */
#include "tools/explore/model/system.h"

#include <string.h>

#include "base/check.h"

/* A byte of `retries` is 0 until its proposal is first refused. Then it has this bit, and bit i - 1 if the client has
 * asked node i since it began to go round. */
#define RETRIED 0x80u
_Static_assert(EXPLORE_NODES_MAX < 8, "a byte of `retries` has a bit for each node");

static union spent spent_in(const struct system *s, const uint32_t *state) {
    return system_tally(s, state)->spent;
}

static const struct place *place_in(const struct system *s, const uint32_t *state, uint16_t node) {
    return &s->nodes.places.at[state[node - 1]];
}

static uint8_t retries_of(const struct system *s, const uint32_t *state, uint32_t proposal) {
    return s->retry_words ? system_tally(s, state)->clients[proposal] : 0;
}

/* A Byzantine node owes no answer, so a search of progress does not ask it. Nor do clients of a register. */
static bool takes_proposals(const struct system *s, uint16_t node) {
    return !(s->retry_words || s->nodes.clients) || !node_list_has(protocol_byzantine(s->nodes.protocol), node);
}

/* Bit i - 1: node i runs and takes proposals. */
static uint32_t reachable(const struct system *s, const uint32_t *state) {
    uint32_t nodes = 0;
    for (uint16_t node = 1; node <= s->node_count; node++)
        if (!place_in(s, state, node)->down && takes_proposals(s, node)) nodes |= 1u << (node - 1);
    return nodes;
}

uint32_t system_refused(const struct system *s, const uint32_t *state) {
    uint32_t refused = 0;
    for (uint32_t i = 0; i < s->bounds.proposals; i++) refused |= retries_of(s, state, i) ? 1u << i : 0;
    return refused && reachable(s, state) ? refused & ~(uint32_t)spent_in(s, state).proposals : 0;
}

/* 0: the proposal may go to any node. Else the first proposal is made at the first node that takes any, and so on. */
static uint16_t proposer_of(const struct system *s, uint32_t proposal) {
    if (!s->proposer_count || s->bounds.anywhere || s->nodes.protocol->untimed->symmetric) return 0;
    if (s->nodes.clients) proposal = s->nodes.clients->operations[proposal].client - 1u;
    return s->proposers[proposal % s->proposer_count];
}

static bool may_ask(const struct system *s, const uint32_t *state, uint32_t proposal, uint16_t node) {
    uint32_t asked = retries_of(s, state, proposal);
    if (s->nodes.clients && !register_is_due(s->nodes.clients, system_history(s, state), proposal)) return false;
    if (!asked) return !proposer_of(s, proposal) || proposer_of(s, proposal) == node;
    uint32_t left = reachable(s, state) & ~asked;
    return !left || left >> (node - 1) & 1;
}

/* A cluster numbers the proposals of all nodes in their order. Endless retries would make endless states, so all
 * retries of a proposal share one number, above those of first attempts. */
static uint8_t sequence_of(const struct system *s, const uint32_t *state, uint32_t proposal) {
    if (!s->nodes.protocol->user || s->nodes.clients) return 0;
    if (retries_of(s, state, proposal)) return (uint8_t)(EXPLORE_PROPOSALS_MAX + 1 + proposal);
    return (uint8_t)(__builtin_popcount(spent_in(s, state).proposals | system_refused(s, state)) + 1);
}

/* Symmetry of values: proposals for the same node are made in their order. Any other run is such a run with the values
 * exchanged. */
static bool is_due(const struct system *s, uint32_t made, uint32_t proposal) {
    for (uint32_t i = 0; s->values_alike && i < proposal; i++)
        if (!(made >> i & 1) && proposer_of(s, i) == proposer_of(s, proposal)) return false;
    return !(made >> proposal & 1);
}

static void list_proposals(const struct system *s, const uint32_t *state, uint16_t node, struct actions *a) {
    uint32_t made = spent_in(s, state).proposals;
    uint32_t sets = s->nodes.protocol->untimed->refused_by ? 1u << s->node_count : 1;
    for (uint32_t i = 0; i < s->bounds.proposals && !place_in(s, state, node)->decided; i++) {
        if (!is_due(s, made, i) || !takes_proposals(s, node) || !may_ask(s, state, i, node)) continue;
        struct input input = {.kind = INPUT_PROPOSE, .sequence = sequence_of(s, state, i), .what = i};
        for (; input.refusers < sets; input.refusers++) actions_add(a, node, input);
    }
}

/* The goals of a liveness check assume that links between running nodes have no faults. */
static bool links_have_faults(const struct system *s) {
    return !s->nodes.eventually || s->nodes.debts;
}

/* Whether a delivery that leaves a copy in flight is a step of its own. */
static bool may_duplicate(const struct system *s, const uint32_t *state) {
    if (s->bounds.copies) return spent_in(s, state).duplicates + 1u < s->bounds.copies;
    return nodes_tracked(&s->nodes) && links_have_faults(s);
}

/* Whether no later message has the rank of the i-th word. On a FIFO link, it is the newest message. */
static bool ends_rank(const struct system *s, const uint32_t *state, size_t count, size_t i) {
    return i + 1 == count || system_rank(s, state[i + 1]) != system_rank(s, state[i]);
}

/* Whether no earlier word is equal to the i-th. */
static bool is_first_copy(const struct system *s, const uint32_t *state, size_t i) {
    for (size_t k = system_header(s); k < i; k++)
        if (state[k] == state[i]) return false;
    return true;
}

/* See system.overtakes. Each step keeps as many messages as it can, because a later step can still lose them. */
static void list_arrivals(const struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    for (size_t i = system_header(s); i < count; i++) {
        if (state[i] >> WAITS_SHIFT || system_holds_link(s, state[i]) || !is_first_copy(s, state, i)) continue;
        uint16_t to = s->nodes.parcels.at[state[i]].to;
        struct input input = {.kind = INPUT_MESSAGE, .what = state[i]};
        if (s->bounds.copies) actions_add(a, to, input);
        input.stays = true;
        if (may_duplicate(s, state)) actions_add(a, to, input);
    }
}

static void add_arrival(const struct system *s, uint32_t message, bool duplicates, struct actions *a) {
    uint16_t to = s->nodes.parcels.at[message].to;
    actions_add(a, to, (struct input){.kind = INPUT_MESSAGE, .what = message});
    if (duplicates || system_is_many(s, message))
        actions_add(a, to, (struct input){.kind = INPUT_MESSAGE, .stays = true, .what = message});
}

/* Where nodes_tracked, a loss is a step. */
static void list_tracked(const struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    bool duplicates = may_duplicate(s, state), links_lose = !s->bounds.lossless && links_have_faults(s);
    for (size_t first = system_header(s), i = first; i < count; i++) {
        uint32_t message = state[i];
        if (message >> WAITS_SHIFT || (s->overtakes && !system_holds_link(s, message))) continue;
        const struct parcel *p = &s->nodes.parcels.at[message];
        bool lossy = links_lose && !parcel_is_own(p), orphan = place_in(s, state, p->from)->down;
        bool gapless = s->bounds.fifo && !lossy; /* a sender's crash loses only the newest messages of a link */
        if (orphan && gapless && ends_rank(s, state, count, i))
            actions_add(a, p->to, (struct input){.kind = INPUT_LOSS, .newest = true, .what = message});
        if (i > first && !ends_rank(s, state, count, i - 1)) continue; /* it is not the next of its rank */
        add_arrival(s, message, duplicates && !system_queues(s, message), a);
        if ((lossy && !place_in(s, state, p->to)->down) || (orphan && !gapless))
            actions_add(a, p->to, (struct input){.kind = INPUT_LOSS, .what = message});
    }
}

/* Unless links are FIFO, the messages that system_queues come last. */
static size_t first_queued(const struct system *s, const uint32_t *state, size_t count) {
    while (s->nodes.queues && count > system_header(s) && system_queues(s, state[count - 1])) count--;
    return count;
}

static void list_messages(const struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    if (s->overtakes) list_arrivals(s, state, count, a);
    if (s->overtakes && !s->nodes.met.own_message) return;
    if (nodes_tracked(&s->nodes)) return list_tracked(s, state, count, a);
    bool duplicates = may_duplicate(s, state);
    size_t first = system_header(s), queued = first_queued(s, state, count);
    for (size_t i = first; i < queued; i++)
        if (!(state[i] >> WAITS_SHIFT) && (i == first || state[i - 1] != state[i]))
            add_arrival(s, state[i], duplicates, a);
    for (size_t i = queued; i < count; i++)
        if (!(state[i] >> WAITS_SHIFT) && (i == queued || ends_rank(s, state, count, i - 1)))
            add_arrival(s, state[i], false, a);
}

static bool has_timeouts(const struct system *s, const uint32_t *state) {
    return spent_in(s, state).timeouts < s->bounds.timeouts;
}

static bool costs_timeout(const struct system *s, const struct reaction *r) {
    bool is_free = r->to == r->from && system_has_free_timers(s);
    return r->input.kind == INPUT_TIMER && s->bounds.timeouts != BOUND_NONE && !is_free;
}

static bool has_crashes(const struct system *s, const uint32_t *state) {
    return spent_in(s, state).crashes < s->bounds.crashes;
}

/* A stalled node counts, because it is going to crash. */
static uint32_t others_down(const struct system *s, const uint32_t *state, uint16_t node) {
    uint32_t count = 0;
    for (uint16_t other = 1; other <= s->node_count; other++) {
        const struct place *p = place_in(s, state, other);
        if (other != node && !place_is_unborn(p)) count += p->down || p->stalled || p->recovering;
    }
    return count;
}

static bool may_fail(const struct system *s, const uint32_t *state, uint16_t node) {
    if (s->bounds.down && others_down(s, state, node) >= s->bounds.down) return false;
    return has_crashes(s, state) && !model_spares(s->nodes.protocol->model, node);
}

/* The crash of a stalled node was counted when its write stalled. */
static bool may_crash(const struct system *s, const uint32_t *state, uint16_t node) {
    const struct place *p = place_in(s, state, node);
    return !p->flushes && (p->stalled || may_fail(s, state, node));
}

/* The number of group commits in which the step's records become durable. */
static unsigned commits_of(const struct system *s, const struct reaction *r) {
    const struct protocol *p = s->nodes.protocol;
    if (p->user && !p->model->splits_writes) return r->written > 0;
    return r->written < CRASH_WHEN_DURABLE ? r->written : CRASH_WHEN_DURABLE - 1;
}

/* Adds a variant of each of the first `count` steps for each record that it writes: a crash loses that record and the
 * later ones. If nothing has left the node and nothing is durable, the variant equals a crash before the step, and is
 * left out.
 *
 * A user's records are one group commit, so they are lost together, unless the fault model splits them. And its step
 * may have reported a role or used up a ticket before they are lost. It also has a variant for each of its cuts. */
static void list_torn_steps(struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    bool user = s->nodes.protocol->user;
    for (size_t i = 0; i < count; i++) {
        struct action torn = a->at[i];
        if (!may_crash(s, state, torn.node)) continue;
        const struct reaction *r = system_reaction(s, state, &torn);
        unsigned last = user && place_in(s, state, torn.node)->stalled ? 0 : commits_of(s, r);
        for (torn.input.crash = r->early || user ? 1 : 2; torn.input.crash <= last; torn.input.crash++)
            actions_add(a, torn.node, torn.input);
        for (uint32_t k = 0; k < r->cut_count && torn.input.kind != INPUT_RESTART; k++) {
            torn.input.crash = s->nodes.cuts.at[r->cut + k].crash;
            torn.input.effects = s->nodes.cuts.at[r->cut + k].effects;
            actions_add(a, torn.node, torn.input);
        }
    }
}

/* Adds the variants of the first `count` steps in which a write is still under way at the node's next step. No crash
 * comes before the first write of a first start, so that write may always stall. */
static void list_slow_writes(struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    for (size_t i = 0; i < count; i++) {
        struct action slow = a->at[i];
        unsigned commits = commits_of(s, system_reaction(s, state, &slow));
        if (!commits) continue;
        const struct place *p = place_in(s, state, slow.node);
        bool stalls = s->stalls || (place_is_unborn(p) && s->nodes.protocol->model->crash_recovers);
        slow.input.write = WRITE_LATE;
        if (s->late && !place_is_writing(p)) actions_add(a, slow.node, slow.input);
        bool joins = p->flushes > 1 && !s->nodes.protocol->model->splits_writes; /* records that become durable */
        if (!stalls || p->stalled || joins || !may_fail(s, state, slow.node)) continue;
        for (unsigned kept = 0; kept < commits; kept++) {
            slow.input.write = (uint8_t)(WRITE_LOST + kept);
            actions_add(a, slow.node, slow.input);
        }
    }
}

/* Adds a variant of each of the first `count` steps that writes, with a bad sector. */
static void list_bad_sectors(struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    for (size_t i = 0; i < count; i++) {
        struct action bad = a->at[i];
        if (model_spares(s->nodes.protocol->model, bad.node)) continue;
        if (!system_reaction(s, state, &bad)->written) continue;
        bad.input.disk = DISK_BAD_SECTOR;
        actions_add(a, bad.node, bad.input);
    }
}

static void list_crashes(const struct system *s, const uint32_t *state, enum disk_fault disk, struct actions *a) {
    for (uint16_t node = 1; node <= s->node_count; node++)
        if (!place_in(s, state, node)->down && may_crash(s, state, node))
            actions_add(a, node, (struct input){.kind = INPUT_CRASH, .disk = (uint8_t)disk});
}

/* Adds a variant of each step from `first` on for each other outcome of its random draws. */
static void list_draws(struct system *s, const uint32_t *state, size_t first, struct actions *a) {
    for (size_t i = first; s->nodes.protocol->untimed->draws && i < a->count; i++) {
        struct action other = a->at[i];
        other.input.draw = (uint8_t)system_reaction(s, state, &other)->draws.next;
        if (other.input.draw) actions_add(a, other.node, other.input);
    }
}

static void list_first_start(struct system *s, const uint32_t *state, struct actions *a) {
    uint16_t node = 1;
    while (!place_is_unborn(place_in(s, state, node))) node++;
    actions_add(a, node, (struct input){.kind = INPUT_RESTART});
    list_draws(s, state, 0, a);
    size_t whole = a->count;
    list_slow_writes(s, state, whole, a);
    for (size_t i = 0; i < whole && !s->untorn && may_fail(s, state, node); i++) {
        struct input torn = a->at[i].input;
        unsigned last = commits_of(s, nodes_step(&s->nodes, state[node - 1], torn));
        for (torn.crash = 2; torn.crash <= last; torn.crash++) actions_add(a, node, torn);
    }
}

static bool has_stalled(const struct system *s, const uint32_t *state) {
    for (uint16_t node = 1; node <= nodes_starts(&s->nodes); node++)
        if (place_in(s, state, node)->stalled) return true;
    return false;
}

/* After a pause, a node takes its messages before its timers. */
bool system_holds_timers(const struct system *s, const uint32_t *state, size_t count, uint16_t node) {
    if (!system_timers_wait(s)) return false;
    for (size_t i = system_header(s); i < count; i++) {
        uint16_t at = system_waits_at(s, state[i]);
        if (!system_pauses(s) || at == node || place_in(s, state, at)->down) return true;
        if (model_spares(s->nodes.protocol->model, at)) return true;
    }
    return false;
}

static void check_state(const struct system *s, const uint32_t *state, size_t count) {
    size_t first = system_header(s);
    CHECK(count >= first);
    for (uint16_t node = 1; node <= s->node_count; node++) CHECK(place_in(s, state, node)->node == node);
    CHECK(system_tally(s, state)->account < s->judges.accounts.count);
    union spent spent = spent_in(s, state);
    CHECK(spent.crashes <= s->bounds.crashes);
    CHECK(spent.timeouts <= s->bounds.timeouts);
    CHECK(spent.proposals >> s->bounds.proposals == 0);
    CHECK(!spent.duplicates || spent.duplicates < s->bounds.copies);
    CHECK(!spent.disks || s->bounds.disk_loss);
    size_t ranked = s->bounds.fifo ? first : first_queued(s, state, count); /* before it, a word is its own rank */
    uint32_t gap = system_keeps_messages(s) ? 1 : 0;
    for (size_t i = first + 1; i < ranked; i++) CHECK(state[i - 1] + gap <= state[i]);
    for (size_t i = ranked + 1; i < count; i++) CHECK(system_rank(s, state[i - 1]) <= system_rank(s, state[i]));
}

void system_actions(struct system *s, const uint32_t *state, size_t count, struct actions *a) {
    check_state(s, state, count);
    a->count = 0;
    if (system_is_unborn(s, state)) return list_first_start(s, state, a);
    bool stalled = has_stalled(s, state), user = s->nodes.protocol->user;
    bool waits = stalled && system_timers_wait(s);
    bool fires = !waits && !s->skips_timers && (has_timeouts(s, state) || system_has_free_timers(s));
    uint16_t nodes = s->node_count;
    for (uint16_t node = 1; node <= nodes; node++)
        if (!place_in(s, state, node)->down) list_proposals(s, state, node, a);
    list_messages(s, state, count, a);
    for (uint16_t node = 1; node <= nodes; node++) {
        const struct place *p = place_in(s, state, node);
        uint32_t timers = fires ? place_next_timers(p) : 0;
        if (timers && system_holds_timers(s, state, count, node)) timers = 0;
        for (uint32_t id = 0; timers; id++, timers >>= 1)
            if (timers & 1) actions_add(a, node, (struct input){.kind = INPUT_TIMER, .what = id});
        if (p->down && s->nodes.protocol->model->crash_recovers)
            actions_add(a, node, (struct input){.kind = INPUT_RESTART});
        if (p->flushes) actions_add(a, node, (struct input){.kind = INPUT_FLUSH});
    }
    list_draws(s, state, 0, a);
    size_t whole = a->count;
    if (s->late || s->stalls) list_slow_writes(s, state, whole, a);
    if (!has_crashes(s, state) && !stalled) return;
    bool loses_disk = s->bounds.disk_loss && !spent_in(s, state).disks, damages = loses_disk && system_repairs(s);
    if (!s->untorn) list_torn_steps(s, state, whole, a);
    list_crashes(s, state, DISK_SOUND, a);
    if (loses_disk) list_crashes(s, state, DISK_WIPED, a);
    /* A built-in protocol treats an unreadable disk like a wiped one. */
    if (damages && user) list_crashes(s, state, DISK_UNREADABLE, a);
    if (!user) list_draws(s, state, whole, a); /* a node may draw when it restarts */
    if (damages) list_bad_sectors(s, state, whole, a);
}

/* What is used up of the bounds after that step. */
static union spent spent_after(const struct system *s, const uint32_t *state, const struct action *a,
                               const struct reaction *r) {
    union spent spent = spent_in(s, state);
    const struct input *input = &a->input;
    bool crashes = (input->kind == INPUT_CRASH || input->crash) && !place_in(s, state, a->node)->stalled;
    if (crashes || input->write >= WRITE_LOST) spent.crashes++;
    if (costs_timeout(s, r)) spent.timeouts++;
    if (input->kind == INPUT_PROPOSE) spent.proposals |= (uint8_t)(1u << input->what);
    if (input->stays && s->bounds.copies && !system_is_many(s, input->what)) spent.duplicates++;
    if (input->disk) spent.disks = 1;
    return spent;
}

/* That node has refused these proposals, so they are to be made again. */
static void retry(uint32_t proposals, uint16_t node, struct state_tally *tally) {
    uint8_t *asked = tally->clients, bit = (uint8_t)(1u << (node - 1));
    tally->spent.proposals &= (uint8_t)~proposals;
    for (; proposals; asked++, proposals >>= 1)
        if (proposals & 1) *asked = (uint8_t)((*asked & bit ? 0u : *asked) | bit | RETRIED);
}

bool system_has_message(const struct system *s, const uint32_t *state, size_t count, uint32_t message) {
    size_t i = system_header(s);
    while (i < count && state[i] < message) i++;
    return i < count && state[i] == message;
}

static bool is_ignored(struct system *s, const uint32_t *state, uint32_t message) {
    if (!system_forgets(s)) return false;
    uint32_t place = state[s->nodes.parcels.at[message].to - 1];
    return nodes_step(&s->nodes, place, (struct input){.kind = INPUT_MESSAGE, .what = message})->ignored;
}

/* Two equal messages count as one if one message may arrive twice. On a FIFO link they must be neighbours, and the link
 * must be able to lose one of them. */
static bool merges(const struct system *s, uint32_t message) {
    if (system_counts_copies(s)) return system_is_many(s, message);
    return !s->bounds.copies && !(s->bounds.fifo && s->bounds.lossless) && !system_queues(s, message);
}

/* Whether the step leaves the node and the messages as they were. */
static bool is_idle(const struct system *s, const uint32_t *state, size_t count, const struct reaction *r) {
    bool idle = r->from == r->to && !r->retried && !(s->bounds.fifo && r->sent_count);
    for (uint32_t i = 0; idle && i < r->sent_count; i++)
        idle = merges(s, s->nodes.sent.at[r->sent + i]) &&
               system_has_message(s, state, count, s->nodes.sent.at[r->sent + i]);
    return idle;
}

void system_send(struct system *s, struct words *to, uint32_t message) {
    uint32_t rank = system_rank(s, message);
    size_t at = to->count;
    while (at > system_header(s) && system_rank(s, to->at[at - 1]) > rank) at--;
    if ((at > system_header(s) && to->at[at - 1] == message && merges(s, message)) || is_ignored(s, to->at, message))
        return;
    words_put(to, message);
    memmove(to->at + at + 1, to->at + at, (to->count - 1 - at) * sizeof *to->at);
    to->at[at] = message;
}

/* A flush of that node has ended: each of its messages that waits has one less to wait for. */
static void release(struct system *s, uint16_t node, struct words *to) {
    size_t count = to->count;
    to->count = system_header(s);
    for (size_t i = to->count; i < count; i++) {
        uint32_t message = to->at[i];
        bool waits = message >> WAITS_SHIFT && s->nodes.parcels.at[parcel_in(message)].from == node;
        system_send(s, to, waits ? message - (UINT32_C(1) << WAITS_SHIFT) : message);
    }
}

bool system_overflows(const struct system *s, const uint32_t *state, size_t count) {
    for (size_t i = system_header(s) + s->bounds.capacity; s->bounds.capacity && i < count; i++)
        if (system_rank(s, state[i]) == system_rank(s, state[i - s->bounds.capacity])) return true;
    return false;
}

/* Removes the message that has arrived or is lost, where that matters, and those that their receivers ignore for
 * ever. */
static void remove_messages(struct system *s, const struct action *a, bool gone, struct words *to) {
    size_t kept = system_header(s);
    if (!gone && !system_forgets(s)) return;
    for (size_t i = kept; i < to->count; i++) {
        uint32_t message = to->at[i];
        if (gone && message == a->input.what && (!a->input.newest || ends_rank(s, to->at, to->count, i)))
            gone = false;
        else if (s->nodes.parcels.at[parcel_in(message)].to != a->node || !is_ignored(s, to->at, message))
            to->at[kept++] = message;
    }
    CHECK(!gone); /* it was in flight */
    to->count = kept;
}

static void lose_own_messages(const struct system *s, uint16_t node, struct words *to) {
    size_t kept = system_header(s);
    for (size_t i = kept; i < to->count; i++) {
        const struct parcel *p = &s->nodes.parcels.at[parcel_in(to->at[i])];
        if (!parcel_is_own(p) || p->to != node) to->at[kept++] = to->at[i];
    }
    to->count = kept;
}

/* Removes the messages before that one on its link. */
static void overtake(const struct system *s, uint32_t message, struct words *to) {
    size_t at = system_header(s), first;
    while (at < to->count && to->at[at] != message) at++;
    CHECK(at < to->count); /* it was in flight */
    for (first = at; first > system_header(s) && !ends_rank(s, to->at, to->count, first - 1);) first--;
    memmove(to->at + first, to->at + at, (to->count - at) * sizeof *to->at);
    to->count -= at - first;
}

uint32_t system_judge(struct system *s, uint32_t account, const struct reaction *r) {
    for (uint32_t i = 0; i < r->event_count && (!s->nodes.eventually || s->nodes.debts); i++)
        account = judges_enter(&s->judges, account, s->nodes.events.at, r->event + i);
    return account;
}

/* The most frequent action: a message that stays in flight arrives again, and nothing happens. */
static bool is_repetition(const struct system *s, const struct reaction *r) {
    return r->from == r->to && !(r->sent_count | r->event_count | r->retried) && r->input.kind == INPUT_MESSAGE &&
           !nodes_tracked(&s->nodes) && !s->nodes.queues;
}

/* A crash that changes nothing is not a step. Nor is a message that changes nothing, unless it matters which messages
 * are under way. */
static bool apply_reaction(struct system *s, const uint32_t *state, size_t count, const struct action *a,
                           const struct reaction *computed, struct words *to) {
    const struct reaction r = *computed;
    if (costs_timeout(s, &r) && !has_timeouts(s, state)) return false;
    uint32_t number = (uint32_t)(computed - s->nodes.reactions.at);
    bool arrives = a->input.kind == INPUT_MESSAGE || a->input.kind == INPUT_LOSS;
    bool queued = arrives && system_queues(s, a->input.what);
    bool gone = arrives && (queued || !system_keeps_messages(s)) && !a->input.stays;
    bool idle = !(gone && (queued || nodes_tracked(&s->nodes))) && is_idle(s, state, count, &r);
    idle = idle && !(s->nodes.clients && a->input.kind == INPUT_PROPOSE);
    if (idle && (a->input.kind == INPUT_CRASH || r.refused)) return false;
    if (s->bounds.rounds && s->nodes.places.at[r.to].round > s->bounds.rounds) return false;
    uint32_t before = system_tally(s, state)->account;
    uint32_t account = system_judge(s, before, &r);
    symmetry_note(s, before, number, account);
    if (r.event_count && s->nodes.protocol->user) symmetry_test_account(s, before, number, account);
    if (idle && account == before) return false;
    words_set(to, state, count);
    to->at[a->node - 1] = r.to;
    struct state_tally *tally = system_edit_tally(s, to->at);
    tally->account = account;
    tally->spent = spent_after(s, state, a, &r);
    if (r.retried) retry(r.retried, a->node, tally);
    if (s->nodes.clients) register_record((struct register_history *)tally->clients, &r);
    if (arrives && s->overtakes && !a->input.newest) overtake(s, a->input.what, to);
    remove_messages(s, a, gone, to);
    if (a->input.kind == INPUT_FLUSH) release(s, a->node, to);
    for (uint32_t i = 0; i < r.sent_count; i++) system_send(s, to, s->nodes.sent.at[r.sent + i]);
    if (s->nodes.met.own_message && s->nodes.places.at[r.to].down) lose_own_messages(s, a->node, to);
    return true;
}

bool system_take(struct system *s, const uint32_t *state, size_t count, const struct action *a, struct words *to) {
    const struct reaction *r = system_reaction(s, state, a);
    bool moved = !s->nodes.missed && !is_repetition(s, r) && apply_reaction(s, state, count, a, r, to);
    if (s->symmetry.count > 1) symmetry_test(s);
    return moved;
}

/* Whether some node has several proposals, and no two of all are equal. */
static bool can_exchange_values(const struct system *s) {
    bool any = false;
    for (uint32_t i = 0; i < s->bounds.proposals; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (bytes_equal(s->nodes.proposals[i], s->nodes.proposals[k])) return false;
            any = any || proposer_of(s, i) == proposer_of(s, k);
        }
    }
    return any;
}

/* A node that has a proposal of its own keeps its name. */
static void begin_symmetry(struct system *s, uint32_t account) {
    uint32_t fixed = s->bounds.unlike;
    for (uint32_t i = 0; i < s->bounds.proposals; i++) fixed |= 1u << proposer_of(s, i) >> 1;
    s->values_alike = s->bounds.symmetry && s->nodes.protocol->untimed->opaque_values && can_exchange_values(s);
    symmetry_begin(s, fixed, account);
}

/* A message at once may overtake those that wait for a write. */
static bool needs_late(const struct system *s) {
    bool ordered = s->bounds.fifo || (s->nodes.queues && s->nodes.met.own_message);
    return s->nodes.protocol->user && s->nodes.met.write && s->nodes.met.at_once && ordered;
}

/* Others may hear of several steps whose writes are then lost. */
static bool needs_stalls(const struct system *s) {
    const struct nodes *n = &s->nodes;
    return n->protocol->user && n->met.write && (n->met.at_once || n->met.note || s->untorn) && s->bounds.crashes;
}

bool system_lacks_writes(const struct system *s) {
    return nodes_starts(&s->nodes) && (needs_late(s) != s->late || needs_stalls(s) != s->stalls);
}

bool system_learns(struct system *s) {
    if (!system_lacks_writes(s)) return false;
    s->late = needs_late(s);
    s->stalls = needs_stalls(s);
    if (s->late) { /* messages that wait have no images */
        s->bounds.symmetry = false;
        symmetry_free(&s->symmetry);
    }
    return true;
}

bool system_pools(const struct system *s) {
    return s->bounds.partial_order && s->nodes.protocol->untimed->pools && system_keeps_messages(s);
}

/* The roles of a built-in protocol are fixed, so its first state shows them. A user's node may change its mind. */
static bool is_proposer(struct system *s, uint16_t node) {
    if (s->nodes.protocol->user) return takes_proposals(s, node);
    return !nodes_step(&s->nodes, node - 1u, (struct input){.kind = INPUT_PROPOSE})->refused;
}

void system_begin(struct system *s, struct words *first) {
    uint32_t account = 0;
    s->proposer_count = 0;
    s->nodes.uses_up = s->judges.ends && s->bounds.lossless;
    s->nodes.noted = s->nodes.protocol->user ? s->judges.kinds : 0;
    s->retry_words = nodes_retry(&s->nodes) ? EXPLORE_PROPOSALS_MAX / sizeof(uint32_t) : 0;
    for (uint16_t node = 1; node <= s->node_count && s->bounds.proposals; node++)
        if (is_proposer(s, node)) s->proposers[s->proposer_count++] = node;
    for (size_t i = 0; i < s->nodes.begun; i++) account = judges_enter(&s->judges, account, s->nodes.events.at, i);
    for (uint16_t i = 0; i < s->node_count; i++) words_put(first, i);
    words_put(first, account);
    while (first->count < system_header(s)) words_put(first, 0);
    for (size_t i = 0; i < s->nodes.begun_sent; i++) system_send(s, first, s->nodes.sent.at[i]);
    begin_symmetry(s, account);
}
