/* The option table: one list gives C parsing and validation, Python keywords, Lua keys and the help text.
 * A module declares a table of struct option_spec over its own options struct; values are set by name from text
 * ("150ms", "0.15", "true", "majority"), and everything that is wrong with one is said in one sentence. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/memory.h"
#include "base/status.h"

#define DURATION_UNITS "ns, us, ms, s, min, h, d or y" /* a year has 365 days */

enum option_type {
    OPTION_BOOL = 1,     /* bool; text true/false/1/0/yes/no/on/off */
    OPTION_INTEGER = 2,  /* int64_t */
    OPTION_REAL = 3,     /* double */
    OPTION_DURATION = 4, /* int64_t nanoseconds; text in seconds, or with one of DURATION_UNITS */
    OPTION_SIZE = 5,     /* int64_t bytes; text in bytes, or with a unit B, KiB, MiB, GiB */
    OPTION_CHOICE = 6,   /* int32_t, the index into choices ("a|b|c") */
    OPTION_TEXT =
        7, /* char[OPTION_TEXT_MAX], or as many as `high` says; with choices: one of them, JSON, or name(...) */
    OPTION_DOCUMENT = 8, /* const char *: text of any length, borrowed from the caller; NULL: empty */
    /* Only in tables of JSON arguments (option_json.h): */
    OPTION_LIST = 9,    /* json_t *, borrowed */
    OPTION_OBJECT = 10, /* json_t *, borrowed; without its nulls */
    OPTION_ANY = 11,    /* json_t *, borrowed; a value that has several forms */
};

#define OPTION_TEXT_MAX 256
#define OPTION_UNSET (-1) /* the value of a duration that has its default, if that is a word such as "profile" */

/* Whether an option of a cluster or a protocol may change once the nodes have data (runtime/fixed_options.h). */
enum option_change {
    OPTION_UNSAID = 0,     /* only for tables that no node runs with */
    OPTION_MAY_CHANGE = 1, /* even node by node */
    OPTION_TOGETHER = 2,   /* only if all nodes stop first: their values must agree, but no data depends on them */
    OPTION_FIXED = 3,
};

struct json_t;
struct reading;

struct option_spec {
    const char *name;
    enum option_type type;
    size_t offset;        /* into the module's options struct */
    double low, high;     /* inclusive range, in the unit of the text (seconds, bytes, numbers) */
    const char *standard; /* the default, as text */
    const char *choices;  /* OPTION_CHOICE: "a|b|c" */
    const char *help;     /* one line */
    /* Other options without which it has no effect: "record=last", "detector=phi|mixture", "capture" (at any value but
     * its default); several are separated by spaces. NULL: it has one by itself. */
    const char *needs;
    /* For a duration that may be given as a range, "150ms..155ms": the option of the same table that receives the
     * range's width. */
    const char *spread;
    enum option_change change;
    bool may_weaken; /* of a fixed option: a live cluster's folder may go from its first choice to the second */
    /* Of a fixed choice whose default has changed: the value of data and run files that do not name one. Unless the user
     * sets such an option, a node takes it from its data, or else from its peers. */
    const char *former;
    bool is_path; /* of OPTION_TEXT: it names a directory, so a truth value is refused */

    /* Only in tables of JSON arguments (option_json.h): */
    size_t size; /* of the member at `offset` */
    /* Reads the value in place of its type. place: the member, or the whole struct if the row has no member. */
    qrt_status (*read)(const struct reading *r, const char *name, struct json_t *value, void *place);
    const char *flag; /* the command line has a flag for it, whose value has this name; "": a switch */
    bool required;
    bool internal; /* the front ends set it, so no hint names it */
};

/* A section is one module's table: "cluster", "network", a protocol's. Tables end with a NULL name. */
struct option_table {
    const char *section;
    const struct option_spec *specs;
};

/* Fills the struct with every default. */
void option_defaults(const struct option_table *table, void *options);
/* Sets one option in one of `count` tables (options[i] is the struct of tables[i]). QRT_EOPTION names the
 * nearest known option; QRT_ETYPE and QRT_ERANGE say what was expected. */
qrt_status option_set(const struct option_table *tables, void *const *options, size_t count, const char *name,
                      const char *text, struct error *e);
/* Sets one table's defaults, and then the given options in order. Stops at the first error. */
qrt_status option_read(const struct option_table *table, void *options, const qrt_option *given, size_t count,
                       struct error *e);
bool option_may_be_unset(const struct option_spec *spec); /* see OPTION_UNSET */
bool option_at_default(const struct option_spec *spec, const void *options);
enum option_use {
    OPTION_USUAL = 0,
    OPTION_USED = 1,
    OPTION_IDLE = 2
}; /* at its default; changed and effective; changed without effect */
/* Whether the named option was changed, and whether it has an effect given the other options. If it has no effect,
 * `why` says what it needs. */
enum option_use option_used(const struct option_table *tables, void *const *options, size_t count, const char *name,
                            struct error *why);
/* Whether the other options have the values that this one needs. */
bool option_applies(const struct option_table *tables, void *const *options, size_t count,
                    const struct option_spec *spec);
/* Sets a warning (base/status.h) if a changed option has no effect given the other options. */
void option_warning(const struct option_table *tables, void *const *options, size_t count);
/* The value of one option as text, in the form that option_set reads back to the same value. */
void option_print(const struct option_spec *spec, const void *options, struct buffer *out);
/* Times in a unit of OPTION_DURATION as nanoseconds, whole ones exactly; QRT_EINVAL names the first that is no finite
 * number. */
qrt_status option_times(const double *times, size_t count, const char *unit, int64_t *ns, struct error *e);
/* Parses one value of a type; for plan fields and the like. */
qrt_status option_parse_duration(const char *text, int64_t *ns, struct error *e);
qrt_status option_parse_duration_range(const char *text, int64_t *shortest, int64_t *longest, struct error *e);
/* The same for a duration or a range of durations. Gives the lower end of a range. */
qrt_status option_parse_least(const char *text, int64_t *ns, struct error *e);
/* A number, a time in seconds, or a size in bytes. If the text has a unit, *unit becomes "s" or "B". */
bool option_parse_quantity(const char *text, double *number, const char **unit);
/* Sets a warning if a number without a unit, given for a time that is usually short, probably means milliseconds. */
void option_warn_of_seconds(const char *name, double seconds);
/* The known name that `name` is a synonym of (option/synonyms.h), a typo of, or the beginning of; or NULL. Spelling alone
 * never leads to a name whose effect cannot be undone. */
const char *option_nearest(const char *name, const char *const *known, size_t count);
size_t option_edits(const char *a, const char *b); /* how many typos lie between two words */
/* For the end of a sentence: "; did you mean 'delay'?", or `otherwise` when nothing is near. Valid until this thread's
 * next call. */
const char *option_hint(const char *name, const char *const *known, size_t count, const char *otherwise);
/* The tables as JSON: [{"section","name","type","unit","low","high","default","choices","needs","help"}, ...].
 * An option of a cluster or a protocol also has "change": "yes", "together" or "no". A row of JSON arguments may
 * also have "flag", "required" and "internal". */
void option_json(const struct option_table *tables, size_t count, struct buffer *out);
