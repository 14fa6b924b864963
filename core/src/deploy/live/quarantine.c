/* See quarantine.h. */
#include "deploy/live/quarantine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/os/linux.h"
#include "base/text.h"
#include "cluster/json/values.h"
#include "deploy/divergence.h"
#include "deploy/lineage_file.h"
#include "deploy/live/verify.h"
#include "runtime/live/log.h"

#define PROVENANCE "provenance-1"
#define DOUBTED_SIZE_MAX 65536

struct objection {
    uint64_t entry;     /* from which on the data differs; 0: the peer has no objection */
    uint64_t directory; /* its number; the objection ends with that directory */
    uint16_t node;
    bool at_home; /* that directory last ran at its present address */
};

struct peer_data {
    atomic_uint_fast64_t conflict; /* the first entry at which the lineages differ, or 0 */
    uint64_t caught_up;            /* see struct member */
    uint64_t directory, applied;
    enum testimony testimony;
    bool doubted, moved; /* its own data */
    struct objection objection;
    struct provenance said; /* before its next answer, if `has_said` */
    bool has_said, said_doubted;
};

struct quarantine {
    struct live *live;
    const struct folder *folder;
    char directory[DEPLOY_FOLDER_MAX];
    uint16_t objector; /* a peer's place, while the data is in doubt; else 0 */
    uint64_t saved;    /* a hash of the stored objections */
    bool unsaved;      /* storing them has failed */
    struct provenance own;
    struct peer_data peers[]; /* by place */
};

/* ---- the file ---- */

static uint64_t objections_hash(const struct quarantine *q) {
    uint64_t hash = 0;
    for (uint16_t i = 1; i <= live_node_count(q->live); i++)
        if (q->peers[i].objection.entry) hash = hash_fold(hash_fold(hash, i), q->peers[i].objection.directory);
    return hash;
}

/* Only a missing file means that there is no doubt. */
static qrt_status objections_load(struct quarantine *q, struct error *e) {
    char *path = mem_format("%s/doubted", q->directory);
    struct buffer text = {0};
    struct error ignored;
    size_t i;
    json_t *one,
        *all = file_read(path, DOUBTED_SIZE_MAX, &text, &ignored) ? NULL : text_to_json(text.data, text.size, 0, NULL);
    qrt_status status = QRT_OK;
    if (!json_is_array(all) && os_about(path, &(struct os_about){0}))
        status = error_set(e, QRT_ECORRUPT,
                           "%.300s cannot be read, so this node may have the data of another cluster: move its data "
                           "directory away, and start the node with --lost-data",
                           path);
    json_array_foreach(all, i, one) {
        json_int_t node = json_integer_value(json_object_get(one, "node"));
        if (node < 1 || node > NODE_LAST) continue;
        q->objector = live_place(q->live, (uint16_t)node);
        q->peers[q->objector].objection =
            (struct objection){hash_at(one, "entry"), hash_at(one, "directory"), (uint16_t)node, has(one, "at_home")};
    }
    q->saved = objections_hash(q);
    json_decref(all);
    buffer_free(&text);
    free(path);
    return status;
}

static void objections_save(struct quarantine *q) {
    if (objections_hash(q) == q->saved && !q->unsaved) return;
    q->saved = objections_hash(q);
    char *path = mem_format("%s/doubted", q->directory), *new = mem_format("%s.new", path);
    struct buffer text = {0};
    json_t *all = json_array();
    for (uint16_t i = 1; i <= live_node_count(q->live); i++) {
        const struct objection *o = &q->peers[i].objection;
        if (!o->entry) continue;
        json_array_append_new(all, json_pack("{s:i, s:b, s:o, s:o}", "node", o->node, "at_home", o->at_home, "entry",
                                             hash_value(o->entry), "directory", hash_value(o->directory)));
    }
    print_value(all, JSON_COMPACT, &text);
    bool done =
        q->objector ? file_save(new, text.data, text.size) && !rename(new, path) : !unlink(path) || errno == ENOENT;
    done = done && folder_sync(q->directory);
    if (!done && !q->unsaved)
        log_line(q->live->log, LOG_ERROR, deploy_of(q->live)->self, "cannot update %s: %s", path, strerror(errno));
    q->unsaved = !done;
    buffer_free(&text);
    free(new);
    free(path);
}

void quarantine_save_again(struct quarantine *q) {
    if (q->unsaved) objections_save(q);
}

struct quarantine *quarantine_new(struct live *l, const struct folder *f, uint64_t last_term, struct error *e) {
    const struct deploy_config *c = deploy_of(l)->config;
    struct quarantine *q = mem_zero(1, sizeof *q + (live_node_count(l) + 1u) * sizeof *q->peers);
    q->live = l;
    q->folder = f;
    q->own.last_term = last_term;
    deploy_folder(c, deploy_own(c), "", q->directory);
    if (!objections_load(q, e)) return q;
    free(q);
    return NULL;
}

/* ---- provenance ---- */

static const struct provenance *provenance_for(struct quarantine *q, uint16_t peer) {
    struct deploy *h = deploy_of(q->live);
    const struct member *m = &q->folder->member;
    struct shown *shown = q->live->nodes[h->self].shown;
    struct provenance *p = &q->own;
    p->start = m->standing.incarnation;
    p->moved = *m->endpoint && !text_same_endpoint(m->endpoint, h->config->nodes[h->self].endpoint);
    verify_lineage(q->live, &p->lineage);
    pthread_mutex_lock(&h->mutex);
    p->your_start = q->folder->file ? member_heard(q->folder->file, peer).incarnation : 0;
    pthread_mutex_unlock(&h->mutex);
    robust_lock(&shown->mutex);
    p->runs = shown->view.up && shown->view.status.role != QRT_ROLE_RECOVERING;
    p->term = p->runs ? shown->view.status.term : 0;
    pthread_mutex_unlock(&shown->mutex);
    return p;
}

void quarantine_say(struct quarantine *q, const struct request *question) {
    if (!deploy_of(q->live)->verify) return;
    const struct provenance *p = provenance_for(q, question->node);
    json_t *message = json_pack("[s, {s:o, s:o, s:o, s:b, s:b, s:b}]", PROVENANCE, "start", hash_value(p->start),
                                "your_start", hash_value(p->your_start), "term", hash_value(p->term), "runs", p->runs,
                                "moved", p->moved, "doubted", q->objector || *q->folder->member.contradicted);
    lineage_to_json(&p->lineage, json_array_get(message, 1));
    deploy_reply_to(q->live, question, message);
    json_decref(message);
}

void quarantine_hear_provenance(struct quarantine *q, uint16_t peer, json_t *message) {
    struct peer_data *p = &q->peers[peer];
    const char *name;
    json_t *o;
    if (json_unpack(message, "[s, o]", &name, &o) || strcmp(name, PROVENANCE) != 0) return;
    p->said.start = hash_at(o, "start");
    p->said.your_start = hash_at(o, "your_start");
    p->said.term = hash_at(o, "term");
    p->said.runs = json_is_true(json_object_get(o, "runs"));
    p->said.moved = json_is_true(json_object_get(o, "moved"));
    p->said_doubted = json_is_true(json_object_get(o, "doubted"));
    p->has_said = lineage_from_json(o, &p->said.lineage);
}

/* A node that has ever had to catch up may still be doing so. */
static bool provenance_in(const json_t *message, struct provenance *p) {
    p->start = hash_at(message, "incarnation");
    p->your_start = hash_at(json_object_get(message, "you"), "incarnation");
    p->runs = p->start && !hash_at(message, "caught_up");
    p->term = p->last_term = p->moved = 0;
    return lineage_from_json(message, &p->lineage);
}

void quarantine_hear(struct quarantine *q, uint16_t peer, const json_t *message) {
    struct peer_data *p = &q->peers[peer];
    struct provenance *derived = mem_alloc(sizeof *derived);
    bool answer = json_object_get(message, "you"), whole = json_is_true(json_object_get(message, "whole"));
    const struct provenance *own = provenance_for(q, peer);
    const struct provenance *theirs = answer && p->has_said             ? &p->said
                                      : provenance_in(message, derived) ? derived
                                                                        : NULL;
    if (hash_at(message, "life") != q->folder->member.standing.life) theirs = NULL; /* join.c keeps these apart */
    if (theirs || whole || hash_at(message, "caught_up") != p->caught_up) /* the last: it may have a new directory */
        atomic_store(&p->conflict, theirs ? lineage_parts(&own->lineage, &theirs->lineage) : 0);
    p->caught_up = hash_at(message, "caught_up");
    if (answer && whole) {
        p->directory = hash_at(message, "number");
        p->applied = theirs ? theirs->lineage.to : 0;
        p->moved = theirs && theirs->moved;
        p->testimony = theirs ? divergence_testimony(own, theirs) : TESTIMONY_NONE;
        p->doubted = theirs && ((p->has_said && p->said_doubted) ||
                                (!theirs->runs && divergence_testimony(theirs, own) == TESTIMONY_CONTRADICTS));
        if (p->testimony == TESTIMONY_VOUCHES || p->directory != p->objection.directory) p->objection.entry = 0;
    }
    if (answer) p->has_said = false;
    free(derived);
}

void quarantine_forget(struct quarantine *q, uint16_t place) {
    struct peer_data *p = &q->peers[place];
    atomic_store(&p->conflict, 0);
    p->testimony = TESTIMONY_NONE;
    p->doubted = p->has_said = false;
}

/* ---- decisions ---- */

static bool may_have_term(const struct peer_data *p) {
    return p->testimony != TESTIMONY_LACKS_TERM;
}

static bool vouches(const struct peer_data *p) {
    return p->testimony == TESTIMONY_VOUCHES;
}

static bool vouches_at_home(const struct peer_data *p) {
    return vouches(p) && !p->moved;
}

static bool has_quorum_with(const struct quarantine *q, const struct join_facts *facts,
                            bool (*counts)(const struct peer_data *p)) {
    uint64_t set[QUORUM_WORDS] = {0};
    for (uint16_t i = 1; i <= facts->members; i++)
        set[(i - 1) / 64] |= (uint64_t)(i == facts->self || counts(&q->peers[i])) << (i - 1) % 64;
    return join_is_quorum(facts, set);
}

void quarantine_decide(struct quarantine *q, const struct join_facts *facts) {
    const struct deploy_config *c = deploy_of(q->live)->config;
    bool electable = has_quorum_with(q, facts, may_have_term);
    q->objector = 0;
    for (uint16_t i = c->last; i >= 1; i--) {
        struct peer_data *p = &q->peers[i];
        struct objection *o = &p->objection;
        uint64_t conflict = atomic_load(&p->conflict);
        if (p->testimony == TESTIMONY_CONTRADICTS || (p->testimony == TESTIMONY_LACKS_TERM && !electable))
            *o = (struct objection){conflict ? conflict : p->applied + 1, p->directory, c->nodes[i].node, !p->moved};
        bool overruled = has_quorum_with(q, facts, o->at_home && q->own.moved ? vouches_at_home : vouches);
        if (overruled || !deploy_is_member(c, i) || o->node != c->nodes[i].node) o->entry = 0;
        if (o->entry) q->objector = i;
    }
    objections_save(q);
}

static bool say_diverged(const struct quarantine *q, uint16_t peer, uint64_t entry, char why[ERROR_TEXT_MAX]) {
    text_format(
        why, ERROR_TEXT_MAX,
        "its data differs from that of n%u since entry %llu, because a copy of the cluster ran on its own, or disks "
        "lost writes: decide which data is right, move the other folder away, and start that node with --lost-data",
        deploy_of(q->live)->config->nodes[peer].node, (unsigned long long)entry);
    return true;
}

bool quarantine_holds_self(const struct quarantine *q, char why[ERROR_TEXT_MAX]) {
    return q->objector && say_diverged(q, q->objector, q->peers[q->objector].objection.entry, why);
}

bool quarantine_holds_peer(const struct quarantine *q, uint16_t peer, char why[ERROR_TEXT_MAX]) {
    if (quarantine_conflicts(q, peer)) return say_diverged(q, peer, atomic_load(&q->peers[peer].conflict), why);
    if (!q->peers[peer].doubted) return false;
    text_format(why, ERROR_TEXT_MAX,
                "the data of n%u has diverged, so its answer does not count: start the other nodes",
                deploy_of(q->live)->config->nodes[peer].node);
    return true;
}

bool quarantine_outvoted(const struct quarantine *q, char why[ERROR_TEXT_MAX]) {
    const struct deploy_config *c = deploy_of(q->live)->config;
    uint16_t members = 0, against = 0, who = 0;
    for (uint16_t i = 1; i <= c->last; i++) {
        if (!deploy_is_member(c, i)) continue;
        members++;
        if (quarantine_conflicts(q, i) && q->peers[i].said.runs) against++, who = i;
    }
    return 2 * against > members && quarantine_holds_peer(q, who, why);
}

bool quarantine_conflicts(const struct quarantine *q, uint16_t peer) {
    return atomic_load(&q->peers[peer].conflict) != 0;
}
