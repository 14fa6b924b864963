/* quorate wait: for rolling restarts. The next node may be restarted once every member is back and has all committed
 * entries. Then a majority keeps serving without that node, and no entry is on fewer disks than it should be.
 *
 * The members must also have the same digest at one index. If they have none, this command names an index (full_digest.h).
 * Only an update leaves members that cannot be compared: they are named, and approved. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "cluster/reports/values.h"
#include "deploy/deploy.h"
#include "deploy/digest_text.h"
#include "deploy/live/verify.h"
#include "deploy/replicas.h"

#define LOOK_NS INT64_C(20000000)
#define COMPARE_NS INT64_C(1000000000) /* between two comparisons, because each makes the nodes hash their data */
#define AGAIN_NS (COMPARE_NS / 4)      /* the same while the digests have no index in common */
#define COMMON_NS (10 * COMPARE_NS)    /* how long that may last beside a member that takes no digest on request */

struct waiting {
    struct cluster *cluster;
    uint64_t target;  /* the commit index when the cluster was first seen serving; 0: not seen yet */
    int64_t compares; /* the earliest time of the next comparison */
    int64_t apart;    /* since when the digests have no index in common; 0: they have */
    int64_t until;    /* the timeout */
    int64_t said;     /* when it began, or last said why it waits */
    uint64_t wanted;  /* the index whose digest the members are asked for; 0: none */
    uint64_t reached; /* the commit index at the last comparison */
    bool hashing;     /* a member is taking such a digest */
    bool missed;      /* a member cannot take that of `wanted` */
    uint16_t members;
    bool fields_differ;                  /* in a way that stops no node */
    bool rewritten[FAULT_NODES_MAX + 1]; /* by place: the replay of its log has given other data */
    bool omits[FAULT_NODES_MAX + 1];     /* by place: its snapshots lack a field */
    bool earlier[FAULT_NODES_MAX + 1];   /* by place: it runs a release that saves such snapshots */
    bool obliges[FAULT_NODES_MAX + 1];   /* by place: it takes a digest on request */
    char uncompared[256];                /* why not all data was compared */
    char omitted[sizeof((struct inventory *)0)->omitted], failure[256]; /* of a member's machine */
    char reset[FIELD_LIST_MAX];    /* the fields in which loading a snapshot may have undone writes */
    char why[ERROR_TEXT_MAX - 64]; /* why it is still waiting */
};

static bool serves(struct waiting *w) {
    struct cluster *c = w->cluster;
    bool led = c->class->leader(c->runtime) || cluster_no_leader(c, w->why, sizeof w->why);
    return led && (!cluster_full(c, w->why, sizeof w->why) || cluster_has_room(c));
}

static const char *why_recovering(const struct runtime_config *c, uint16_t place) {
    if (runtime_is_witness(c, place)) return "has lost data, and waits for an answer of each node with data";
    if (protocol_votes(c->protocol) && !c->protocol->model->crash_wipes)
        return "has lost data, and takes no further part: its protocol does not tolerate a wiped disk";
    return "has lost data, and catches up";
}

static bool is_back(struct waiting *w, uint16_t place, const struct node_view *v) {
    const struct protocol_status *s = &v->status;
    bool logless = place + runtime_logless(&w->cluster->config) > w->cluster->config.options.nodes;
    const char *missing = !v->up                           ? "is down"
                          : v->paused                      ? "is paused"
                          : s->role == QRT_ROLE_RECOVERING ? why_recovering(&w->cluster->config, place)
                          : !strcmp(cluster_part(w->cluster, place), "learner")    ? "does not vote yet"
                          : !s->leader && !w->cluster->config.protocol->leaderless ? "does not follow the leader yet"
                                                                                   : NULL;
    char disk[ERROR_TEXT_MAX / 2] = "";
    bool full = view_full_text(v, disk, sizeof disk);
    if (missing)
        text_format(w->why, sizeof w->why, "n%u %s%s%s", v->node, missing, *v->why_down ? ": " : "", v->why_down);
    else if (view_condition(v, NODE_DIVERGED) || view_condition(v, NODE_CONTRADICTED))
        text_format(w->why, sizeof w->why, "n%u: %s", v->node, v->said);
    else if (v->file_refused)
        text_format(w->why, sizeof w->why, "n%u would not start again: %s", v->node, v->unapplied);
    else if (!logless && s->applied < w->target)
        text_format(w->why, sizeof w->why, "n%u has applied %llu of %llu entr(ies)%s%s", v->node,
                    (unsigned long long)s->applied, (unsigned long long)w->target, full ? "; " : "", disk);
    else
        return true;
    return false;
}

static uint64_t committed(struct cluster *c) {
    uint64_t most = 0;
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (v.up && v.status.commit > most) most = v.status.commit;
    }
    return most;
}

/* Only then do the nodes migrate their state. */
static bool all_run_machine_of(struct cluster *c, uint16_t place) {
    struct node_view own = cluster_view(c, place);
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (*cluster_part(c, i) && strcmp(v.machine, own.machine)) return false;
    }
    return true;
}

/* A protocol without snapshots does not need a snapshot() that works. */
static void hear_wanted(struct waiting *w, uint16_t place, const json_t *answer) {
    const char *failure = text_at(answer, "failure");
    uint16_t node = cluster_number(w->cluster, place);
    w->obliges[place] = json_object_get(answer, "at") && (!*failure || protocol_saves(w->cluster->config.protocol));
    w->hashing |= has(answer, "hashes");
    w->missed |= w->obliges[place] && hash_at(answer, "at") != w->wanted;
    if (*failure)
        text_fit(w->failure, sizeof w->failure, "n%u cannot write it: %.*s", node, (int)strcspn(failure, "\n"),
                 failure);
    w->omits[place] = has(answer, "never_saved");
    w->earlier[place] = !json_object_get(answer, "at");
    if (!*w->omitted) text_format(w->omitted, sizeof w->omitted, "%s", text_at(answer, "omitted"));
}

static bool ask_digests(struct waiting *w, uint16_t place, struct digests *out) {
    struct cluster *c = w->cluster;
    struct error e = {0};
    uint16_t node = cluster_number(c, place);
    json_t *asked = json_pack("{s:s, s:o}", "ask", "fields", "at", hash_value(w->wanted));
    json_t *answer = deploy_asked(c->runtime, node, asked, &e);
    if (answer) hear_wanted(w, place, answer);
    digests_read(json_object_get(answer, DIGESTS_2), out);
    w->rewritten[place] = has(answer, "rewritten");
    if (!*w->reset) text_format(w->reset, sizeof w->reset, "%s", text_at(answer, "reset"));
    if (!e.status && has(answer, "unmigrated") && all_run_machine_of(c, place))
        error_set(&e, QRT_EDOWN, "n%u has not migrated its state yet", node);
    json_decref(answer);
    if (e.status != QRT_ECORRUPT && e.status != QRT_EDOWN) return true;
    text_format(w->why, sizeof w->why, "%s", e.text);
    return false;
}

static bool agrees(struct waiting *w, const struct digests *all, uint16_t last, uint16_t place) {
    struct replicas_verdict verdict = replicas_judge(all, last, w->members, place);
    if (verdict.step == REPLICAS_ALIKE || verdict.step == REPLICAS_PEER) return true;
    struct node_view v = cluster_view(w->cluster, place);
    size_t at = text_format(w->why, sizeof w->why, "n%u: ", v.node);
    verdict.who = cluster_number(w->cluster, verdict.who);
    replicas_text(&verdict, machine_find(v.machine) ? NULL : v.machine, w->why + at, sizeof w->why - at);
    return false;
}

static bool fields_differ(const struct digests *all, uint16_t last) {
    char fields[FIELD_LIST_MAX] = "";
    for (uint16_t i = 1; i <= last; i++)
        for (uint16_t k = 1; k < i; k++)
            if (digests_compare_fields(&all[i], &all[k], NULL, fields) && *fields) return true;
    return false;
}

enum match { MATCH_NO_INDEX, MATCH_OTHER_KIND, MATCH_EQUAL };

static bool is_compared(const struct waiting *w, uint16_t place, bool all_members) {
    return *cluster_part(w->cluster, place) && (all_members || w->obliges[place]);
}

/* Compares one digest with those of the members. None conflicts with it. */
static enum match match_at(const struct waiting *w, const struct digests *all, uint16_t last, bool all_members,
                           const struct digest *d) {
    enum match match = d->index >= w->target ? MATCH_EQUAL : MATCH_NO_INDEX;
    for (uint16_t i = 1; i <= last && match; i++) {
        const struct digest *other = digests_find(&all[i], d->index);
        if (!is_compared(w, i, all_members)) continue;
        if (!other || !digest_same(d, other)) match = other ? MATCH_OTHER_KIND : MATCH_NO_INDEX;
    }
    return match;
}

/* all_members: else only those that take a digest on request. */
static enum match best_match(const struct waiting *w, const struct digests *all, uint16_t last, bool all_members) {
    uint16_t count = 0, one = 0;
    for (uint16_t i = 1; i <= last; i++)
        if (is_compared(w, i, all_members)) count++, one = i;
    enum match best = count > 1 ? MATCH_NO_INDEX : MATCH_EQUAL;
    for (int i = 0; i < DIGESTS; i++) {
        enum match match = match_at(w, all, last, all_members, &all[one].at[i]);
        if (match > best) best = match;
    }
    return best;
}

/* Under writes, the index must lie ahead of every member when it is asked for. */
static void want_index(struct waiting *w) {
    uint64_t reached = committed(w->cluster), pace = reached > w->reached ? reached - w->reached : 0;
    bool comes = !w->missed && w->wanted > reached && pace;
    if (!w->hashing && !comes) w->wanted = reached + 3 * pace;
    w->reached = reached;
}

static bool is_current(const struct waiting *w, const struct digests *d) {
    for (int i = 0; i < DIGESTS; i++)
        if (d->at[i].index >= w->target) return true;
    return false;
}

/* A member that takes no digest on request, and with which a common index is no longer expected; or 0. */
static uint16_t first_uncomparable(const struct waiting *w, const struct digests *all, uint16_t last) {
    int64_t now = cluster_now(w->cluster);
    bool patient = now - w->apart < COMMON_NS && now + COMPARE_NS <= w->until;
    for (uint16_t i = 1; i <= last; i++) {
        bool may_come = patient && (is_current(w, &all[i]) || now - w->apart < COMPARE_NS);
        if (*cluster_part(w->cluster, i) && !w->obliges[i] && !may_come) return i;
    }
    return 0;
}

static uint64_t started_from(const struct node_view *v) {
    return v->status.applied > v->counts.applied ? v->status.applied - v->counts.applied : 0;
}

/* A member that has since restarted from a snapshot has forgotten what its own replay had changed. */
static bool may_have_forgotten(struct cluster *c, uint16_t member, uint16_t rewritten) {
    struct node_view other = cluster_view(c, member), own = cluster_view(c, rewritten);
    return own.status.saved > started_from(&own) && started_from(&other) > started_from(&own);
}

/* If all members have replayed their logs with the same new code, they may well agree. */
static bool is_rewritten_alone(struct waiting *w, uint16_t last, uint16_t place) {
    struct cluster *c = w->cluster;
    for (uint16_t i = 1; w->rewritten[place] && i <= last; i++) {
        if (!*cluster_part(c, i) || w->rewritten[i] || may_have_forgotten(c, i, place)) continue;
        text_format(w->why, sizeof w->why,
                    "the replay of the log has changed the data of n%u, which cannot be compared, and n%u reports no "
                    "such change: start n%u with the old code, or on an empty directory with --lost-data",
                    cluster_number(c, place), cluster_number(c, i), cluster_number(c, place));
        return true;
    }
    return false;
}

/* A node that has started from an incomplete snapshot lacks data, which a node that has run for longer still has. */
static bool has_lost_fields(struct waiting *w, uint16_t last) {
    struct cluster *c = w->cluster;
    for (uint16_t i = 1; i <= last; i++) {
        struct node_view lacks = cluster_view(c, i);
        for (uint16_t k = 1; k <= last && *cluster_part(c, i) && w->omits[i]; k++) {
            struct node_view has = cluster_view(c, k);
            if (!*cluster_part(c, k) || !w->earlier[k] || started_from(&has) >= started_from(&lacks)) continue;
            text_fit(w->why, sizeof w->why,
                     "n%u has started from an incomplete snapshot, and n%u has the rest only in memory: let n%u lead, "
                     "and copy the data with a client; or list the field in `transient` if it may be lost: %s",
                     lacks.node, has.node, has.node, w->omitted);
            return true;
        }
    }
    return false;
}

/* For digests without a conflict: whether they show that the members agree, as far as digests can. */
static bool are_compared(struct waiting *w, const struct digests *all, uint16_t last) {
    struct cluster *c = w->cluster;
    *w->uncompared = 0;
    if (!w->target || !verify_compares(&c->config)) return true;
    enum match match = best_match(w, all, last, true);
    w->apart = match ? 0 : w->apart ? w->apart : cluster_now(c);
    uint16_t left_out = match ? 0 : first_uncomparable(w, all, last);
    if (left_out) match = best_match(w, all, last, false);
    if (!match) {
        want_index(w);
        text_format(w->why, sizeof w->why, "the data is not compared yet: %s",
                    *w->failure ? w->failure : "the nodes are still hashing it");
        return false;
    }
    if (match == MATCH_OTHER_KIND)
        text_format(w->uncompared, sizeof w->uncompared, "only some nodes have a custom snapshot()");
    else if (left_out && *w->failure)
        text_format(w->uncompared, sizeof w->uncompared, "%s", w->failure);
    else if (left_out)
        text_format(w->uncompared, sizeof w->uncompared, "n%u runs another release, which hashes no large data",
                    cluster_number(c, left_out));
    for (uint16_t i = 1; i <= last && *w->uncompared; i++)
        if (*cluster_part(c, i) && is_rewritten_alone(w, last, i)) return false;
    if (!*w->uncompared) text_fit(w->uncompared, sizeof w->uncompared, "%s", w->omitted);
    return true;
}

/* The nodes compare their digests only once a second. */
static bool all_agree(struct waiting *w) {
    struct cluster *c = w->cluster;
    if (cluster_now(c) < w->compares) return false;
    uint16_t last = (uint16_t)(c->config.options.nodes - runtime_logless(&c->config));
    struct digests *all = mem_zero((size_t)last + 1, sizeof *all);
    bool agree = true;
    w->hashing = w->missed = false;
    *w->omitted = *w->failure = 0;
    for (uint16_t i = 1; agree && i <= last; i++) agree = !*cluster_part(c, i) || ask_digests(w, i, &all[i]);
    for (uint16_t i = 1; agree && i <= last; i++) agree = agrees(w, all, last, i);
    if (!agree) w->apart = 0;
    agree = agree && !has_lost_fields(w, last) && are_compared(w, all, last);
    w->fields_differ = fields_differ(all, last);
    free(all);
    w->compares = cluster_now(c) + (w->apart ? AGAIN_NS : COMPARE_NS);
    return agree;
}

static bool all_are_back(struct waiting *w) {
    struct cluster *c = w->cluster;
    cluster_look(c);
    if (!serves(w)) return false;
    uint16_t nodes = (uint16_t)c->config.options.nodes;
    if (!w->target) w->target = w->reached = committed(c);
    w->members = 0;
    for (uint16_t i = 1; i <= nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (!*cluster_part(c, i)) continue;
        if (!is_back(w, i, &v)) return false;
        w->members++;
    }
    return all_agree(w) && c->class->size(c->runtime) == nodes; /* else it has just learned of another member */
}

/* Whether every member refuses this client's key. Then waiting does not help. */
static bool is_refused(struct cluster *c) {
    bool refused = true;
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        refused = refused && (v.denied || !*cluster_part(c, i));
    }
    return refused;
}

static void tell(const struct waiting *w, struct buffer *out) {
    struct cluster *c = w->cluster;
    uint16_t leader = cluster_number(c, c->class->leader(c->runtime));
    char who[32] = "the cluster serves", text[1024];
    if (leader) snprintf(who, sizeof who, "n%u leads", leader);
    const char *caveat = memchr(w->rewritten, true, sizeof w->rewritten)
                             ? "; but the replay of a log has changed data: see `quorate status`"
                         : w->fields_differ ? "; but their machines have different values: see `quorate status`"
                                            : "";
    char restored[FIELD_LIST_MAX + 40] = "";
    for (uint16_t i = 1; i <= c->config.options.nodes && !*restored; i++) {
        struct node_view v = cluster_view(c, i);
        const char *fields = view_condition(&v, NODE_RESTORED);
        if (fields) text_format(restored, sizeof restored, "; but restore() has changed %s", fields);
    }
    snprintf(text, sizeof text, "%s, and all %u members have caught up: the next node can be restarted%s%s%s%s%s%s%s",
             who, w->members, w->members < 3 ? ", though writes may wait meanwhile" : "", caveat,
             *w->uncompared ? "; but not all their data was compared: " : "", w->uncompared,
             *w->reset ? "; but loading a snapshot may have undone writes to " : "", w->reset, restored);
    print_value(json_pack("{s:i, s:i, s:I, s:s}", "leader", leader, "members", w->members, "applied",
                          (json_int_t)w->target, "text", text),
                JSON_INDENT(1), out);
}

static void say_why(struct waiting *w) {
    int64_t now = cluster_now(w->cluster);
    if (!w->said) w->said = now + 1;
    if (now - w->said < DEPLOY_SILENCE_NS) return;
    w->said = now;
    fprintf(stderr, "quorate-node: waits: %s\n", w->why);
}

qrt_status deploy_wait(const char *path, const char *key, int64_t patience, struct buffer *out, struct error *e) {
    struct deploy_file *f = mem_zero(1, sizeof *f);
    struct waiting w = {0};
    if (!deploy_file_read(f, path, true, e) && !deploy_identity(f, path, 0, key, e)) w.cluster = deploy_cluster(f, e);
    free(f);
    if (!w.cluster) return e->status;
    w.until = cluster_now(w.cluster) + patience;
    bool back = false;
    while (!(back = all_are_back(&w)) && cluster_now(w.cluster) < w.until && !is_refused(w.cluster)) {
        say_why(&w);
        cluster_run(w.cluster, cluster_now(w.cluster) + LOOK_NS, NULL, 0, e);
    }
    if (back && w.fields_differ) /* until the nodes have compared themselves, and their status says so */
        cluster_run(w.cluster, cluster_now(w.cluster) + 2 * COMPARE_NS, NULL, 0, e);
    if (back)
        tell(&w, out);
    else if (is_refused(w.cluster))
        error_set(e, QRT_EDENIED, "%s", w.why);
    else
        error_set(e, QRT_ETIMEOUT, "after %.3g s the next node must not be restarted yet: %s", (double)patience / 1e9,
                  w.why);
    cluster_free(w.cluster);
    return e->status;
}
