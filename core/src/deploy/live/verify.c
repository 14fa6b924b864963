/* See verify.h. A node of version 0.1.0 reports no digests, and is not asked. */
#include "deploy/live/verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "deploy/lineage_file.h"
#include "deploy/live/join.h"
#include "deploy/replicas.h"
#include "runtime/live/log.h"

#define LOOK_NS INT64_C(1000000000)
#define SHOW_NS INT64_C(20000000)
#define SHARE 64 /* computing digests, which is slow with many sessions, takes at most 1/SHARE of the node's time */
#define PATIENCE_NS (3 * LOOK_NS) /* time for all reachable peers to report their digests */
/* The number is the version of the hashes. A release that hashes differently uses the next number, and is not compared
 * with this one. */
#define NAME "digests-1"
#define FORM(hex) "%" hex " %" hex " %" hex " %" hex

struct verify {
    struct own_digests own; /* used only by the node's thread, like `next` */
    struct lineage lineage;
    int64_t next, shows; /* when to publish the digests, and the lineage */
    /* Guarded by the mutex of struct deploy. */
    struct digests shown; /* this node's; zeroed while its host is down */
    struct lineage applied;
    bool stopped, skips;
    /* Used only by the main thread. */
    char folder[DEPLOY_FOLDER_MAX];
    uint64_t saved, saved_news; /* the applied index in the lineage file, and its lineage_news */
    int64_t saves;              /* the earliest next save, unless lineage_news changes */
    struct digests all[FAULT_NODES_MAX + 1];
    struct replicas_verdict verdict;
    int64_t since;                /* since when the verdict has held */
    bool told;                    /* the verdict has been logged */
    char why[ERROR_TEXT_MAX / 2]; /* why the node was stopped */
};

/* ---- the main thread ---- */

void verify_say(const struct live *l, json_t *answer) {
    struct deploy *h = deploy_of(l);
    char text[80];
    if (!h->verify) return;
    pthread_mutex_lock(&h->mutex);
    struct digests own = h->verify->shown;
    pthread_mutex_unlock(&h->mutex);
    json_t *list = json_array();
    for (int i = 0; i < DIGESTS; i++) {
        const struct digest *d = &own.at[i];
        snprintf(text, sizeof text, FORM(PRIx64), d->index, d->term, d->log, d->state);
        if (d->index) json_array_append_new(list, json_string(text));
    }
    json_object_set_new(answer, NAME, list);
}

static void stop_host(struct actor *a, struct order *o) {
    struct deploy *h = deploy_of(a->live);
    (void)o;
    a->live->nodes[a->id].barred = true;
    life_crash(&a->live->nodes[a->id].life, QRT_DISK_KEPT, false);
    pthread_mutex_lock(&h->mutex);
    h->verify->stopped = true;
    h->verify->shown = (struct digests){0};
    pthread_mutex_unlock(&h->mutex);
}

/* The verdict as text for the operator. */
static void say(const struct live *l, struct replicas_verdict v, char *out, size_t size) {
    v.who = deploy_of(l)->config->nodes[v.who].node;
    const struct machine_class *machine = l->config.machine;
    replicas_text(&v, machine_find(machine->name) == machine ? NULL : machine->name, out, size);
}

void verify_stop(struct live *l, const char *why) {
    struct verify *c = deploy_of(l)->verify;
    if (*c->why) return;
    log_line(l->log, LOG_ERROR, deploy_of(l)->self, "stops: %s", why);
    text_format(c->why, sizeof c->why, "%s", why);
    join_contradicted(l, why);
    deploy_call(l, stop_host);
}

static void act(struct live *l, const struct replicas_verdict *v) {
    char text[ERROR_TEXT_MAX / 2];
    say(l, *v, text, sizeof text);
    if (v->step == REPLICAS_SELF)
        verify_stop(l, text);
    else
        log_line(l->log, LOG_WARN, deploy_of(l)->self, "%s", text);
}

static void judge(struct live *l) {
    struct deploy *h = deploy_of(l);
    struct verify *c = h->verify;
    pthread_mutex_lock(&h->mutex);
    c->all[h->self] = c->shown;
    pthread_mutex_unlock(&h->mutex);
    uint16_t members = 0, last = (uint16_t)(h->config->last - runtime_logless(&l->config));
    for (uint16_t i = 1; i <= last; i++) {
        members = (uint16_t)(members + deploy_is_member(h->config, i));
        if (!deploy_is_member(h->config, i)) c->all[i] = (struct digests){0};
    }
    struct replicas_verdict v = replicas_judge(c->all, last, members, h->self), was = c->verdict;
    int64_t now = live_now(l);
    c->verdict = v;
    if (v.step != was.step || v.who != was.who) {
        c->since = now;
        c->told = false;
    }
    if (!v.step || c->told || (v.step == REPLICAS_SPLIT && now - c->since < PATIENCE_NS)) return;
    c->told = true;
    act(l, &v);
}

void verify_read(const json_t *answer, struct digests *out) {
    const json_t *list = json_object_get(answer, NAME), *one;
    size_t i;
    *out = (struct digests){0};
    json_array_foreach(list, i, one) {
        struct digest d;
        const char *text = json_string_value(one);
        if (i < DIGESTS && text && sscanf(text, FORM(SCNx64), &d.index, &d.term, &d.log, &d.state) == 4) out->at[i] = d;
    }
}

void verify_hear(struct live *l, uint16_t node, const json_t *answer) {
    struct verify *c = deploy_of(l)->verify;
    if (!c) return;
    verify_read(answer, &c->all[node]);
    judge(l);
}

static void publish_now(struct actor *a, struct order *o) {
    (void)o;
    deploy_of(a->live)->verify->next = 0;
    verify_tick(a);
}

void verify_answer(struct live *l, json_t *answer, struct error *e) {
    struct verify *c = deploy_of(l)->verify;
    char text[ERROR_TEXT_MAX / 2];
    if (!c || deploy_order(l, &(struct order){.kind = ORDER_CALL, .call = publish_now}, e)) return;
    judge(l);
    say(l, c->verdict, text, sizeof text);
    if (*c->why || *text)
        error_set(e, QRT_ECORRUPT, "%s", *c->why ? c->why : text);
    else
        verify_say(l, answer);
}

/* ---- what its folder has applied ---- */

void verify_load(const struct live *l, const char *folder, uint64_t last) {
    struct verify *c = deploy_of(l)->verify;
    if (!c) return;
    text_format(c->folder, sizeof c->folder, "%s", folder);
    lineage_file_load(folder, &c->lineage);
    lineage_cut(&c->lineage, last);
    c->applied = c->lineage;
    c->saved = c->lineage.to;
    c->saved_news = lineage_news(&c->lineage);
}

static struct lineage *applied(const struct live *l) {
    struct deploy *h = deploy_of(l);
    pthread_mutex_lock(&h->mutex);
    struct lineage *copy = mem_copy(&h->verify->applied, sizeof *copy);
    pthread_mutex_unlock(&h->mutex);
    return copy;
}

void verify_save(const struct live *l) {
    struct deploy *h = deploy_of(l);
    struct verify *c = h->verify;
    int64_t time = live_now(l);
    if (!c) return;
    pthread_mutex_lock(&h->mutex);
    bool due = lineage_news(&c->applied) != c->saved_news || (time >= c->saves && c->applied.to != c->saved);
    pthread_mutex_unlock(&h->mutex);
    if (!due) return;
    struct lineage *now = applied(l);
    if (lineage_file_save(c->folder, now)) c->saved = now->to;
    c->saved_news = lineage_news(now);
    c->saves = time + LOOK_NS;
    free(now);
}

void verify_say_lineage(const struct live *l, json_t *o) {
    struct lineage *now = deploy_of(l)->verify ? applied(l) : NULL;
    if (now) lineage_to_json(now, o);
    free(now);
}

void verify_lineage(const struct live *l, struct lineage *out) {
    struct deploy *h = deploy_of(l);
    pthread_mutex_lock(&h->mutex);
    *out = h->verify ? h->verify->applied : (struct lineage){0};
    pthread_mutex_unlock(&h->mutex);
}

void verify_show(const struct live *l, struct node_view *v) {
    struct deploy *h = deploy_of(l);
    const struct verify *c = h->verify;
    if (!c) return;
    pthread_mutex_lock(&h->mutex);
    bool stopped = c->stopped, skips = c->skips;
    pthread_mutex_unlock(&h->mutex);
    if (stopped && !v->up) text_format(v->why_down, sizeof v->why_down, "%s", c->why);
    if (v->up && skips)
        text_format(v->differs, sizeof v->differs,
                    "its data is not compared with that of other nodes: it has more than 4 MiB, or hashing it takes "
                    "more than a tenth of election_timeout");
    if (v->up && c->told && c->verdict.step != REPLICAS_SELF) say(l, c->verdict, v->differs, sizeof v->differs);
}

/* ---- the node's thread ---- */

void verify_begin(struct live_node *n) {
    struct verify *c = deploy_of(n->actor.live)->verify;
    if (!c) return;
    c->own.limit_ns = runtime_election_timeout(&n->actor.live->config) / 10;
    n->host.digests = &c->own;
    n->host.lineage = &c->lineage;
}

/* Publishes the lineage promptly, because it is compared with that of a joining node, whose copy may have run on its
 * own. A restarted node applies its log again; until it has caught up, the earlier lineage stays. */
static void show_lineage(struct deploy *h, int64_t now) {
    struct verify *c = h->verify;
    if (now < c->shows || c->lineage.to <= c->applied.to) return;
    pthread_mutex_lock(&h->mutex);
    c->applied = c->lineage;
    pthread_mutex_unlock(&h->mutex);
    c->shows = now + SHOW_NS;
}

int64_t verify_tick(struct actor *a) {
    struct deploy *h = deploy_of(a->live);
    struct verify *c = h->verify;
    const struct host *host = &a->live->nodes[a->id].host;
    int64_t now = live_now(a->live);
    if (!c) return NEVER;
    if (host->up) show_lineage(h, now);
    if (now < c->next) return c->next;
    digests_look(host);
    pthread_mutex_lock(&h->mutex);
    c->shown = host->up ? c->own.taken : (struct digests){0};
    c->skips = c->own.skips;
    c->stopped = c->stopped && !host->up;
    pthread_mutex_unlock(&h->mutex);
    return c->next = now + LOOK_NS + SHARE * (live_now(a->live) - now);
}

/* ---- start and stop ---- */

/* The checker "replicated-log" promises that all nodes apply the same entry at each index. */
struct verify *verify_new(const struct live *l) {
    const struct protocol *p = l->config.protocol;
    const char *judged = protocol_judged_by(p, l->config.protocol_options);
    return text_lists(judged, "replicated-log") ? mem_zero(1, sizeof(struct verify)) : NULL;
}

void verify_free(struct deploy *h) {
    struct verify *c = h->verify;
    if (c && *c->folder && c->lineage.to > c->saved) (void)!lineage_file_save(c->folder, &c->lineage);
    free(h->verify);
    h->verify = NULL;
}
