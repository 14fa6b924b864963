/* See new_sessions.h. All times are the node's mono time. */
#include "node/new_sessions.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/hash.h"
#include "machine/session.h"

#define NEW_NS_MIN INT64_C(1000000000)
#define NEW_NS_MAX INT64_C(30000000000) /* also for a request that gets no answer */
#define NEW_SEARCH_NS (NEW_NS_MIN / 16) /* between two searches of a full table */

struct request {
    uint16_t client;
    uint64_t number;
    uint64_t session; /* 0: not answered yet */
    uint64_t used;    /* by a write that came before the answer, because a chain's tail answers first */
    int64_t since;    /* when it arrived, or was answered */
};

struct new_sessions {
    ARRAY(struct request);    /* by client, ascending */
    size_t batch, batch_most; /* the requests since the list was last empty, and their limit by rule 2 */
    uint64_t term;
    uint8_t role;
    int64_t swept, opened;                 /* when the table was last searched, and a session last opened */
    int64_t first_write_ns, first_written; /* rule 3: a moving average, and the time of its last sample */
};

/* Where the client's request is, or belongs. */
static size_t request_place(const struct new_sessions *t, uint16_t client) {
    size_t low = 0, high = t->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (t->at[middle].client < client)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct request *request_of_client(const struct new_sessions *t, uint16_t client) {
    size_t at = request_place(t, client);
    return at < t->count && t->at[at].client == client ? &t->at[at] : NULL;
}

static void add_request(struct new_sessions *t, struct request r) {
    size_t at = request_place(t, r.client);
    *array_insert(t, at) = r;
}

static void drop_request(struct new_sessions *t, struct request *r) {
    memmove(r, r + 1, (size_t)(t->at + --t->count - r) * sizeof *r);
}

/* While clients are slow, their first writes keep arriving. Without them, the average is out of date. */
static int64_t first_write_ns(const struct new_sessions *t, int64_t now) {
    return now - t->first_written <= 4 * t->first_write_ns + NEW_NS_MIN ? t->first_write_ns : 0;
}

static bool is_new(const struct new_sessions *t, const struct request *r, int64_t now) {
    int64_t most = r->session ? 2 * first_write_ns(t, now) : NEW_NS_MAX;
    return now - r->since <= (most < NEW_NS_MIN ? NEW_NS_MIN : most);
}

static void drop_old_requests(struct new_sessions *t, int64_t now) {
    size_t kept = 0;
    if (now - t->swept < NEW_SEARCH_NS) return;
    for (size_t i = 0; i < t->count; i++)
        if (is_new(t, &t->at[i], now)) t->at[kept++] = t->at[i];
    t->count = kept;
    t->swept = now;
}

static struct new_sessions *table_in_term(const struct host *h, struct instance *in) {
    struct protocol_status st;
    if (!in->new_sessions) {
        in->new_sessions = mem_zero(1, sizeof *in->new_sessions);
        in->new_sessions->swept = h->mono;
    }
    struct new_sessions *t = in->new_sessions;
    in->protocol->status(in->state, &st);
    if (st.term != t->term || st.role != t->role) t->count = 0;
    t->term = st.term;
    t->role = st.role;
    return t;
}

static void begin_batch(struct new_sessions *t, const struct sessions *open) {
    size_t limit = sessions_limit(open), half = (limit + 1) / 2, taken = sessions_count(open);
    t->batch = 0;
    t->batch_most = taken + half < limit ? limit - taken : half;
}

enum new_session_verdict new_sessions_ask(const struct host *h, struct instance *in, struct asker who,
                                          uint64_t *session) {
    if (in->shard) return NEW_SESSION_PROPOSE;
    struct new_sessions *t = table_in_term(h, in);
    struct request *r = request_of_client(t, who.client);
    bool lost = r && !r->session && h->mono - r->since > NEW_NS_MIN && !in->protocol->model->tolerates_loss;
    if (r && r->number == who.number && is_new(t, r, h->mono) && !lost) {
        *session = r->session;
        return r->session ? NEW_SESSION_OPEN : NEW_SESSION_WAITS;
    }
    if (r) drop_request(t, r);
    if (t->batch >= t->batch_most) drop_old_requests(t, h->mono);
    if (!t->count) begin_batch(t, in->sessions);
    if (t->batch >= t->batch_most) return NEW_SESSION_POSTPONE;
    t->batch++;
    add_request(t, (struct request){.client = who.client, .number = who.number, .since = h->mono});
    return NEW_SESSION_PROPOSE;
}

void new_sessions_opened(struct new_sessions *t, int64_t now) {
    t->opened = now;
}

void new_sessions_answered(struct new_sessions *t, struct asker who, const struct answer *a) {
    struct request *r = request_of_client(t, who.client);
    if (!r || r->number != who.number || r->session) return;
    if (a->status != QRT_OK || a->data.size != sizeof r->session) return drop_request(t, r);
    memcpy(&r->session, a->data.data, sizeof r->session);
    r->since = t->opened;
    if (r->session == r->used) drop_request(t, r);
}

void new_sessions_used(struct new_sessions *t, uint16_t client, uint64_t session, int64_t now) {
    struct request *r = request_of_client(t, client);
    if (r) r->used = session;
    if (!r || !session || r->session != session) return;
    int64_t average = first_write_ns(t, now), needed = now - r->since;
    t->first_write_ns = average + ((needed < NEW_NS_MAX / 2 ? needed : NEW_NS_MAX / 2) - average) / 8;
    t->first_written = now;
    drop_request(t, r);
}

void new_sessions_read(struct new_sessions *t, struct asker who) {
    struct request *r = request_of_client(t, who.client);
    if (r && r->session && r->number < who.number) drop_request(t, r);
}

struct new_sessions *new_sessions_clone(const struct new_sessions *t) {
    if (!t) return NULL;
    struct new_sessions *copy = mem_copy(t, sizeof *t);
    array_copy(copy, t);
    return copy;
}

uint64_t new_sessions_fold(uint64_t hash, const struct new_sessions *t) {
    for (size_t i = 0; t && i < t->count; i++) {
        const struct request *r = &t->at[i];
        hash = hash_fold(hash_fold(hash_fold(hash_fold(hash, r->client), r->number), r->session), r->used);
    }
    return t && t->count ? hash_fold(hash, t->batch_most - t->batch) : hash;
}

void new_sessions_free(struct new_sessions **t) {
    if (*t) free((*t)->at);
    free(*t);
    *t = NULL;
}
