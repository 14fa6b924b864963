/* The words for each kind of event, and how their placeholders are filled. See words.h. */
#include "record/trace/words.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "base/unicode.h"
#include "base/version_events.h"
#include "base/wait_notes.h"
#include "protocol/message.h"
#include "record/trace/named.h"
#include "record/trace/trace.h"
#include "user/rules.h"

enum { ANY_DETAIL = -1, TO_ITSELF = -2, SAID_MAX = 512 };

/* The first row wins that fits the event and has the form. append_placeholder knows the words in braces. A part in
 * brackets is left out if its last placeholder is empty or 0. */
#define OF(kind, detail) QRT_KIND_##kind, detail
#define ANY(kind) QRT_KIND_##kind, ANY_DETAIL
#define AT_INDEX " index {index}[ in {TERM} {term}]"
#define OF_BALLOT " ballot {term} in instance {index}"
/* clang-format off */
static const struct event_row {
    uint8_t kind;
    int8_t detail;
    const char *forms[EVENT_FORMS]; /* the sentence, the label and the log's line */
    enum event_tone tone;           /* 0: plain */
} event_rows[] = {
    {ANY(SEND), {"sends {message} to {peer}"}},
    {ANY(RECEIVE), {"receives {message} from {peer}"}},
    {OF(DROP, QRT_DROP_PARTITION), {NULL, "cut off"}, EVENT_BAD},
    {OF(DROP, QRT_DROP_DOWN), {NULL, "it is down"}, EVENT_BAD},
    {OF(DROP, QRT_DROP_CORRUPT), {NULL, "corrupt"}, EVENT_BAD},
    {OF(DROP, QRT_DROP_FOREIGN), {NULL, "foreign"}, EVENT_BAD},
    {OF(DROP, QRT_DROP_FULL), {NULL, "queue full"}, EVENT_BAD},
    {OF(DROP, QRT_DROP_DISK), {NULL, "disk full"}, EVENT_BAD},
    {OF(DROP, QRT_DROP_DIED), {NULL, "sender died"}, EVENT_BAD},
    {ANY(DROP), {NULL, "lost", "lost a message of {peer} ({detail})"}, EVENT_BAD},
    {ANY(REJECT), {"rejects bytes of {peer}", "rejects bytes of[ {peer}]", "rejected bytes from {peer} ({detail})"}, EVENT_BAD},
    {ANY(LIE), {"sends false data to {peer}", "sends false data to[ {peer}]"}, EVENT_BAD},

    {OF(START, QRT_START_FORMAT), {"starts for the first time", NULL, "started for the first time"}},
    {OF(START, QRT_START_RECOVERED), {"starts with what was durable"}},
    {OF(START, QRT_START_WIPED), {"starts with an empty disk", "starts, its disk empty",
                                  "started, but its disk is empty: it catches up before it votes"}},
    {OF(START, QRT_START_DAMAGED), {"starts with a part of its data", "starts, its disk damaged",
                                    "started with term {term} and its log to index {index}: it catches up before it votes"}},
    {ANY(START), {"starts", "starts", "started, and recovered term {term} and its log to index {index}"}},
    {OF(CRASH, QRT_DISK_UNSYNCED_LOST), {NULL, "crashes, unsynced writes lost", "crashed; what it had not synced is lost"}, EVENT_BAD},
    {OF(CRASH, QRT_DISK_LOST), {NULL, "crashes, all unsynced writes lost", "crashed; what it had not synced is lost"}, EVENT_BAD},
    {OF(CRASH, QRT_DISK_WIPED), {NULL, "crashes, disk wiped", "crashed; its disk is wiped"}, EVENT_BAD},
    {OF(CRASH, QRT_DISK_DAMAGED), {NULL, "crashes, disk damaged", "crashed; its log is damaged"}, EVENT_BAD},
    {OF(CRASH, QRT_DISK_GONE), {NULL, "crashes, host gone", "crashed; its host is lost"}, EVENT_BAD},
    {ANY(CRASH), {"crashes", "crashes", "crashed; its disk is kept"}, EVENT_BAD},
    {ANY(PAUSE), {"is paused", "is paused", "is paused"}, EVENT_BAD},
    {ANY(RESUME), {"resumes", "resumes", "resumes"}},
    {ANY(RAISE), {"raises an error", "raises an error"}, EVENT_BAD},
    {ANY(TIMER), {"is woken by a timer", "timer fires"}},
    {ANY(PERSIST), {"writes", "writes"}},
    {ANY(STORED), {"learns that a write is durable", "written"}},
    {OF(ROOM, 0), {"has room on its disk", "disk has room", "its disk has free space again"}},
    {ANY(ROOM), {"has a full disk", "disk is full",
                 "its disk is full: it refuses proposals, and votes from its log's reserve"}, EVENT_BAD},
    {OF(OPINION, 0), {"trusts {peer}", "trusts[ {peer}]", "trusts {peer} again"}},
    {ANY(OPINION), {"suspects {peer}", "suspects[ {peer}]", "suspects {peer}"}},
    {ANY(REPAIR), {"is repaired ({detail}), as index {index} decided", "repair:[ {detail}]"}, EVENT_GOOD},

    {ANY(TERM), {"enters {TERM} {term}", NULL, "is in term {term}"}},
    {OF(ROLE, QRT_ROLE_NONE), {"has no role in {TERM} {term}"}},
    {OF(ROLE, QRT_ROLE_FOLLOWER), {"follows in {TERM} {term}"}},
    {OF(ROLE, QRT_ROLE_PRE_CANDIDATE), {"asks for pre-votes for {TERM} {term}"}},
    {OF(ROLE, QRT_ROLE_CANDIDATE), {"stands for election in {TERM} {term}"}},
    {OF(ROLE, QRT_ROLE_LEADER), {"becomes the {LEADER} of {TERM} {term}"}},
    {OF(ROLE, QRT_ROLE_RECOVERING), {"recovers what it has lost in {TERM} {term}"}},
    {ANY(ROLE), {"changes its role in {TERM} {term}", NULL, "is {detail} of term {term}"}},
    {OF(VOTE, QRT_VOTE_YES), {"votes yes on transaction {index}"}},
    {OF(VOTE, QRT_VOTE_NO), {"votes no on transaction {index}"}},
    {OF(VOTE, QRT_VOTE_READ_ONLY), {"votes read-only on transaction {index}"}},
    {ANY(VOTE), {"votes for {peer} in {TERM} {term}", "votes for[ {peer}]", "votes for {peer} in term {term}"}},

    {ANY(PROPOSE), {"receives a proposal", "receives a proposal[: {value}]"}},
    {ANY(APPEND), {"appends an entry of {TERM} {term} at index {index}"}},
    {ANY(TRUNCATE), {"cuts its log from" AT_INDEX, "cuts its log from {index}", "removes entries from index {index} on"}, EVENT_BAD},
    {OF(ACK, TO_ITSELF), {"has made its own log durable up to" AT_INDEX}}, /* a leader counts itself */
    {ANY(ACK), {"tells {peer} in {TERM} {term} that it has the log up to index {index}"}},
    {QRT_KIND_COMMIT, COMMIT_ANSWERED, {"tells a client that index {index} is committed"}},
    {OF(COMMIT, 0), {NULL, "commit is {index}"}},
    {ANY(COMMIT), {"commits up to" AT_INDEX, "commits {index}"}, EVENT_GOOD},
    {ANY(APPLY), {"applies index {index}"}},
    {ANY(CHECKPOINT), {"takes a snapshot up to" AT_INDEX, "takes a snapshot up to {index}",
                       "has saved a snapshot up to index {index}"}},
    {ANY(RESTORE), {"restores a snapshot up to" AT_INDEX, "restores a snapshot up to {index}",
                    "took over a peer's snapshot up to index {index}"}},
    {ANY(CAUGHT_UP), {NULL, "has caught up", "has caught up to index {index}, and votes again"}, EVENT_GOOD},
    {ANY(MEMBERS), {"has other voters from" AT_INDEX, "has other voters from {index}"}},

    {OF(BALLOT, QRT_BALLOT_PREPARE), {"prepares" OF_BALLOT}},
    {OF(BALLOT, QRT_BALLOT_PROMISE), {"promises" OF_BALLOT}},
    {OF(BALLOT, QRT_BALLOT_ACCEPT), {"asks to accept" OF_BALLOT}},
    {OF(BALLOT, QRT_BALLOT_ACCEPTED), {"accepts" OF_BALLOT}},
    {OF(BALLOT, QRT_BALLOT_REFUSE), {"refuses" OF_BALLOT}},
    {ANY(BALLOT), {"speaks of" OF_BALLOT}},
    {OF(DECIDE, 0), {"decides instance {index}[ by ballot {term}]: value {value}"}},
    {OF(DECIDE, 1), {"decides to commit transaction {index}"}},
    {ANY(DECIDE), {"decides to abort transaction {index}", "decides {value}", "decides instance {index}"}, EVENT_GOOD},
    {OF(STATE, QRT_TRANSACTION_BEGUN), {"begins transaction {index} with {participants}"}},
    {ANY(STATE), {"changes its state"}},
    {ANY(BROADCAST), {"broadcasts the message {id}", "broadcasts[ {value}]"}},
    {ANY(DELIVER), {"delivers the message {id}", "delivers[ {value}]"}},
    {ANY(REPLICA), {"has the value {id}", "notes its value[ {value}]"}},
    {OF(CRITICAL, QRT_CRITICAL_ENTER), {"enters the critical section", "enters the critical section"}},
    {ANY(CRITICAL), {"leaves the critical section", "leaves the critical section"}},

    {OF(VERSION, VERSION_WRITTEN), {"makes the write {id}, with the number {term}"}},
    {OF(VERSION, VERSION_DELETED), {"deletes the key, with the number {term}"}},
    {OF(VERSION, VERSION_ACKNOWLEDGED), {"acknowledges the write {id}"}},
    {OF(VERSION, VERSION_HELD), {"stores the write {id}"}},
    {OF(VERSION, VERSION_COLLECTED), {"removes the tombstone"}},
    {OF(VERSION, VERSION_RECOVERED), {"has read its disk"}},
    {OF(VERSION, VERSION_CARRIED), {"answers a read whose client has seen the writes up to number {term}"}},
    {OF(VERSION, VERSION_DROPPED), {"drops the write {id}"}},
    {OF(VERSION, VERSION_HANDED_OFF), {"drops the write {id}"}},
    {ANY(VERSION), {"changes what it knows of a key"}},

    {ANY(RETURN), {"learns how its operation {link} ended"}},
    {ANY(WAIT), {"learns that a {watched} is {detail} after index {link}, up to {index}", "{watched} is[ {detail}]"}},
    {OF(LOCK, QRT_LOCK_GRANTED), {"gets the lock with token {term}, until {until} s"}},
    {OF(LOCK, QRT_LOCK_RENEWED), {"renews the lock with token {term}, until {until} s"}},
    {OF(LOCK, QRT_LOCK_RELEASED), {"releases the lock with token {term}"}},
    {OF(LOCK, QRT_LOCK_WROTE), {"writes with token {term}"}},
    {ANY(LOCK), {"has a lock with token {term}", "lock:[ {detail}]"}},
};
/* clang-format on */
#undef OF
#undef ANY
#undef AT_INDEX
#undef OF_BALLOT

/* Writes the placeholder at *at, and skips it. Returns the length. An event does not hold the kind of a user's message,
 * and a write or a message is named by the beginning of its id. */
static size_t append_placeholder(const char **at, const qrt_event *e, const struct event_names *names, char *out,
                                 size_t size) {
    bool users = e->detail == WIRE_SCRIPT || e->detail == WIRE_PROGRAM;
    if (text_skip(at, "{index}")) return trace_print_index(out, size, e->index);
    if (text_skip(at, "{link}")) return text_format(out, size, "%" PRIu64, e->link);
    if (text_skip(at, "{until}")) return text_format(out, size, "%.6f", (double)e->link / 1e9);
    if (text_skip(at, "{id}")) return text_format(out, size, "%04x", (unsigned)(e->value >> 48));
    if (text_skip(at, "{participants}")) return text_format(out, size, "%" PRIu64 " participant(s)", e->term);
    const char *text = text_skip(at, "{peer}")      ? names->peer
                       : text_skip(at, "{term}")    ? names->term
                       : text_skip(at, "{value}")   ? names->value
                       : text_skip(at, "{TERM}")    ? names->term_word
                       : text_skip(at, "{LEADER}")  ? names->leader_word
                       : text_skip(at, "{detail}")  ? trace_detail_name(e)
                       : text_skip(at, "{message}") ? (users ? "a message" : wire_kind_label(e->detail))
                       : text_skip(at, "{watched}") ? (e->term & WAIT_NOTE_PREFIX ? "prefix" : "key")
                                                    : NULL;
    CHECK(text);
    return text_format(out, size, "%s", text);
}

static void fill_words(const char *words, const qrt_event *e, const struct event_names *names, char out[SAID_MAX]) {
    size_t used = 0, bracket = 0, placeholder = 0;
    while (*words) {
        if (*words == '{') {
            placeholder = used;
            used += append_placeholder(&words, e, names, out + used, SAID_MAX - used);
        } else if (text_skip(&words, "[")) {
            bracket = used;
        } else if (text_skip(&words, "]")) {
            if (used == placeholder || !strcmp(out + placeholder, "0")) used = bracket;
        } else {
            out[used] = *words++;
            used += used + 1 < SAID_MAX;
        }
    }
    out[used] = 0;
}

enum event_tone event_say(const qrt_event *e, enum event_form form, const struct event_names *names, char *out,
                          size_t size) {
    char said[SAID_MAX];
    for (const struct event_row *r = event_rows; r < event_rows + sizeof event_rows / sizeof *event_rows; r++) {
        bool fits = r->detail == TO_ITSELF ? e->peer == e->node : r->detail == ANY_DETAIL || r->detail == e->detail;
        if (r->kind != e->kind || !fits || !r->forms[form]) continue;
        fill_words(r->forms[form], e, names, said);
        text_fit(out, size, "%s", said);
        return r->tone ? r->tone : EVENT_PLAIN;
    }
    *out = 0;
    return EVENT_UNSAID;
}
