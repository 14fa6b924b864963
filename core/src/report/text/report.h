/* Reports as text. A report is JSON data; its text is made here, once for all languages, and only when it is
 * printed. To add a kind, write its function and add its row in report.c. */
#pragma once

#include "base/status.h"
#include "report/text/sheet.h"

/* Writes a report of that kind. QRT_ENOTFOUND: there is no such kind. QRT_EPARSE: it is not JSON. */
qrt_status report_write(const char *kind, const char *json, struct sheet *s, struct error *e);

struct json_t;
typedef void report_writer(struct sheet *s, const struct json_t *report);
report_writer write_committed, write_elected, write_transaction, write_ballot, write_ill, write_load; /* outcomes.c */
report_writer write_check, write_properties, write_property, write_history, write_not_judged,
    write_raised;                                                                          /* check.c */
report_writer write_status, write_node_status, write_busiest;                              /* status.c */
report_writer write_campaign, write_violation;                                             /* campaign.c */
report_writer write_faults, write_leaders, write_operations;                               /* timeline.c */
report_writer write_availability;                                                          /* availability.c */
report_writer write_causes;                                                                /* causes.c */
report_writer write_network;                                                               /* network.c */
report_writer write_exploration, write_findings;                                           /* exploration.c */
report_writer write_comparison, write_sweep, write_measure;                                /* measures.c */
report_writer write_grade, write_excluded, write_marks, print_marks_csv, print_gradescope; /* marks.c */
report_writer write_mutants;                                                               /* mutants.c */
report_writer write_seeds;                                                                 /* seeds.c */
report_writer draw_feedback;                                                               /* feedback.c */
report_writer write_balance, draw_balance;                                                 /* balance.c */
report_writer write_ring_moves;                                                            /* moves.c */
report_writer write_options;                                                               /* options.c */

/* Appends what a writer makes of a report to a text. A newline comes before each line but the text's first. */
void report_append(report_writer *write, const struct json_t *report, struct buffer *out);

report_writer write_crash_points; /* of points_summary, or of nothing */
report_writer write_idle;         /* each fault that never happened, with its reason */
/* The reasons of the caveats, except for these kinds, which the report shows in another place. */
void write_caveats(struct sheet *s, const struct json_t *outcome, const char *elsewhere);
void write_remarks(struct sheet *s, const struct json_t *r,
                   const char *list); /* its lines, without those of write_idle */
