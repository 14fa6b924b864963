/* See witnesses.h. */
#include "tools/explore/report/witnesses.h"

#include <stdlib.h>

#include "base/hash.h"
#include "tools/explore/model/own.h"
#include "tools/explore/report/simulated.h"
#include "tools/explore/search/path.h"

void witnesses_note(struct witnesses *all, const struct wanted *w, const struct search *s, const uint32_t *places) {
    uint32_t state = s->seen.count - 1;
    uint64_t hash = 0;
    if (!s->within) { /* the search begins, or begins again */
        witnesses_free(all);
        *all = (struct witnesses){0};
    }
    for (size_t i = 0; i < w->nodes; i++)
        hash = hash_fold(hash, own_node(w->own, &s->system.nodes.places.at[places[i]]));
    struct probe p = lookup_probe(&all->met, hash);
    if (lookup_next(&p)) return;
    lookup_add(&all->met, hash, all->states.count);
    words_put(&all->states, state);
}

/* The run to a later state may pass an earlier one. */
json_t *witnesses_value(const struct witnesses *all, const struct wanted *w, struct search *s) {
    json_t *runs = json_array();
    bool *passed = mem_zero(s->seen.count, sizeof *passed);
    for (size_t i = all->states.count; i--;) {
        struct stall run = {.kind = STALL_UNSAFE};
        if (passed[all->states.at[i]]) continue;
        for (uint32_t state = all->states.at[i]; state; state = seen_before(&s->seen, state)) passed[state] = true;
        run.path = path_to_state(s, all->states.at[i], NULL, &run.unrolled);
        json_array_append_new(runs, simulated_run(w, &s->system.nodes, &run));
        free(run.path);
    }
    free(passed);
    return runs;
}

void witnesses_free(struct witnesses *all) {
    array_free(&all->states);
    lookup_free(&all->met);
}
