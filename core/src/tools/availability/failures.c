/* See failures.h. */
#include "tools/availability/failures.h"

#include <string.h>

#include "base/real.h"

#define HASTENED 0.95
#define PAIRED_MAX 12 /* parts, whose ordered pairs are all tried */

unsigned level_depth(struct level l) {
    unsigned depth = 0;
    for (size_t k = 0; k < KINDS_MAX; k++) depth += l.failed[k];
    return depth;
}

double level_share(const struct failure_process *p, struct level l) {
    double share = 1;
    for (size_t k = 0; k < p->count; k++) {
        double failed = share_failed(p->kinds[k].rates), count = p->kinds[k].count;
        for (unsigned i = 0; i < count; i++) share *= i < l.failed[k] ? failed * (count - i) / (i + 1) : 1 - failed;
    }
    return share;
}

static double repairs_of(const struct failure_process *p, struct level l, size_t kind) {
    return l.failed[kind] / p->kinds[kind].rates.mttr;
}

static double all_repairs(const struct failure_process *p, struct level l) {
    double rate = 0;
    for (size_t k = 0; k < p->count; k++) rate += repairs_of(p, l, k);
    return rate;
}

/* Failures lead to a level as often as repairs leave it. */
double level_frequency(const struct failure_process *p, struct level l) {
    return level_share(p, l) * all_repairs(p, l);
}

static bool is_rarer(const struct failure_process *p, struct level a, struct level b) {
    double x = level_frequency(p, a), y = level_frequency(p, b);
    return x < y || (x <= y && memcmp(&a, &b, sizeof a) < 0);
}

unsigned level_cases(const struct failure_process *p, struct level l) {
    for (size_t k = 0; k < p->count; k++) {
        unsigned count = p->kinds[k].count;
        if (l.failed[k] != level_depth(l)) continue;
        if (l.failed[k] == 1) return count;
        if (l.failed[k] == 2 && count <= PAIRED_MAX) return count * (count - 1);
    }
    return 1;
}

/* A level is offered by the one that lacks a part of its last kind, so it is offered only once. */
size_t levels_list(const struct failure_process *p, struct level *out, size_t most) {
    scoped_array ARRAY(struct level) offered = {};
    struct level last = {};
    for (size_t count = 0;; count++) {
        for (size_t k = p->count; k-- > 0;) {
            struct level next = last;
            if (next.failed[k]++ < p->kinds[k].count) array_push(&offered, next);
            if (last.failed[k]) break;
        }
        if (count == most || !offered.count) return count;
        size_t best = 0;
        for (size_t i = 1; i < offered.count; i++)
            if (is_rarer(p, offered.at[best], offered.at[i])) best = i;
        last = out[count] = offered.at[best];
        offered.at[best] = offered.at[--offered.count];
    }
}

static double exponential_of(double mean, struct random *r) {
    return -mean * real_log(1 - random_unit(r));
}

/* seen: of a repair that lasts at a given moment, which favours long ones. */
static double repair_time(struct rates rates, bool seen, struct random *r) {
    if (rates.repair == REPAIR_FIXED) return rates.mttr;
    double first = exponential_of(1, r);
    if (rates.repair == REPAIR_EXPONENTIAL) return rates.mttr * (seen ? first + exponential_of(1, r) : first);
    return rates.mttr * real_exp(real_sqrt(2 * first) * real_cos_turn(random_unit(r)) + (seen ? 0.5 : -0.5));
}

struct clocks { /* by kind and number */
    double due[KINDS_MAX][PLACES_MAX];
    bool failed[KINDS_MAX][PLACES_MAX];
};

static void draw_failures(const struct failure_process *p, struct clocks *c, struct random *r) {
    for (uint8_t k = 0; k < p->count; k++)
        for (size_t i = 0; i < p->kinds[k].count; i++)
            if (!c->failed[k][i]) c->due[k][i] = exponential_of(p->kinds[k].rates.mttf, r);
}

static bool is_replicas_disk(const struct kind *k) {
    return k->failure == FAILURE_DISK && !k->first;
}

/* Mostly lets one more disk fail soon, before or after. Returns the likelihood ratio, which is bounded. */
static double hasten_a_disk(const struct failure_process *p, struct level l, struct clocks *ways[2], struct random *r) {
    double *dues[2 * PLACES_MAX], soon = 0, mttf = 0, ratio = 0;
    size_t count = 0;
    for (size_t k = 0; k < p->count; k++) {
        if (l.failed[k] && p->kinds[k].rates.mttr > soon) soon = p->kinds[k].rates.mttr;
        if (!is_replicas_disk(&p->kinds[k])) continue;
        mttf = p->kinds[k].rates.mttf;
        for (size_t i = 0; i < 2 * (size_t)p->kinds[k].count; i++)
            if (!ways[i % 2]->failed[k][i / 2]) dues[count++] = &ways[i % 2]->due[k][i / 2];
    }
    if (!count) return 1;
    if (random_chance(r, HASTENED)) *dues[random_below(r, count)] = exponential_of(soon, r);
    for (size_t i = 0; i < count; i++)
        ratio += mttf / soon * real_exp(*dues[i] / mttf - *dues[i] / soon) / (double)count;
    return 1 / (1 - HASTENED + HASTENED * ratio);
}

/* Appends the turns until all parts are up. Here `lasts` is the time before a turn. */
static void run_out(const struct failure_process *p, struct clocks *c, unsigned failed, struct random *r,
                    struct episode *out) {
    for (double now = 0; failed;) {
        struct part next = {};
        for (uint8_t k = 0; k < p->count; k++)
            for (unsigned i = 0; i < p->kinds[k].count; i++)
                if (c->due[k][i] < c->due[next.kind][next.number]) next = (struct part){k, (uint8_t)i};
        struct rates rates = p->kinds[next.kind].rates;
        double *due = &c->due[next.kind][next.number];
        bool fails = c->failed[next.kind][next.number] ^= true;
        array_push(out, (struct turn){next, fails, *due - now});
        now = *due;
        *due += fails ? repair_time(rates, false, r) : exponential_of(rates.mttf, r);
        failed = fails ? failed + 1 : failed - 1;
    }
}

/* Returns the part that has failed last. */
static struct part choose_failed(const struct failure_process *p, struct level l, unsigned which, struct random *r,
                                 struct clocks *c) {
    struct part last = {};
    double at = random_unit(r) * all_repairs(p, l);
    bool in_turn = level_cases(p, l) > 1;
    for (uint8_t k = 0; k < p->count; k++) {
        uint8_t numbers[PLACES_MAX] = {};
        unsigned count = p->kinds[k].count;
        for (unsigned i = 0; i < count; i++) numbers[i] = (uint8_t)i;
        for (unsigned i = 0; i < count && i < l.failed[k]; i++) {
            size_t pick = i + (in_turn ? which % (count - i) : random_below(r, count - i));
            which /= count - i;
            c->failed[k][numbers[pick]] = true;
            if (at >= 0) last = (struct part){k, numbers[pick]};
            numbers[pick] = numbers[i];
        }
        at -= repairs_of(p, l, k);
    }
    return last;
}

static double mean_stay(const struct failure_process *p, struct level l) {
    double rate = all_repairs(p, l);
    for (size_t k = 0; k < p->count; k++) {
        if (p->kinds[k].rates.repair != REPAIR_EXPONENTIAL) return 0;
        rate += (p->kinds[k].count - l.failed[k]) / p->kinds[k].rates.mttf;
    }
    return 1 / rate;
}

static void weigh_episode(const struct failure_process *p, struct level own, struct episode *e) {
    struct level now = {};
    unsigned visits = 0, wipes = 0;
    for (struct turn *t = e->at; t < e->at + e->count; t++) {
        now.failed[t->part.kind] = (uint8_t)(now.failed[t->part.kind] + (t->fails ? 1 : -1));
        t->mean = mean_stay(p, now);
        if (t->fails && is_replicas_disk(&p->kinds[t->part.kind])) e->wipes_more = ++wipes > own.failed[t->part.kind];
        if (t->fails && is_rarer(p, now, own)) return;
        visits += t->fails && !memcmp(&now, &own, sizeof now);
    }
    e->weight = 1.0 / visits;
}

struct episode episode_draw(const struct failure_process *p, struct level l, unsigned which, bool hastens,
                            struct random *r) {
    struct clocks past = {}, future = {};
    scoped_array struct episode before = {}, after = {};
    struct episode e = {};
    struct part last = choose_failed(p, l, which, r, &future);
    for (uint8_t k = 0; k < p->count; k++)
        for (size_t i = 0; i < p->kinds[k].count; i++) {
            if (!future.failed[k][i]) continue;
            bool earlier = past.failed[k][i] = k != last.kind || i != last.number;
            double whole = repair_time(p->kinds[k].rates, earlier, r);
            past.due[k][i] = earlier ? whole * random_unit(r) : 0;
            future.due[k][i] = whole - past.due[k][i];
        }
    draw_failures(p, &past, r);
    draw_failures(p, &future, r);
    double likelihood = hastens ? hasten_a_disk(p, l, (struct clocks *[]){&past, &future}, r) : 1;
    run_out(p, &past, level_depth(l) - 1, r, &before);
    run_out(p, &future, level_depth(l), r, &after);
    for (size_t i = before.count; i-- > 0;)
        array_push(&e, (struct turn){before.at[i].part, !before.at[i].fails, before.at[i].lasts});
    array_push(&e, (struct turn){last, true});
    for (size_t i = 0; i < after.count; i++) {
        array_last(&e)->lasts = after.at[i].lasts;
        array_push(&e, (struct turn){after.at[i].part, after.at[i].fails});
    }
    weigh_episode(p, l, &e);
    e.weight *= likelihood;
    return e;
}
