/* See roles.h. */
#include "fault/roles.h"

#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "fault/verbs.h"
#include "option/option.h"

const char *role_meant(const char *word) {
    if (word && text_lists("primary head coordinator", word)) return "leader";
    return word && !strcmp(word, "backup") ? "follower" : word;
}

static uint16_t id_of_fixed_role(const char *word) {
    if (!strcmp(word, "leader")) return ID_OF_LEADER;
    return strcmp(word, "follower") ? 0 : ID_OF_FOLLOWER;
}

uint16_t role_id(const char *word) {
    return word ? id_of_fixed_role(role_meant(word)) : 0;
}

bool role_is_word(const char *word) {
    static const char *const reserved[] = {"leader", "follower", "random", "all", "any", "majority", "minority"};
    if (role_id(word)) return true;
    if (!word || strlen(word) >= NAME_TEXT_MAX || !(text_is_letter(*word) || (uint8_t)*word >= 0x80)) return false;
    if (strchr("nNc", *word) && text_is_digit(word[1])) return false;
    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
        if (!strncmp(word, reserved[i], 2) && option_edits(word, reserved[i]) <= 1) return false;
    return true;
}

uint16_t role_add(struct role_words *words, const char *word) {
    if (id_of_fixed_role(word)) return id_of_fixed_role(word);
    uint64_t name = name_number(word);
    for (uint16_t i = 0; i < ROLE_WORDS_MAX; i++) {
        if (!words->names[i]) words->names[i] = name;
        if (words->names[i] == name) return (uint16_t)(ID_OF_WORD + i);
    }
    return 0;
}

struct role_name role_name(const struct role_words *words, unsigned id) {
    struct role_name name;
    CHECK(id_is_role(id));
    if (id == ID_OF_LEADER) return (struct role_name){"leader"};
    if (id == ID_OF_FOLLOWER) return (struct role_name){"follower"};
    name_text(words->names[id - ID_OF_WORD], name.text);
    return name;
}

bool directive_has_role(const struct directive *d, uint16_t id) {
    return d->node == id || d->from == id || d->to == id || d->group_of[id];
}

bool directive_has_roles(const struct directive *d) {
    for (uint16_t id = ID_OF_LEADER; id <= ID_OF_LAST; id++)
        if (directive_has_role(d, id)) return true;
    return false;
}

bool directive_needs_leader(const struct directive *d) {
    return d->target == FAULT_LEADER || d->target == FAULT_FOLLOWER || d->shape == FAULT_SOLO || directive_has_roles(d);
}

/* If groups name a node both by its id and by its role, the role decides. */
static bool cast_role(struct directive *d, uint16_t role, uint16_t node) {
    if (!node) return !directive_has_role(d, role);
    if (d->node == role) d->node = node;
    if (d->from == role) d->from = node;
    if (d->to == role) d->to = node;
    if (d->group_of[role]) d->group_of[node] = d->group_of[role];
    d->group_of[role] = 0;
    return true;
}

bool directive_replace_synonym(struct directive *d, uint16_t id) {
    uint16_t meant = role_id(role_name(&d->words, id).text);
    if (!meant) return false;
    cast_role(d, id, meant);
    if (verb_scope(d->verb) == SCOPE_NODE) {
        d->target = meant == ID_OF_LEADER ? FAULT_LEADER : FAULT_FOLLOWER;
        d->node = 0;
    } else if (d->shape == FAULT_ONE && meant == ID_OF_LEADER) {
        d->shape = FAULT_SOLO;
        d->node = 0;
    }
    return true;
}

bool directive_cast(struct directive *d, const struct fault_roles *roles) {
    for (uint16_t id = ID_OF_LEADER; id <= ID_OF_LAST; id++)
        if (!cast_role(d, id, roles->nodes[id - ID_OF_LEADER])) return false;
    return true;
}

void directive_peer_from_role(struct directive *d) {
    if (!d->moment_count || !id_is_role(d->node) || strcmp(role_name(&d->words, d->node).text, "peer")) return;
    d->peer = true;
    d->node = d->target = 0;
}

void directive_peer_to_role(struct directive *d) {
    if (!d->peer) return;
    d->peer = false;
    d->node = role_add(&d->words, "peer");
    if (d->verb != FAULT_PARTITION) d->target = FAULT_NODE;
}

uint16_t fault_targets(const struct directive *d, uint64_t random, uint16_t nodes, struct fault_members members,
                       const bool *suits, uint16_t *out) {
    uint16_t candidates = 0, taken = 0;
    if (d->target == FAULT_NODE) return (*out = d->node) && d->node <= nodes;
    for (uint16_t i = 1; i <= nodes; i++) {
        bool may = (!suits || suits[i]) && (d->target == FAULT_ALL || !members_have(members.removed, i));
        if (d->target == FAULT_REGION ? d->group_of[i] : may) out[candidates++] = i;
    }
    if (d->target == FAULT_ALL || d->target == FAULT_REGION) return candidates;
    int present = nodes - __builtin_popcountll(members.removed);
    int wanted = d->target == FAULT_MAJORITY ? present / 2 + 1 : d->target == FAULT_MINORITY ? (present - 1) / 2 : 1;
    int voters = d->target == FAULT_MINORITY ? (present - __builtin_popcountll(members.learners) - 1) / 2 : wanted;
    for (uint16_t i = 0; taken < wanted && i < candidates; i++) { /* Fisher and Yates */
        uint64_t pick = i + random_scale(random_keyed(random, i, 0), (uint64_t)(candidates - i));
        uint16_t picked = out[pick];
        out[pick] = out[i];
        if (members_have(members.learners, picked) || voters-- > 0) out[taken++] = picked;
    }
    return taken;
}
