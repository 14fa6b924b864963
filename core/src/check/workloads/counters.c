/* Counters: clients add whole numbers, and read the sum.
 *
 * For a read, an add is certain if it was acknowledged before the read began. It is possible if it is not certain, did
 * not fail, and began before the read ended.
 *
 *   counter-bounds           each read lies between the least and the greatest sum of the certain adds and some
 *                            possible ones
 *   g-counter, pn-counter    each final read is such a sum exactly, and those after the last add are equal. Other reads
 *                            may lag: to them every add is only possible
 *
 * The exact sums are kept as ranges. Small deltas give few ranges; large ones can give exponentially many, so the work
 * has a limit, and beyond it the verdict is unknown. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/order.h"
#include "check/workloads/trial.h"

#define TOTAL_MAX (INT64_MAX / 4) /* of all deltas without their signs, so that no sum overflows */
enum { RANGES_MAX = 1 << 20, WORK_LEAST = 1 << 24, WORK_EACH = 64 };

/* An add, in a list that is sorted by `at`. */
struct add {
    uint64_t at;    /* first, for order_u64 */
    uint64_t ended; /* UINT64_MAX: it was not acknowledged */
    int64_t delta;
    int64_t up, down; /* the sums of the positive and of the negative deltas before it */
};

struct adds {
    struct add *items; /* and one more, for the sums of all */
    size_t count;
};

struct range {
    int64_t low, high;
};

struct counter {
    struct trial *trial;
    int64_t initial;
    struct adds begun, acknowledged; /* by their start, without failures; by their end */
    /* The sums that the possible adds of the last final read can have. */
    struct range *sums;
    size_t sum_count, sums_begun, sums_certain;
    int64_t work_left;
    uint64_t last_add;
    size_t settled; /* the first final read after that, and its value */
    int64_t settled_value;
};

static void adds_sum(struct adds *a) {
    int64_t up = 0, down = 0;
    sort_stable(a->items, a->count, sizeof *a->items, order_u64);
    for (size_t i = 0; i <= a->count; i++) {
        struct add *add = &a->items[i];
        add->up = up;
        add->down = down;
        *(add->delta > 0 ? &up : &down) += add->delta;
    }
}

/* How many come before that position. */
static size_t adds_before(const struct adds *a, uint64_t position) {
    size_t low = 0, high = a->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (a->items[middle].at < position)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* A cluster's own counter keeps its numbers as strings. */
static bool number_of(struct bytes value, int64_t *number) {
    return value.size && edn_number(&(struct edn_form){EDN_ATOM, value}, 0, number);
}

static qrt_status counter_begin(struct counter *c, struct trial *t) {
    *c = (struct counter){.trial = t, .sums_begun = SIZE_MAX, .work_left = WORK_LEAST + WORK_EACH * (int64_t)t->count};
    c->last_add = trial_last_add(t);
    c->settled = NO_OPERATION;
    c->begun.items = mem_zero(t->count + 1, sizeof(struct add));
    c->acknowledged.items = mem_zero(t->count + 1, sizeof(struct add));
    qrt_status status = trial_initial(t, &c->initial);
    if (status != QRT_OK) return status;
    if (c->initial > TOTAL_MAX || c->initial < -TOTAL_MAX)
        return error_set(t->error, QRT_ERANGE, "a counter begins between -2^61 and 2^61");
    int64_t room = TOTAL_MAX, delta;
    for (size_t i = 0; i < t->count; i++) {
        const struct history_operation *op = trial_operation(t, t->numbers[i]);
        if (op->function != HISTORY_ADD || op->outcome == HISTORY_FAILED || history_refused(op)) continue;
        if (!number_of(op->value, &delta)) return trial_refuse(t, t->numbers[i], "it adds no whole number");
        if (delta > room || delta < -room) return trial_refuse(t, t->numbers[i], "the sum could exceed 2^61");
        room -= delta < 0 ? -delta : delta;
        c->begun.items[c->begun.count++] = (struct add){op->invoke_order, op->return_order, delta};
        if (op->outcome == HISTORY_OK)
            c->acknowledged.items[c->acknowledged.count++] = (struct add){op->return_order, op->return_order, delta};
    }
    adds_sum(&c->begun);
    adds_sum(&c->acknowledged);
    return QRT_OK;
}

static void counter_end(struct counter *c) {
    free(c->begun.items);
    free(c->acknowledged.items);
    free(c->sums);
}

/* The least and the greatest sum, if the first `certain` acknowledged adds count in any case. */
static struct range bounds_of(const struct counter *c, const struct history_operation *read, size_t certain) {
    const struct add *all = &c->begun.items[adds_before(&c->begun, read->return_order)];
    const struct add *sure = &c->acknowledged.items[certain];
    return (struct range){c->initial + sure->up + all->down, c->initial + sure->down + all->up};
}

/* Whether the read is within its bounds. Reports it otherwise. */
static bool bounds_judge(struct counter *c, size_t number, int64_t value, size_t certain, const char *anomaly) {
    struct trial *t = c->trial;
    const struct history_operation *read = trial_operation(t, number);
    struct range r = bounds_of(c, read, certain);
    if (value >= r.low && value <= r.high) return true;
    if (!trial_finds(t, anomaly, read->result)) return false;
    if (r.low == r.high)
        trial_tell(t, number, NO_OPERATION, "%s returned %" PRId64 ", but the adds sum to %" PRId64,
                   operation_phrase(t, number).text, value, r.low);
    else
        trial_tell(t, number, NO_OPERATION,
                   "%s returned %" PRId64 ", but the adds sum to at least %" PRId64 " and at most %" PRId64,
                   operation_phrase(t, number).text, value, r.low, r.high);
    return false;
}

/* ---- Exact sums ---- */

/* Each sum so far may also have that delta added. */
static void sums_widen(struct counter *c, int64_t delta) {
    struct range *old = c->sums, *all = mem_alloc(2 * c->sum_count * sizeof *all);
    size_t count = 0;
    for (size_t i = 0, k = 0; i < c->sum_count || k < c->sum_count;) {
        bool plain = k == c->sum_count || (i < c->sum_count && old[i].low < old[k].low + delta);
        struct range next = plain ? old[i] : (struct range){old[k].low + delta, old[k].high + delta};
        ++*(plain ? &i : &k);
        if (!count || next.low > all[count - 1].high + 1)
            all[count++] = next;
        else if (next.high > all[count - 1].high)
            all[count - 1].high = next.high;
    }
    c->work_left -= (int64_t)count;
    c->sums = all;
    c->sum_count = count;
    free(old);
}

static int size_order(const void *a, const void *b) {
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b, p = x < 0 ? -x : x, q = y < 0 ? -y : y;
    return p != q ? (p > q) - (p < q) : (x > y) - (x < y);
}

/* Small deltas come first, because they close gaps. k equal deltas are taken in portions of 1, 2, 4, ... and the rest,
 * which give every multiple up to k. False: the limit of work is reached. */
static bool sums_make(struct counter *c, const struct history_operation *read, size_t begun, size_t certain) {
    if (begun == c->sums_begun && certain == c->sums_certain) return true;
    c->sums_begun = SIZE_MAX;
    if ((c->work_left -= (int64_t)begun) < 0) return false;
    int64_t *deltas = mem_alloc(begun * sizeof *deltas);
    size_t count = 0, done = 0;
    for (size_t i = 0; i < begun; i++)
        if (c->begun.items[i].ended > read->invoke_order) deltas[count++] = c->begun.items[i].delta;
    sort_stable(deltas, count, sizeof *deltas, size_order);
    c->sums = mem_resize(c->sums, sizeof *c->sums);
    c->sums[0] = (struct range){0, 0};
    c->sum_count = 1;
    for (size_t portion = 1; done < count && c->work_left >= 0 && c->sum_count <= RANGES_MAX;) {
        size_t equal = 1;
        while (equal < portion && done + equal < count && deltas[done + equal] == deltas[done]) equal++;
        sums_widen(c, deltas[done] * (int64_t)equal);
        done += equal;
        portion = done < count && deltas[done] == deltas[done - 1] ? 2 * portion : 1;
    }
    free(deltas);
    if (done < count) return false;
    c->sums_begun = begun;
    c->sums_certain = certain;
    return true;
}

static bool sums_have(const struct counter *c, int64_t sum) {
    size_t low = 0, high = c->sum_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (c->sums[middle].high < sum)
            low = middle + 1;
        else
            high = middle;
    }
    return low < c->sum_count && c->sums[low].low <= sum;
}

/* False: the read is wrong. */
static bool final_judge(struct counter *c, size_t number, int64_t value) {
    struct trial *t = c->trial;
    const struct history_operation *read = trial_operation(t, number);
    size_t certain = adds_before(&c->acknowledged, read->invoke_order);
    size_t begun = adds_before(&c->begun, read->return_order);
    int64_t sure = c->initial + c->acknowledged.items[certain].up + c->acknowledged.items[certain].down;
    t->finals++;
    t->decided = t->decided || begun;
    if (!bounds_judge(c, number, value, certain, "wrong-sum")) return false;
    if (value == sure) return true;
    if (!sums_make(c, read, begun, certain)) {
        if (!t->unknown.size)
            buffer_printf(&t->unknown, "%s was not checked: the adds with an unknown outcome have too many sums",
                          operation_phrase(t, number).text);
        return true;
    }
    if (sums_have(c, value - sure)) return true;
    if (trial_finds(t, "wrong-sum", read->result))
        trial_tell(t, number, NO_OPERATION,
                   "%s returned %" PRId64 ", but the acknowledged adds sum to %" PRId64
                   ", and no choice of the %zu other adds gives the difference",
                   operation_phrase(t, number).text, value, sure, begun - certain);
    return false;
}

/* For a final read that is a possible sum. Unknown adds must have reached all replicas, or no replica. */
static void settled_judge(struct counter *c, size_t number, int64_t value) {
    if (trial_operation(c->trial, number)->invoke_order < c->last_add) return;
    if (c->settled == NO_OPERATION) c->settled = number, c->settled_value = value;
    if (value != c->settled_value) trial_diverged(c->trial, number, c->settled, (struct bytes){0});
}

/* ---- The models ---- */

static qrt_status counter_judge(struct trial *t, bool bounds) {
    struct counter c;
    uint64_t wrong = 0;
    qrt_status status = counter_begin(&c, t);
    for (size_t i = 0; i < t->count && status == QRT_OK; i++) {
        size_t number = t->numbers[i];
        const struct history_operation *op = trial_operation(t, number);
        bool final = op->flags & HISTORY_FINAL;
        int64_t value = 0; /* of a counter without a value */
        if (!is_reading(op)) continue;
        if (op->outcome != HISTORY_OK || history_refused(op)) {
            t->unanswered += final;
            continue;
        }
        t->result->judged++;
        if ((!bounds && !(op->flags & HISTORY_RESULT)) || (op->result.data && !number_of(op->result, &value))) {
            trial_malformed(t, number, "a whole number");
        } else if (bounds) {
            t->decided = true;
            wrong += !bounds_judge(&c, number, value, adds_before(&c.acknowledged, op->invoke_order), "out-of-bounds");
        } else if (!final) {
            wrong += !bounds_judge(&c, number, value, 0, "out-of-bounds");
        } else if (final_judge(&c, number, value)) {
            settled_judge(&c, number, value);
        } else {
            wrong++;
        }
    }
    t->things += c.begun.count;
    trial_count(t, "error-count", wrong);
    counter_end(&c);
    return status;
}

qrt_status counter_final_judge(struct trial *t) {
    return counter_judge(t, false);
}

qrt_status counter_bounds_judge(struct trial *t) {
    return counter_judge(t, true);
}
