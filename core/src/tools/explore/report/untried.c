/* See untried.h. */
#include "tools/explore/report/untried.h"

#include "base/text.h"
#include "cluster/reports/values.h"
#include "protocol/acts.h"
#include "tools/explore/model/own.h"
#include "tools/explore/report/headline.h"
#include "tools/explore/search/rest.h"

static void add(json_t *list, const char *text) {
    json_array_append_new(list, words_value(text));
}

/* fired: whether any timer has. */
static const char *timer_remedy(const struct system *s, bool fired) {
    bool unbounded = s->bounds.timeouts == BOUND_NONE;
    if (system_timers_wait(s) && s->nodes.parcels.count && (unbounded || !fired)) return "; set `early_timeouts`";
    return unbounded || !fired ? "" : "; raise `timeouts`";
}

static void list_timers(const struct system *s, json_t *list) {
    const struct nodes *n = &s->nodes;
    uint32_t fired = 0;
    for (size_t i = 0; i < n->reactions.count; i++)
        if (n->reactions.at[i].input.kind == INPUT_TIMER) fired |= UINT32_C(1) << n->reactions.at[i].input.what;
    for (size_t i = 0; i < n->places.count; i++) {
        uint32_t silent = n->places.at[i].timers & ~fired;
        char text[PROPERTY_TEXT_MAX];
        if (!silent || n->eventually) continue;
        if (!s->bounds.timeouts) return add(list, "no timer fired; set `timeouts`");
        if (rest_holds_timers(s)) return add(list, "a timer never fired; set `early_timeouts`");
        if (n->protocol->untimed->timer_name)
            text_format(text, sizeof text, "the timer \"%s\" never fired%s",
                        n->protocol->untimed->timer_name(n->places.at[i].live, (uint32_t)__builtin_ctz(silent)),
                        timer_remedy(s, fired));
        else
            text_format(text, sizeof text, "one kind of timer never fired%s", timer_remedy(s, fired));
        return add(list, text);
    }
}

static void list_proposals(const struct system *s, json_t *list) {
    const struct nodes *n = &s->nodes;
    bool taken = false;
    for (size_t i = 0; i < n->reactions.count; i++)
        taken = taken || (n->reactions.at[i].input.kind == INPUT_PROPOSE && !n->reactions.at[i].refused);
    bool refused = false;
    for (size_t i = 0; i < n->reactions.count; i++) refused = refused || n->reactions.at[i].refused;
    if (n->clients && refused) add(list, "no client sent an operation again after it was refused or had failed");
    if (!s->bounds.proposals)
        add(list, "nothing was proposed; set `proposals`");
    else if (!taken)
        add(list, "no node accepted a proposal: each was refused or failed at once");
    if (s->bounds.proposals && !s->bounds.anywhere && s->proposer_count > 1)
        add(list, "no proposal was made at another node than its own; set `anywhere`");
    if (taken && n->protocol->user && !n->clients && !n->retries)
        add(list, "no client resent a proposal; a campaign tests that");
}

static bool writes_twice(const struct nodes *n) {
    bool several = false;
    for (size_t i = 0; i < n->reactions.count; i++) several = several || n->reactions.at[i].written > 1;
    return several && n->protocol->user;
}

static void list_faults(const struct system *s, json_t *list) {
    const struct nodes *n = &s->nodes;
    bool disks = n->protocol->untimed->disk_loss && n->protocol->model->crash_recovers && !n->eventually;
    if (!s->bounds.crashes)
        add(list, "no node crashed; set `crashes`");
    else if (disks && !s->bounds.disk_loss)
        add(list, "no disk was wiped; set `disk_loss`");
    else if (s->bounds.disk_loss && !system_repairs(s))
        add(list, "no node restarted with a damaged disk; that needs a peer, and `crash_wipes` in the fault model");
    if (s->bounds.crashes && !n->protocol->model->splits_writes && writes_twice(n))
        add(list, "no crash fell between two `persist` calls of one handler; set `atomic_writes` to false in the fault "
                  "model");
    if (s->late && n->protocol->model->splits_writes && writes_twice(n))
        add(list, "no input arrived between two writes of one handler that both became durable; a campaign tests that");
    if (!n->parcels.count && s->node_count > 1) add(list, "no node sent a message");
    if (n->parcels.count && s->bounds.fifo)
        add(list, "no message overtook another on its link; set `links` to \"any\"");
    if (n->parcels.count && s->bounds.copies == 1) add(list, "no message arrived twice; raise `duplicates`");
}

json_t *untried_list(const struct wanted *w, const struct system *s, struct buffer *text) {
    const struct protocol_config *config = &s->nodes.config;
    json_t *list = json_array();
    if (config->bugs && !config->acts->count) add(list, "the bug never took effect; it needs other bounds");
    list_timers(s, list);
    if (!w->passive || w->clients) list_proposals(s, list);
    list_faults(s, list);
    if (w->own && own_sampled_draws(w->own))
        add(list, "a draw with many outcomes was taken to set only the delay of a timer, as it did in all samples");
    if (w->own && own_has_unordered(w->own)) add(list, ORDER_NOT_VARIED "; `twice` compares two processes");
    for (size_t i = 0; i < json_array_size(list); i++)
        buffer_printf(text, "%s\n- %s", i ? "" : "\nwithin these bounds:", json_string_value(json_array_get(list, i)));
    return list;
}
