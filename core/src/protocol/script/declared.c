/* See declared.h. */
#include "protocol/script/declared.h"

#include <stdlib.h>

#include "base/cbor.h"
#include "base/hash.h"
#include "protocol/shared/faces.h"
#include "protocol/shared/transaction.h"

#define READ_MAX (DURABLE_MAX + WATCHED_COUNT)
#define NOT_READ UINT8_MAX

struct declared {
    const struct script_class *class;
    struct durable durable;
    struct derived derived;
    struct derivation step;
    bool byzantine, unreadable; /* unreadable: a record of the disk is of another kind */
    /* The attributes that are read: the durable ones, and then the others that derived.h needs. */
    struct buffer names;
    size_t count;
    uint8_t places[WATCHED_COUNT];
    struct buffer read, last; /* the list of their values, and the one before it */
    struct buffer record, message;
    struct error error;
};

struct declared *declared_new(const struct script_class *class, uint16_t node, bool byzantine) {
    struct declared *d = mem_zero(1, sizeof *d);
    d->class = class;
    d->byzantine = byzantine;
    d->step = (struct derivation){class->declared, node, .error = &d->error};
    return d;
}

void declared_free(struct declared *d) {
    if (!d) return;
    durable_free(&d->durable, d->class->declared);
    derived_free(&d->derived);
    buffer_free(&d->step.events);
    buffer_free(&d->names);
    buffer_free(&d->read);
    buffer_free(&d->last);
    buffer_free(&d->record);
    buffer_free(&d->message);
    free(d);
}

struct declared *declared_copy(const struct declared *from) {
    if (!from) return NULL;
    struct declared *d = declared_new(from->class, from->step.node, from->byzantine);
    d->durable = durable_copy(&from->durable, from->class->declared);
    d->derived = derived_copy(&from->derived);
    d->unreadable = from->unreadable;
    d->names = buffer_copy(&from->names);
    d->count = from->count;
    memcpy(d->places, from->places, sizeof d->places);
    return d;
}

const struct derived *declared_derived(const struct declared *d) {
    return &d->derived;
}

struct bytes declared_keep(struct declared *d, struct bytes message) {
    buffer_clear(&d->message);
    buffer_append(&d->message, message.data, message.size);
    return bytes_of(d->message.data, d->message.size);
}

bool declared_covers(const struct declared *d, uint8_t kind, uint64_t index, uint64_t value) {
    return derived_covers(&d->derived, kind, index, value);
}

/* ---- inputs ---- */

void declared_replay(struct declared *d, struct bytes record) {
    d->unreadable = d->unreadable || !durable_replay(&d->durable, d->class->declared, record);
}

void declared_message(struct declared *d, struct bytes message) {
    struct bytes type;
    d->step.asked =
        d->derived.rows[DERIVED_TRANSACTIONS] && cbor_type(message, &type) && bytes_equal(type, bytes_text("prepare"));
}

static void put_part(struct declared *d, struct transaction_part part, struct buffer *out) {
    d->step.participants++;
    d->step.takes_part = d->step.takes_part || part.node == d->step.node;
    cbor_put_head(out, CBOR_MAP, 3);
    cbor_put_string(out, bytes_text("node"));
    cbor_put_head(out, CBOR_POSITIVE, part.node);
    cbor_put_string(out, bytes_text("task"));
    cbor_put_string(out, part.work);
    cbor_put_string(out, bytes_text("vote"));
    cbor_put_string(out, bytes_text(transaction_vote_name(part.vote)));
}

void declared_propose(struct declared *d, uint64_t ticket, struct bytes value, uint16_t nodes, double refuse,
                      struct buffer *parts) {
    struct transaction_part listed[MEMBERS_MAX];
    d->step.ticket = ticket;
    if (!derived_is_judged(d->class->declared, DERIVED_TRANSACTIONS)) return;
    d->step.digest = hash_bytes(value.data, value.size, 0);
    size_t count = transaction_is_listed(value) ? transaction_parts(value, listed) : 0;
    cbor_put_head(parts, CBOR_ARRAY, count ? count : nodes);
    for (size_t i = 0; i < count; i++) put_part(d, listed[i], parts);
    for (uint16_t node = 1; !count && node <= nodes; node++) {
        bool refuses = transaction_is_refused(d->step.digest, node, refuse);
        put_part(d, (struct transaction_part){node, refuses ? QRT_VOTE_NO : QRT_VOTE_YES, value}, parts);
    }
}

void declared_end_step(struct declared *d) {
    d->step = (struct derivation){d->step.of, d->step.node, .events = d->step.events, .error = &d->error};
}

/* ---- reading the attributes ---- */

static void add_name(struct declared *d, const char *name) {
    buffer_printf(&d->names, "%s%s", d->count++ ? " " : "", name);
}

/* durable: how many of the durable attributes are read. rows: those whose attributes are read. */
static void choose_names(struct declared *d, size_t durable, const bool rows[DERIVED_ROWS]) {
    const struct declaration *of = d->class->declared;
    buffer_clear(&d->names);
    for (d->count = 0; d->count < durable;) add_name(d, of->names[d->count]);
    for (enum watched w = 0; w < WATCHED_COUNT; w++) {
        size_t place = 0;
        while (place < durable && strcmp(of->names[place], derived_name(w)) != 0) place++;
        d->places[w] = !rows[derived_row_of(w)] ? NOT_READ : (uint8_t)(place < durable ? place : d->count);
        if (d->places[w] == d->count) add_name(d, derived_name(w));
    }
}

static bool read_list(struct declared *d, uint64_t own) {
    buffer_clear(&d->read);
    return d->class->read(d->class->context, own, buffer_text(&d->names), &d->read, &d->error);
}

/* False: the step fails. */
static bool split_list(struct declared *d, struct bytes values[READ_MAX]) {
    struct cbor_item list = cbor_open(bytes_of(d->read.data, d->read.size));
    bool sound = list.major == CBOR_ARRAY && list.argument == d->count;
    for (size_t i = 0; sound && i < d->count; i++) sound = (values[i] = cbor_take(&list.rest)).size;
    if (!sound)
        error_set(&d->error, QRT_EINVAL, "`attributes` must reply with a list in CBOR of the values of %.200s",
                  buffer_text(&d->names));
    return sound;
}

static void pick_watched(const struct declared *d, const struct bytes *values, struct bytes watched[WATCHED_COUNT]) {
    for (size_t w = 0; w < WATCHED_COUNT; w++)
        watched[w] = d->places[w] == NOT_READ ? (struct bytes){0} : values[d->places[w]];
}

/* A class that does not fit the row may use these names for anything, also for what is not plain data. */
static bool fits_row(struct declared *d, uint64_t own, enum derived_row row) {
    struct bytes values[READ_MAX], watched[WATCHED_COUNT];
    bool only[DERIVED_ROWS] = {false};
    if (d->byzantine || !derived_is_judged(d->class->declared, row)) return false;
    only[row] = true;
    choose_names(d, 0, only);
    bool plain = read_list(d, own) && split_list(d, values);
    d->error.status = QRT_OK;
    if (plain) pick_watched(d, values, watched);
    return plain && derived_fits(row, watched);
}

/* ---- effects ---- */

static void begin_effects(struct declared *d) {
    buffer_clear(&d->record);
    buffer_clear(&d->step.events);
}

void declared_start(struct declared *d, uint64_t own, bool resumes, struct buffer *stored) {
    const struct declaration *of = d->class->declared;
    struct bytes values[READ_MAX], watched[WATCHED_COUNT];
    begin_effects(d);
    for (enum derived_row row = 0; row < DERIVED_ROWS; row++) d->derived.rows[row] = fits_row(d, own, row);
    choose_names(d, of->count, d->derived.rows);
    if (d->unreadable)
        error_set(&d->error, QRT_EINVAL,
                  "its disk has a record that `durable` cannot have written; start it with an empty disk");
    if (d->unreadable || !read_list(d, own) || !split_list(d, values)) return;
    durable_begin(&d->durable, of, values);
    durable_put_whole(&d->durable, of, UINT64_MAX, stored);
    pick_watched(d, values, watched);
    if (d->derived.rows[DERIVED_LOG]) { /* see check/own_logs.h */
        size_t log = d->places[WATCHED_LOG];
        qrt_event start = {.kind = QRT_KIND_START, .term = cbor_open(watched[WATCHED_TERM]).argument};
        start.value = resumes && log < of->count && (d->durable.written >> log & 1);
        buffer_append(&d->step.events, &start, sizeof start);
    }
    derived_begin(&d->derived, watched, &d->step);
}

void declared_update(struct declared *d, uint64_t own, bool whole) {
    const struct declaration *of = d->class->declared;
    struct bytes values[READ_MAX], watched[WATCHED_COUNT];
    begin_effects(d);
    if (!read_list(d, own) || bytes_equal(bytes_of(d->read.data, d->read.size), bytes_of(d->last.data, d->last.size)))
        return;
    if (!split_list(d, values)) return;
    if (durable_update(&d->durable, of, values, &d->record) && whole) {
        buffer_clear(&d->record);
        durable_put_whole(&d->durable, of, d->durable.written, &d->record);
    }
    pick_watched(d, values, watched);
    derived_update(&d->derived, watched, &d->step);
    struct buffer spare = d->last;
    d->last = d->read;
    d->read = spare;
}

void declared_answer(struct declared *d, uint64_t ticket, bool succeeds, uint64_t *index, struct bytes *answer) {
    begin_effects(d);
    derived_answer(&d->derived, ticket, succeeds, index, answer, &d->step);
}

struct declared_effects declared_effects(struct declared *d) {
    return (struct declared_effects){bytes_of(d->record.data, d->record.size), (const void *)d->step.events.data,
                                     d->step.events.size / sizeof(qrt_event), d->error.status ? d->error.text : NULL};
}
