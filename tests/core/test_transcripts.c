/* Transcripts: protocols told as stories. A file of tests/transcripts has steps, and below each step the events that it
 * causes:
 *
 *     # n1 hears no leader, and asks for votes.
 *     > timeout 1 election
 *       n1   timer      election timeout check
 *       n1   role       candidate t1
 *     > deliver 1 2
 *       n2   receive    vote_request peer n1 (n2: has voted for another node)
 *       n1   receive    vote_reply peer n2: vote refused (n2: has voted for another node)
 *
 * A timer's name and a message's caption come from the protocol's face (protocol/face.h), and a reason from outbox_why.
 * The simulator runs as always, and checks the protocol's invariants, but the steps decide which message or timer comes
 * next. Only the disk needs no step: what a node writes is durable at once, unless its disk stalls.
 *
 *     > raft nodes=3 ...        the first step: a cluster and its options
 *     > hide apply ...          from here on, leave out events of these kinds (send, persist, stored, fault, invoke
 *                               and return are left out anyway)
 *     > show persist ...        show them; `show fields` adds each message's numbers, unless they are 0
 *
 *     > timeout 1               the next timer of n1 rings, and the clock moves to its time; `timeout c1`: of a client
 *     > timeout 1 election      the same for its next timer that has this text in its name, or this number
 *     > run 100ms               everything happens by itself for 100 ms; what is kept or stalled still waits
 *
 *     > deliver                 all messages arrive, and those that they cause, until no message is in flight
 *     > deliver 1 2 c1          the same between these nodes and clients alone
 *     > deliver 1->2 3->c1      what n1 has sent to n2 and n3 to c1 arrives, and no other message
 *     > deliver 1->2 vote_reply only messages of this kind; with the word `once`, only the first message
 *     > lose 1->2               the same messages are lost
 *     > keep 1->2               they stay in flight, and later messages overtake them
 *     > release 1->2            the kept messages arrive
 *
 *     > stall 2                 the disk of n2 completes no write and no checkpoint
 *     > sync 2 once             it completes the one that it has begun
 *     > sync 2                  it completes all, and stalls no more
 *
 *     > propose 1 x = 1         "x = 1" is proposed at n1: an entry, a value, or (with any text) an election
 *     > transact 1 2=yes 3=no   a client begins a transaction at n1; n2 and n3 will vote so
 *     > ask c1->2 put x 1       the client c1 sends n2 a get, put, delete or append; `ask c1` leaves the node to it. Its
 *                               first write opens a session. In a versioned store, a write has the context of the
 *                               client's last answer
 *     > ask c1 get x stale      a read of that kind, as in a client's `read=`
 *
 *     > logs                    the terms of the entries in each node's log; those in brackets are committed
 *     > state 1 2               one line for each of these nodes, or for all nodes
 *     > state 1 term vote       these fields of inspect(), or `all`
 *     > check                   the verdict of all checkers
 *
 *     > crash node=1 disk=wiped and every other verb of a plan with its fields, such as restart, checkpoint, add, promote,
 *                               remove and transfer
 *
 * After an intended change of behaviour, update the files (here: those whose names begin with "raft"), and read the diff:
 *
 *     build/dev/tests/test_transcripts --write raft */
#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "support/transcript.h"

#define FOLDER QUORATE_SOURCE_DIR "/tests/transcripts"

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
        if (!strncmp(line, "> ", 2)) transcript_step(&t, line + 2);
        free(line);
    }
    transcript_end(&t);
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
static int found;   /* transcripts */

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

static bool is_about(const char *file, const char *protocol) {
    char path[512], step[64];
    struct buffer text = {0};
    struct error e = {0};
    snprintf(path, sizeof path, FOLDER "/%s", file);
    snprintf(step, sizeof step, "\n> %s ", protocol);
    if (file_read(path, FILE_SIZE_MAX, &text, &e)) fail_msg("%s", e.text);
    const char *first = strstr(buffer_text(&text), "\n> ");
    bool about = first && !strncmp(first, step, strlen(step));
    buffer_free(&text);
    return about;
}

/* Each protocol that users can list is the subject of a transcript. */
static void test_every_protocol_has_a_transcript(void **state) {
    struct dirent **files = *state;
    for (size_t i = 0; protocol_at(i); i++) {
        int file = 0;
        while (file < found && !is_about(files[file]->d_name, protocol_at(i)->name)) file++;
        if (file == found) fail_msg("%s has no transcript in " FOLDER, protocol_at(i)->name);
    }
}

/* One test per file, named after it. */
int main(int count, char **arguments) {
    struct dirent **files;
    found = scandir(FOLDER, &files, is_transcript, alphasort);
    writes = count > 1 && !strcmp(arguments[1], "--write");
    const char *prefix = count > 1 + writes ? arguments[1 + writes] : "";
    struct CMUnitTest *tests = mem_zero(found > 0 ? (size_t)found + 1 : 1, sizeof *tests);
    size_t chosen = 0;
    for (int i = 0; i < found; i++)
        if (!strncmp(files[i]->d_name, prefix, strlen(prefix)))
            tests[chosen++] = (struct CMUnitTest){files[i]->d_name, tell, NULL, NULL, files[i]->d_name};
    if (!*prefix)
        tests[chosen++] =
            (struct CMUnitTest){"every protocol", test_every_protocol_has_a_transcript, NULL, NULL, files};
    if (!chosen) fprintf(stderr, "there are no such transcripts in " FOLDER "\n");
    int failed = chosen ? _cmocka_run_group_tests("transcripts", tests, chosen, NULL, NULL) : 1;
    for (int i = 0; i < found; i++) free(files[i]);
    if (found >= 0) free((void *)files);
    free(tests);
    return failed;
}
