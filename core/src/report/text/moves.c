/* The keys that move between two hash rings. The report is a list of arcs: [{"source", "target", "share"}]. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/order.h"
#include "report/text/report.h"
#include "report/text/words.h"

enum { FLOWS_SHOWN = 10 };

struct key_flow {
    const char *source, *target;
    double share;
};

static int flows_by_nodes(const void *a, const void *b) {
    const struct key_flow *x = a, *y = b;
    int order = strcmp(x->source, y->source);
    return order ? order : strcmp(x->target, y->target);
}

static int flows_by_share(const void *a, const void *b) {
    const struct key_flow *x = a, *y = b;
    return (x->share < y->share) - (x->share > y->share);
}

/* Adds up the arcs of each pair of nodes, the largest sum first. Returns the number of pairs. */
static size_t sum_flows(const json_t *arcs, struct key_flow *flows) {
    size_t i, count = 0;
    json_t *arc;
    json_array_foreach(arcs, i, arc) flows[i] =
        (struct key_flow){text_at(arc, "source"), text_at(arc, "target"), real_at(arc, "share")};
    sort_stable(flows, json_array_size(arcs), sizeof *flows, flows_by_nodes);
    for (i = 0; i < json_array_size(arcs); i++) {
        if (count && !flows_by_nodes(&flows[count - 1], &flows[i]))
            flows[count - 1].share += flows[i].share;
        else
            flows[count++] = flows[i];
    }
    sort_stable(flows, count, sizeof *flows, flows_by_share);
    return count;
}

static void write_flows_headline(struct sheet *s, const struct key_flow *flows, size_t count) {
    bool one_source = true, one_target = true;
    double moved = 0;
    for (size_t i = 0; i < count; i++) {
        moved += flows[i].share;
        one_source &= !strcmp(flows[i].source, flows->source);
        one_target &= !strcmp(flows[i].target, flows->target);
    }
    if (moved > 1 - 1e-12) moved = 1; /* the sum is rounded */
    sheet_line(s, "%s of the keys move%s%s%s%s%s", cell_share(moved).text, one_source || one_target ? ", all" : "",
               one_source ? " from " : "", one_source ? flows->source : "", one_target ? " to " : "",
               one_target ? flows->target : "");
}

static void write_flows(struct sheet *s, const struct key_flow *flows, size_t count) {
    size_t shown = s->whole || count < FLOWS_SHOWN ? count : FLOWS_SHOWN;
    double rest = 0;
    sheet_table(s, 3);
    sheet_cell(s, "from"), sheet_cell(s, "to"), sheet_cell(s, "keys");
    for (size_t i = 0; i < shown; i++) {
        sheet_cell(s, "%s", flows[i].source);
        sheet_cell(s, "%s", flows[i].target);
        sheet_cell(s, "%s", cell_share(flows[i].share).text);
    }
    sheet_table_end(s, true);
    for (size_t i = shown; i < count; i++) rest += flows[i].share;
    if (shown < count) sheet_line(s, "and %s between %zu more pair(s) of nodes", cell_share(rest).text, count - shown);
}

void write_ring_moves(struct sheet *s, const json_t *arcs) {
    if (!json_array_size(arcs)) return sheet_line(s, "no keys move");
    struct key_flow *flows = mem_alloc(json_array_size(arcs) * sizeof *flows);
    size_t count = sum_flows(arcs, flows);
    write_flows_headline(s, flows, count);
    if (count > 1) write_flows(s, flows, count);
    free(flows);
}
