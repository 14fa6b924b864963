/* What the files of servers.h share. */
#pragma once

#include "base/array.h"
#include "guest/server/computer.h"
#include "guest/server/run_log.h"
#include "runtime/sim/servers/servers.h"

/* The groups of the alarms; their ids are those of the computers. ALARM_TASK kills a task that has not ended. */
enum { ALARM_STEP, ALARM_TCP, ALARM_READY, ALARM_TASK, ALARM_STOP, ALARM_CALLS };

struct sim_servers {
    ARRAY(struct computer *); /* the nodes from 0, then the clients; NULL: not needed yet */
    struct alarms alarms;
    uint64_t lines;
    struct run_log log;

    bool begun;            /* all nodes have been ready, and init has run */
    int64_t awaited_since; /* ALARM_NEVER: the run does not wait */
    uint32_t started;      /* a bit for each service: its nodes have been ready, and its init has run */
    struct service_start {
        int64_t since;         /* its dependencies have started then */
        int64_t init_deadline; /* 0: init was not due yet */
    } starts[SERVER_SERVICES_MAX];

    struct first_start {
        struct directive *fault; /* in the waiting plan; NULL: no such fault waits */
        uint16_t node;           /* 0: the first round is not over */
        uint64_t change;         /* of that node, from 1 */
        bool struck;
    } first_start;

    struct leader_search {
        bool runs, asked[SIM_NODES_MAX + 1];
    } search;
    enum leader_answers leader_answers;
    bool probes_leader;                     /* the last search has begun, after the recovery */
    unsigned restarts[FAULT_NODES_MAX + 1]; /* of each node, by its restart policy */

    struct test_calls {
        ARRAY(struct test_call) open; /* not answered yet */
        uint32_t steps;               /* that calls have added to the plan */
    } calls;

    struct own_test {
        struct rpc_own_test result;
        bool recovered;     /* the faults have healed, and the recovery has passed */
        bool planned;       /* the run had faults before the test began, or some were to come */
        bool healed_late;   /* at the end of a test that has outlasted the time limit */
        bool calls, called; /* a server: the command that runs has done so; either command has */
        int64_t time_limit; /* as a time of the run */
        int64_t progressed; /* when the command last printed a line, injected a fault, or got data from a node */
    } own;
};

static inline const struct server *servers_description(const struct sim *s) {
    return protocol_server(s->config.protocol);
}
static inline bool servers_node_runs(const struct sim *s, uint16_t node) {
    return s->nodes[node].host.up && !s->nodes[node].life.paused;
}

/* servers.c */
struct computer *servers_computer(struct sim *s, uint16_t id);
void servers_alarm(struct sim *s, uint16_t kind, uint16_t id, int64_t due);
void servers_start_afresh(struct sim *s, uint16_t node); /* as if it had never run */
/* Ends the run. finding: the server is to blame, and not its description, its client or a limit of ours. */
void servers_fail(struct sim *s, const struct computer *c, const char *what, bool finding);
void servers_fail_task(struct sim *s, const struct task *t, const char *remark); /* which is no finding */
/* Starts a command on the computer of the client `id`, with the placeholders of `node`. */
void servers_run_task(struct sim *s, uint16_t id, uint16_t node, const char *name, const char *command);

/* servers_ready.c */
void servers_look_at_readiness(struct sim *s);
bool servers_may_start(const struct sim *s, const struct server_service *v); /* its dependencies have started */
void servers_say_unready(const struct computer *c, struct buffer *out);      /* the reason */
/* Whether a failure of this node is that of its server. */
bool servers_is_under_test(const struct sim *s, const struct computer *c);

/* servers_first_start.c */
void first_start_begin(struct sim *s);
enum point_use first_start_see(struct sim *s, struct computer *c, const struct crash_point *point);
bool first_start_repeat(struct sim *s); /* when all are ready for the first time. True: they start again */
void first_start_strike(struct sim *s, struct computer *c); /* after each step */

/* servers_stop.c */
bool servers_excuse_exit(struct sim *s, struct computer *c);                /* false: its exit is a failure */
void servers_continue_stop(struct sim *s, struct computer *c, bool exited); /* or else at ALARM_STOP */

/* servers_leader.c */
uint16_t leader_asker(const struct sim *s); /* the client on whose computer the command runs */
void leader_take_answer(struct sim *s, const struct task *t);

/* servers_calls.c */
void test_calls_take(struct sim *s, struct buffer *calls); /* of the test's computer */
void test_calls_look(struct sim *s);                       /* at ALARM_CALLS */
void test_calls_drop(struct test_calls *calls);            /* their callers have ended */

/* servers_test.c */
void own_test_begin(struct sim *s);
void own_test_see(struct sim *s, uint16_t from, uint16_t to, const struct segment *g); /* a computer sends */
/* At ALARM_TASK. True: the command gets a moment to print its stacks. */
bool own_test_expire(struct sim *s, struct computer *c);
void own_test_see_line(struct sim *s, struct bytes line); /* before the log and the task read it */
void own_test_take_end(struct sim *s, const struct task *t);
