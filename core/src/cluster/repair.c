/* A cluster that repairs itself and asks its user first. */
#include <jansson.h>
#include <string.h>

#include "cluster/cluster.h"
#include "cluster/reports/values.h"
#include "runtime/repair.h"

static qrt_status check_asks(const struct cluster *c, struct error *e) {
    if (c->config.options.repair == QRT_REPAIR_ASK && !c->remote) return QRT_OK;
    return error_set(e, QRT_EINVAL, "this cluster does not ask what to repair: make it with repair=ask");
}

const char *report_question(struct cluster *c, struct error *e) {
    struct complaint q;
    if (check_asks(c, e)) return NULL;
    c->class->question(c->runtime, &q);
    if (c->judged.under_way) q.node = 0; /* an answer between the slices of a check would depend on real time */
    json_t *root = json_pack("{s:i, s:s, s:b, s:b, s:s}", "node", q.node, "what", trouble_name(q.what), "runs", q.runs,
                             "tried", q.tried, "text", q.text);
    return dump_value(root, &c->text, 15);
}

qrt_status cluster_advise(struct cluster *c, uint16_t node, const char *act, struct error *e) {
    static const char *const acts[] = {"none", "restart", "replace", "hand-over"};
    if (check_asks(c, e)) return e->status;
    for (uint8_t i = 0; i < sizeof acts / sizeof *acts; i++)
        if (act && !strcmp(act, acts[i])) return c->class->advise(c->runtime, node, i, e);
    return error_set(e, QRT_EINVAL, "a repair is restart, replace, hand-over or none, not '%.60s'", act ? act : "");
}
