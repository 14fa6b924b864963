/* Caches under leases, the leader's side (Gray and Cheriton 1989). This layer comes before the protocol, and delays
 * only proposals.
 *
 *   reader                leader                  writer
 *     | -- read k -------> |                        |
 *     | <- value, lease -- | leases_grant           |
 *     |                    | <---------- write k -- |  leases_hold
 *     | <- call back k --- |                        |
 *     | -- release k ----> | leases_on_release      |  or the lease expires: leases_on_timer
 *     |                    | proposes, applies ---> |
 *
 * Invariants
 *  1. A write is proposed only when no client except its writer holds a lease on its keys. Until then it is in no
 *     log, so no client can see it, under this leader or a later one.
 *  2. No lease is granted on a key while a write to it waits here, or is in the log and not yet applied. So readers
 *     cannot starve a writer.
 *  3. A lease ends at its client before it ends here. The client counts from before it sent its request. The leader
 *     counts from its answer, and adds the clock drift that the protocol's model allows.
 *  4. A new leader proposes no write for the length of a lease. A lease is granted only with a read that a quorum
 *     confirmed after the request had arrived. That quorum intersects the one that elects the next leader, so the
 *     lease began before that election. Nothing about leases needs to be stored or replicated.
 *  5. A lease is named by the number of the request that asked for it. A release or a write of that client ends it
 *     only if it has that number or a later one, so a late copy of either ends no newer lease.
 *  6. A key that is bound to a lock is never leased, so the end of a lock waits for no client.
 *
 * The entries that a new leader inherits need no wait. Their leader proposed them under invariant 1. Any leader in
 * between either applied them before its first read, or committed an entry that rules them out. */
#include "node/keys/leases.h"

#include <stdlib.h>
#include <string.h>

#include "machine/lock_table.h"
#include "node/host.h"
#include "node/keys/expiry.h"
#include "node/keys/keys.h"
#include "node/keys/write_set.h"

#define LEASED_KEYS_MAX 100000 /* beyond them, reads are answered without a lease */

struct holder { /* without padding: its bytes are hashed */
    uint64_t number;
    int64_t until;
    uint32_t client;
    uint32_t called; /* 1: its call-back was sent */
};

struct waiting_write {
    uint64_t token, session, sequence;
    struct asker asker;
    struct blob *command;
    struct write_set keys;
};

/* ---- who holds a lease ---- */

static int64_t lease_with_drift(const struct host *h) {
    int64_t lease = h->config.cache.lease_ns;
    return lease + (int64_t)((double)lease * h->config.protocol->model->drift_ppm / 1e6) + 1;
}

struct holders { /* of one key: a copy, with room for one more */
    struct holder *all;
    size_t count;
};

/* Without the leases that have expired. */
static struct holders holders_parse(struct bytes stored, int64_t now) {
    struct holders of = {mem_alloc(stored.size + sizeof *of.all), 0};
    for (size_t at = 0; at < stored.size; at += sizeof *of.all) {
        memcpy(&of.all[of.count], stored.data + at, sizeof *of.all);
        of.count += of.all[of.count].until > now;
    }
    return of;
}

static struct holders holders_load(const struct tree *t, struct bytes key, int64_t now) {
    struct bytes stored = {0};
    tree_get(t, key, &stored);
    return holders_parse(stored, now);
}

/* Frees the copy. */
static void holders_store(struct tree *t, struct bytes key, struct holders of) {
    if (of.count)
        tree_put(t, key, bytes_of(of.all, of.count * sizeof *of.all));
    else
        tree_delete(t, key);
    free(of.all);
}

/* NULL: that client holds no lease. */
static struct holder *holders_find(struct holders of, uint16_t client) {
    for (size_t i = 0; i < of.count; i++)
        if (of.all[i].client == client) return &of.all[i];
    return NULL;
}

/* Invariant 5. */
static void holders_release(struct holders *of, struct asker by) {
    struct holder *holder = holders_find(*of, by.client);
    if (holder && holder->number <= by.number) *holder = of->all[--of->count];
}

/* A time before which these keys are not free without a release; at most `now` if they have no lease. */
static int64_t leased_until(const struct leases *l, struct write_set keys, int64_t now) {
    struct write_set_cursor cursor;
    struct bytes key;
    int64_t until = l->barred;
    for (write_set_seek(keys, &l->holders, &cursor); write_set_next(&cursor, &key);) {
        struct holders of = holders_load(&l->holders, key, now);
        for (size_t i = 0; i < of.count; i++)
            if (of.all[i].until > until) until = of.all[i].until;
        free(of.all);
        if (until > now) break;
    }
    return until;
}

/* Removes expired leases, which would otherwise stay for keys that are never read again. */
static void sweep_leases(struct leases *l, int64_t now) {
    struct tree kept = {0};
    struct tree_cursor cursor;
    struct bytes key, stored;
    tree_seek(&l->holders, (struct bytes){0}, &cursor);
    while (tree_next(&cursor, &key, &stored)) holders_store(&kept, key, holders_parse(stored, now));
    tree_free(&l->holders);
    l->holders = kept;
    l->swept = now;
}

/* ---- writes that wait ---- */

static void refuse_waiting(struct host *h, struct instance *in, uint64_t token, qrt_status status, uint16_t leader) {
    service_reply(h, in, &(struct effect){.a = token, .b = (uint64_t)(int64_t)status, .peer = leader},
                  (struct bytes){0});
}

static void propose_waiting(struct host *h, struct instance *in, const struct waiting_write *w) {
    if (service_has_room(h, in)) {
        /* When the write arrived, a full log may have refused the entry that opens its level. */
        struct bytes command = blob_bytes(w->command);
        if (keys_level(command) == KV_MANY_KEYS) expiry_admits(h, in, command);
        if (!h->dying) service_propose(h, in, ENTRY_COMMAND, w->session, w->sequence, command, w->token);
        return;
    }
    h->counts.disk_refused++;
    refuse_waiting(h, in, w->token, QRT_EFULL, 0);
}

/* Proposes the writes whose keys are free, and sets the timer for the others. */
static void advance(struct host *h, struct instance *in) {
    struct leases *l = &in->leases;
    int64_t next = INT64_MAX;
    for (size_t i = 0; i < l->writes.count && !h->dying;) {
        struct waiting_write w = l->writes.at[i];
        int64_t until = leased_until(l, w.keys, h->mono);
        if (until > h->mono) {
            if (until < next) next = until;
            i++;
            continue;
        }
        /* Remove the write first: the proposal's step may answer reads, which look at this list. */
        memmove(&l->writes.at[i], &l->writes.at[i + 1], (--l->writes.count - i) * sizeof w);
        propose_waiting(h, in, &w);
        blob_unref(&w.command);
    }
    if (h->dying) return;
    outbox_timer(&in->service, LEASES_TIMER, l->writes.count ? next - h->mono : INT64_MAX);
    driver_carry_out(h, in, &in->service);
}

static bool waits_already(const struct leases *l, struct asker who) {
    for (size_t i = 0; i < l->writes.count; i++)
        if (l->writes.at[i].asker.client == who.client && l->writes.at[i].asker.number == who.number) return true;
    return false;
}

/* The writer has dropped its own copy. again: it has resent its write, so a call-back or a release may be lost. */
static void call_back(struct host *h, struct instance *in, struct bytes key, struct asker writer, bool again) {
    struct holders of = holders_load(&in->leases.holders, key, h->mono);
    holders_release(&of, writer);
    for (size_t i = 0; i < of.count; i++) {
        struct message m = {.kind = WIRE_LEASE_CALL_BACK, .as.lease_call_back = {of.all[i].number, key}};
        if (of.all[i].called && !again) continue;
        of.all[i].called = 1;
        outbox_send(&in->service, (uint16_t)of.all[i].client, &m, 0, in->leases.term, 0);
    }
    if (of.count && cache_errs(&h->config.cache, CACHE_WRITE_BEFORE_RELEASE)) of.count = 0;
    holders_store(&in->leases.holders, key, of);
}

/* The writer of several keys keeps its copies, and is called back like any other client. */
static void call_back_all(struct host *h, struct instance *in, struct write_set keys, bool again) {
    struct write_set_cursor cursor;
    struct tree leased;
    struct bytes key;
    tree_clone(&leased, &in->leases.holders);
    for (write_set_seek(keys, &leased, &cursor); write_set_next(&cursor, &key);)
        call_back(h, in, key, (struct asker){0}, again);
    tree_free(&leased);
}

/* Invariant 6. */
static bool is_bound(const struct instance *in, struct bytes key) {
    return in->expiry && bindings_token(&in->machine->locks(in->machine_state)->bindings, key);
}

/* Invariant 2. */
static bool is_being_written(const struct host *h, const struct instance *in, struct bytes key) {
    struct entry entry;
    struct write_set written;
    for (size_t i = 0; i < in->leases.writes.count; i++)
        if (write_set_has(in->leases.writes.at[i].keys, key)) return true;
    for (uint64_t i = in->applied + 1; in->protocol->log->entry(in->state, i, &entry); i++)
        if (entry.kind == ENTRY_COMMAND && write_set_of(entry.data, &written) && write_set_has(written, key))
            return !cache_errs(&h->config.cache, CACHE_LEASE_DURING_WRITE);
    return false;
}

/* ---- the interface ---- */

void leases_free(struct leases *l) {
    for (size_t i = 0; i < l->writes.count; i++) blob_unref(&l->writes.at[i].command);
    array_free(&l->writes);
    tree_free(&l->holders);
    *l = (struct leases){0};
}

struct leases leases_clone(const struct leases *l) {
    struct leases to = *l;
    tree_clone(&to.holders, &l->holders);
    array_copy(&to.writes, &l->writes);
    for (size_t i = 0; i < l->writes.count; i++) blob_ref(l->writes.at[i].command);
    return to;
}

uint64_t leases_fingerprint(const struct leases *l) {
    uint64_t f = hash_fold(l->term, tree_fingerprint(&l->holders));
    for (size_t i = 0; i < l->writes.count; i++)
        f = hash_fold(hash_fold(f, l->writes.at[i].token), l->writes.at[i].command->hash);
    return f;
}

/* A leader commits an entry of its own before it answers a read, and all later leaders have that entry. */
static bool is_first_leader(const struct instance *in, const struct protocol_status *st) {
    struct entry first;
    return st->last == 1 && in->protocol->log->entry(in->state, 1, &first) && first.term == st->term;
}

void leases_follow(struct host *h, struct instance *in) {
    struct leases *l = &in->leases;
    struct protocol_status st;
    if (!h->up || h->dying) return;
    in->protocol->status(in->state, &st);
    uint64_t term = st.role == QRT_ROLE_LEADER ? st.term : 0;
    if (term == l->term) return;
    for (size_t i = 0; i < l->writes.count; i++)
        refuse_waiting(h, in, l->writes.at[i].token, QRT_ENOTLEADER, st.leader);
    leases_free(l);
    l->term = term;
    l->barred = l->swept = h->mono;
    if (term && !is_first_leader(in, &st) && !cache_errs(&h->config.cache, CACHE_NEW_LEADER_WRITES))
        l->barred += lease_with_drift(h); /* invariant 4 */
    driver_carry_out(h, in, &in->service);
}

uint64_t leases_grant(struct host *h, struct instance *in, uint16_t client, uint64_t number, struct bytes data) {
    struct leases *l = &in->leases;
    struct command command;
    if (!l->term || !command_decode(data, &command) || command.operation == COMMAND_SCAN) return 0;
    if (h->mono - l->swept > h->config.cache.lease_ns) sweep_leases(l, h->mono);
    if (l->holders.count >= LEASED_KEYS_MAX || is_bound(in, command.key) || is_being_written(h, in, command.key))
        return 0;
    struct holders of = holders_load(&l->holders, command.key, h->mono);
    struct holder *holder = holders_find(of, client);
    if (holder && holder->number > number) number = holder->number; /* a late copy of an earlier request */
    if (!holder) holder = &of.all[of.count++];
    *holder = (struct holder){number, h->mono + lease_with_drift(h), client, 0};
    holders_store(&l->holders, command.key, of);
    return l->term;
}

bool leases_hold(struct host *h, struct instance *in, const struct message *m, uint64_t token) {
    const struct wire_client_request *r = &m->as.client_request;
    struct leases *l = &in->leases;
    struct waiting_write w = {token, r->session, r->sequence, {m->from, r->number}, NULL, {0}};
    if (!write_set_of(r->data, &w.keys)) return false;
    bool again = waits_already(l, w.asker);
    if (w.keys.form == WRITES_KEY)
        call_back(h, in, w.keys.data, w.asker, again);
    else
        call_back_all(h, in, w.keys, again);
    if (again) {
        refuse_waiting(h, in, token, QRT_MORE, 0); /* silently: the first copy is answered */
    } else {
        w.command = blob_new(r->data);
        write_set_of(blob_bytes(w.command), &w.keys);
        array_push(&l->writes, w);
    }
    advance(h, in);
    return true;
}

void leases_on_release(struct host *h, struct instance *in, const struct message *m) {
    const struct wire_lease_release *r = &m->as.lease_release;
    struct holders of = holders_load(&in->leases.holders, r->key, h->mono);
    holders_release(&of, (struct asker){m->from, r->number});
    holders_store(&in->leases.holders, r->key, of);
    if (in->leases.writes.count) advance(h, in);
}

void leases_on_timer(struct host *h, struct instance *in) {
    advance(h, in);
}
