/* The wait for ready servers, and the command `init` after the first such wait. See servers.h. */
#include "fault/roles.h"
#include "runtime/sim/rpc.h"
#include "runtime/sim/servers_parts.h"

#define LOOK_NS (QRT_SECOND / 20)

bool servers_is_under_test(const struct sim *s, const struct computer *c) {
    return s->servers->begun && c->was_ready && !c->in_setup;
}

void sim_servers_await(struct sim *s) {
    s->servers->awaited_since = s->now;
    servers_alarm(s, ALARM_READY, 0, s->now);
}

bool sim_servers_awaited(const struct sim *s) {
    return s->servers->awaited_since != ALARM_NEVER;
}

static void give_up(struct sim *s, const struct computer *c) {
    const struct server *server = c->at.server;
    char why[60] = "it listens on no port", what[250];
    if (server->ready_port) text_format(why, sizeof why, "it does not listen on port %u", server->ready_port);
    if (server->ready_command) text_format(why, sizeof why, "its command 'ready' does not succeed");
    if (server->setup && !c->prepared) text_format(why, sizeof why, "its setup has not ended");
    text_format(what, sizeof what, "is not ready %g s after %s: %s%s", (double)server->start_timeout / 1e9,
                s->servers->begun ? "all faults were healed" : "its start", why,
                s->servers->begun ? "" : "; correct its description, or raise start_timeout");
    servers_fail(s, c, what, servers_is_under_test(s, c));
}

static bool any_was_ready(struct sim *s) {
    for (uint16_t node = 1; node <= s->config.options.nodes; node++)
        if (servers_computer(s, node)->was_ready) return true;
    return false;
}

/* Begins init or watches it. True: it has succeeded. It begins again if a crash has ended it. */
static bool run_init(struct sim *s) {
    struct computer *c = servers_computer(s, 1);
    struct task init = {"init", c->at.server->init};
    if (!s->servers->init_deadline) s->servers->init_deadline = s->now + c->at.server->start_timeout;
    if (!c->task.name && computer_is_ready(c)) {
        c->task = init;
        buffer_append(&c->input, "\n", 1);
        servers_alarm(s, ALARM_STEP, c->id, s->now);
    }
    if (c->task.code) servers_fail_task(s, &c->task, ", so the test has not begun");
    if (!c->task.ended && s->now >= s->servers->init_deadline)
        servers_fail_task(s, c->task.name ? &c->task : &init, " within start_timeout, so the test has not begun");
    return c->task.ended && !c->task.code;
}

/* The faults of a nemesis have no account (fault/outcome.h), unless a command of the user's can make them miss. */
static void open_accounts(struct sim *s) {
    for (size_t i = 0; i < s->waiting_plan.count; i++) {
        struct directive *d = &s->waiting_plan.directives[i];
        d->given |= (servers_description(s)->leader && directive_needs_leader(d)) || (s->own_test && !d->moment_count);
    }
}

static void begin_test(struct sim *s) {
    s->servers->begun = true;
    for (uint16_t node = 1; servers_description(s)->init && node <= s->config.options.nodes; node++)
        s->config.protocol->user->disks->sync(servers_computer(s, node)->disk);
    open_accounts(s);
    sim_rpc_begin_plan(s);
    if (s->own_test) own_test_begin(s);
}

void servers_look_at_readiness(struct sim *s) {
    struct sim_servers *v = s->servers;
    int64_t waited = s->now - v->awaited_since;
    bool in_init = v->init_deadline && !v->begun; /* which may close a port for a while */
    if (s->counts.raised) return;
    for (uint16_t node = 1; !in_init && node <= s->config.options.nodes; node++) {
        const struct computer *c = servers_computer(s, node);
        if (!servers_node_runs(s, node) || computer_is_ready(c)) continue;
        return waited < c->at.server->start_timeout ? servers_alarm(s, ALARM_READY, 0, s->now + LOOK_NS)
                                                    : give_up(s, c);
    }
    if (!any_was_ready(s) && waited < servers_description(s)->start_timeout)
        return servers_alarm(s, ALARM_READY, 0, s->now + LOOK_NS); /* faults have stopped all nodes in their start */
    if (!v->begun && servers_description(s)->init && !run_init(s))
        return servers_alarm(s, ALARM_READY, 0, s->now + LOOK_NS);
    v->awaited_since = ALARM_NEVER;
    if (s->rpc) sim_rpc_go_on(s, waited);
    if (!v->begun) begin_test(s);
}
