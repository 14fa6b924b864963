/* See declared.h. */
#include "protocol/script/declared.h"

#include <stdlib.h>

#include "base/cbor.h"
#include "base/hash.h"
#include "protocol/shared/faces.h"
#include "protocol/shared/transaction.h"

#define READ_MAX (DURABLE_MAX + WATCHED_COUNT)
#define NOT_READ UINT8_MAX
#define DURABLE_SLACK 4096 /* bytes of a whole reply beside the durable values */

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
    struct buffer read; /* the binding's reply */
    bool remembers;     /* durable.values has the last reply of this node, so the next may have only changes */
    struct buffer record, message;
    struct error error;
};

static size_t value_count(const struct declared *d) {
    return d->class->declared->count + WATCHED_COUNT;
}

struct declared *declared_new(const struct script_class *class, uint16_t node, bool byzantine) {
    struct declared *d = mem_zero(1, sizeof *d);
    d->class = class;
    d->byzantine = byzantine;
    d->durable.values = mem_zero(value_count(d), sizeof *d->durable.values);
    d->step = (struct derivation){class->declared, node, .error = &d->error};
    return d;
}

void declared_free(struct declared *d) {
    if (!d) return;
    for (size_t i = 0; i < value_count(d); i++) attribute_free(&d->durable.values[i]);
    free(d->durable.values);
    derived_free(&d->derived);
    buffer_free(&d->step.events);
    buffer_free(&d->names);
    buffer_free(&d->read);
    buffer_free(&d->record);
    buffer_free(&d->message);
    free(d);
}

struct declared *declared_copy(const struct declared *from) {
    if (!from) return NULL;
    struct declared *d = declared_new(from->class, from->step.node, from->byzantine);
    for (size_t i = 0; i < value_count(d); i++) d->durable.values[i] = attribute_copy(&from->durable.values[i]);
    d->durable.written = from->durable.written;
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

void declared_put_whole(const struct declared *d, struct buffer *record) {
    durable_put_whole(&d->durable, d->class->declared, d->durable.written, record);
}

size_t declared_size(const struct declared *d) {
    return durable_size(&d->durable, d->class->declared);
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

static bool refuse_reply(struct declared *d) {
    error_set(&d->error, QRT_EINVAL, "`attributes` must reply with a list in CBOR of the values of %.200s",
              buffer_text(&d->names));
    return false;
}

static bool refuse_size(struct declared *d) {
    error_set(&d->error, QRT_ETOOLARGE,
              "the durable attributes of a node may have %d MiB, and these have more; a part counts each time that it "
              "occurs. Keep less, or refer to a shared part by a key",
              QRT_DURABLE_MAX >> 20);
    return false;
}

/* This and the next function return false if the step fails. */
static bool read_list(struct declared *d, uint64_t own, struct bytes values[READ_MAX]) {
    buffer_clear(&d->read);
    if (!d->class->read(d->class->context, own, buffer_text(&d->names), d->remembers, &d->read, &d->error))
        return false;
    if (d->read.size > QRT_DURABLE_MAX) return refuse_size(d); /* the bindings stop encoding there */
    struct cbor_item list = cbor_open(bytes_of(d->read.data, d->read.size));
    bool sound = list.major == CBOR_ARRAY && list.argument == d->count;
    for (size_t i = 0; sound && i < d->count; i++) sound = (values[i] = cbor_take(&list.rest)).size;
    return sound || refuse_reply(d);
}

/* Reads the node into durable.values, except the attributes in `kept` (bit i: the i-th). The caller frees the edits. */
static bool read_edits(struct declared *d, uint64_t own, uint64_t kept, struct edit *edits) {
    struct bytes values[READ_MAX];
    memset(edits, 0, d->count * sizeof *edits);
    if (!read_list(d, own, values)) return false;
    for (size_t i = 0; i < d->count; i++) {
        if (i < DURABLE_MAX && kept >> i & 1) continue;
        if (!attribute_read(&d->durable.values[i], values[i], d->class->declared->tables, &edits[i]))
            return refuse_reply(d);
    }
    return declared_size(d) <= QRT_DURABLE_MAX - DURABLE_SLACK || refuse_size(d);
}

static void free_edits(const struct declared *d, struct edit *edits) {
    for (size_t i = 0; i < d->count; i++) edit_free(&edits[i]);
}

static void sight(const struct declared *d, const struct edit *edits, struct sighting now[WATCHED_COUNT]) {
    for (size_t w = 0; w < WATCHED_COUNT; w++) {
        size_t i = d->places[w];
        now[w] = i == NOT_READ ? (struct sighting){} : (struct sighting){&d->durable.values[i], &edits[i]};
    }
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
    bool plain = read_list(d, own, values);
    d->error.status = QRT_OK;
    if (plain) pick_watched(d, values, watched);
    return plain && derived_fits(row, watched);
}

/* ---- effects ---- */

static void begin_effects(struct declared *d) {
    buffer_clear(&d->record);
    buffer_clear(&d->step.events);
}

static void note_start(struct declared *d, struct edit *edits, bool resumes) {
    struct sighting now[WATCHED_COUNT];
    free_edits(d, edits);
    for (size_t i = 0; i < d->count; i++) edits[i] = edit_of_whole(&d->durable.values[i]);
    sight(d, edits, now);
    if (d->derived.rows[DERIVED_LOG]) { /* see check/own_logs.h */
        size_t log = d->places[WATCHED_LOG];
        struct bytes term = part_bytes(now[WATCHED_TERM].value->parts);
        qrt_event start = {.kind = QRT_KIND_START, .term = cbor_open(term).argument};
        start.value = resumes && log < d->class->declared->count && (d->durable.written >> log & 1);
        buffer_append(&d->step.events, &start, sizeof start);
    }
    derived_begin(&d->derived, now, &d->step);
}

void declared_start(struct declared *d, uint64_t own, bool resumes, struct buffer *stored) {
    const struct declaration *of = d->class->declared;
    struct edit edits[READ_MAX];
    begin_effects(d);
    for (enum derived_row row = 0; row < DERIVED_ROWS; row++) d->derived.rows[row] = fits_row(d, own, row);
    choose_names(d, of->count, d->derived.rows);
    if (d->unreadable) {
        error_set(&d->error, QRT_EINVAL,
                  "its disk has a record that `durable` cannot have written; start it with an empty disk");
        return;
    }
    if (read_edits(d, own, d->durable.written, edits)) {
        durable_put_whole(&d->durable, of, UINT64_MAX, stored);
        note_start(d, edits, resumes);
    }
    free_edits(d, edits);
}

/* Equal nodes must write equal records, however they came about. So the record has the order of a map only if a node
 * may restart with it. */
static void record_for_search(struct declared *d, const struct script_search *search) {
    const struct declaration *of = d->class->declared;
    scoped_buffer exact = {};
    bool is_exact = search->restarts && !of->tables;
    buffer_clear(&d->record);
    durable_put_whole(&d->durable, of, UINT64_MAX, is_exact ? &d->record : &exact);
    if (!is_exact) cbor_put_plain(&d->record, bytes_of(exact.data, exact.size));
}

void declared_update(struct declared *d, uint64_t own, const struct script_search *search) {
    struct edit edits[READ_MAX];
    struct sighting now[WATCHED_COUNT];
    bool changed = false;
    begin_effects(d);
    d->remembers = read_edits(d, own, 0, edits);
    for (size_t i = 0; i < d->count; i++) changed = changed || edits[i].changed;
    if (!changed) return;
    if (d->remembers) {
        if (durable_put_edits(&d->durable, d->class->declared, edits, &d->record) && search)
            record_for_search(d, search);
        sight(d, edits, now);
        derived_update(&d->derived, now, &d->step);
    }
    free_edits(d, edits);
}

bool declared_vote(struct declared *d, uint8_t detail) {
    begin_effects(d);
    if (d->step.begun) derived_vote(detail, &d->step);
    return d->step.begun;
}

void declared_answer(struct declared *d, uint64_t ticket, bool succeeds, uint64_t *index, struct bytes *answer) {
    begin_effects(d);
    derived_answer(&d->derived, ticket, succeeds, index, answer, &d->step);
}

struct declared_effects declared_effects(struct declared *d) {
    return (struct declared_effects){bytes_of(d->record.data, d->record.size), (const void *)d->step.events.data,
                                     d->step.events.size / sizeof(qrt_event), d->error.status ? d->error.text : NULL};
}
