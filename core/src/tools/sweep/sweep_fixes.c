/* See sweep_fixes.h. If in doubt, a function says that its fixes reach the runs. */
#include "tools/sweep/sweep_fixes.h"

#include <string.h>

static bool has_default_options(const struct cluster *c) {
    for (const struct option_spec *s = c->config.protocol->options.specs; s && s->name; s++)
        if (!option_at_default(s, c->protocol_options)) return false;
    return true;
}

/* Whether the nodes keep a log with checkpoints, get no requests, and only crash and restart with their disks. */
static bool only_restarts_idle_log(const struct swept_point *p) {
    const struct protocol_log *log = p->cluster->config.protocol->log;
    if (p->busy || !log || !log->saves || !has_default_options(p->cluster)) return false;
    for (size_t i = 0; i < p->plan->count; i++) {
        const struct directive *d = &p->plan->directives[i];
        if (d->verb != FAULT_RESTART && (d->verb != FAULT_CRASH || disk_forgets(d->disk))) return false;
    }
    return true;
}

/* Of 0.11.0: detectors, repair, full disks, and built-in protocols under faults or with other quorums. */
static bool protocol_fixes_reach(const struct swept_point *p) {
    const struct runtime_config *c = &p->cluster->config;
    bool has_faults = false;
    if (c->watch.on) return true; /* as it is with every repair */
    for (size_t i = 0; i < p->plan->count; i++) {
        if (p->plan->directives[i].verb == FAULT_FILL) return true;
        has_faults |= p->plan->directives[i].verb != FAULT_PROPOSE;
    }
    if (c->protocol->user) return false;
    if (p->drawn || strcmp(c->options.quorum, "majority") != 0) return true;
    return has_faults && !only_restarts_idle_log(p);
}

/* Oldest first. Never remove or reorder an entry: saved sweeps record their level. */
static bool (*const levels[])(const struct swept_point *p) = {
    protocol_fixes_reach,
};

unsigned sweep_fixes_level(void) {
    return sizeof levels / sizeof *levels;
}

unsigned sweep_fixes_reaching(const struct swept_point *p) {
    unsigned level = sweep_fixes_level();
    while (level && !levels[level - 1](p)) level--;
    return level;
}
