/* The faults of a history, from the entries of its nemesis. Only the name of an entry's function says what it does:
 *
 *   start-X, X-start, start    begins a fault; stop-X, heal-X, stop and the like end it
 *   kill, pause, partition     begins a fault; a word of the table below ends it. So start ends a kill
 *   check-X                    only observes
 *   any other                  an instant, unless a later entry such as stop-X ends it
 *
 * Jepsen writes each entry twice, when the nemesis begins the action and when it has finished. The first one counts. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "report/plot/plot.h"

#define VALUE_MAX 40 /* bytes; a longer value does not go into a label */

static const char begin_words[] = "start begin inject";
static const char ending_verbs[] = "stop end heal reset resume restart recover revive restore reconnect unpause fix";

/* Faults that last, by a word of their name, and the words that end them without naming them. */
static const struct {
    const char *begins, *ends;
} lasting[] = {
    {"kill crash killer", "start restart recover revive"},
    {"pause suspend", "resume unpause"},
    {"partition partitions isolate split cut", "heal reconnect"},
    {"clock skew", "reset"},
};
enum { KILL = 0, LASTING = sizeof lasting / sizeof *lasting };

struct action {
    char verb[32]; /* a word of begin_words or end_words; "": its name has no such word */
    char kind[32]; /* the other words */
    bool observes;
    size_t row; /* in `lasting`; LASTING: it is not there */
};

static bool is_punctuation(uint8_t c) {
    return !c || strchr(":\"[]{}()#, \t\r\n", c);
}

static struct action action_of(struct bytes function) {
    struct action a = {.row = LASTING};
    char name[32] = "";
    for (uint32_t i = 0, n = 0; i < function.size && n + 1 < sizeof name; i++)
        if (function.data[i] && !strchr(":\"", function.data[i])) name[n++] = text_lower((char)function.data[i]);
    for (char *rest, *word = strtok_r(name, "-_ ", &rest); word; word = strtok_r(NULL, "-_ ", &rest)) {
        a.observes |= !strcmp(word, "check");
        for (size_t i = 0; i < LASTING; i++)
            if (text_lists(lasting[i].begins, word)) a.row = i;
        size_t used = strlen(a.kind);
        if (!*a.verb && (text_lists(begin_words, word) || text_lists(ending_verbs, word)))
            text_format(a.verb, sizeof a.verb, "%s", word);
        else
            text_format(a.kind + used, sizeof a.kind - used, "%s%s", used ? "-" : "", word);
    }
    return a;
}

/* Appends a short value without its punctuation: ["n1" "n2"] becomes n1 n2. */
static void say_value(struct interval *v, struct bytes value) {
    size_t used = strlen(v->says);
    if (value.size > VALUE_MAX || strcmp(v->says, v->kind)) return;
    for (uint32_t i = 0; i < value.size && used + 2 < sizeof v->says; i++) {
        if (is_punctuation(value.data[i])) continue;
        if (!i || is_punctuation(value.data[i - 1])) v->says[used++] = ' ';
        v->says[used++] = (char)value.data[i];
    }
    v->says[used] = 0;
}

static bool is_plain(struct bytes value) {
    return value.size && !strchr("[{(#", value.data[0]);
}

/* Two plain values that differ are two actions: kill "n1", kill "n2". */
static bool completes(const struct nemesis_entry *entry, const struct nemesis_entry *before) {
    if (entry->end_ns != INT64_MAX || !bytes_equal(entry->function, before->function)) return false;
    return !is_plain(entry->value) || !is_plain(before->value) || bytes_equal(entry->value, before->value);
}

struct begun { /* a fault that no entry has ended yet */
    size_t interval, row;
    bool lasts; /* false: it is an instant, unless an entry names it to end it */
};

struct reading {
    struct intervals *out;
    ARRAY(struct begun) begun;
};

static bool action_ends(const struct action *a, const struct begun *b, const char *kind) {
    bool own_word = b->row < LASTING && text_lists(lasting[b->row].ends, a->verb);
    if (text_lists(begin_words, a->verb)) return own_word && (!*a->kind || text_lists("node nodes db all", a->kind));
    if (!strcmp(a->kind, kind) || (a->row < LASTING && a->row == b->row)) return true;
    if (a->row < LASTING) return false;
    return own_word || (!*a->kind && b->lasts && (b->row == LASTING || text_lists("stop end recover", a->verb)));
}

/* Returns whether the action has ended a fault. */
static bool end_faults(struct reading *r, const struct action *a, int64_t time) {
    size_t kept = 0, before = r->begun.count;
    for (size_t i = 0; i < r->begun.count; i++) {
        struct interval *v = &r->out->at[r->begun.at[i].interval];
        if (action_ends(a, &r->begun.at[i], v->kind))
            v->end = time;
        else
            r->begun.at[kept++] = r->begun.at[i];
    }
    r->begun.count = kept;
    return kept < before;
}

static struct interval *begin_fault(struct reading *r, const struct action *a, const struct nemesis_entry *entry) {
    enum { BEGUN_MAX = 1024 }; /* bounds the work for each entry */
    struct interval *v = intervals_add(r->out, entry->time_ns, *a->kind ? a->kind : "nemesis", 0);
    bool lasts = *a->verb || a->row < LASTING;
    say_value(v, entry->value);
    v->end = lasts || entry->end_ns != INT64_MAX ? entry->end_ns : v->start;
    if (entry->end_ns != INT64_MAX) return v;
    if (r->begun.count == BEGUN_MAX) memmove(r->begun.at, r->begun.at + 1, --r->begun.count * sizeof *r->begun.at);
    array_push(&r->begun, (struct begun){r->out->count - 1, a->row, lasts});
    return v;
}

/* Whether the history has kill and start, and not start and stop: there, start never begins a fault. */
static bool start_restarts(const struct history *h) {
    bool kills = false;
    for (size_t i = 0; i < h->nemesis.count; i++) {
        struct action a = action_of(h->nemesis.at[i].function);
        if (!*a.kind && !strcmp(a.verb, "stop")) return false;
        kills |= a.row == KILL && !*a.verb;
    }
    return kills;
}

void faults_of_nemesis(const struct history *h, struct intervals *out) {
    struct reading r = {.out = out};
    const struct nemesis_entry *before = NULL; /* the entry whose completion may come next */
    struct interval *latest = NULL;            /* the fault that it began */
    bool restarts = start_restarts(h);
    for (size_t i = 0; i < h->nemesis.count; i++) {
        const struct nemesis_entry *entry = &h->nemesis.at[i];
        if (before && completes(entry, before)) {
            if (latest) say_value(latest, entry->value);
            before = NULL;
            continue;
        }
        struct action a = action_of(entry->function);
        before = entry;
        latest = NULL;
        if (a.observes || (*a.verb && end_faults(&r, &a, entry->time_ns))) continue;
        if (text_lists(ending_verbs, a.verb) || (restarts && *a.verb && !*a.kind)) continue;
        latest = begin_fault(&r, &a, entry);
    }
    array_free(&r.begun);
}
