#include "check/uptime.h"

#include <stdlib.h>

#define UPTIME_KINDS (KIND(START) | KIND(CRASH) | KIND(PAUSE) | KIND(RESUME) | KIND(ROLE) | KIND(OPINION))
#define SUBSETS_MOST 16 /* up to this many members, the prediction enumerates all subsets */

static void reach(struct uptime *u, uint16_t node) {
    if (node <= u->nodes) return;
    u->node = mem_resize(u->node, (node + 1u) * sizeof *u->node);
    while (u->nodes < node) u->node[++u->nodes] = (struct uptime_node){.fell = -1};
}

void uptime_init(struct uptime *u, const struct check_config *config) {
    *u = (struct uptime){.config = config, .kinds = UPTIME_KINDS | (config->chained ? KIND(STATE) : 0), .begin = -1};
    size_t members = (size_t)config->member_count * (config->groups ? config->groups : 1);
    for (size_t i = members; i-- > 0;) {
        reach(u, config->members[i]);
        u->node[config->members[i]].member = true;
    }
}

void uptime_free(struct uptime *u) {
    free(u->node);
}

void uptime_clone(struct uptime *to, const struct uptime *from) {
    *to = *from;
    if (from->node) to->node = mem_copy(from->node, (from->nodes + 1u) * sizeof *from->node);
}

static bool is_there(const struct uptime_node *n) {
    return n->started && !n->paused;
}

/* A leader needs only a quorum to commit. Without a leader, the nodes also need a quorum to elect. */
static bool holds_quorum(const struct uptime *u, const uint64_t members[2], bool led) {
    if (!led && u->config->elects && !u->config->elects(u->config->rule, members)) return false;
    if (u->config->quorum) return u->config->quorum(u->config->rule, members);
    int count = __builtin_popcountll(members[0]) + __builtin_popcountll(members[1]);
    return 2 * count > u->config->member_count;
}

static bool group_has_quorum(const struct uptime *u, const uint16_t *nodes) {
    uint64_t members[2] = {0};
    if (u->config->member_count > 8 * sizeof members) return 2 * u->up > u->config->member_count;
    for (uint16_t i = 0; i < u->config->member_count; i++)
        if (is_there(&u->node[nodes[i]])) members[i / 64] |= UINT64_C(1) << i % 64;
    return holds_quorum(u, members, u->led);
}

static void count_up(struct uptime *u) {
    uint16_t group = u->config->groups ? 1 : 0;
    u->up = 0;
    for (uint16_t i = 1; i <= u->nodes; i++) u->up = (uint16_t)(u->up + (u->node[i].member && is_there(&u->node[i])));
    do u->quorum = group_has_quorum(u, check_members(u->config, group));
    while (u->quorum && ++group <= u->config->groups);
}

static bool all_led(const struct uptime *u) {
    uint64_t led = 0;
    for (uint16_t i = 1; i <= u->nodes; i++) {
        if (u->node[i].missed) return false;
        led |= is_there(&u->node[i]) ? u->node[i].leads : 0;
    }
    return __builtin_popcountll(led) >= (u->config->groups ? u->config->groups : 1);
}

static void pass(struct uptime *u, int64_t now) {
    if (u->begin < 0) u->begin = u->now = now;
    int64_t time = now - u->now;
    if (time <= 0) return; /* live events may come a little out of order */
    u->now = now;
    u->up_ns += time * u->up;
    if (u->quorum) u->quorum_ns += time;
    if (u->led) u->led_ns += time;
}

static void notice(struct uptime *u, struct uptime_node *n, int64_t now) {
    if (n->fell < 0 || n->noticed) return;
    n->noticed = true;
    u->noticed++;
    u->unseen_ns += now - n->fell;
}

/* A node that starts an election has detected the failure of its group's leader. */
static void miss_leaders(struct uptime *u, uint64_t group, int64_t now) {
    for (uint16_t i = 1; i <= u->nodes; i++)
        if (u->node[i].led & group) notice(u, &u->node[i], now);
}

/* A failed server breaks the chain until the master removes it, or until it serves again. */
static void follow_chain(struct uptime *u, const qrt_event *e) {
    uint16_t node = e->kind == QRT_KIND_STATE ? e->peer : e->node;
    if (!node || node > u->nodes || !u->node[node].member) return;
    struct uptime_node *n = &u->node[node];
    if (e->kind == QRT_KIND_STATE) {
        n->linked = e->detail == QRT_BACKUP_ADDED;
        n->missed = false;
    } else if (e->kind == QRT_KIND_ROLE && e->detail != QRT_ROLE_RECOVERING) {
        n->linked = true;
        n->missed = false;
    } else if (e->kind == QRT_KIND_CRASH || e->kind == QRT_KIND_PAUSE) {
        n->missed = n->linked;
    } else if (e->kind == QRT_KIND_RESUME) {
        n->missed = false;
    }
    u->led = all_led(u);
}

static void change(struct uptime *u, struct uptime_node *n, uint64_t group, const qrt_event *e) {
    bool was = is_there(n);
    uint64_t led = was ? n->leads : 0;
    switch (e->kind) {
    case QRT_KIND_START: n->started = true, n->paused = false; break;
    case QRT_KIND_CRASH: n->started = false, n->leads = 0; break;
    case QRT_KIND_PAUSE: n->paused = true; break;
    case QRT_KIND_RESUME: n->paused = false; break;
    default: n->leads = e->detail == QRT_ROLE_LEADER ? n->leads | group : n->leads & ~group; break;
    }
    bool is = is_there(n), was_led = u->led;
    u->led = all_led(u);
    if (was && !is) {
        u->failures++;
        n->fell = e->time;
        n->led = led;
        n->noticed = false;
    } else if (!was && is && n->fell >= 0) {
        u->repairs++;
        u->down_ns += e->time - n->fell;
        n->fell = -1;
        n->led = 0;
    }
    if (was != is || was_led != u->led) count_up(u);
}

void uptime_event(struct uptime *u, const qrt_event *e) {
    if (e->node < 1 || e->node >= QRT_CLIENT) return;
    reach(u, e->node);
    pass(u, e->time);
    if (u->config->chained) follow_chain(u, e);
    if (e->kind == QRT_KIND_STATE) return;
    if (e->kind == QRT_KIND_OPINION) {
        if (e->detail && e->peer && e->peer <= u->nodes) notice(u, &u->node[e->peer], e->time);
        return;
    }
    uint64_t group = UINT64_C(1) << e->group % 64;
    if (e->kind == QRT_KIND_ROLE && (e->detail == QRT_ROLE_CANDIDATE || e->detail == QRT_ROLE_PRE_CANDIDATE))
        miss_leaders(u, group, e->time);
    change(u, &u->node[e->node], group, e);
}

/* The probability of both kinds of quorum if each member is up for that share of the time, independently. */
static double predicted(const struct uptime *u, double share, bool *outlasts_elections) {
    uint16_t n = u->config->member_count;
    double total = 0;
    if (n < 1 || n > SUBSETS_MOST || u->config->groups) return -1; /* groups share nodes */
    for (uint64_t set = 0; set < UINT64_C(1) << n; set++) {
        bool elects = holds_quorum(u, (uint64_t[2]){set, 0}, false);
        *outlasts_elections |= !elects && holds_quorum(u, (uint64_t[2]){set, 0}, true);
        if (!elects) continue;
        double chance = 1;
        for (uint16_t i = 0; i < n; i++) chance *= set >> i & 1 ? share : 1 - share;
        total += chance;
    }
    return total;
}

static int64_t mean(int64_t sum, uint64_t count) {
    return count ? sum / (int64_t)count : -1;
}

void uptime_measure(const struct uptime *u, int64_t now, struct uptime_measure *m) {
    struct uptime last = *u;
    pass(&last, now);
    double all = last.now > last.begin ? (double)(last.now - last.begin) : 1;
    *m = (struct uptime_measure){.failures = last.failures,
                                 .quorum = (double)last.quorum_ns / all,
                                 .chained = (double)last.led_ns / all,
                                 .mttf = mean(last.up_ns, last.failures),
                                 .mttr = mean(last.down_ns, last.repairs),
                                 .detect = mean(last.unseen_ns, last.noticed)};
    m->predicted = predicted(u, (double)last.up_ns / all / u->config->member_count, &m->outlasts_elections);
}
