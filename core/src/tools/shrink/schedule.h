/* A run of a custom protocol as a list of steps: deliveries, timers, requests, crashes and restarts.
 *
 *   a run's trace --schedule_record--> schedule --schedule_follow--> the steps that happened --schedule_run--> run file
 *                                          ^-------------steps.c edits them-------------'
 *
 * The steps are taken in a hold within the fault model (runtime/sim/in_model.h), so every schedule is a legal run. */
#pragma once

#include "base/array.h"
#include "tools/run/run.h"

#define ORIGIN_START 0 /* the label of the nodes' first starts */

struct scheduled {
    struct directive d; /* verb 0: the step is removed, but its time still passes */
    int64_t wait;       /* the least time since the step before */
    bool settles;       /* it also waits until earlier writes are durable, and answers have reached their clients */
    bool tears;         /* it is a crash or a pause during a write */
    uint32_t label;     /* grows along the list, and stays when other steps are removed */
    uint32_t origin;    /* the label of the step that has sent its message */
    uint32_t sequence;  /* of the simulator's queue, before the step */
};

struct schedule {
    struct run_spec spec; /* its plan has the hold, and the faults of clocks and disks */
    ARRAY(struct scheduled) steps;
    size_t length; /* with the steps that the fault model has forced */
    int64_t end;
};

/* The label of that node's last step before that sequence. */
uint32_t schedule_origin(const struct schedule *s, uint16_t node, uint32_t sequence);
void schedule_add(struct schedule *s, const struct scheduled *step);
void schedule_clone(struct schedule *to, const struct schedule *from);
void schedule_free(struct schedule *s); /* leaves it empty */

/* record.c. Call the first before a run's first event, and the second after its end. until: later steps are left out. */
void schedule_listen(struct runner *r);
void schedule_record(struct schedule *s, const struct runner *r, int64_t until);

/* Takes the steps on a new cluster, and replaces them by those that have happened. A step whose message was not sent is
 * skipped, or with `substitutes` takes the newest one of its kind. Returns the run, which is yet to be judged, or NULL. */
struct runner *schedule_follow(struct schedule *s, const struct protocol *own, bool substitutes);
void schedule_run(const struct schedule *s, struct run_spec *spec); /* of a schedule that was followed */
