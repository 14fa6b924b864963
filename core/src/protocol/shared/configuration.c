/* See configuration.h. */
#include "protocol/shared/configuration.h"

#include "protocol/joint.h"
#include "protocol/shared/view.h"

enum { FORMAT = 1, ROLE_VOTER = 1, ROLE_BEFORE = 2, ROLE_LEARNER = 4, ROLE_GONE = 8 };

struct configuration configuration_first(const struct members *m, uint16_t founders) {
    struct configuration c = {0};
    for (uint16_t i = 0; i < m->count; i++) c.nodes[i] = m->succession ? (uint16_t)(i + 1) : m->ids[i];
    for (uint16_t i = 0; i < founders; i++) set_add(&c.voters, i);
    return c;
}

void configuration_put(struct configuration *c, int slot, uint8_t what) {
    set_put(&c->learners, slot, what == CHANGE_ADD);
    set_put(&c->voters, slot, what == CHANGE_PROMOTE);
    set_put(&c->gone, slot, what == CHANGE_REMOVE);
}

bool configuration_is_near(const struct configuration *a, const struct configuration *b) {
    struct member_set differ = {{a->voters.words[0] ^ b->voters.words[0], a->voters.words[1] ^ b->voters.words[1]}};
    return set_count(&differ) <= 1;
}

/* ---- encoding: u8 format, u16 count, then u16 id and u8 role for each node that has a role ---- */

static uint8_t role_of(const struct configuration *c, int slot) {
    return (uint8_t)((set_has(&c->voters, slot) ? ROLE_VOTER : 0) | (set_has(&c->before, slot) ? ROLE_BEFORE : 0) |
                     (set_has(&c->learners, slot) ? ROLE_LEARNER : 0) | (set_has(&c->gone, slot) ? ROLE_GONE : 0));
}

void configuration_write(const struct configuration *c, const struct members *m, struct writer *w) {
    uint16_t count = 0;
    for (uint16_t i = 0; i < m->count; i++) count = (uint16_t)(count + (role_of(c, i) != 0));
    write_u8(w, FORMAT);
    write_u16(w, count);
    for (uint16_t i = 0; i < m->count; i++) {
        if (!role_of(c, i)) continue;
        write_u16(w, c->nodes[i]);
        write_u8(w, role_of(c, i));
    }
}

bool configuration_read(struct configuration *c, const struct members *m, struct reader *in) {
    *c = configuration_first(m, 0);
    bool sound = read_u8(in) == FORMAT;
    uint16_t count = read_u16(in);
    for (uint16_t i = 0; i < count && sound && !in->failed; i++) {
        uint16_t node = read_u16(in);
        int slot = members_place(m, node);
        uint8_t role = read_u8(in);
        sound = slot >= 0 && role && role < 2 * ROLE_GONE;
        if (!sound) break;
        c->nodes[slot] = node;
        set_put(&c->voters, slot, role & ROLE_VOTER);
        set_put(&c->before, slot, role & ROLE_BEFORE);
        set_put(&c->learners, slot, role & ROLE_LEARNER);
        set_put(&c->gone, slot, role & ROLE_GONE);
    }
    return sound && !in->failed && !set_is_empty(&c->voters);
}

/* ---- counting ---- */

static size_t count_in(const struct member_set *voters, const struct member_set *who) {
    return set_count(&(struct member_set){{voters->words[0] & who->words[0], voters->words[1] & who->words[1]}});
}

static enum quorum_result vote_of(const struct member_set *voters, const struct member_set *yes,
                                  const struct member_set *no) {
    if (set_is_empty(voters)) return QUORUM_WON;
    return quorum_vote(count_in(voters, yes), count_in(voters, no), set_count(voters));
}

enum quorum_result configuration_vote(const struct configuration *c, const struct member_set *yes,
                                      const struct member_set *no) {
    return joint_vote(vote_of(&c->voters, yes, no), vote_of(&c->before, yes, no));
}

bool configuration_met(const struct configuration *c, const struct member_set *who) {
    return configuration_vote(c, who, &(struct member_set){0}) == QUORUM_WON;
}

static uint64_t reached_by(const struct member_set *voters, const uint64_t *values) {
    uint64_t theirs[MEMBERS_MAX];
    size_t count = 0;
    for (int word = 0; word < QUORUM_WORDS; word++)
        for (uint64_t left = voters->words[word]; left; left &= left - 1)
            theirs[count++] = values[64 * word + __builtin_ctzll(left)];
    return joint_majority_commit(theirs, count);
}

uint64_t configuration_reached(const struct configuration *c, const uint64_t *values) {
    return joint_commit(reached_by(&c->voters, values), reached_by(&c->before, values));
}

/* ---- inspection ---- */

/* Bit i - 1: node i, or place i where slots are places. */
static uint64_t shown(const struct members *m, const struct member_set *slots) {
    uint64_t nodes = 0;
    if (__builtin_expect(!m->returns, 1)) return slots->words[0];
    for (uint64_t left = slots->words[0]; left; left &= left - 1)
        nodes |= UINT64_C(1) << (m->ids[__builtin_ctzll(left)] - 1);
    return nodes;
}

void configuration_note(const struct configuration *c, const struct members *m, struct outbox *out, uint64_t term) {
    outbox_note(out, QRT_KIND_MEMBERS, 0, 0, term, c->index, shown(m, &c->voters), shown(m, &c->before));
}

void configuration_status(const struct configuration *c, const struct members *m, struct protocol_status *s) {
    s->voters = c->index ? (uint16_t)set_count(&c->voters) : 0;
    s->voting = shown(m, &c->voters);
    s->learning = shown(m, &c->learners);
}

static void inspect_set(const struct members *m, inspect_fn *field, void *context, const char *name,
                        const struct member_set *set) {
    char text[6 * MEMBERS_MAX] = "";
    size_t used = 0;
    for (uint16_t i = 0; i < m->count; i++)
        if (set_has(set, i)) used += text_format(text + used, sizeof text - used, used ? " %u" : "%u", m->ids[i]);
    field(context, name, text);
}

void configuration_inspect(const struct configuration *c, const struct members *m, inspect_fn *field, void *context) {
    inspect_set(m, field, context, "voters", &c->voters);
    inspect_set(m, field, context, "learners", &c->learners);
    inspect_set(m, field, context, "removed", &c->gone);
    view_number(field, context, "members_since", c->index);
}

/* ---- the configurations of one log ---- */

static void push(struct configurations *all, const struct configuration *c) {
    array_push(all, *c);
}

void configurations_reset(struct configurations *all, const struct configuration *c) {
    all->count = 0;
    push(all, c);
}

void configurations_clone(struct configurations *to, const struct configurations *from) {
    array_copy(to, from);
}

bool configurations_append(struct configurations *all, const struct members *m, uint64_t index, struct bytes data) {
    struct configuration c;
    struct reader in = reader_of(data);
    if (!configuration_read(&c, m, &in)) return false;
    c.index = index;
    push(all, &c);
    return true;
}

bool configurations_truncate(struct configurations *all, uint64_t last) {
    size_t count = all->count;
    while (all->count > 1 && configurations_last(all)->index > last) all->count--;
    return all->count != count;
}

void configurations_compact(struct configurations *all, uint64_t base) {
    size_t gone = (size_t)(configurations_at(all, base) - all->at);
    all->count -= gone;
    if (gone) memmove(all->at, all->at + gone, all->count * sizeof *all->at);
}

const struct configuration *configurations_at(const struct configurations *all, uint64_t index) {
    size_t i = all->count - 1;
    while (i > 0 && all->at[i].index > index) i--;
    return &all->at[i];
}

static bool has_vote(const struct configuration *c, int slot, uint16_t node) {
    return c && c->nodes[slot] == node && configuration_votes(c, slot);
}

bool configurations_let_lead(const struct configurations *all, int slot, uint16_t node, uint64_t commit) {
    const struct configuration *now = configurations_last(all);
    return has_vote(now, slot, node) || (now->index > commit && has_vote(configurations_previous(all), slot, node));
}
