#include "runtime/condition.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "option/option.h"
#include "runtime/network.h"

static const struct {
    const char *name;
    uint8_t kind;
} words[] = {{"commit", CONDITION_COMMIT},
             {"applied", CONDITION_APPLIED},
             {"term", CONDITION_TERM},
             {"events", CONDITION_EVENTS},
             {"violated", CONDITION_VIOLATED}};

const struct condition condition_never = {.kind = CONDITION_EVENTS, .value = UINT64_MAX};

static bool refers(const char *text, const char *format, uint64_t *value) {
    char digits[19] = "";
    int end = 0;
    if (sscanf(text, format, digits, &end) != 1 || !end || text[end]) return false;
    *value = strtoull(digits, NULL, 10);
    return true;
}

qrt_status condition_parse(struct condition *c, const char *text, struct error *e) {
    char word[32] = "", digits[19] = "";
    uint64_t value;
    int end = 0;
    *c = (struct condition){0};
    bool other = refers(text, " leader != %18[0-9] %n", &value) || refers(text, " leader != n%18[0-9] %n", &value);
    if (other && value <= UINT16_MAX) {
        *c = (struct condition){CONDITION_LEADER, (uint16_t)value, 0};
        return QRT_OK;
    }
    if (refers(text, " ticket %18[0-9] %n", &value)) {
        *c = (struct condition){CONDITION_TICKET, 0, value};
        return QRT_OK;
    }
    if (refers(text, " replicated on %18[0-9] %n", &value) && value && value <= FAULT_NODES_MAX) {
        *c = (struct condition){CONDITION_REPLICATED, 0, value};
        return QRT_OK;
    }
    if (sscanf(text, " %31[a-z] >= %18[0-9] %n", word, digits, &end) == 2 && end && !text[end])
        for (size_t i = 0; i < sizeof words / sizeof *words; i++)
            if (!strcmp(word, words[i].name)) {
                *c = (struct condition){words[i].kind, 0, strtoull(digits, NULL, 10)};
                return QRT_OK;
            }
    if (sscanf(text, " %31[a-z] %n", word, &end) == 1 && end && !text[end]) {
        if (!strcmp(word, "leader")) return c->kind = CONDITION_LEADER, QRT_OK;
        if (!strcmp(word, "idle")) return c->kind = CONDITION_IDLE, QRT_OK;
        if (!strcmp(word, "loaded")) return c->kind = CONDITION_LOADED, QRT_OK;
        if (!strcmp(word, "settled")) return c->kind = CONDITION_SETTLED, QRT_OK;
        if (!strcmp(word, "replicated")) return c->kind = CONDITION_REPLICATED, QRT_OK;
        if (!strcmp(word, "saved")) return c->kind = CONDITION_SAVED, QRT_OK;
        if (!strcmp(word, "violated")) return c->kind = CONDITION_VIOLATED, c->value = 1, QRT_OK;
    }
    return error_set(e, QRT_EPARSE,
                     "'%s' is not a condition; there are: leader, leader != N, commit >= N, applied >= N, term >= N, "
                     "events >= N, violated, violated >= N, idle, settled, replicated, saved, ticket N",
                     text);
}

static uint16_t seen_role(const struct cluster_seen *s, uint8_t role, bool latest) {
    uint16_t found = 0;
    uint64_t term = 0;
    for (uint16_t i = 1; i <= s->nodes; i++) {
        const struct node_seen *n = &s->node[i];
        if (!n->up || n->paused || n->status.role != role) continue;
        if (found && (latest ? n->status.term < term : n->status.term <= term)) continue;
        found = i;
        term = n->status.term;
    }
    return found;
}

uint16_t seen_leader(const struct cluster_seen *s) {
    return seen_role(s, QRT_ROLE_LEADER, false);
}

/* Among candidates of one term, the node with the highest number. */
uint16_t seen_candidate(const struct cluster_seen *s) {
    return seen_role(s, QRT_ROLE_CANDIDATE, true);
}

uint16_t seen_winner(const struct cluster_seen *s) {
    struct protocol_status latest = {0};
    for (const struct node_seen *n = s->node + 1; n <= s->node + s->nodes; n++)
        if (n->up && n->status.leader && n->status.term >= latest.term) latest = n->status;
    if (!latest.leader || latest.leader > s->nodes) return 0;
    const struct node_seen *n = &s->node[latest.leader];
    bool unaware = n->status.role != QRT_ROLE_LEADER && n->status.role != QRT_ROLE_RECOVERING;
    return n->up && !n->paused && unaware ? latest.leader : 0;
}

const struct protocol_status *seen_newest(const struct cluster_seen *s) {
    uint16_t leader = seen_leader(s);
    const struct protocol_status *best = &s->node[leader ? leader : 1].status;
    for (uint16_t i = 2; !leader && i <= s->nodes; i++)
        if (s->node[i].status.commit > best->commit) best = &s->node[i].status;
    return best;
}

bool seen_removed(const struct cluster_seen *s, uint16_t node) {
    const struct protocol_status *best = seen_newest(s);
    return !s->groups && best->voters && node <= 64 && !((best->voting | best->learning) >> (node - 1) & 1);
}

uint16_t seen_settled(const struct cluster_seen *s) {
    uint16_t leader = seen_leader(s);
    return leader && !s->node[leader].status.changing ? leader : 0;
}

unsigned seen_voters(const struct cluster_seen *s, uint16_t founders) {
    unsigned least = s->nodes, changing = 2;
    for (uint16_t i = 1; i <= s->nodes; i++) {
        unsigned voters = s->node[i].status.voters ? s->node[i].status.voters : founders;
        if (voters && voters < least) least = voters;
    }
    return !founders ? least : least > changing ? least - changing : 1;
}

static bool nodes_reached(const struct cluster_seen *s, const struct condition *c) {
    bool any = false, all = true;
    for (uint16_t i = 1; i <= s->nodes - s->overseers - s->witnesses; i++) {
        const struct protocol_status *st = &s->node[i].status;
        if (!s->node[i].up || s->node[i].elsewhere) continue;
        uint64_t value = c->kind == CONDITION_COMMIT ? st->commit : c->kind == CONDITION_TERM ? st->term : st->applied;
        any = any || value >= c->value;
        all = all && value >= c->value;
    }
    return c->kind == CONDITION_APPLIED ? any && all : any;
}

static bool all_saved(const struct cluster_seen *s) {
    for (uint16_t i = 1; i <= s->nodes; i++)
        if (s->node[i].up && !s->node[i].paused && s->node[i].status.saving) return false;
    return true;
}

static bool group_holds(const struct condition *c, const struct cluster_seen *s) {
    uint16_t leader = seen_leader(s);
    if (c->kind == CONDITION_LEADER) return leader && leader != c->except;
    if (c->kind == CONDITION_SETTLED) return leader && !s->node[leader].status.changing;
    return c->kind == CONDITION_SAVED ? all_saved(s) : nodes_reached(s, c);
}

static bool groups_hold(const struct condition *c, const struct witness *w, void *runtime) {
    bool any = c->kind == CONDITION_COMMIT || c->kind == CONDITION_TERM, holds;
    struct cluster_seen s;
    w->look(runtime, 0, &s);
    holds = group_holds(c, &s);
    for (uint16_t group = 1; group <= s.groups && (group == 1 || holds != any); group++) {
        w->look(runtime, group, &s);
        holds = group_holds(c, &s);
    }
    return holds;
}

/* Counts the group's voters into `held`, by node. */
static bool is_replicated(const struct cluster_seen *s, uint8_t *held) {
    uint16_t leader = seen_settled(s), voters = 0;
    const struct protocol_status *led = &s->node[leader].status;
    if (!leader || (s->replicas && led->learning)) return false;
    if (led->in_sync && __builtin_popcountll(led->in_sync) < s->nodes - s->witnesses) return false;
    for (uint16_t i = 1; i <= s->nodes; i++) {
        const struct node_seen *n = &s->node[i];
        if (s->replicas || led->voters ? !(led->voting >> (i - 1) & 1) : n->elsewhere) continue;
        if (!n->up || n->paused || n->elsewhere || n->status.role == QRT_ROLE_RECOVERING) return false;
        held[i]++;
        voters++;
    }
    return !s->replicas || voters == s->replicas;
}

static bool all_replicated(const struct condition *c, const struct witness *w, void *runtime) {
    uint8_t held[SIM_NODES_MAX + 1] = {0};
    struct cluster_seen s;
    w->look(runtime, 0, &s);
    if (!s.groups) return is_replicated(&s, held);
    for (uint16_t group = 1; group <= s.groups; group++) {
        w->look(runtime, group, &s);
        if (!is_replicated(&s, held)) return false;
    }
    for (uint16_t i = 1; c->value && i <= s.nodes; i++) {
        bool shares = !s.spread || network_region(s.spread, i) == network_region(s.spread, (uint16_t)c->value);
        if (shares && held[i] > held[c->value] + 1) return false;
    }
    return true;
}

bool condition_holds(const struct condition *c, const struct witness *w, void *runtime) {
    if (c->or_else && c->or_else(c->context)) return true;
    switch ((enum condition_kind)c->kind) {
    case CONDITION_NONE: return false;
    case CONDITION_EVENTS: return w->events(runtime) >= c->value;
    case CONDITION_IDLE: return w->idle(runtime, false);
    case CONDITION_LOADED: return w->idle(runtime, true);
    case CONDITION_TICKET: return w->ended(runtime, c->value);
    case CONDITION_VIOLATED: return c->violations(c->judges) >= c->value;
    case CONDITION_REPLICATED:
        return (c->leaderless || all_replicated(c, w, runtime)) && (!c->has_data || c->has_data(c->wait));
    case CONDITION_LEADER:
    case CONDITION_SETTLED:
    case CONDITION_SAVED:
    case CONDITION_COMMIT:
    case CONDITION_APPLIED:
    case CONDITION_TERM: return groups_hold(c, w, runtime);
    }
    return true;
}
