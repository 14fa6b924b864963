/* Transcripts: protocols told as stories. A file of tests/transcripts has steps, and below each step the events that it
 * causes:
 *
 *     # n1 hears no leader, and asks for votes.
 *     > timeout 1
 *       n1   timer      i1
 *       n1   role       candidate t1
 *
 * The simulator runs as always, but the steps decide which message or timer comes next. Only the disk needs no step:
 * what a node writes is durable at once.
 *
 *     > raft nodes=3 ...        the first step: a cluster and its options
 *     > hide apply ...          from here on, leave out events of these kinds (send, persist, stored and fault are
 *                               left out anyway)
 *     > show persist ...        show them
 *     > timeout 1               the next timer of n1 rings, and the clock moves to its time
 *     > timeout 1 2             the same for its timer 2, as the protocol numbers them
 *     > deliver                 all messages arrive, and those that they cause, until no message is in flight
 *     > deliver 1 2             the same between these nodes alone
 *     > deliver 1->2 3->1       what n1 has sent to n2 and n3 to n1 arrives, and no other message
 *     > lose 1->2               the same messages are lost
 *     > propose 1 x = 1         a client proposes "x = 1" at n1
 *     > transact 1 2=yes 3=no   a client begins a transaction at n1; n2 and n3 will vote so
 *     > run 100ms               everything happens by itself for 100 ms
 *     > logs                    the terms of the entries in each node's log; those in brackets are committed
 *     > check                   the verdict of all checkers
 *     > crash node=1 effect=2   and every other verb of a plan, with its fields
 *
 * After an intended change of behaviour, update the files and read the diff:
 *
 *     build/dev/tests/test_transcripts --write */
#include <dirent.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "protocol/shared/transaction.h"
#include "runtime/sim/sim.h"
#include "support/scenario.h"

#define FOLDER QUORATE_SOURCE_DIR "/tests/transcripts"
#define FILES_MAX 64
#define TICKETS_MAX 64

struct transcript {
    const char *file;
    int line;
    struct cluster *c;
    struct sim *sim;
    uint64_t shown;                /* events of the trace */
    uint64_t hidden;               /* bit k: of kind k */
    uint64_t tickets[TICKETS_MAX]; /* of proposals that have not ended */
    size_t ticket_count;
    struct buffer out;
};

static void __attribute__((format(printf, 2, 3), noreturn))
refuse(const struct transcript *t, const char *format, ...) {
    char why[512];
    va_list args;
    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    const char *told = buffer_text((struct buffer *)&t->out), *from = told + t->out.size;
    for (int lines = 0; from > told && lines < 20; lines += *--from == '\n') continue;
    fail_msg("%s:%d: %s\nBefore that:%s", t->file, t->line, why, from);
    abort();
}

/* ---- what comes next ---- */

static int by_time(const void *a, const void *b) {
    const struct heap_key *x = a, *y = b;
    return heap_before(*x, *y) ? -1 : heap_before(*y, *x);
}

/* Runs that entry of the queue now, or at its time if that is later. The other entries wait, however late they get. */
static void happen(struct transcript *t, size_t i, int64_t time) {
    struct heap *h = &t->sim->heap;
    struct heap_key next = h->keys[i];
    h->keys[i] = h->keys[0];
    next.time = time > t->sim->now ? time : t->sim->now;
    qsort(h->keys + 1, h->count - 1, sizeof *h->keys, by_time); /* a sorted array is a heap */
    h->keys[0] = next;
    sim_step(t->sim);
}

/* The first entry for which `wanted` holds; SIZE_MAX: none. */
typedef bool wanted_fn(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                       const void *what);
static size_t find(const struct transcript *t, wanted_fn *wanted, const void *what) {
    const struct heap *h = &t->sim->heap;
    size_t found = SIZE_MAX;
    for (size_t i = 0; i < h->count; i++)
        if (wanted(t, h->keys[i], queued_event_at(t->sim, heap_slot(h->keys[i])), what) &&
            (found == SIZE_MAX || heap_before(h->keys[i], h->keys[found])))
            found = i;
    return found;
}

/* The disk, and timers that were set during this step to ring at once. */
static bool is_at_once(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                       const void *since) {
    bool recent = key.order >> HEAP_SLOT_BITS >= *(const uint64_t *)since;
    return at->type == QUEUED_FLUSH || (at->type == QUEUED_TIMER && recent && key.time <= t->sim->now);
}

static void settle(struct transcript *t, uint64_t since) {
    for (size_t i; (i = find(t, is_at_once, &since)) != SIZE_MAX;) happen(t, i, 0);
}

/* ---- messages ---- */

struct route {                          /* some of the links */
    uint64_t among;                     /* bit i: between node i and the others of these */
    uint64_t from[FAULT_NODES_MAX + 1]; /* bit i: to node i */
    uint64_t before;                    /* only what was sent before that; UINT64_MAX: all */
};

static bool is_routed(const struct transcript *t, struct heap_key key, const struct queued_event *at,
                      const void *what) {
    const struct route *r = what;
    (void)t;
    if (at->type != QUEUED_FRAME || key.order >> HEAP_SLOT_BITS >= r->before) return false;
    bool among = r->among >> at->from & r->among >> at->to & 1;
    return among || r->from[at->from] >> at->to & 1;
}

static void forget(struct transcript *t, size_t i) {
    struct heap *h = &t->sim->heap;
    uint32_t event_id = heap_slot(h->keys[i]);
    h->keys[i] = h->keys[--h->count];
    qsort(h->keys, h->count, sizeof *h->keys, by_time);
    queued_event_release(t->sim, queued_event_at(t->sim, event_id), event_id);
}

static struct route route_read(const struct transcript *t, const char *text) {
    struct route r = {.before = UINT64_MAX};
    int nodes = (int)t->c->config.options.nodes, used;
    for (unsigned from, to; *text; text += used) {
        if (sscanf(text, "%u->%u %n", &from, &to, &used) == 2) {
            r.before = t->sim->heap.sequence;
        } else if (sscanf(text, "%u %n", &from, &used) == 1) {
            to = 0;
            r.among |= UINT64_C(1) << (from & 63);
        } else {
            refuse(t, "'%s' is neither a node nor a link like 1->2", text);
        }
        if (from < 1 || from > (unsigned)nodes || to > (unsigned)nodes) refuse(t, "there are %d nodes", nodes);
        if (to) r.from[from] |= UINT64_C(1) << to;
    }
    if (!r.among && r.before == UINT64_MAX) r.among = UINT64_MAX;
    return r;
}

static void deliver(struct transcript *t, const char *text, bool lost) {
    struct route r = route_read(t, text);
    size_t count = 0;
    for (size_t i; (i = find(t, is_routed, &r)) != SIZE_MAX; count++) {
        uint64_t since = t->sim->heap.sequence;
        if (count == 10000) refuse(t, "after 10000 messages there are still some under way");
        if (lost)
            forget(t, i);
        else
            happen(t, i, 0);
        settle(t, since);
    }
    if (!count) refuse(t, "no message is under way there");
}

/* ---- the other steps ---- */

/* Fires the node's earliest timer, or the given one. False: it is not set. */
static bool ring(struct transcript *t, unsigned node, unsigned timer) {
    const struct alarms *alarms = &t->sim->nodes[node].alarms;
    const struct alarm *next = NULL;
    uint64_t since = t->sim->heap.sequence;
    size_t place = 0;
    for (size_t i = 0; i < alarms->count; i++)
        if (alarms->alarms[i].due != ALARM_NEVER && (!timer || alarms->alarms[i].id == timer) &&
            (!next || alarms->alarms[i].due < next->due))
            next = &alarms->alarms[i];
    if (!next) return false;
    while (t->sim->heap.keys[place].order != next->order) place++;
    happen(t, place, next->due);
    settle(t, since);
    return true;
}

/* A node may wake too early, because it only notes when it should wake later. Then nothing happens, and it is woken
 * again. */
static void time_out(struct transcript *t, const char *text) {
    const struct trace *trace = &t->sim->trace;
    unsigned node = 0, timer = 0;
    sscanf(text, "%u %u", &node, &timer);
    if (node < 1 || node > (unsigned)t->c->config.options.nodes) refuse(t, "whose timer?");
    do {
        t->shown = trace->count;
        if (!ring(t, node, timer)) refuse(t, "n%u has not set that timer", node);
    } while (trace->count == t->shown + 1);
}

static void ask(struct transcript *t, unsigned node, struct bytes what) {
    uint64_t since = t->sim->heap.sequence;
    if (node < 1 || node > (unsigned)t->c->config.options.nodes) refuse(t, "at which node?");
    if (t->ticket_count == TICKETS_MAX) refuse(t, "there are too many proposals");
    if (t->c->class->propose(t->sim, (uint16_t)node, what, &t->tickets[t->ticket_count]))
        refuse(t, "n%u is down", node);
    t->ticket_count++;
    settle(t, since);
}

static void propose(struct transcript *t, const char *text) {
    unsigned node = 0;
    int used = 0;
    if (sscanf(text, "%u %n", &node, &used) != 1 || !text[used]) refuse(t, "propose what, and at which node?");
    ask(t, node, bytes_text(text + used));
}

static void transact(struct transcript *t, const char *text) {
    struct transaction_part parts[FAULT_NODES_MAX];
    struct buffer list = {0};
    unsigned coordinator = 0, node;
    size_t count = 0;
    char vote[16];
    int used = 0;
    sscanf(text, "%u %n", &coordinator, &used);
    for (text += used; sscanf(text, "%u=%15s %n", &node, vote, &used) == 2 && count < FAULT_NODES_MAX; text += used)
        parts[count++] =
            (struct transaction_part){(uint16_t)node, strcmp(vote, "no") ? QRT_VOTE_YES : QRT_VOTE_NO, {NULL, 0}};
    if (*text || !transaction_encode(parts, count, &list)) refuse(t, "nodes in order, with their votes: 2=yes 3=no");
    ask(t, coordinator, bytes_of(list.data, list.size));
    buffer_free(&list);
}

/* Whether JSON has it without quotation marks. */
static bool is_plain(const char *value) {
    char *end;
    strtod(value, &end);
    return (*value && !*end) || *value == '[' || *value == '{' || !strcmp(value, "true") || !strcmp(value, "false");
}

/* "node=1 effect=2" as the directive {"do": "crash", "node": 1, "effect": 2}. */
static void fault(struct transcript *t, const char *verb, char *fields) {
    struct buffer json = {0};
    struct error e = {0};
    struct directive d;
    struct plan plan = {0};
    uint64_t since = t->sim->heap.sequence;
    buffer_printf(&json, "{\"do\": \"%s\"", verb);
    for (char *rest = fields, *word; (word = strtok_r(rest, " ", &rest)) != NULL;) {
        char *value = strchr(word, '=');
        if (!value) refuse(t, "'%s' is no step, and no verb of a plan with fields like node=1", verb);
        *value++ = 0;
        const char *quote = is_plain(value) ? "" : "\"";
        buffer_printf(&json, ", \"%s\": %s%s%s", word, quote, value, quote);
    }
    buffer_printf(&json, "}");
    if (directive_parse(&d, bytes_text(buffer_text(&json)), (uint16_t)t->c->config.options.nodes, &e))
        refuse(t, "%s", e.text);
    plan_add(&plan, &d);
    if (t->c->class->fault(t->sim, &plan, &e)) refuse(t, "%s", e.text);
    plan_free(&plan);
    buffer_free(&json);
    settle(t, since);
}

/* Late events come first, and time never goes back. */
static void run(struct transcript *t, const char *text) {
    struct heap *h = &t->sim->heap;
    struct error e = {0};
    int64_t ns = (int64_t)(atof(text) * MS);
    for (size_t i = 0; i < h->count; i++)
        if (h->keys[i].time < t->sim->now) h->keys[i].time = t->sim->now;
    qsort(h->keys, h->count, sizeof *h->keys, by_time);
    if (ns <= 0 || !strstr(text, "ms")) refuse(t, "how long? 100ms");
    if (cluster_run(t->c, t->sim->now + ns, NULL, 0, &e)) refuse(t, "%s", e.text);
}

static void tell_logs(struct transcript *t) {
    for (uint16_t node = 1; node <= t->c->config.options.nodes; node++) {
        const struct host *h = &t->sim->nodes[node].host;
        const struct instance *in = &h->instances[0];
        struct protocol_status s;
        struct entry entry;
        buffer_printf(&t->out, "  n%u  ", node);
        if (!h->up) {
            buffer_printf(&t->out, " down\n");
            continue;
        }
        in->protocol->status(in->state, &s);
        for (uint64_t i = s.first; i <= s.last && in->protocol->log->entry(in->state, i, &entry); i++)
            buffer_printf(&t->out, i <= s.commit ? " [%" PRIu64 "]" : " %" PRIu64, entry.term);
        buffer_printf(&t->out, "\n");
    }
}

static void tell_verdict(struct transcript *t) {
    struct error e = {0};
    size_t count;
    if (cluster_check(t->c, 10, (size_t)256 << 20, 0, &e)) refuse(t, "%s", e.text);
    if (cluster_verdict(t->c) == VERDICT_OK) buffer_printf(&t->out, "  every promise is kept\n");
    const struct property *p = checkers_properties(t->c->checkers, &count);
    for (size_t i = 0; i < count; i++)
        if (p[i].verdict != VERDICT_OK) buffer_printf(&t->out, "  %s: %s\n", p[i].name, p[i].text);
}

static void hide(struct transcript *t, char *kinds, bool hidden) {
    for (char *rest = kinds, *word; (word = strtok_r(rest, " ", &rest)) != NULL;) {
        uint8_t kind = 1;
        while (kind < 64 && strcmp(trace_kind_name(kind), word)) kind++;
        if (kind == 64) refuse(t, "there are no events of the kind '%s'", word);
        t->hidden = (t->hidden & ~(UINT64_C(1) << kind)) | (uint64_t)hidden << kind;
    }
}

/* ---- what came of it ---- */

/* Prints events as users see them, but without hashes and without times, which the steps replace. */
static void tell_events(struct transcript *t) {
    const struct trace *trace = &t->sim->trace;
    for (; t->shown < trace->count; t->shown++) {
        const qrt_event *e = trace_at(trace, t->shown);
        char line[256], *text = line;
        if (t->hidden >> e->kind & 1) continue;
        trace_print(e, line, sizeof line);
        text = strstr(line, "  ") + 2;
        text[strcspn(text, "#=")] = 0;
        for (size_t end = strlen(text); end && text[end - 1] == ' ';) text[--end] = 0;
        buffer_printf(&t->out, "  %s\n", text);
    }
}

static void tell_answers(struct transcript *t) {
    for (size_t i = 0; i < t->ticket_count;) {
        const struct ticket *one = tickets_at(&t->sim->tickets, t->tickets[i]);
        if (!one->done) {
            i++;
            continue;
        }
        struct bytes data = blob_bytes(one->data);
        buffer_printf(&t->out, "  n%u answers: %s%s%.*s\n", one->node, qrt_status_name(one->status),
                      data.size ? " " : "", (int)data.size, (const char *)data.data);
        memmove(&t->tickets[i], &t->tickets[i + 1], (--t->ticket_count - i) * sizeof *t->tickets);
    }
}

static void begin(struct transcript *t, const char *protocol, const char *options) {
    t->c = scenario_new_of(protocol, options);
    t->sim = t->c->runtime;
    if (t->c->config.options.nodes >= 64) refuse(t, "a story of that many nodes cannot be read");
    t->hidden = KIND(SEND) | KIND(PERSIST) | KIND(STORED) | KIND(FAULT);
    t->shown = t->sim->trace.count; /* all nodes start alike */
    settle(t, 0);
}

static void take_step(struct transcript *t, const char *step) {
    char *text = mem_string(step), *rest = text;
    const char *verb = strsep(&rest, " ");
    if (!rest) rest = text + strlen(text);
    if (!t->c)
        begin(t, verb, rest);
    else if (!strcmp(verb, "hide"))
        hide(t, rest, true);
    else if (!strcmp(verb, "show"))
        hide(t, rest, false);
    else if (!strcmp(verb, "deliver"))
        deliver(t, rest, false);
    else if (!strcmp(verb, "lose"))
        deliver(t, rest, true);
    else if (!strcmp(verb, "timeout"))
        time_out(t, rest);
    else if (!strcmp(verb, "propose"))
        propose(t, rest);
    else if (!strcmp(verb, "transact"))
        transact(t, rest);
    else if (!strcmp(verb, "run"))
        run(t, rest);
    else if (!strcmp(verb, "logs"))
        tell_logs(t);
    else if (!strcmp(verb, "check"))
        tell_verdict(t);
    else
        fault(t, verb, rest);
    free(text);
    tell_events(t);
    tell_answers(t);
}

/* ---- files ---- */

/* Returns the file with its expected events replaced by the actual ones. */
static struct buffer retell(const char *name, const char *text) {
    struct transcript t = {.file = name};
    while (*text) {
        size_t length = strcspn(text, "\n");
        char *line = mem_alloc(length + 1);
        snprintf(line, length + 1, "%s", text);
        text += length + (text[length] == '\n');
        t.line++;
        if (strncmp(line, "  ", 2)) buffer_printf(&t.out, "%s\n", line);
        if (!strncmp(line, "> ", 2)) take_step(&t, line + 2);
        free(line);
    }
    cluster_free(t.c);
    return t.out;
}

static void write_anew(const char *path, const struct buffer *text) {
    FILE *file = fopen(path, "w");
    if (!file || fwrite(text->data, 1, text->size, file) != text->size || fclose(file))
        fail_msg("%s cannot be written", path);
}

/* Shows the first line that differs, under the step that it belongs to. */
static void compare(const char *path, const char *expected, const char *actual) {
    const char *step = "";
    for (int line = 1; *expected || *actual; line++) {
        size_t one = strcspn(expected, "\n"), other = strcspn(actual, "\n");
        if (one != other || memcmp(expected, actual, one))
            fail_msg("%s:%d: after '%.*s' this was expected:\n%.*s\nand this happened:\n%.*s\n"
                     "If that is meant: build/dev/tests/test_transcripts --write, and read the diff",
                     path, line, (int)strcspn(step, "\n"), step, (int)one, expected, (int)other, actual);
        if (*actual == '>') step = actual;
        expected += one + (expected[one] == '\n');
        actual += other + (actual[other] == '\n');
    }
}

static bool writes; /* instead of comparing */

static void tell(void **name) {
    char path[512];
    snprintf(path, sizeof path, FOLDER "/%s", (const char *)*name);
    struct buffer expected = {0};
    struct error e = {0};
    if (file_read(path, FILE_SIZE_MAX, &expected, &e)) fail_msg("%s", e.text);
    struct buffer actual = retell(path, buffer_text(&expected));
    if (writes)
        write_anew(path, &actual);
    else
        compare(path, buffer_text(&expected), buffer_text(&actual));
    buffer_free(&expected);
    buffer_free(&actual);
}

static int is_transcript(const struct dirent *entry) {
    const char *end = strrchr(entry->d_name, '.');
    return end && !strcmp(end, ".txt");
}

/* One test per file, named after it. */
int main(int count, char **arguments) {
    struct CMUnitTest tests[FILES_MAX];
    struct dirent **files;
    int found = scandir(FOLDER, &files, is_transcript, alphasort);
    writes = count > 1 && !strcmp(arguments[1], "--write");
    if (found < 1 || found > FILES_MAX) {
        fprintf(stderr, "there are no transcripts in " FOLDER ", or too many\n");
        return 1;
    }
    for (int i = 0; i < found; i++)
        tests[i] = (struct CMUnitTest){files[i]->d_name, tell, NULL, NULL, files[i]->d_name};
    int failed = _cmocka_run_group_tests("transcripts", tests, (size_t)found, NULL, NULL);
    for (int i = 0; i < found; i++) free(files[i]);
    free(files);
    return failed;
}
