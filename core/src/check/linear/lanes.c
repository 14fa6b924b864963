/* See lanes.h. */
#include "check/linear/lanes.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/pool.h"
#include "base/stopwatch.h"
#include "check/linear/zones.h"

#define LANES_MAX 16u                /* each has that share of the memory */
#define LANES_OPERATIONS_MIN 16384u  /* of a history; a shorter one takes only milliseconds */
#define LANE_TRIES_EACH ((size_t)32) /* for each operation of a part */
#define LANE_TRIES_MORE ((size_t)1 << 14)
#define LANE_BATCH ((size_t)256) /* tries between two looks at the clock */

struct lane { /* one thread has it at a time */
    struct partition partition;
    struct budget budget;
    size_t part, tries_left;
    bool under_way;
    char gap[64]; /* two lanes share no line of the cache */
};

struct lanes {
    const struct history *history;
    const size_t *numbers;
    const struct part *parts;
    const struct linear_options *options;
    struct lane_found { /* by part */
        uint32_t states, order_count;
    } *found;
    uint32_t *orders; /* each at the place of its part's numbers */
    int64_t until;
    uint32_t count;
    atomic_size_t next, end; /* of parts. end: the first that has failed, or their count */
    struct lane lanes[LANES_MAX];
};

struct lanes *lanes_new(const struct history *h, const size_t *numbers, const struct part *parts, size_t count,
                        const struct linear_options *options, size_t memory) {
    bool is_short = h->count < LANES_OPERATIONS_MIN && !options->lanes;
    bool is_tight = options->room && h->count > (options->room - memory) / PARTITION_OPERATION_BYTES;
    if (is_short || is_tight || count < 2 || options->any) return NULL;
    struct lanes *all = mem_zero(1, sizeof *all);
    uint32_t wanted = options->lanes ? options->lanes : thread_pool_jobs(os_processors());
    all->history = h;
    all->numbers = numbers;
    all->parts = parts;
    all->options = options;
    all->found = mem_alloc(count * sizeof *all->found);
    all->orders = mem_alloc(h->count * sizeof *all->orders);
    all->count = wanted < LANES_MAX ? wanted : LANES_MAX;
    all->end = count;
    for (uint32_t i = 0; i < all->count; i++) all->lanes[i].budget.limit = memory / LANES_MAX;
    return all;
}

/* Zones judge first, as in linear.c. Their first step says whether there is an order. */
static enum partition_answer lane_begin(const struct lanes *all, struct lane *l) {
    const struct part *part = &all->parts[l->part];
    struct partition_task task = {all->numbers + part->start, part->count, UINT64_MAX};
    struct zones zones = {0};
    enum partition_answer answer = PARTITION_MORE;
    l->under_way = true;
    l->tries_left = LANE_TRIES_MORE + LANE_TRIES_EACH * part->count;
    if (!partition_read(&l->partition, all->history, &task, all->options, &l->budget)) return PARTITION_FULL;
    if (l->partition.unknown != SIZE_MAX) return PARTITION_VIOLATED;
    if (!all->options->search && zones_init(&zones, &l->partition)) {
        if (zones_step(&zones) != PARTITION_OK)
            answer = PARTITION_VIOLATED;
        else if (zones.accesses.exact)
            answer = zones_show(&zones, UINT64_MAX) ? PARTITION_OK : PARTITION_FULL;
    }
    zones_free(&zones);
    if (answer == PARTITION_MORE) partition_prepare(&l->partition, &task);
    return answer;
}

static enum partition_answer lane_search(struct lane *l) {
    if (l->tries_left < LANE_BATCH) return PARTITION_FULL;
    l->tries_left -= LANE_BATCH;
    return partition_search(&l->partition, LANE_BATCH);
}

static void lane_finish(struct lanes *all, struct lane *l, bool passed) {
    const struct partition *p = &l->partition;
    const struct part *part = &all->parts[l->part];
    CHECK(p->best_count <= part->count);
    all->found[l->part] = (struct lane_found){(uint32_t)p->states, (uint32_t)p->best_count};
    for (size_t i = 0; passed && i < p->best_count; i++)
        all->orders[part->start + i] = (uint32_t)p->calls[p->best[i]].number;
    for (size_t end = all->end; !passed && l->part < end;)
        if (atomic_compare_exchange_weak(&all->end, &end, l->part)) break;
    partition_free(&l->partition);
    CHECK(!l->budget.used);
    l->under_way = false;
}

static void lane_run(void *context, uint64_t number) {
    struct lanes *all = context;
    struct lane *l = &all->lanes[number];
    do {
        if (!l->under_way) l->part = all->next++;
        if (l->part >= all->end) return;
        enum partition_answer answer = l->under_way ? lane_search(l) : lane_begin(all, l);
        if (answer != PARTITION_MORE) lane_finish(all, l, answer == PARTITION_OK);
    } while (stopwatch_ns() < all->until);
}

bool lanes_step(struct lanes *all, int64_t slice_ns) {
    struct thread_pool threads;
    all->until = stopwatch_ns() + slice_ns;
    thread_pool_init(&threads, all->count, lane_run, all);
    thread_pool_round(&threads, all->count);
    thread_pool_free(&threads);
    for (uint32_t i = 0; i < all->count; i++)
        if (all->lanes[i].under_way && all->lanes[i].part < all->end) return false;
    return all->next >= all->end;
}

struct lanes_result lanes_end(struct lanes *all) {
    for (uint32_t i = 0; i < all->count; i++)
        if (all->lanes[i].under_way) lane_finish(all, &all->lanes[i], false);
    struct lanes_result r = {.passed = all->next < all->end ? all->next : all->end};
    for (size_t i = 0; i < r.passed; i++) {
        r.states += all->found[i].states;
        if (all->parts[i].count > all->parts[r.largest].count) r.largest = i;
    }
    r.order_count = r.passed ? all->found[r.largest].order_count : 0;
    r.order = mem_alloc(r.order_count * sizeof *r.order);
    for (size_t i = 0; i < r.order_count; i++) r.order[i] = all->orders[all->parts[r.largest].start + i];
    free(all->found);
    free(all->orders);
    free(all);
    return r;
}
