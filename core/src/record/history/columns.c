/* See columns.h. */
#include "record/history/columns.h"

#include <string.h>

#include "base/csv.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/unicode.h"
#include "record/history/events.h"
#include "record/history/text.h"

enum {
    LETTERS_MAX = 40,
    COLUMNS_MAX = 64,
    RANK_WITH_UNIT = 1000, /* time_ms comes after all plain names */
    NOTED_MAX = 4096,      /* operations, after which a column has shown what it is */
};

/* The names that tools and people give each role. If a file has several of them, the earliest in this list wins. */
static const char *const role_names[ROLES] = {
    [ROLE_PROCESS] = " process processid client clientid clientname worker workerid session sessionid actor user pid "
                     "thread threadid goroutine ",
    [ROLE_TYPE] = " type eventtype event kind phase stage ",
    [ROLE_FUNCTION] = " f op operation func fn function method command cmd opname optype operationtype action verb ",
    [ROLE_TIME] = " time timens timestamp ts at datetime when wallclock ",
    [ROLE_KEY] = " key k keyid register reg registerid object objectid obj variable var cell account item resource "
                 "record entity path lock lockname mutex ",
    [ROLE_VALUE] = " value val v newvalue new arg args argument arguments input in data payload content written write ",
    [ROLE_ERROR] = " error err exception ",
    [ROLE_RESULT] = " result res output out ret retval returnvalue returned response answer reply got observed actual "
                    "read readvalue resultvalue ",
    [ROLE_FOUND] = " found ",
    [ROLE_BLIND] = " blind ",
    [ROLE_STALE] = " stale ",
    [ROLE_INDEX] = " index ",
    [ROLE_EXPECTED] = " expected expect expectedvalue old oldvalue compare previous prev ",
    [ROLE_OUTCOME] = " outcome status success succeeded ok state ",
};

/* Names that do not mean a key or a value. */
static const char aside_names[] =
    " node nodeid host hostname server serverid address addr url port ip region zone datacenter dc latency latencyms "
    "duration durationms elapsed rtt comment note notes message msg reason level logger caller stack attempt attempts "
    "retry retries id uuid requestid opid seq sequence sequencenumber leader term epoch thread threadid worker debug "
    "final run seed test line timezone late invokeorder returnorder ";

/* Those of them that may mean the key, if no other column does. */
static const char locating_names[] = " id uuid address addr url ";

/* The name in lower case without punctuation, between two spaces; empty if it is too long. */
static void name_plain(struct bytes name, char plain[LETTERS_MAX + 3]) {
    size_t size = 1;
    plain[0] = ' ';
    for (uint32_t i = 0; i < name.size; i++) {
        char c = text_lower((char)name.data[i]);
        if (c == ' ' || c == '_' || c == '-' || c == '.' || c == '?' || c == '"' || c == ':') continue;
        if (size > LETTERS_MAX || !c) {
            size = 0;
            break;
        }
        plain[size++] = c;
    }
    if (size > 1) plain[size++] = ' ';
    plain[size] = 0;
    if (size < 3) plain[0] = 0;
}

/* Words for the two moments of an operation, with or without what says that they are times: start, invoke_ts,
 * returnTimeNs. */
static const char begin_names[] = " start started begin began invoke invoked invocation call called tstart ",
                  end_names[] = " end ended return finish finished complete completed stop stopped tend ",
                  begin_stems[] = " request requested sent send submit submitted ",
                  end_stems[] = " returned response responded received reply replied completion done ack acked ";

static enum role moment_role(char *plain) {
    static const char *const units[] = {"timestamp", "time", "ts", "ns", "us", "ms", "at"};
    size_t size = strlen(plain);
    bool told = false;
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        size_t length = strlen(units[i]);
        if (size < length + 3 || memcmp(plain + size - 1 - length, units[i], length) != 0) continue;
        size -= length;
        memcpy(plain + size - 1, " ", 2);
        told = true;
        i = SIZE_MAX; /* another unit may precede it */
    }
    if (strstr(begin_names, plain) || (told && strstr(begin_stems, plain))) return ROLE_START;
    return strstr(end_names, plain) || (told && strstr(end_stems, plain)) ? ROLE_END : ROLE_NONE;
}

struct column_name column_find(struct bytes name) {
    struct column_name found = {name, ROLE_NONE, 0};
    char plain[LETTERS_MAX + 3];
    name_plain(name, plain);
    for (int i = 0; *plain && i < ROLES; i++) {
        const char *at = role_names[i] ? strstr(role_names[i], plain) : NULL;
        if (!at) continue;
        found.role = (enum role)i;
        found.rank = (uint16_t)(at - role_names[i]);
        return found;
    }
    if (*plain) found.role = moment_role(plain);
    uint32_t stem;
    if (found.role == ROLE_NONE && csv_unit(name, &stem)) {
        name_plain(bytes_of(name.data, stem), plain);
        if (*plain) found.role = moment_role(plain);
        const char *at = *plain ? strstr(role_names[ROLE_TIME], plain) : NULL;
        if (at)
            found = (struct column_name){name, ROLE_TIME, (uint16_t)(RANK_WITH_UNIT + (at - role_names[ROLE_TIME]))};
    }
    return found;
}

/* ---- Unknown columns ---- */

void column_cell_set(struct column_cells *cells, size_t operation, uint32_t value) {
    array_reach(cells, operation + 1);
    cells->at[operation] = value;
}

/* NULL: there are too many. */
static struct unread_column *column_at(struct columns *c, struct history *h, struct bytes name) {
    for (size_t i = 0; i < c->count; i++)
        if (bytes_equal(c->at[i].name, name)) return &c->at[i];
    if (c->count == COLUMNS_MAX) return NULL;
    char plain[LETTERS_MAX + 3];
    name_plain(name, plain);
    array_reserve(c, c->count + 1);
    c->at[c->count] =
        (struct unread_column){.name = history_copy(h, name), .aside = *plain && strstr(aside_names, plain)};
    c->at[c->count].locates = *plain && strstr(locating_names, plain);
    return &c->at[c->count++];
}

static int leading_digits(struct bytes text) {
    uint32_t count = 0;
    while (count < text.size && text_is_digit((char)text.data[count])) count++;
    return (int)count;
}

/* Numbers, dates and times of day all sort by the length of their first number, and then as text. */
static void clock_note(struct unread_column *column, struct bytes value, uint32_t process, bool begins) {
    struct bytes last = column->clock.last;
    if (value.size > 1 && value.data[0] == '"') value = bytes_of(value.data + 1, value.size - 2);
    column->clock.refuted |= !leading_digits(value);
    if (last.size) {
        int order = leading_digits(value) - leading_digits(last);
        if (!order) order = memcmp(value.data, last.data, value.size < last.size ? value.size : last.size);
        bool same = process == column->clock.process;
        column->clock.runs |= same && order > 0 && !begins;
        column->clock.falls |= !same && order < 0;
        column->clock.refuted |= same && order < 0;
    }
    column->clock.last = value;
    column->clock.process = process;
}

bool columns_note(struct columns *c, struct history *h, struct bytes name, struct bytes value, size_t operation,
                  uint32_t process, uint32_t line, bool begins) {
    struct unread_column *column = column_at(c, h, name);
    if (!column) return true;
    if (!column->line) column->line = line;
    uint64_t hash = hash_bytes(value.data, value.size, 0);
    column_cell_set(&column->cells, operation, (uint32_t)hash | 1);
    column->asked |= begins;
    if (column_cell(&c->assumed, operation) &&
        event_word(&(struct edn_form){value.data[0] == '"' ? EDN_STRING : EDN_ATOM, value}))
        column->outcomes = true;
    if (!column->aside) clock_note(column, value, process, begins);
    if ((column->aside && !column->locates) || !begins || column->operations == NOTED_MAX) return !column->aside;
    column->operations++;
    catalog_add(&column->values, &hash, sizeof hash);
    catalog_add(&column->clients, &process, sizeof process);
    catalog_pair(&column->pairs, hash, process);
    return !column->aside;
}

const struct unread_column *columns_suspect(const struct columns *c) {
    for (size_t i = 0; i < c->count; i++) {
        const struct unread_column *one = &c->at[i];
        if (one->aside && !c->keyless) continue;
        bool differ =
            c->keyless && c->unnamed ? one->values.ends.count > 1 : one->pairs.ends.count > one->clients.ends.count;
        if (differ && one->values.ends.count < one->operations) return one;
    }
    return NULL;
}

const struct unread_column *columns_clock(const struct columns *c) {
    for (size_t i = 0; i < c->count; i++) {
        const struct unread_column *one = &c->at[i];
        if (one->operations && one->clock.runs && one->clock.falls && !one->clock.refuted) return one;
    }
    return NULL;
}

void columns_print(const struct columns *c, bool aside, struct buffer *out) {
    const char *comma = "";
    for (size_t i = 0; i < c->count; i++) {
        if (c->at[i].aside && !aside) continue;
        buffer_printf(out, "%s", comma);
        unicode_show(out, c->at[i].name, LETTERS_MAX, 0);
        comma = ", ";
    }
}

void columns_free(struct columns *c) {
    for (size_t i = 0; i < c->count; i++) {
        catalog_free(&c->at[i].values);
        catalog_free(&c->at[i].clients);
        catalog_free(&c->at[i].pairs);
        array_free(&c->at[i].cells);
    }
    array_free(&c->assumed);
    array_free(c);
    *c = (struct columns){0};
}
