/* Sets that only grow: clients add (or broadcast) elements, and read all of them.
 *
 * An element is known from the end of its first acknowledged add, or of the first read that had it. Reads are ordered by
 * their start. Each element that a client tried to add ends in one of three ways, as in Jepsen's set-full:
 *
 *   stable       the last read has it. Reads that ended before it was added do not count
 *   lost         the last read lacks it, and began after the element was known
 *   never read   neither
 *
 * Beyond that, every final read must have the elements that were known when it began, and the final reads after the
 * last add must be equal. No read may have an element without an add that could have taken effect by then.
 *
 * No step compares all elements with all reads. An element only counts how many of the last reads have it. */
#include <stdlib.h>

#include "base/array.h"
#include "base/order.h"
#include "check/workloads/trial.h"

struct element {
    size_t add;      /* its first add that did not fail; if all failed, the first; NO_OPERATION: it has no add */
    size_t known_by; /* the operation whose end made it known; NO_OPERATION: it never was */
    uint64_t tried;  /* when its first add began */
    size_t last;     /* 1 + the last read that has it, among `reads`; 0: no read has it */
    size_t run;      /* how many reads in a row have it, up to that one */
    bool acknowledged, unexpected, duplicated, missed;
};

struct set {
    struct trial *trial;
    struct catalog texts;
    ARRAY(struct element) elements; /* by the number of their text */
    size_t *reads;                  /* that were answered, in order of their start */
    size_t read_count;
};

static const struct history_operation *operation(const struct set *s, size_t number) {
    return trial_operation(s->trial, number);
}

static uint32_t element_of(struct set *s, struct bytes text) {
    uint32_t id = catalog_number(&s->texts, text);
    if (id < s->elements.count) return id;
    array_push(&s->elements, (struct element){.add = NO_OPERATION, .known_by = NO_OPERATION});
    return id;
}

static uint64_t known_at(const struct set *s, const struct element *x) {
    return x->known_by == NO_OPERATION || x->add == NO_OPERATION ? UINT64_MAX : operation(s, x->known_by)->return_order;
}

static void know(struct set *s, struct element *x, size_t number) {
    if (x->known_by == NO_OPERATION || operation(s, number)->return_order < operation(s, x->known_by)->return_order)
        x->known_by = number;
}

/* The elements of a read. Go writes an empty list as null, so nil has no elements. */
static struct edn_reader elements_of(const struct set *s, size_t read) {
    const struct history_operation *op = operation(s, read);
    struct edn_form all = form_of(op->result, op->flags & HISTORY_RESULT);
    return parts_of(&all);
}

static void add_take(struct set *s, size_t number) {
    const struct history_operation *op = operation(s, number);
    uint32_t id = element_of(s, trial_text(s->trial, op->value, op->flags & HISTORY_VALUE));
    struct element *x = &s->elements.at[id];
    if (x->add == NO_OPERATION) x->tried = op->invoke_order;
    if (x->add == NO_OPERATION || (operation(s, x->add)->outcome == HISTORY_FAILED && op->outcome != HISTORY_FAILED))
        x->add = number;
    if (op->outcome != HISTORY_OK) return;
    x->acknowledged = true;
    know(s, x, number);
}

static void read_list(struct set *s, size_t number) {
    const struct history_operation *op = operation(s, number);
    if (op->outcome != HISTORY_OK) {
        s->trial->unanswered += !!(op->flags & HISTORY_FINAL);
        return;
    }
    enum edn_kind kind = form_of(op->result, op->flags & HISTORY_RESULT).kind;
    if (kind == EDN_NIL || kind == EDN_SEQUENCE || kind == EDN_SET)
        s->reads[s->read_count++] = number;
    else
        trial_malformed(s->trial, number, "a list of elements");
}

static void set_begin(struct set *s, struct trial *t) {
    *s = (struct set){.trial = t, .reads = mem_alloc(t->count * sizeof *s->reads)};
    for (size_t i = 0; i < t->count; i++)
        if (is_reading(operation(s, t->numbers[i])))
            read_list(s, t->numbers[i]);
        else
            add_take(s, t->numbers[i]);
    trial_count(t, "attempt-count", s->elements.count);
    t->things += s->elements.count;
}

/* Reports an element that the read cannot have. */
static void origin_judge(struct set *s, uint32_t id, size_t read) {
    struct trial *t = s->trial;
    struct element *x = &s->elements.at[id];
    const struct history_operation *add = x->add == NO_OPERATION ? NULL : operation(s, x->add);
    bool failed = add && add->outcome == HISTORY_FAILED;
    if (x->unexpected || (add && !failed && add->invoke_order < operation(s, read)->return_order)) return;
    x->unexpected = true;
    struct bytes text = catalog_at(&s->texts, id);
    if (!trial_finds(t, failed ? "failed-add" : "unexpected", text)) return;
    if (!add)
        trial_tell(t, read, NO_OPERATION, "%s returned the element %s, which no client added",
                   operation_phrase(t, read).text, text_phrase(text).text);
    else
        trial_tell(t, read, x->add, "%s returned the element %s, but %s %s", operation_phrase(t, read).text,
                   text_phrase(text).text, operation_phrase(t, x->add).text,
                   failed ? "failed, and must have no effect" : "began only later");
}

static void read_take(struct set *s, size_t place) {
    struct edn_form part;
    for (struct edn_reader r = elements_of(s, s->reads[place]); parts_next(&r, &part);) {
        uint32_t id = element_of(s, trial_part(s->trial, &part));
        struct element *x = &s->elements.at[id];
        if (x->last == place + 1) {
            x->duplicated = true;
            continue;
        }
        x->run = x->last == place ? x->run + 1 : 1;
        x->last = place + 1;
        origin_judge(s, id, s->reads[place]);
        know(s, x, s->reads[place]);
    }
}

static void absence_tell(struct set *s, const char *anomaly, uint32_t id, size_t read) {
    struct trial *t = s->trial;
    struct bytes text = catalog_at(&s->texts, id);
    size_t by = s->elements.at[id].known_by;
    s->elements.at[id].missed = true;
    if (trial_finds(t, anomaly, text))
        trial_tell(t, read, by, "the element %s is missing from %s, although %s %s", text_phrase(text).text,
                   operation_phrase(t, read).text, operation_phrase(t, by).text,
                   is_reading(operation(s, by)) ? "had returned it" : "was acknowledged");
}

static void set_end(struct set *s) {
    uint64_t unexpected = 0, duplicated = 0;
    for (size_t i = 0; i < s->elements.count; i++) {
        unexpected += s->elements.at[i].unexpected;
        duplicated += s->elements.at[i].duplicated;
    }
    trial_count(s->trial, "unexpected-count", unexpected);
    trial_count(s->trial, "repeated-count", duplicated);
    catalog_free(&s->texts);
    array_free(&s->elements);
    free(s->reads);
}

/* ---- set-full, g-set, broadcast ---- */

/* In whole milliseconds. The element is stable from one nanosecond after the start of the last read without it. */
static int64_t stable_latency(const struct set *s, const struct element *x) {
    int64_t ns;
    if (x->run == x->last) return 0;
    const struct history_operation *absent = operation(s, s->reads[x->last - x->run - 1]);
    if (__builtin_sub_overflow(absent->invoke_ns, operation(s, x->known_by)->return_ns, &ns) || ns < 0) return 0;
    return (int64_t)(((uint64_t)ns + 1) / 1000000);
}

static void fates_judge(struct set *s) {
    struct trial *t = s->trial;
    uint64_t stable = 0, lost = 0, stale = 0, never = 0;
    uint64_t *ends = mem_zero(s->read_count + 1, sizeof *ends); /* the latest end of the reads from each one on */
    for (size_t i = s->read_count; i-- > 0;) {
        uint64_t end = operation(s, s->reads[i])->return_order;
        ends[i] = end > ends[i + 1] ? end : ends[i + 1];
    }
    for (uint32_t id = 0; id < s->elements.count; id++) {
        const struct element *x = &s->elements.at[id];
        if (x->add == NO_OPERATION) continue;
        if (x->last && ends[x->last] <= x->tried) {
            stale += (*array_add(&t->latencies) = stable_latency(s, x)) > 0;
            stable++;
        } else if (s->read_count && known_at(s, x) < operation(s, s->reads[s->read_count - 1])->invoke_order) {
            absence_tell(s, "lost", id, s->reads[s->read_count - 1]);
            lost++;
        } else {
            never++;
        }
    }
    free(ends);
    t->decided = t->decided || stable;
    trial_count(t, "stable-count", stable);
    trial_count(t, "lost-count", lost);
    trial_count(t, "stale-count", stale);
    trial_count(t, "never-read-count", never);
}

struct due {
    uint64_t known; /* first, for order_u64 */
    uint32_t id;
};

static int due_order(const void *a, const void *b) {
    const struct due *x = a, *y = b;
    return x->known != y->known ? order_u64(a, b) : order_u32(&x->id, &y->id);
}

/* Each final read goes through the elements that were known when it began. One that it lacks leaves the list, so the
 * work is that of the elements that the reads have. */
static void finals_judge(struct set *s) {
    struct due *due = mem_alloc(s->elements.count * sizeof *due);
    size_t count = 0, begun = 0, kept = 0, *seen_in = mem_zero(s->elements.count, sizeof *seen_in);
    uint64_t missing = 0;
    for (uint32_t id = 0; id < s->elements.count; id++)
        if (!s->elements.at[id].missed) due[count++] = (struct due){known_at(s, &s->elements.at[id]), id};
    sort_stable(due, count, sizeof *due, due_order);
    for (size_t i = 0; i < s->read_count; i++) {
        const struct history_operation *read = operation(s, s->reads[i]);
        struct edn_form part;
        if (!(read->flags & HISTORY_FINAL)) continue;
        s->trial->finals++;
        for (struct edn_reader r = elements_of(s, s->reads[i]); parts_next(&r, &part);)
            seen_in[catalog_find(&s->texts, trial_part(s->trial, &part))] = i + 1;
        while (begun < count && due[begun].known < read->invoke_order) due[kept++] = due[begun++];
        size_t present = 0;
        for (size_t k = 0; k < kept; k++)
            if (seen_in[due[k].id] == i + 1)
                due[present++] = due[k];
            else
                absence_tell(s, "missing", due[k].id, s->reads[i]);
        missing += kept - present;
        kept = present;
    }
    trial_count(s->trial, "missing-count", missing);
    free(seen_in);
    free(due);
}

static bool is_settled(const struct set *s, size_t place, uint64_t last_add) {
    const struct history_operation *read = operation(s, s->reads[place]);
    return read->flags & HISTORY_FINAL && read->invoke_order > last_add;
}

/* An element whose add has an unknown outcome must reach all replicas, or no replica. */
static void equals_judge(struct set *s) {
    struct sighting {
        size_t count, read; /* how many of the first reads have it; 1 + the last that has it */
    } *seen = mem_zero(s->elements.count, sizeof *seen);
    size_t *settled = mem_alloc(s->read_count * sizeof *settled), count = 0;
    uint64_t last_add = trial_last_add(s->trial);
    struct edn_form part;
    for (size_t i = 0; i < s->read_count; i++)
        if (is_settled(s, i, last_add)) settled[count++] = s->reads[i];
    for (size_t i = 0; i < count && count > 1; i++) {
        for (struct edn_reader r = elements_of(s, settled[i]); parts_next(&r, &part);) {
            struct sighting *x = &seen[catalog_find(&s->texts, trial_part(s->trial, &part))];
            x->read = i + 1;
            x->count += x->count == i;
        }
    }
    for (uint32_t id = 0; id < s->elements.count; id++)
        if (seen[id].read && seen[id].count < count && !s->elements.at[id].missed && !s->elements.at[id].unexpected)
            trial_diverged(s->trial, settled[seen[id].read - 1], settled[seen[id].count], catalog_at(&s->texts, id));
    free(settled);
    free(seen);
}

qrt_status set_full_judge(struct trial *t) {
    struct set s;
    set_begin(&s, t);
    for (size_t i = 0; i < s.read_count; i++) read_take(&s, i);
    t->result->judged += s.read_count;
    fates_judge(&s);
    finals_judge(&s);
    equals_judge(&s);
    set_end(&s);
    return QRT_OK;
}

/* ---- set ---- */

/* Judges only the read that began last. */
qrt_status set_judge(struct trial *t) {
    struct set s;
    uint64_t acknowledged = 0, found = 0, lost = 0, recovered = 0;
    set_begin(&s, t);
    if (s.read_count) s.reads[0] = s.reads[s.read_count - 1];
    if (s.read_count) read_take(&s, 0);
    for (uint32_t id = 0; id < s.elements.count; id++) {
        const struct element *x = &s.elements.at[id];
        bool there = x->last && x->add != NO_OPERATION;
        acknowledged += x->acknowledged;
        found += there;
        recovered += there && !x->acknowledged;
        if (there || !x->acknowledged) continue;
        if (!s.read_count || known_at(&s, x) > operation(&s, s.reads[0])->invoke_order) {
            t->untested = x->known_by;
            continue;
        }
        absence_tell(&s, "lost", id, s.reads[0]);
        lost++;
    }
    t->result->judged += s.read_count > 0;
    t->decided = t->decided || found;
    trial_count(t, "acknowledged-count", acknowledged);
    trial_count(t, "ok-count", found);
    trial_count(t, "lost-count", lost);
    trial_count(t, "recovered-count", recovered);
    set_end(&s);
    return QRT_OK;
}
