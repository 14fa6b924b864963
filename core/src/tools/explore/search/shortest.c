/* See shortest.h. */
#include "tools/explore/search/shortest.h"

#include <stdlib.h>

#include "tools/explore/search/path.h"

/* The verdicts are those of the state that was checked last. */
static bool check_again(struct search *s, const struct step *path, size_t count) {
    scoped_array struct words before = {}, after = {};
    path_follow(&s->system, path, count, &before, &after);
    s->last_account = system_tally(&s->system, after.at)->account;
    bool by_step = s->step_violates && s->step_violates(s->context, &s->system.nodes, before.at, after.at);
    bool violated = by_step || search_violates(s, after.at, after.count);
    return violated;
}

bool shortest_seek(struct search *s, bool searches) {
    if (!s->reductions) return true;
    size_t count;
    struct step *path = path_to_violation(s, &count);
    uint32_t length = (uint32_t)(count - path_losses(path, count)) - nodes_starts(&s->system.nodes);
    if (length > s->depth + 1) {
        s->reductions->eager = false;
        s->length_max = length;
        s->end = SEARCH_INTERRUPTED;
        if (searches) search_run(s);
    }
    if (s->end == SEARCH_VIOLATED) {
        free(path);
        return true;
    }
    s->longer = (struct longer_run){path, count, s->end};
    s->end = SEARCH_VIOLATED;
    return s->longer.limit != SEARCH_COMPLETE && check_again(s, path, count);
}
