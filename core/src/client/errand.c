#include "client/errand.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/slots.h"

enum { PATIENCE = 4 }; /* pauses, each twice as long as the one before: then a transaction is taken for left alone */

#define TOO_LARGE "a transaction reads at most 512 KiB from each shard, and a value holds at most 256 KiB"

static struct reader steps_of(struct bytes operation) {
    struct transaction_order o = {0};
    transaction_order_read(operation, &o);
    return reader_of(o.steps);
}

struct errand *errand_new(enum errand_kind kind) {
    struct errand *e = mem_zero(1, sizeof *e);
    e->kind = (uint8_t)kind;
    e->step = TRANSACTION_PREPARE;
    e->result = QRT_MORE;
    return e;
}

void errand_free(struct errand *e) {
    if (!e) return;
    buffer_free(&e->request);
    buffer_free(&e->asked);
    buffer_free(&e->text);
    tree_free(&e->done);
    free(e);
}

struct errand *errand_clone(const struct errand *e) {
    if (!e) return NULL;
    struct errand *to = mem_copy(e, sizeof *e);
    to->request = buffer_copy(&e->request);
    to->asked = buffer_copy(&e->asked);
    to->text = (struct buffer){0};
    tree_clone(&to->done, &e->done);
    return to;
}

uint64_t errand_fingerprint(const struct errand *e) {
    const uint64_t fields[] = {
        e->group, e->holder.index, e->holder.group, e->where,    e->waits,    e->frees, e->written,
        e->kind,  e->step,         e->id.index,     e->id.group, e->prepared, e->left,  (uint64_t)e->result};
    uint64_t hash = hash_bytes(e->request.data, e->request.size, tree_fingerprint(&e->done));
    return hash_fold_all(hash, fields, sizeof fields / sizeof *fields);
}

/* ---- requests ---- */

static uint16_t first_group(uint64_t groups) {
    return (uint16_t)(__builtin_ctzll(groups) + 1);
}

static void write_freeing(struct errand *e) {
    struct transaction_order o = {.kind = e->frees, .id = e->holder};
    if (e->frees == TRANSACTION_FINISH) o.groups = e->written;
    if (e->frees == TRANSACTION_FORGET) o.groups = group_bit(e->where);
    e->group = e->frees == TRANSACTION_FINISH ? e->where : (uint16_t)e->holder.group;
    transaction_order_write(&o, &e->request);
}

/* Whether a group has prepared the step of that number; found: what it has answered to a read. */
static bool is_done(const struct errand *e, uint32_t number, struct bytes *found) {
    return tree_get(&e->done, bytes_of(&number, sizeof number), found);
}

static uint64_t groups_missing(const struct errand *e, const struct routes *r, struct reader steps) {
    struct transaction_step s;
    struct bytes found;
    uint64_t groups = 0;
    for (uint32_t i = 0; transaction_step_next(&steps, &s); i++)
        if (!is_done(e, i, &found)) groups |= group_bit(routes_find(r, slot_of_key(s.key)));
    return groups;
}

/* To the next group that has keys of it; when all have prepared, the decision. Groups are asked in ascending order, so transactions do
 * not wait for each other in a circle. */
static void write_preparing(struct errand *e, const struct routes *r, struct reader steps) {
    struct transaction_order o = {.kind = e->step, .id = e->id};
    uint64_t missing = groups_missing(e, r, steps);
    struct buffer theirs = {0};
    struct transaction_step s;
    struct bytes found;
    if (!missing) {
        e->step = o.kind = TRANSACTION_COMMIT;
        e->group = (uint16_t)e->id.group;
        o.groups = e->prepared & ~group_bit(e->id.group);
        transaction_order_write(&o, &e->request);
        return;
    }
    e->group = first_group(missing);
    e->step = o.kind = !e->id.index && missing == group_bit(e->group) ? TRANSACTION_ALONE : TRANSACTION_PREPARE;
    buffer_clear(&e->asked);
    for (uint32_t i = 0; transaction_step_next(&steps, &s); i++) {
        if (is_done(e, i, &found) || routes_find(r, slot_of_key(s.key)) != e->group) continue;
        transaction_step_write(&s, &theirs);
        buffer_append(&e->asked, &i, sizeof i);
        buffer_append(&e->asked, &s.kind, 1);
    }
    o.steps = bytes_of(theirs.data, theirs.size);
    transaction_order_write(&o, &e->request);
    buffer_free(&theirs);
}

static void write_ending(struct errand *e) {
    struct transaction_order o = {.kind = e->step, .id = e->id};
    if (e->step == TRANSACTION_FINISH) o.groups = e->result == QRT_OK;
    if (e->step == TRANSACTION_FORGET) o.groups = e->prepared;
    e->group = e->step == TRANSACTION_FINISH ? first_group(e->left) : (uint16_t)e->id.group;
    transaction_order_write(&o, &e->request);
}

void errand_next(struct errand *e, const struct routes *r, struct bytes operation) {
    buffer_clear(&e->request);
    if (e->frees)
        write_freeing(e);
    else if (errand_transacts(e) && e->step <= TRANSACTION_PREPARE)
        write_preparing(e, r, steps_of(operation));
    else if (errand_transacts(e))
        write_ending(e);
}

/* ---- answers ---- */

/* Of a step that ends another transaction; each can be repeated. */
static enum errand_turn freed(struct errand *e, qrt_status status, struct bytes data) {
    uint64_t groups = 0;
    if (status == QRT_ESESSION) return ERRAND_WAITS;
    if (data.size == sizeof groups) memcpy(&groups, data.data, sizeof groups);
    if (e->frees == TRANSACTION_ABORT) e->written = groups;
    if (groups && e->where == e->holder.group && e->kind == ERRAND_SWEEP) e->where = first_group(groups);
    if (e->frees == TRANSACTION_ABORT && e->where != e->holder.group)
        e->frees = TRANSACTION_FINISH;
    else if (e->frees == TRANSACTION_FINISH && e->written)
        e->frees = TRANSACTION_FORGET;
    else
        e->frees = 0;
    if (!e->frees) e->holder = (struct transaction_id){0};
    return ERRAND_SENDS;
}

static enum errand_turn blocked(struct errand *e, const struct transaction_id *holder) {
    if (e->frees || e->holder.index != holder->index || e->holder.group != holder->group) e->waits = 0;
    e->frees = 0;
    e->holder = *holder;
    e->where = e->group;
    if (e->waits++ < PATIENCE) return ERRAND_WAITS;
    e->frees = TRANSACTION_ABORT;
    return ERRAND_SENDS;
}

/* Whatever was prepared is given up: in the end the transaction has this result, or begins again. */
static enum errand_turn give_up(struct errand *e, qrt_status result) {
    e->result = result;
    e->again = e->again || result == QRT_MORE;
    if (result == QRT_MORE && e->waits < PATIENCE) e->waits++;
    if (e->id.index) {
        e->step = TRANSACTION_ABORT;
        return ERRAND_SENDS;
    }
    e->step = TRANSACTION_PREPARE;
    tree_free(&e->done);
    return result == QRT_MORE ? ERRAND_WAITS : ERRAND_OVER;
}

/* The next group that is to finish. */
static enum errand_turn finish_next(struct errand *e) {
    e->step = e->left ? TRANSACTION_FINISH : TRANSACTION_FORGET;
    if (e->left || e->result == QRT_OK) return ERRAND_SENDS;
    e->id = (struct transaction_id){0};
    e->prepared = 0;
    return give_up(e, e->result);
}

/* The group has taken the steps that it was asked for. Its answer is the id, and what each read has found. */
static struct transaction_id take_steps(struct errand *e, struct bytes data) {
    struct reader answer = reader_of(data), asked = reader_of(bytes_of(e->asked.data, e->asked.size));
    struct transaction_id id = {0};
    id.index = read_u64(&answer);
    id.group = read_u64(&answer);
    while (reader_left(&asked)) {
        uint32_t number = read_u32(&asked);
        const uint8_t *begin = answer.at;
        if (read_u8(&asked) == STEP_READ) transaction_found_next(&answer);
        tree_put(&e->done, bytes_of(&number, sizeof number), bytes_of(begin, (size_t)(answer.at - begin)));
    }
    return id;
}

static enum errand_turn prepared(struct errand *e, struct routes *r, qrt_status status, struct bytes data) {
    struct shard_slot where;
    uint16_t slot;
    if (status == QRT_ENOTLEADER && data.size == sizeof where + sizeof slot) {
        memcpy(&where, data.data, sizeof where);
        memcpy(&slot, data.data + sizeof where, sizeof slot);
        bool learned = slot < KEY_SLOTS && routes_learn(r, slot, where);
        return learned && !e->id.index ? ERRAND_SENDS : give_up(e, QRT_MORE);
    }
    if (status == QRT_ESESSION) return give_up(e, QRT_MORE); /* if it was executed, others free its keys */
    if (status != QRT_OK) return give_up(e, status);
    struct transaction_id id = take_steps(e, data);
    if (!e->prepared) e->id = (struct transaction_id){id.index, e->group};
    e->prepared |= group_bit(e->group);
    return ERRAND_SENDS;
}

static enum errand_turn own_told(struct errand *e, struct routes *r, qrt_status status, struct bytes data) {
    if (status == QRT_ESESSION && e->step > TRANSACTION_COMMIT) return ERRAND_WAITS; /* again, in another session */
    switch ((enum transaction_order_kind)e->step) {
    case TRANSACTION_ALONE:
        if (status == QRT_ENOTLEADER) return prepared(e, r, status, data);
        if (status == QRT_OK) take_steps(e, data);
        e->result = status;
        return ERRAND_OVER;
    case TRANSACTION_PREPARE: return prepared(e, r, status, data);
    case TRANSACTION_COMMIT:
        e->result = status == QRT_ECONFLICT ? QRT_MORE : status; /* others took it for left alone: it begins again */
        if (status == QRT_ESESSION) return ERRAND_OVER;
        e->left = e->prepared & ~group_bit(e->id.group);
        return finish_next(e);
    case TRANSACTION_ABORT: e->left = e->prepared & ~group_bit(e->id.group); return finish_next(e);
    case TRANSACTION_FINISH: e->left &= ~group_bit(e->group); return finish_next(e);
    case TRANSACTION_FORGET:
    case TRANSACTION_OVERDUE: break;
    }
    return ERRAND_OVER;
}

enum errand_turn errand_told(struct errand *e, struct routes *r, qrt_status *status, struct bytes data) {
    struct transaction_id holder;
    if (transaction_holds(*status, data, &holder)) return blocked(e, &holder);
    if (e->frees) return freed(e, *status, data);
    if (!errand_transacts(e)) return ERRAND_OVER;
    enum errand_turn turn = own_told(e, r, *status, data);
    *status = e->result;
    return turn;
}

bool errand_decides(const struct errand *e) {
    if (!e) return true;
    return !e->frees && (!errand_transacts(e) || e->step == TRANSACTION_ALONE || e->step == TRANSACTION_COMMIT);
}

/* ---- what its user and the history are told ---- */

struct bytes errand_answer(struct errand *e, struct bytes operation) {
    struct reader steps = steps_of(operation);
    struct transaction_step s;
    struct bytes found;
    if (e->result == QRT_ETOOLARGE) return bytes_text(TOO_LARGE);
    buffer_clear(&e->request); /* nothing more is sent */
    for (uint32_t i = 0; e->result == QRT_OK && transaction_step_next(&steps, &s); i++)
        if (is_done(e, i, &found)) buffer_append(&e->request, found.data, found.size);
    return bytes_of(e->request.data, e->request.size);
}

struct bytes errand_tell(struct errand *e, struct bytes operation) {
    static const char *const functions[] = {[STEP_IS] = "r",     [STEP_ABSENT] = "r", [STEP_PUT] = "w",
                                            [STEP_DELETE] = "d", [STEP_READ] = "r",   [STEP_APPEND] = "append"};
    struct reader steps = steps_of(operation);
    struct transaction_step s;
    struct bytes found;
    buffer_clear(&e->text);
    for (uint32_t i = 0; transaction_step_next(&steps, &s); i++) {
        bool answered = s.kind == STEP_READ && e->result == QRT_OK && is_done(e, i, &found);
        struct reader answer = reader_of(answered ? found : bytes_text(""));
        if (s.kind == STEP_ABSENT || s.kind == STEP_DELETE) s.value = (struct bytes){0};
        if (s.kind == STEP_READ) s.value = transaction_found_next(&answer);
        if (s.kind == STEP_APPEND && s.value.size) s.value.size--; /* the space after each element */
        if (answered && e->kind == ERRAND_LISTS)
            history_print_list(&e->text, s.key, s.value);
        else
            history_print_action(&e->text, functions[s.kind], s.key, s.value);
    }
    buffer_append(&e->text, "]", 1);
    return bytes_of(e->text.data, e->text.size);
}
