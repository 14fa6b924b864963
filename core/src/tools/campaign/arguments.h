/* What a campaign is asked to do: reads its JSON, refuses what cannot run, and warns of what has no effect. */
#pragma once

#include "tools/campaign/reached.h"
#include "tools/campaign/timing.h"
#include "tools/grade/grade.h"
#include "tools/run/save.h"

struct campaign_arguments {
    struct draw_request request; /* it points into this struct, which therefore must not move */
    char protocol[64], bug[64];
    struct plan plan;
    json_t *root;    /* what was given */
    char *workload;  /* as given; NULL: drawn */
    bool serves;     /* a named workload */
    json_t *options; /* in the root; read by all threads, changed by none */
    uint64_t seeds, first;
    int64_t time_ns; /* no seed begins after it; 0: no limit */
    bool fail_fast;
    bool part;           /* of another campaign, which has chosen its seeds */
    uint32_t jobs;       /* 0: one for each core */
    struct grade *grade; /* NULL: the protocol is not graded */
    struct save save;
    struct reached reach;
    struct timing timing;
};

extern const struct option_table campaign_table;

/* Fills a zeroed struct. own, machine: the user's, or NULL. Call arguments_free after an error too. */
qrt_status arguments_read(struct campaign_arguments *c, struct bytes json, const struct protocol *own,
                          const struct machine_class *machine, struct error *e);
void arguments_free(struct campaign_arguments *c);
/* Finds the time scales, unless they are known. Calls the user's code, so it waits until the first seed is needed. */
void arguments_find_scales(struct campaign_arguments *c);
/* The configuration of the seed `first + number`, as a cluster that has not run. NULL: it cannot be made. */
struct cluster *arguments_cluster(void *arguments, uint64_t number);
