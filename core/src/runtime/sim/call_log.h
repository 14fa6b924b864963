/* See call_log.c. */
#pragma once

#include "runtime/sim/sim.h"

struct calls {
    struct call *all;
    size_t count, capacity;
    struct buffer data;
    struct plan *plans; /* the first is the run's own */
    size_t plan_count, plan_capacity;
    bool lost;
};

struct retelling {
    struct runtime_config config;
    struct machine_class machine;
    void *protocol_options;
    struct calls *calls;
    uint64_t events; /* of the simulation: how far it had come */
    int64_t now;
    /* Of the telling under way. */
    const struct onlooker *onlooker;
    struct host_port port;
    uint64_t *first; /* by node: its first event since we looked, and 1; 0: none */
    bool begun, parted;
};

struct calls *calls_new(const struct runtime_config *config); /* NULL: nobody has the run recorded whole */
void calls_free(struct calls *c);
struct calls *calls_clone(const struct calls *from);
/* Each before it is carried out. */
void calls_propose(struct sim *s, uint16_t node, struct bytes data);
void calls_client(struct sim *s, const struct workload *w, uint64_t operations);
void calls_submit(struct sim *s, uint16_t client, uint8_t operation, struct bytes command);
void calls_stop_clients(struct sim *s);
void calls_advise(struct sim *s, uint16_t node, uint8_t act);
void calls_fault(struct sim *s, const struct plan *plan);

struct retelling *retelling_new(const struct sim *s);
void retelling_free(struct retelling *r);
bool retelling_run(struct retelling *r, const struct onlooker *onlooker);
const struct runtime_config *retelling_setup(const struct retelling *r);
void retelling_calls(const struct retelling *r, call_fn *each, void *context);
