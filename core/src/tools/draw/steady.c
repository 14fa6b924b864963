/* See steady.h. */
#include "tools/draw/steady.h"

#define STEADY_STREAM 148
#define STEADY_SHARE 0.1
#define STEADY_SHARE_LASTING 0.5 /* a rhythm needs a fault that lasts */
#define RETRY_DELAYS 6           /* a write takes four, and a client must not resend every one */

/* Options that fix the delays, or that need fast links: with a small window, long links carry less than the load. */
#define FIXING_OPTIONS "delay jitter delay_kind profile network election_timeout"
#define WINDOW_OPTIONS "network max_in_flight max_in_flight_bytes max_append_bytes"

static bool needs_other_links(const struct run_spec *spec, const struct draw_request *request) {
    const char *name;
    json_t *value;
    json_object_foreach(request->options, name, value) if (text_lists(FIXING_OPTIONS, name)) return true;
    for (size_t i = 0; i < spec->options.count; i++)
        if (text_lists(WINDOW_OPTIONS, spec->options.at[i].name)) return true;
    return false;
}

void steady_draw(struct run_spec *spec, const struct draw_request *request, uint64_t seed) {
    const struct protocol *p = request->protocol;
    struct random r = random_stream(seed, STEADY_STREAM, RANDOM_CONFIG);
    bool elects = !p->user && !p->model->synchrony && spec_get(spec, "election_timeout");
    if (!elects || seed <= CALM_SEEDS || request->plan || request->workload || needs_other_links(spec, request)) return;
    if (!random_chance(&r, spec->lasting ? STEADY_SHARE_LASTING : STEADY_SHARE)) return;
    int64_t least = spec->election_timeout / 40 << random_below(&r, 3); /* so up to a fifth of the timeout */
    int64_t ns = random_between(&r, least, 2 * least);
    char delay[32];
    text_format(delay, sizeof delay, "%lldns", (long long)ns);
    if (spec->workload.retry_ns < RETRY_DELAYS * ns) spec->workload.retry_ns = RETRY_DELAYS * ns;
    spec_replace(spec, "delay_kind", "constant");
    spec_replace(spec, "delay", delay);
}
