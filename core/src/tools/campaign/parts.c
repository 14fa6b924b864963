/* Seeds that run elsewhere: the tasks for workers, and the parts that they return. */
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "cluster/guest/program.h"
#include "cluster/reports/values.h"
#include "fault/idle.h"
#include "guest/process/points_met.h"
#include "tools/campaign/campaign_state.h"
#include "tools/campaign/causes.h"
#include "tools/draw/like_steps.h"
#include "user/impure.h"
#include "user/timer_log.h"

#define GENERATION 32   /* seeds */
#define TASK_SEEDS 1000 /* at most */

static uint64_t row_of_seed(const struct campaign *c, uint64_t seed) {
    return c->extra && seed == c->extra ? c->asked.seeds : seed - c->first;
}

const char *campaign_generation(struct campaign *c) {
    os_lock(&c->pool.lock);
    uint64_t seeds = campaign_is_over(c) ? 0 : c->seeds - c->entered, most = GENERATION + c->entered / 4;
    if (c->asked.time_ns && seeds > most) seeds = most; /* the time is looked at only between parts */
    if (c->extra && seeds > 1) seeds--;                 /* the extra seed need not follow the others */
    json_t *root =
        json_pack("{s:I, s:I}", "first", (json_int_t)campaign_seed_of(c, c->entered), "seeds", (json_int_t)seeds);
    if (like_steps_given(&c->asked.request)) put_bool(root, "part", true);
    if (json_object_size(c->running)) json_object_set_new(root, "running", json_deep_copy(c->running));
    os_unlock(&c->pool.lock);
    return dump_value(root, &c->report, 17);
}

/* A part has no run files: the receiver makes them from its own spec, which says where it finds the code. */
const char *campaign_part(struct campaign *c) {
    json_t *rows = json_array(), *failures = json_array(), *names = json_array(), *hits = json_array(),
           *totals = json_array(), *sometimes = json_array();
    for (uint64_t i = 0; i < c->pool.done; i++) { /* the finished seeds are the first ones */
        const qrt_campaign_row *r = &c->rows[i];
        json_array_append_new(rows, json_pack("[I, I, I, I, I, f, i, i, i]", (json_int_t)r->seed, (json_int_t)r->hash,
                                              (json_int_t)r->events, (json_int_t)r->faults, (json_int_t)r->violated,
                                              r->seconds, r->nodes, r->clients, r->verdict));
    }
    for (size_t i = 0; i < c->failures.count; i++) json_array_append(failures, c->failures.at[i].value);
    for (size_t i = 0; i < c->properties.count; i++) {
        json_array_append_new(names, words_value(c->properties.at[i].name));
        json_array_append_new(hits, json_integer((json_int_t)c->properties.at[i].hits));
        json_array_append_new(totals, total_part(&c->properties.at[i].total));
    }
    for (size_t i = 0; i < COVERAGE_COUNT; i++)
        json_array_append_new(sometimes, json_integer((json_int_t)c->sometimes[i]));
    json_t *root = json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:s}", "version", version_text(), "rows", rows, "failures",
                             failures, "properties", names, "hits", hits, "sometimes", sometimes, "error", c->error);
    json_object_set_new(root, "totals", totals);
    json_object_set_new(root, "claims", returned_tally_part(&c->claims));
    json_object_set_new(root, "faults", fault_tally_part(&c->faults));
    put_int(root, "unjudged", c->unjudged);
    put_int(root, "differed", c->differed);
    json_object_set(root, "directives", c->directives);
    json_object_set(root, "limits", c->limits);
    json_object_set(root, "points", c->points);
    json_object_set(root, "caveats", c->caveats);
    json_object_set(root, "groups", c->groups);
    put_int(root, "limits_seed", c->limits_seed);
    json_object_set_new(root, "unreached", reached_value(&c->asked.reach));
    json_object_set_new(root, "timing", timing_part(&c->asked.timing));
    json_object_set_new(root, "impure", impure_part(protocol_impure(c->own)));
    if (c->asked.grade) json_object_set_new(root, "grade", grade_part(c->asked.grade));
    return dump_value(root, &c->report, 17);
}

/* bits: for each bit of the part's rows, the same property's bit in this campaign. */
static bool add_row(struct campaign *c, json_t *given, const uint64_t bits[ROW_BITS]) {
    json_int_t seed, hash, events, faults, violated;
    int nodes, clients, verdict;
    double seconds;
    if (json_unpack(given, "[I, I, I, I, I, F, i, i, i]", &seed, &hash, &events, &faults, &violated, &seconds, &nodes,
                    &clients, &verdict))
        return false;
    uint64_t i = row_of_seed(c, (uint64_t)seed);
    if (i >= c->seeds || c->rows[i].events) return false;
    c->rows[i] = (qrt_campaign_row){(uint64_t)seed, (uint64_t)hash,  (uint64_t)events,  (uint64_t)faults, 0,
                                    seconds,        (uint16_t)nodes, (uint16_t)clients, (uint8_t)verdict};
    for (uint64_t left = (uint64_t)violated; left; left &= left - 1) c->rows[i].violated |= bits[__builtin_ctzll(left)];
    return true;
}

static bool add_failure(struct campaign *c, json_t *given) {
    json_int_t seed;
    const char *text;
    if (json_unpack(given, "{s:I, s:[*], s:s}", "seed", &seed, "properties", "text", &text)) return false;
    uint64_t i = row_of_seed(c, (uint64_t)seed);
    if (i >= c->seeds || c->rows[i].seed != (uint64_t)seed) return false;
    campaign_note_failure(c, &c->rows[i], json_incref(given), true);
    return true;
}

static bool add_part(struct campaign *c, json_t *root) {
    json_t *rows, *failures, *names, *hits, *sometimes, *one;
    const char *version, *error, *kind;
    uint64_t bits[ROW_BITS] = {0};
    size_t i;
    if (json_unpack(root, "{s:s, s:o, s:o, s:o, s:o, s:o, s:s}", "version", &version, "rows", &rows, "failures",
                    &failures, "properties", &names, "hits", &hits, "sometimes", &sometimes, "error", &error) ||
        strcmp(version, version_text()))
        return false;
    json_array_foreach(names, i, one) {
        if (!json_is_string(one)) return false;
        size_t slot = campaign_slot_of(c, json_string_value(one));
        if (i < ROW_BITS) bits[i] = slot_bit(slot);
        c->properties.at[slot].hits += (uint64_t)json_integer_value(json_array_get(hits, i));
        if (!total_add(&c->properties.at[slot].total, json_array_get(json_object_get(root, "totals"), i))) return false;
    }
    for (i = 0; i < COVERAGE_COUNT; i++) c->sometimes[i] += (uint64_t)json_integer_value(json_array_get(sometimes, i));
    if (!timing_add(&c->asked.timing, json_object_get(root, "timing"))) return false;
    json_array_foreach(rows, i, one) if (!add_row(c, one, bits)) return false;
    json_array_foreach(failures, i, one) if (!add_failure(c, one)) return false;
    if (c->asked.grade && !grade_add(c->asked.grade, json_object_get(root, "grade"))) return false;
    returned_tally_add(&c->claims, json_object_get(root, "claims"));
    fault_tally_add(&c->faults, json_object_get(root, "faults"));
    c->unjudged |= (uint64_t)json_integer_value(json_object_get(root, "unjudged"));
    c->differed += (uint64_t)json_integer_value(json_object_get(root, "differed"));
    idle_add_sum(c->directives, json_object_get(root, "directives"));
    campaign_enter_limits(c, (uint64_t)whole_at(root, "limits_seed"), json_object_get(root, "limits"));
    json_object_foreach(json_object_get(root, "caveats"), kind, one)
        campaign_enter_caveat(c, (uint64_t)whole_at(one, "seed"), whole_at(one, "seeds"), one);
    points_add(&c->points, json_object_get(root, "points"));
    causes_add(c->groups, json_object_get(root, "groups"));
    impure_add(protocol_impure(c->own), json_object_get(root, "impure"));
    reached_add(&c->asked.reach, json_object_get(root, "unreached"));
    if (*error) text_format(c->error, sizeof c->error, "%s", error);
    c->pool.done += json_array_size(rows);
    campaign_go_on(c, json_array_size(rows));
    return true;
}

/* A task gets the time scales that an earlier part has found. A repeat finds its own, as a check of them. */
static json_t *task_of_seeds(const struct campaign *c, uint64_t row, uint64_t seeds, bool again) {
    json_t *task = json_pack("{s:I, s:I, s:i, s:b}", "first", (json_int_t)campaign_seed_of(c, row), "seeds",
                             (json_int_t)seeds, "jobs", 1, "part", true);
    struct timing found;
    timing_init(&found);
    found.scales = c->asked.timing.scales;
    timer_log_add(found.piloted.timers, c->asked.timing.piloted.timers);
    json_array_extend(found.piloted.broadcasts, c->asked.timing.piloted.broadcasts);
    if (found.scales.count && !again) {
        scoped_buffer text = {};
        put_text(task, "timing", dump_value(timing_part(&found), &text, 17));
    }
    timing_free(&found);
    return task;
}

static json_t *next_seeds(struct campaign *c) {
    if (c->handed < c->entered) c->handed = c->entered;
    if (campaign_is_over(c) || c->handed == c->seeds) return nullptr;
    uint64_t row = c->handed, left = row < c->asked.seeds ? c->asked.seeds - row : 1; /* the extra seed stands alone */
    c->handed += tasks_open(&c->tasks, left, TASK_SEEDS);
    return task_of_seeds(c, row, c->handed - row, false);
}

/* The first failure, and some other seeds. Code that differs within one process has its own verdict. */
static json_t *seed_to_repeat(struct campaign *c) {
    if (!c->apart || c->differed || protocol_is_program(c->asked.request.protocol)) return nullptr;
    uint64_t row = c->tasks.repeat_at;
    if (c->failures.count && !c->failure_repeated)
        row = row_of_seed(c, c->failures.at[0].seed), c->failure_repeated = true;
    else if (!tasks_repeat(&c->tasks, c->entered))
        return nullptr;
    c->doubted = row + 1;
    return task_of_seeds(c, row, 1, true);
}

const char *campaign_task(struct campaign *c, bool again) {
    json_t *task = c->pool.started ? nullptr : again ? seed_to_repeat(c) : next_seeds(c);
    return dump_value(tasks_value(task, c->entered, campaign_is_over(c)), &c->report, 17);
}

static uint64_t row_field(const json_t *row, size_t field) {
    return (uint64_t)json_integer_value(json_array_get(row, field));
}

static qrt_status confirm_row(struct campaign *c, const json_t *part, const json_t *row, struct error *e) {
    const qrt_campaign_row *known = &c->rows[c->doubted - 1];
    c->doubted = 0;
    bool same = known->hash == row_field(row, 1) && known->verdict == row_field(row, 8);
    return same || whole_at(part, "differed") ? QRT_OK : tasks_differ(known->seed, e);
}

/* Enters the parts of tasks in the order of their seeds, so that the campaign ends where one process would end it. */
static bool add_in_order(struct campaign *c, json_t *part, uint64_t row) {
    char key[24];
    size_t i;
    json_t *one;
    double seconds = 0;
    json_array_foreach(json_object_get(part, "rows"), i, one) seconds += json_number_value(json_array_get(one, 5));
    tasks_close(&c->tasks, i, seconds);
    text_format(key, sizeof key, "%" PRIu64, row);
    json_object_set(c->early, key, part);
    while (!campaign_is_over(c)) {
        text_format(key, sizeof key, "%" PRIu64, c->entered);
        if (!json_object_get(c->early, key)) break;
        if (!add_part(c, json_object_get(c->early, key))) return false;
        json_object_del(c->early, key);
    }
    return true;
}

qrt_status campaign_add(struct campaign *c, struct bytes text, struct error *e) {
    json_auto_t *part = c->pool.started ? nullptr : text_to_json(text.data, text.size, 0, nullptr);
    const json_t *first = json_array_get(json_object_get(part, "rows"), 0);
    uint64_t row = row_of_seed(c, row_field(first, 0));
    if (first && c->doubted && c->doubted == row + 1) return confirm_row(c, part, first, e);
    bool is_task = first && row >= c->entered && row < c->handed;
    if (part && (is_task ? add_in_order(c, part, row) : add_part(c, part))) return QRT_OK;
    return error_set(e, QRT_EPARSE,
                     "this is not a missing part of this campaign, or another version than this one (%s) ran it",
                     version_text());
}
