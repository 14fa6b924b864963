/* See call_log.c. */
#pragma once

#include "base/array.h"
#include "runtime/sim/sim.h"

struct call_log {
    ARRAY(struct call);
    struct buffer data;
    ARRAY(struct plan) plans;     /* the first is the plan of the run's configuration */
    struct call_sharing *sharing; /* of these three arrays */
    bool borrowed;                /* it is a clone, and copies them before it appends */
    bool lost;
};

struct sim_rerun {
    struct runtime_config config;
    struct machine_class machine;
    void *protocol_options;
    struct call_log *calls;
    uint64_t events; /* how many the original run had executed */
    int64_t now;
    struct buffer frames; /* of programs, as in struct heard. Programs do not run again: that may be slow, or differ */
    /* The rerun in progress. */
    const struct onlooker *onlooker;
    struct host_port port;
    uint64_t *first; /* by node: 1 + its first event since the last look; 0: no event */
    bool begun, parted;
};

struct call_log *call_log_new(const struct runtime_config *config); /* NULL unless record=all, or for a class */
void call_log_free(struct call_log *c);
struct call_log *call_log_clone(const struct call_log *from);
/* Each records a call before it is carried out. */
void call_log_propose(struct sim *s, uint16_t node, struct bytes data);
void call_log_client(struct sim *s, const struct client_job *job);
void call_log_submit(struct sim *s, uint16_t client, uint8_t operation, struct bytes command);
void call_log_close(struct sim *s, uint16_t client);
void call_log_extend(struct sim *s, uint16_t client, int64_t until);
void call_log_clients(struct sim *s, const struct client_call *call);
void call_log_stop_clients(struct sim *s);
void call_log_advise(struct sim *s, uint16_t node, uint8_t act);
void call_log_fault(struct sim *s, const struct plan *plan);
void call_log_by_hand(struct sim *s);              /* marks the last call, after it has succeeded */
struct call call_log_present(const struct sim *s); /* the position that a call would have now */
/* Makes a call of the log `c` again, on a simulation that has reached its position. */
void call_log_repeat(struct sim *s, const struct call_log *c, const struct call *call, const uint8_t *data);

struct sim_rerun *sim_rerun_new(const struct sim *s);
void sim_rerun_free(struct sim_rerun *r);
bool sim_rerun_run(struct sim_rerun *r, const struct onlooker *onlooker);
/* Shows the onlooker the nodes in the middle of a step, in which a fault may crash one and restart it. */
void sim_rerun_look(struct sim *s);
/* Shows the onlooker, if there is one, a client's frame before it arrives. Ignores other events. */
void sim_rerun_arrival(const struct sim *s, const struct queued_event *next);
/* Shows the onlooker, if there is one, the request or the answer of a manual client. */
void sim_rerun_call(struct sim *s, uint16_t client, struct bytes request, const struct answer *answer);
const struct runtime_config *sim_rerun_setup(const struct sim_rerun *r);
void sim_rerun_calls(const struct sim_rerun *r, call_fn *each, void *context);
