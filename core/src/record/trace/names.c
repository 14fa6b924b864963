/* Events as names and numbers that people and files share. See trace.h. */
#include <inttypes.h>

#include "base/memory.h"
#include "protocol/message.h"
#include "protocol/rpc.h"
#include "record/trace/named.h"
#include "record/trace/trace.h"

#define ROUND_BITS 16       /* a ballot is round << 16 | node */
#define TRANSACTION_BITS 48 /* a transaction is node << 48 | number */

/* clang-format off */
static const char *const kind_names[] = {
    "", "send", "receive", "drop", "timer", "propose", "persist", "stored", "start", "crash", "pause", "resume",
    "fault", "term", "role", "vote", "append", "truncate", "ack", "commit", "apply", "checkpoint", "restore",
    "caught-up", "invoke", "return", "reject", "note", "raise",
    "ballot",    "decide", "state", "opinion", "lie", "room", "members", "repair", "version",
    "app-broadcast", "app-delivery", "critical-section", "replica-value", "wait", "lock",
};
static const char *const role_names[] = {"none", "follower", "pre-candidate", "candidate", "leader", "recovering"};
/* clang-format on */

const char *trace_kind_name(uint8_t kind) {
    return kind < sizeof kind_names / sizeof *kind_names ? kind_names[kind] : "unknown";
}

const char *trace_role_name(uint8_t role) {
    return role < sizeof role_names / sizeof *role_names ? role_names[role] : "unknown";
}

const char *trace_drop_name(uint8_t why) {
    static const char *const names[] = {"",        "loss", "partition", "down",       "corrupt",
                                        "foreign", "full", "disk-full", "sender-died"};
    return why < sizeof names / sizeof *names ? names[why] : "";
}

const char *trace_repair_name(uint8_t act) {
    static const char *const names[] = {"none", "restart", "replace", "hand-over"};
    return act < sizeof names / sizeof *names ? names[act] : "";
}

size_t trace_print_term(char *out, size_t size, uint64_t term, bool ballots) {
    if (ballots && term >> ROUND_BITS)
        return text_format(out, size, "%" PRIu64 ".n%u", term >> ROUND_BITS, (unsigned)(term & UINT16_MAX));
    return text_format(out, size, "%" PRIu64, term);
}

size_t trace_print_index(char *out, size_t size, uint64_t index) {
    uint64_t node = index >> TRANSACTION_BITS;
    if (!node) return text_format(out, size, "%" PRIu64, index);
    return text_format(out, size, "n%" PRIu64 ":%" PRIu64, node, index & ((UINT64_C(1) << TRANSACTION_BITS) - 1));
}

/* Names a state if its number is unambiguous: transaction states and view changes. */
static const char *state_name(uint8_t state) {
    static const char *const transaction[] = {"",        "begun",   "prepared",     "committed",
                                              "aborted", "blocked", "precommitted", "terminating"};
    static const char *const view[] = {"view-granted", "backup-removed", "backup-added"};
    if (state >= QRT_VIEW_GRANTED && state <= QRT_BACKUP_ADDED) return view[state - QRT_VIEW_GRANTED];
    return state <= QRT_TRANSACTION_TERMINATING ? transaction[state] : "";
}

const char *trace_detail_name(const qrt_event *e) {
    static const char *const votes[] = {"", "yes", "no", "read-only"};
    static const char *const ballots[] = {"", "prepare", "promise", "accept", "accepted", "refuse"};
    static const char *const decisions[] = {"", "commit", "abort"};
    static const char *const starts[] = {"", "format", "recovered", "wiped", "damaged"};
    static const char *const outcomes[] = {"ok", "failed", "unknown"};
    static const char *const fates[] = {"disk kept", "unsynced lost", "wiped",
                                        "damaged",   "host gone",     "all unsynced lost"};
    static const char *const versions[] = {"",          "written", "deleted",    "knew",    "acknowledged", "discarded",
                                           "held",      "dropped", "handed-off", "copy",    "hint",         "collected",
                                           "recovered", "read",    "shown",      "carried", "repaired"};
    static const char *const locks[] = {"", "granted", "renewed", "released", "wrote"};
    uint8_t d = e->detail;
    switch (e->kind) {
    case QRT_KIND_SEND:
    case QRT_KIND_LIE:
    case QRT_KIND_RECEIVE: return wire_kind_name(d);
    case QRT_KIND_ROLE: return trace_role_name(d);
    case QRT_KIND_START: return d < 5 ? starts[d] : "";
    case QRT_KIND_DROP:
    case QRT_KIND_REJECT: return trace_drop_name(d);
    case QRT_KIND_RETURN: return d < 3 ? outcomes[d] : "";
    case QRT_KIND_CRASH: return d < 6 ? fates[d] : "";
    case QRT_KIND_REPAIR: return trace_repair_name(d);
    case QRT_KIND_VERSION: return d < sizeof versions / sizeof *versions ? versions[d] : "";
    case QRT_KIND_CRITICAL: return d == QRT_CRITICAL_ENTER ? "enter" : d == QRT_CRITICAL_LEAVE ? "leave" : "";
    case QRT_KIND_WAIT: return d == QRT_WAIT_UNCHANGED ? "unchanged" : d == QRT_WAIT_WRITTEN ? "written" : "";
    case QRT_KIND_LOCK: return d < 5 ? locks[d] : "";
    case QRT_KIND_VOTE: return d < 4 ? votes[d] : "";
    case QRT_KIND_BALLOT: return d < 6 ? ballots[d] : "";
    case QRT_KIND_DECIDE: return d < 3 ? decisions[d] : "";
    case QRT_KIND_STATE: return e->index ? state_name(d) : "";
    default: return "";
    }
}

/* A detector changes its opinion in the step of a timer, a heartbeat or a sample. */
bool trace_warns(const struct trace *t, uint64_t number) {
    const qrt_event *opinion = trace_at(t, number);
    for (uint64_t i = number; opinion->detail && i > trace_first(t); i--) {
        const qrt_event *e = trace_at(t, i - 1);
        if (e->node == opinion->node && kind_in(e->kind, KIND(RECEIVE) | KIND(TIMER)))
            return e->kind == QRT_KIND_RECEIVE && e->detail == WIRE_SAMPLE && e->peer == opinion->peer;
    }
    return false;
}

size_t trace_print(const qrt_event *e, char *out, size_t size) {
    return trace_print_naming(e, NULL, false, out, size);
}

size_t trace_print_naming(const qrt_event *e, const char *names, bool ballots, char *out, size_t size) {
    struct rpc_name here = rpc_node_name(names, e->node), other = rpc_node_name(names, e->peer);
    const char *node = here.text, *peer = e->peer ? other.text : "";
    char own[NAME_TEXT_MAX];
    bool named = trace_own_name(e, own);
    const char *detail = named ? own : trace_detail_name(e);
    size_t used = text_format(out, size, "%" PRId64 ".%09" PRId64 "  %-4s %-10s%s%s%s%s", e->time / 1000000000,
                              e->time % 1000000000, node, trace_kind_name(e->kind), *detail ? " " : "", detail,
                              *peer ? (e->kind == QRT_KIND_SEND ? " to " : " peer ") : "", peer);
    if (e->term) {
        used += text_format(out + used, size - used, " t");
        used += trace_print_term(out + used, size - used, e->term,
                                 ballots || kind_in(e->kind, KIND(BALLOT) | KIND(DECIDE)));
    }
    if (e->index) {
        used += text_format(out + used, size - used, e->index >> TRANSACTION_BITS ? " " : " i");
        used += trace_print_index(out + used, size - used, e->index);
    }
    if (e->group) used += text_format(out + used, size - used, " shard %u", e->group);
    if (e->link && e->kind == QRT_KIND_BALLOT) { /* another ballot: that of the value, or a higher one */
        used += text_format(out + used, size - used, " (t");
        used += trace_print_term(out + used, size - used, e->link, true);
        used += text_format(out + used, size - used, ")");
    } else if (e->link && !named) {
        used += text_format(out + used, size - used, " #%" PRIx64, e->link);
    }
    if (e->value) used += text_format(out + used, size - used, " =%" PRIx64, e->value);
    return used;
}
