/* See dispatcher.h. */
#include "runtime/dispatcher.h"

#include "base/hash.h"
#include "base/real.h"

#define LOOK_NS 1000000     /* how often a load that waits for leaders looks for them */
#define ARRIVALS_MOST 1024  /* that one call counts, so that a live thread that lags still takes its orders */
#define GAPS_MOST_NS 0x1p61 /* a request that is due later never comes */

struct dispatcher *dispatcher_of(const struct dispatchers *all, uint32_t load) {
    for (size_t i = all->count; i-- > 0;)
        if (all->at[i].job.load == load) return &all->at[i];
    return NULL;
}

static bool has_rate(const struct dispatcher *d) {
    return d->job.workload.rate > 0;
}

static void draw_gap(const struct dispatcher *d, struct arrival_of_load *a) {
    a->ns -= real_log(1 - random_unit(&a->random)) * 1e9 / d->job.workload.rate;
}

static void pass_request(const struct dispatcher *d, struct arrival_of_load *a) {
    a->number++;
    draw_gap(d, a);
}

bool dispatchers_join(struct dispatchers *all, const struct client_job *job, uint16_t client, uint64_t seed,
                      struct history *h) {
    struct dispatcher *d = dispatcher_of(all, job->load);
    if (!d) {
        array_push(all, (struct dispatcher){.begun = INT64_MAX,
                                            .most = job->workload.grows ? WORKLOAD_CLIENTS_MAX : job->clients});
        d = array_last(all);
        d->oldest.random = random_stream(seed, job->load, RANDOM_ARRIVALS);
        history_add_load(h);
        array_last(&h->loads)->duration_ns = job->workload.duration_ns;
    }
    d->job = *job;
    array_push(&d->clients, client);
    if (job_is_pooled(job)) array_push(&d->idle, client);
    if (job->load == h->loads.count) h->latest.clients = (uint32_t)d->clients.count;
    return d->clients.count == job->clients;
}

bool dispatcher_release(struct dispatcher *d, uint16_t client) {
    if (d->first_idle > d->idle.count / 2) {
        d->idle.count -= d->first_idle;
        memmove(d->idle.at, d->idle.at + d->first_idle, d->idle.count * sizeof *d->idle.at);
        d->first_idle = 0;
    }
    array_push(&d->idle, client);
    return d->oldest.number < d->coming.number;
}

static void dispatcher_free(struct dispatcher *d) {
    array_free(&d->clients);
    array_free(&d->idle);
}

/* A client of a load with a rate stops by itself only if the nodes refuse it for good, as they would any other. */
struct dispatcher *dispatchers_leave(struct dispatchers *all, uint32_t load, struct history *h, int64_t now) {
    struct dispatcher *d = dispatcher_of(all, load);
    bool ends_others = has_rate(d) && !d->over;
    d->over |= has_rate(d);
    if (++d->left < d->clients.count) return ends_others ? d : NULL;
    if (dispatcher_waits(d)) h->loads.at[load - 1].at[LOAD_BEGINS] = now;
    h->loads.at[load - 1].at[LOAD_ENDS] = now;
    dispatcher_free(d);
    memmove(d, d + 1, (size_t)(all->at + --all->count - d) * sizeof *d);
    return NULL;
}

void dispatchers_stop(struct dispatchers *all) {
    for (size_t i = 0; i < all->count; i++) {
        all->at[i].over = true;
        all->at[i].stopped = all->at[i].clients.count;
    }
}

/* INT64_MAX: the load has no such request. */
static int64_t due_of(const struct dispatcher *d, const struct arrival_of_load *a) {
    const struct workload *w = &d->job.workload;
    bool beyond = a->ns >= (w->duration_ns ? (double)w->duration_ns : GAPS_MOST_NS);
    return beyond || (w->operations && a->number == w->operations) ? INT64_MAX : d->begun + (int64_t)a->ns;
}

/* When a load ends whose last request was given out. */
static int64_t end_of(const struct dispatcher *d) {
    const struct workload *w = &d->job.workload;
    return d->begun + (w->operations && d->oldest.number == w->operations ? 0 : w->duration_ns);
}

/* Clients that the user has asked for take turns. Of the others, the last to be free has a session and knows the leader. */
static uint16_t take_idle(struct dispatcher *d) {
    return d->job.workload.grows ? d->idle.at[--d->idle.count] : d->idle.at[d->first_idle++];
}

static struct dispatch sleep_until(const struct dispatcher *d, int64_t time) {
    return (struct dispatch){DISPATCH_SLEEP, d->clients.at[0], time};
}

static struct dispatch next_request(struct dispatcher *d, struct history *h, int64_t now) {
    for (int i = 0; i < ARRIVALS_MOST && due_of(d, &d->coming) <= now; i++) pass_request(d, &d->coming);
    struct dispatch next = sleep_until(d, due_of(d, &d->coming));
    bool waits = d->oldest.number < d->coming.number;
    if (waits && d->first_idle < d->idle.count) {
        next = (struct dispatch){DISPATCH_REQUEST, take_idle(d), due_of(d, &d->oldest)};
        pass_request(d, &d->oldest);
    } else if (waits && d->clients.count < d->most) {
        next.what = DISPATCH_ADD;
    } else if (!waits && next.time == INT64_MAX) {
        next.time = end_of(d);
        d->over = next.time <= now;
    }
    if (d->job.load == h->loads.count) h->latest.waiting = d->coming.number - d->oldest.number;
    return next;
}

struct dispatch dispatcher_next(struct dispatcher *d, struct history *h, int64_t now, bool ready) {
    if (dispatcher_waits(d)) {
        if (!ready && now < d->job.begins_by) return sleep_until(d, now + LOOK_NS);
        d->begun = h->loads.at[d->job.load - 1].at[LOAD_BEGINS] = now;
        if (has_rate(d)) draw_gap(d, &d->oldest);
        d->coming = d->oldest;
    }
    if (d->started < d->job.clients) return (struct dispatch){DISPATCH_START, d->clients.at[d->started++]};
    struct dispatch next = has_rate(d) && !d->over ? next_request(d, h, now) : sleep_until(d, INT64_MAX);
    if (d->over && d->stopped < d->clients.count) return (struct dispatch){DISPATCH_STOP, d->clients.at[d->stopped++]};
    return next;
}

void dispatchers_clone(struct dispatchers *to, const struct dispatchers *from) {
    array_copy(to, from);
    for (size_t i = 0; i < to->count; i++) {
        array_copy(&to->at[i].clients, &from->at[i].clients);
        array_copy(&to->at[i].idle, &from->at[i].idle);
    }
}

void dispatchers_free(struct dispatchers *all) {
    for (size_t i = 0; i < all->count; i++) dispatcher_free(&all->at[i]);
    array_free(all);
}

uint64_t dispatchers_fold(uint64_t hash, const struct dispatchers *all) {
    for (size_t i = 0; i < all->count; i++) {
        const struct dispatcher *d = &all->at[i];
        if (dispatcher_waits(d)) hash = hash_fold(hash, d->job.load);
        if (!has_rate(d)) continue;
        hash = hash_fold(hash_fold_all(hash, d->oldest.random.s, 4), d->coming.number << 1 | d->over);
        for (size_t k = d->first_idle; k < d->idle.count; k++) hash = hash_fold(hash, d->idle.at[k]);
    }
    return hash;
}
