#include "campaign/arguments.h"

#include <stdlib.h>
#include <string.h>

#include "base/pool.h"
#include "base/text.h"
#include "campaign/fields.h"
#include "campaign/rpc_run.h"
#include "campaign/unused_options.h"
#include "cluster/rpc.h"

#define UNUSED_OPTIONS_RUNS 1000 /* seeds in which a fixed option must have an effect, or there is a warning */

static qrt_status parse_save(struct campaign_arguments *c, json_t *folder, struct error *e) {
    if (!folder || json_is_null(folder)) return QRT_OK;
    if (!json_is_string(folder)) return error_set(e, QRT_ETYPE, "a campaign's save is the path of a folder");
    return save_begin(&c->save, json_string_value(folder), *c->protocol ? c->protocol : protocol_at(0)->name, c->bug,
                      e);
}

static qrt_status parse_options(struct campaign_arguments *c, const struct fields *f) {
    const char *name;
    json_t *value, *one;
    size_t i;
    c->options = json_incref(json_object_get(f->root, "options"));
    c->request.options = c->options;
    json_object_foreach(c->options, name, value) {
        bool fits = json_is_string(value) || json_array_size(value);
        json_array_foreach(value, i, one) fits = fits && json_is_string(one);
        if (!fits)
            return error_set(f->e, QRT_ETYPE, "the option '%.60s' takes a text, or a list of them to draw from", name);
        if (!strcmp(name, "nodes") || !strcmp(name, "seed") || !strcmp(name, "bug"))
            return error_set(f->e, QRT_EINVAL, "'%s' is a field of the campaign, not one of its options", name);
    }
    return QRT_OK;
}

static qrt_status parse_workload(struct campaign_arguments *c, const json_t *given, struct error *e) {
    struct workload w;
    if (!given || json_is_null(given)) return QRT_OK;
    struct rpc_options served;
    if (json_is_string(given))
        return error_set(e, QRT_ETYPE,
                         "named workloads are for classes and programs; a built-in protocol takes the fields of a "
                         "workload, such as clients and mix");
    if (c->request.protocol && request_workload(&c->request, &served))
        return error_set(e, QRT_EINVAL,
                         "%s serves the workload %s, which has no such fields: change it with options such as rate=",
                         c->request.protocol->name, rpc_workload_name(served.workload));
    c->request.workload = c->workload = text_of_json(given, JSON_ENCODE_ANY);
    const char *machine = c->request.machine ? WORKLOAD_OWN : json_string_value(json_object_get(c->options, "machine"));
    workload_standard_for(&w, machine ? machine : "kv",
                          c->request.protocol ? protocol_operations(c->request.protocol) : 0);
    if (workload_parse(&w, bytes_text(c->workload), e)) return e->status;
    workload_warning(&w);
    return QRT_OK;
}

static qrt_status parse_fields(struct campaign_arguments *c, const struct fields *f) {
    uint64_t nodes = 0, jobs = 0;
    qrt_status s = field_text(f, "protocol", c->protocol, sizeof c->protocol);
    if (!s) s = field_text(f, "bug", c->bug, sizeof c->bug);
    if (!s) s = field_number(f, "seeds", 100, 1, 100000000, &c->seeds);
    if (!s) s = field_number(f, "first", 1, 0, INT64_MAX / 2, &c->first);
    if (!s) s = field_number(f, "nodes", 0, 0, SIM_NODES_MAX, &nodes);
    if (!s) s = field_number(f, "jobs", 0, 0, THREAD_POOL_MAX, &jobs);
    if (!s) s = field_number(f, "events", 10000, 1, 1000000000, &c->request.events_min);
    if (s) return s;
    c->jobs = (uint32_t)jobs;
    c->request.nodes = (uint16_t)nodes;
    c->request.outside = json_is_true(json_object_get(f->root, "outside"));
    c->request.damage = json_is_true(json_object_get(f->root, "damage"));
    c->request.changes = json_is_true(json_object_get(f->root, "changes"));
    const json_t *aim = json_object_get(f->root, "aim");
    if (aim && !json_is_null(aim) && !json_is_boolean(aim))
        return error_set(f->e, QRT_ETYPE, "a campaign's aim is true (every seed aims its faults) or false (none does)");
    c->request.aim = json_is_true(aim) ? AIM_ALWAYS : json_is_false(aim) ? AIM_NEVER : AIM_SOME;
    c->request.bug = c->bug;
    s = parse_options(c, f);
    if (!s) s = spec_parse_code(c->code, json_object_get(f->root, "code"), f->e);
    c->request.code = c->code;
    if (!s) s = parse_workload(c, json_object_get(f->root, "workload"), f->e);
    if (!s) s = parse_save(c, json_object_get(f->root, "save"), f->e);
    return s ? s
             : field_plan(f, (uint16_t)((c->request.nodes ? c->request.nodes : 7) + fields_other_nodes(f->root)),
                          &c->plan, &c->request.plan);
}

struct cluster *arguments_cluster(void *arguments, uint64_t number) {
    const struct campaign_arguments *c = arguments;
    struct run_spec spec;
    struct error e;
    struct cluster_extras extras = {.protocol = c->request.protocol};
    spec_draw(&spec, &c->request, c->first + number);
    struct cluster *out =
        cluster_configured(spec.protocol, spec.options.all, spec.options.count, spec.machine, &extras, &e);
    spec_free(&spec);
    return out;
}

/* Sets up the first seed to check all names once. So a mistyped bug is an error, not a verdict. */
static qrt_status try_first(struct campaign_arguments *c, const struct protocol *own, struct error *e) {
    struct run_spec spec;
    if (own) return QRT_OK;
    c->request.protocol = protocol_named(*c->protocol ? c->protocol : protocol_at(0)->name, e);
    if (!c->request.protocol) return e->status;
    if (cluster_check_size(c->request.protocol, c->request.nodes, false, e)) return e->status;
    if (c->request.damage && !c->request.outside && !c->request.protocol->model->crash_wipes)
        return error_set(e, QRT_ERANGE,
                         "%s does not tolerate a lost disk (%s): damage=true works only with outside=true",
                         c->request.protocol->name, c->request.protocol->model->assumes);
    struct cluster *first = arguments_cluster(c, 0);
    qrt_status s = first ? cluster_refuses(first, FEATURE_MANY_RUNS, e) : QRT_OK;
    cluster_free(first);
    if (s) return s;
    spec_draw(&spec, &c->request, c->first);
    struct runner *r = runner_new(&spec, false, e);
    if (!r) return e->status;
    s = c->request.plan ? cluster_takes(r->cluster, c->request.plan, e) : QRT_OK;
    runner_free(r);
    return s;
}

/* Refuses fixed options that a campaign cannot use, and warns of those without an effect. */
static qrt_status judge_options(struct campaign_arguments *c, struct error *e) {
    if (!json_object_size(c->options)) return QRT_OK;
    struct cluster *first = arguments_cluster(c, 0);
    bool unchecked = first && !first->checkers;
    cluster_free(first);
    if (unchecked) return error_set(e, QRT_EINVAL, "a campaign checks every run: leave out check=false");
    struct unused_options d = {"a campaign", "timeout client_retry", arguments_cluster, c,
                               c->seeds < UNUSED_OPTIONS_RUNS ? c->seeds : UNUSED_OPTIONS_RUNS};
    unused_options_find(&d, c->options);
    return QRT_OK;
}

/* Warns of fields that change how faults or clients are drawn, if these are not drawn. */
static void warn_of_fields(const struct draw_request *r) {
    struct rpc_options served;
    if (r->protocol->user && r->protocol->user->expects)
        rpc_warning(r->protocol, request_workload(r, &served) ? &served : NULL);
    const char *faults = r->outside ? "outside" : r->damage ? "damage" : r->aim == AIM_ALWAYS ? "aim" : NULL;
    if ((r->outside || r->damage) && r->aim == AIM_ALWAYS)
        warning_set("'aim' has no effect with '%s': aimed faults stay in the model, and damage no disk", faults);
    if (r->plan && faults) warning_set("'%s' has no effect beside a plan: it changes which faults are drawn", faults);
    const char *disk = json_string_value(json_object_get(r->options, "disk"));
    const struct fault_model *m = r->protocol->model;
    if (disk && !strcmp(disk, "memory") && !r->plan && !r->outside && m->crash_recovers && !m->crash_wipes)
        warning_set("no crashes are drawn: with disk=memory a crash loses all data, which %s does not tolerate; use "
                    "disk=sim, or outside=true",
                    r->protocol->name);
    if (r->changes && r->protocol->values && !protocol_changes(r->protocol))
        warning_set("'changes' has no effect: %s cannot change its members, and has no read modes", r->protocol->name);
}

qrt_status arguments_read(struct campaign_arguments *c, struct bytes text, const struct protocol *own,
                          const struct machine_class *machine, struct error *e) {
    static const char *const known[] = {"protocol", "seeds",   "first",    "nodes",   "bug",    "plan",
                                        "jobs",     "outside", "damage",   "changes", "events", "save",
                                        "options",  "code",    "workload", "aim",     "reach",  "grade"};
    struct fields f = {.of = "campaign", .e = e};
    c->request.protocol = own;
    c->request.machine = machine;
    qrt_status s = fields_read(&f, text, known, sizeof known / sizeof *known);
    if (!s) workload_to_options(f.root, own);
    if (!s) s = parse_fields(c, &f);
    json_t *grade = json_object_get(f.root, "grade");
    const struct protocol *graded = own || !grade ? own : protocol_find(c->protocol); /* a program has a name */
    if (graded && !graded->user) graded = NULL;
    c->request.protocol = graded;
    struct rpc_options served;
    bool serves = !s && grade && graded && request_workload(&c->request, &served);
    if (!s && grade) c->grade = grade_new(grade, graded, serves ? &served : NULL, c->request.events_min, e);
    if (!s && grade && !c->grade) s = e->status;
    if (!s) s = try_first(c, own, e);
    if (!s) s = reached_begin(&c->reach, c->request.protocol, json_object_get(f.root, "reach"), e);
    json_decref(f.root);
    if (!s) warn_of_fields(&c->request);
    if (!s) s = judge_options(c, e);
    return s;
}

void arguments_free(struct campaign_arguments *c) {
    grade_free(c->grade);
    plan_free(&c->plan);
    free(c->workload);
    json_decref(c->options);
}
