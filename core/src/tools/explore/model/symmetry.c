/* See symmetry.h. */
#include "tools/explore/model/symmetry.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/explore/model/system.h"

#define UNKNOWN UINT32_MAX

static uint32_t image(const struct symmetry *y, const struct images *of, uint32_t thing, uint32_t renaming) {
    size_t at = (size_t)thing * y->count + renaming;
    return at < of->count ? of->at[at] - 1 : UNKNOWN;
}

uint32_t symmetry_image(const struct symmetry *y, const struct images *of, uint32_t thing, uint32_t renaming) {
    uint32_t known = image(y, of, thing, renaming);
    CHECK(known != UNKNOWN);
    return known;
}

/* A thing has only one image under a renaming. */
static void set_image(struct symmetry *y, struct images *of, uint32_t thing, uint32_t renaming, uint32_t to) {
    size_t at = (size_t)thing * y->count + renaming;
    array_reach(of, at + 1);
    if (of->at[at] && of->at[at] != to + 1) y->broken = true;
    of->at[at] = to + 1;
}

/* ---- the images of steps ---- */

/* How many of these messages have the same sender and receiver as `p`. */
static uint32_t count_on_link(const struct nodes *n, const uint32_t *sent, uint32_t count, struct parcel p) {
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++)
        found += n->parcels.at[sent[i]].from == p.from && n->parcels.at[sent[i]].to == p.to;
    return found;
}

/* The image of the k-th message on a link is the k-th message on the renamed link. */
static void pair_messages(struct system *s, uint32_t renaming, const uint32_t *sent, const uint32_t *renamed,
                          uint32_t count) {
    struct symmetry *y = &s->symmetry;
    const struct nodes *n = &s->nodes;
    for (uint32_t i = 0; i < count && !y->broken; i++) {
        struct parcel p = n->parcels.at[sent[i]];
        uint32_t earlier = count_on_link(n, sent, i, p), k = 0;
        p.from = (uint16_t)(y->names[renaming][p.from - 1] + 1);
        p.to = (uint16_t)(y->names[renaming][p.to - 1] + 1);
        while (k < count && count_on_link(n, renamed, k + 1, p) <= earlier) k++;
        if (k == count)
            y->broken = true;
        else
            set_image(y, &y->parcels, sent[i], renaming, renamed[k]);
    }
}

static struct input renamed_input(const struct system *s, uint32_t renaming, struct input input) {
    const struct symmetry *y = &s->symmetry;
    uint32_t refusers = 0;
    for (uint16_t i = 0; i < s->node_count; i++) refusers |= (input.refusers >> i & 1u) << y->names[renaming][i];
    input.refusers = (uint8_t)refusers;
    if (input.kind == INPUT_MESSAGE || input.kind == INPUT_LOSS)
        input.what = image(y, &y->parcels, input.what, renaming);
    return input;
}

/* Whether two reactions agree in everything that decides which steps the system offers. */
static bool look_alike(const struct nodes *n, const struct reaction *a, const struct reaction *b) {
    const struct place *p = &n->places.at[a->to], *q = &n->places.at[b->to];
    return a->sent_count == b->sent_count && a->event_count == b->event_count && a->written == b->written &&
           a->cut_count == b->cut_count && a->early == b->early && a->refused == b->refused &&
           a->ignored == b->ignored && p->timers == q->timers && p->later == q->later &&
           !memcmp(a->answers, b->answers, sizeof a->answers) &&
           (!n->protocol->user || a->draws.next == b->draws.next) && p->decided == q->decided && p->down == q->down &&
           p->recovering == q->recovering && (!n->protocol->untimed->rounds || p->round == q->round);
}

/* Reactions are tested in their order, so the images of the place and the message are known: an earlier reaction made
 * them. */
static void test_reaction(struct system *s, uint32_t number, uint32_t renaming) {
    struct symmetry *y = &s->symmetry;
    struct nodes *n = &s->nodes;
    const struct reaction r = n->reactions.at[number];
    const struct reaction *renamed =
        nodes_step(n, image(y, &y->places, r.from, renaming), renamed_input(s, renaming, r.input));
    y->why = (struct asymmetry){ASYMMETRY_STEP, renaming, number, (uint32_t)(renamed - n->reactions.at)};
    if (!look_alike(n, &r, renamed)) y->broken = true;
    set_image(y, &y->reactions, number, renaming, (uint32_t)(renamed - n->reactions.at));
    set_image(y, &y->places, r.to, renaming, renamed->to);
    if (r.sent_count) pair_messages(s, renaming, n->sent.at + r.sent, n->sent.at + renamed->sent, r.sent_count);
}

void symmetry_test(struct system *s) {
    struct symmetry *y = &s->symmetry;
    for (; y->count > 1 && y->tested < s->nodes.reactions.count && !y->broken; y->tested++)
        for (uint32_t renaming = 1; renaming < y->count && !y->broken; renaming++)
            test_reaction(s, (uint32_t)y->tested, renaming);
}

/* ---- the images of accounts ---- */

void symmetry_note(struct system *s, uint32_t from, uint32_t reaction, uint32_t to) {
    struct symmetry *y = &s->symmetry;
    if (y->count < 2 || (to < y->origins.count && y->origins.at[to].known)) return;
    if (s->nodes.frozen) {
        s->nodes.missed = true;
        return;
    }
    array_reach(&y->origins, (size_t)to + 1);
    y->origins.at[to] = (struct origin){from, reaction, true};
}

static void break_at(struct symmetry *y, uint32_t renaming, uint32_t reaction) {
    if (!y->broken)
        y->why = (struct asymmetry){ASYMMETRY_STEP, renaming, reaction, image(y, &y->reactions, reaction, renaming)};
    y->broken = true;
}

/* The image of the account before it, and then the events of the renamed step. */
static uint32_t account_image(struct system *s, uint32_t account, uint32_t renaming) {
    struct symmetry *y = &s->symmetry;
    uint32_t known = image(y, &y->accounts, account, renaming);
    if (known != UNKNOWN) return known;
    if (s->nodes.frozen) {
        s->nodes.missed = true;
        return account;
    }
    struct origin origin = y->origins.at[account];
    uint32_t from = account_image(s, origin.account, renaming);
    uint32_t reaction = image(y, &y->reactions, origin.reaction, renaming);
    uint32_t to = system_judge(s, from, &s->nodes.reactions.at[reaction]);
    const struct account *renamed = &s->judges.accounts.at[to];
    if (renamed->violated || renamed->owes != s->judges.accounts.at[account].owes)
        break_at(y, renaming, origin.reaction);
    symmetry_note(s, from, reaction, to);
    set_image(y, &y->accounts, account, renaming, to);
    return to;
}

void symmetry_test_account(struct system *s, uint32_t from, uint32_t reaction, uint32_t to) {
    struct symmetry *y = &s->symmetry;
    symmetry_test(s);
    for (uint32_t renaming = 1; renaming < y->count && !y->broken && !s->judges.accounts.at[to].violated; renaming++) {
        if (s->nodes.missed || s->judges.missed) return;
        const struct reaction *renamed = &s->nodes.reactions.at[image(y, &y->reactions, reaction, renaming)];
        uint32_t reached = system_judge(s, account_image(s, from, renaming), renamed);
        if (reached == account_image(s, to, renaming)) continue;
        if (s->nodes.frozen)
            s->nodes.missed = true;
        else
            break_at(y, renaming, reaction);
    }
}

/* ---- the images of states ---- */

static int compare(const uint32_t *a, const uint32_t *b, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (a[i] != b[i]) return a[i] < b[i] ? -1 : 1;
    return 0;
}

void symmetry_places(const struct system *s, uint32_t renaming, const uint32_t *state, uint32_t *to) {
    const struct symmetry *y = &s->symmetry;
    for (uint16_t i = 0; i < s->node_count; i++) to[y->names[renaming][i]] = image(y, &y->places, state[i], renaming);
}

/* Renames the words after the places. */
static void rename_rest(struct system *s, uint32_t renaming, const uint32_t *state, size_t count, uint32_t *to) {
    for (size_t i = s->node_count; i < system_header(s); i++) to[i] = state[i];
    system_edit_tally(s, to)->account = account_image(s, system_tally(s, state)->account, renaming);
    for (size_t i = system_header(s); i < count; i++) {
        uint32_t message = image(&s->symmetry, &s->symmetry.parcels, state[i], renaming);
        size_t at = i;
        for (; at > system_header(s) && system_rank(s, to[at - 1]) > system_rank(s, message); at--) to[at] = to[at - 1];
        to[at] = message;
    }
}

/* The places alone rule out most renamings. A state that violates a property ends the search, and needs no image. */
const uint32_t *symmetry_least(struct system *s, struct words *state) {
    const struct symmetry *y = &s->symmetry;
    size_t count = state->count, nodes = s->node_count;
    if (y->count < 2 || y->broken || s->nodes.missed || system_account(s, state->at)->violated) return state->at;
    array_reserve(state, 3 * count);
    uint32_t *least = state->at, *other = state->at + count;
    for (uint32_t renaming = 1; renaming < y->count; renaming++) {
        symmetry_places(s, renaming, state->at, other);
        if (compare(other, least, nodes) > 0) continue;
        rename_rest(s, renaming, state->at, count, other);
        if (compare(other, least, count) >= 0) continue;
        least = other;
        other = state->at + (least == state->at + count ? 2 * count : count);
    }
    return least;
}

/* ---- the renamings ---- */

/* Adds to each renaming those that also exchange the names of `node` and of one of the earlier nodes that are like
 * it. */
static void add_renamings(struct symmetry *y, uint16_t node, uint32_t alike) {
    uint32_t before = y->count;
    if (before * ((uint32_t)__builtin_popcount(alike) + 1) > RENAMINGS_MAX) return;
    for (uint16_t other = 0; other < node; other++) {
        for (uint32_t i = 0; (alike >> other & 1) && i < before; i++) {
            uint8_t *names = memcpy(y->names[y->count++], y->names[i], sizeof *y->names);
            names[node] = y->names[i][other];
            names[other] = y->names[i][node];
        }
    }
}

static void list_renamings(struct system *s, uint32_t fixed) {
    struct symmetry *y = &s->symmetry;
    uint32_t (*role)(const void *) = s->nodes.protocol->untimed->role;
    y->names = mem_zero(RENAMINGS_MAX, sizeof *y->names);
    y->count = 1;
    for (uint8_t node = 0; node < s->node_count; node++) y->names[0][node] = node;
    for (uint16_t node = 0; node < s->node_count; node++) {
        uint32_t alike = 0, before = y->count;
        for (uint16_t other = 0; other < node && !(fixed >> node & 1); other++)
            if (!(fixed >> other & 1) && role(s->nodes.places.at[other].live) == role(s->nodes.places.at[node].live))
                alike |= 1u << other;
        add_renamings(y, node, alike);
        if (alike && y->count == before) fixed |= 1u << node;
    }
}

/* The first state is its own image. */
void symmetry_begin(struct system *s, uint32_t fixed, uint32_t account) {
    struct symmetry *y = &s->symmetry;
    if (y->names || y->broken || !s->bounds.symmetry || !s->nodes.protocol->untimed->role) return;
    list_renamings(s, fixed);
    symmetry_note(s, account, 0, account);
    for (uint32_t renaming = 1; renaming < y->count && !y->broken; renaming++) {
        y->why = (struct asymmetry){ASYMMETRY_START, renaming};
        for (uint16_t i = 0; i < s->node_count; i++) {
            if (s->nodes.places.at[i].timers != s->nodes.places.at[y->names[renaming][i]].timers) y->broken = true;
            set_image(y, &y->places, i, renaming, y->names[renaming][i]);
        }
        set_image(y, &y->accounts, account, renaming, account);
        pair_messages(s, renaming, s->nodes.sent.at, s->nodes.sent.at, (uint32_t)s->nodes.begun_sent);
    }
    symmetry_test(s);
}

void symmetry_free(struct symmetry *y) {
    free(y->names);
    array_free(&y->places);
    array_free(&y->parcels);
    array_free(&y->reactions);
    array_free(&y->accounts);
    array_free(&y->origins);
    *y = (struct symmetry){.broken = y->broken};
}

uint64_t symmetry_memory(const struct symmetry *y) {
    size_t images = y->places.capacity + y->parcels.capacity + y->reactions.capacity + y->accounts.capacity;
    return images * sizeof(uint32_t) + array_bytes(&y->origins);
}
