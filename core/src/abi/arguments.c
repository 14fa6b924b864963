/* The tables of all JSON arguments (option/option_json.h), for the front ends. */
#include "tools/campaign/arguments.h"
#include "abi/cluster.h"
#include "cluster/guest/program_command.h"
#include "cluster/guest/server.h"
#include "runtime/network.h"
#include "tools/availability/availability.h"
#include "tools/explore/wanted.h"
#include "tools/sweep/compare.h"
#include "tools/sweep/sweep.h"

QRT_API const char *qrt_arguments(void) {
    static _Thread_local struct buffer text;
    const struct option_table tables[] = {
        campaign_table,      grade_table,       reach_table,   run_file_table, sweep_table,       comparison_table,
        exploration_table,   workload_table,    network_table, burst_table,    plan_table,        random_plan_table,
        specification_table, fault_model_table, program_table, server_table,   availability_table};
    buffer_clear(&text);
    option_json(tables, sizeof tables / sizeof *tables, &text);
    return buffer_text(&text);
}
