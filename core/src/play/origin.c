/* Where the runs of a session begin. See cursor.h. */
#include "cluster/verdict/breach.h"
#include "option/option_list.h"
#include "play/cursor.h"
#include "play/faces.h"
#include "play/touch.h"
#include "runtime/sim/call_log.h"

#define PAST_SHOWN 2000          /* events before the one at which the page opens */
#define PAST_REPEATED_MAX 500000 /* events; each change by a cell repeats them */

struct cluster *origin_fork(const struct origin *o, struct cluster *c, struct error *e) {
    struct cluster *fork = cluster_fork(c, e);
    if (!fork || !o->host.has_failed(o->host.code, e)) return fork;
    cluster_free(fork);
    return NULL;
}

void origin_release(struct origin *o) {
    if (!o || --o->references) return;
    cursor_free(&o->first);
    cluster_free(o->present);
    json_decref(o->setup);
    free(o);
}

/* ---- the page's own cluster ---- */

/* No option may name a file or a runtime. An address of the page is a stored run, as a run file is. */
struct cluster *origin_cluster(const char *protocol, json_t *options, const struct cluster *like, struct error *e) {
    struct cluster_extras extras = {.of_run_file = !like};
    struct option_list list = {0};
    const char *name;
    json_t *value;
    json_object_foreach(options, name, value) {
        if (*text_of(value) && capture_has_option(name)) option_list_add(&list, name, text_of(value));
    }
    if (like && like->config.protocol->user) extras.protocol = like->config.protocol;
    const struct machine_class *machine = like && like->config.machine == &like->machine ? &like->machine : NULL;
    struct cluster *c = cluster_new_with(protocol, list.at, list.count, machine, &extras, e);
    option_list_free(&list);
    return c;
}

struct origin *origin_of_setup(struct play_host host, json_t *setup, struct error *e) {
    struct cluster *c = origin_cluster(text_at(setup, "protocol"), json_object_get(setup, "options"), NULL, e);
    if (!c) return NULL;
    for (int i = 0; i < PLAY_CLIENTS && play_has_clients(c->config.protocol) && !has(setup, "recorded"); i++)
        cluster_client(c, &(uint16_t){0}, &(struct error){0});
    struct origin o = {host, {c, -1}, .setup = json_incref(setup), .references = 1};
    return mem_copy(&o, sizeof o);
}

/* ---- the user's cluster ---- */

/* Repeats the whole run once, to see that it leads to the present. */
static qrt_status find_past(struct origin *o, const struct sim_rerun *r, uint64_t focus, struct error *e) {
    struct cursor proof = {0};
    o->first = (struct cursor){cluster_at_start(o->present, &r->config, e), -1, .in_past = true};
    if (!o->first.cluster) return e->status;
    cluster_note_assumptions(o->first.cluster, r->config.plan);
    int64_t t = focus > PAST_SHOWN ? trace_at(cluster_trace(o->present), focus - PAST_SHOWN)->time : -1;
    if (!cursor_go(&o->first, o, NULL, t, e) && !cursor_copy(&proof, &o->first, o, e))
        cursor_go(&proof, o, NULL, cluster_now(o->present), e);
    cursor_free(&proof);
    return e->status;
}

static qrt_status find_first(struct origin *o, uint64_t focus, struct error *e) {
    struct sim_rerun *r =
        cluster_trace(o->present)->count <= PAST_REPEATED_MAX ? sim_rerun_new(o->present->runtime) : NULL;
    if (!r) error_set(&o->no_past, QRT_ETOOLARGE, "the run is too long to be repeated, so its past is not shown");
    if (r) find_past(o, r, focus, &o->no_past);
    sim_rerun_free(r);
    if (!o->no_past.status) return QRT_OK;
    cursor_free(&o->first);
    if (cursor_copy(&o->first, &(struct cursor){o->present, -1}, o, e)) return e->status;
    return cursor_go(&o->first, o, NULL, cluster_now(o->present), e);
}

struct origin *origin_of_cluster(struct play_host host, struct cluster *c, uint64_t focus, struct error *e) {
    struct origin *o = mem_copy(&(struct origin){host, .references = 1}, sizeof *o);
    o->present = origin_fork(o, c, e);
    if (o->present) sim_overhear_end(o->present->runtime);
    if (o->present && !find_first(o, focus, e)) return o;
    origin_release(o);
    return NULL;
}
