/* A campaign: many seeds on all cores, each a run of its own (run.h). What it reports does not depend on the number of
 * jobs: rows are in seed order, and the campaign's hash is over all trace hashes in that order.
 *
 * A campaign that `seconds` ends after n seeds has the hash of one with n seeds. fail_fast ends it at the first
 * failing seed, whatever the number of jobs. */
#pragma once

#include "tools/run/run.h"

struct campaign;

/* JSON: {"protocol", "seeds", "first", "nodes", "bug", "plan", "jobs", "outside", "damage", "events",
 * "save"}; only protocol is required. save: the folder for failing runs (save.h). */
struct campaign *campaign_new(struct bytes spec_json, struct error *e);
/* A campaign whose seeds the caller runs, one after the other, with campaign_next and campaign_enter. This is for
 * callbacks that may run on the caller's thread only. own: a script's protocol, which must outlive the campaign; NULL:
 * the protocol that the spec names. machine: the user's own, likewise. */
struct campaign *campaign_new_apart(struct bytes spec_json, const struct protocol *own,
                                    const struct machine_class *machine, struct error *e);
/* Call it before campaign_next. The first call runs the script, to find its time scales (tools/draw/pilot.h). */
void campaign_prepare(struct campaign *c);
/* The next run, not yet begun; the caller frees it. NULL: all seeds have run, or the run cannot be set up (see `e`). */
struct runner *campaign_next(struct campaign *c, struct error *e);
/* Records that run, after it is done and judged. */
qrt_status campaign_enter(struct campaign *c, const struct runner *r, struct error *e);
/* Where the caller records what its protocol's runs have reached (reached.h). It lives as long as the campaign. */
struct reached *campaign_reach(struct campaign *c);
json_t *campaign_timers(struct campaign *c); /* the same for its timers (user/timer_log.h) */
bool *campaign_clock_read(struct campaign *c);
/* The time in ns that the caller's code may take in one run; 0: no limit. */
int64_t campaign_time(const struct campaign *c);
/* Makes the workers abandon their current seeds, joins them, and frees the campaign. */
void campaign_free(struct campaign *c);
/* Starts the workers when called first; waits at most wait_ns. QRT_MORE until all seeds have run. */
qrt_status campaign_run(struct campaign *c, int64_t wait_ns, uint64_t *done, uint64_t *total);
/* Why campaign_run gave an error: a seed's cluster cannot be made with the options that are fixed. */
const char *campaign_refused(const struct campaign *c);
/* Ends the campaign early, after the workers' current seeds. It then reports only the seeds that are done. */
void campaign_stop(struct campaign *c);
void campaign_shares(struct campaign *c, const char *variable); /* see qrt_campaign_shares */
const char *campaign_generation(struct campaign *c);            /* of qrt_campaign_generation */
/* campaign_part returns the results so far as text. campaign_add enters that text into another campaign that has the
 * same spec and includes those seeds. So parts of a campaign can run in other processes and on other machines. */
const char *campaign_part(struct campaign *c);
qrt_status campaign_add(struct campaign *c, struct bytes part, struct error *e);
const char *campaign_task(struct campaign *c, bool again); /* of qrt_campaign_task */
const char *campaign_report(struct campaign *c);           /* JSON; valid until the next call */
qrt_verdict campaign_verdict(const struct campaign *c);    /* the worst of its seeds */
const qrt_campaign_row *campaign_rows(const struct campaign *c, size_t *count);
/* The run file of one seed of such a campaign, without running it. */
qrt_status campaign_run_file(struct bytes spec_json, uint64_t seed, struct buffer *out, struct error *e);
void campaign_seed_file(const struct campaign *c, uint64_t seed, struct buffer *out);

/* What one seed of such a campaign runs. own: a script's protocol, or NULL for the one that the spec names. */
qrt_status campaign_draw(struct bytes spec_json, const struct protocol *own, uint64_t seed, struct run_spec *spec,
                         struct error *e);
