/* A step of a node in words. See nodes_say in nodes.h. */
#include "protocol/message.h"
#include "record/trace/trace.h"
#include "tools/explore/nodes.h"
#include "tools/explore/register.h"

/* "prepare 1.n1 from n1". */
static void say_message(const struct nodes *n, const struct parcel *p, struct buffer *out) {
    char term[40];
    bool ballots = n->protocol->pictures && n->protocol->pictures->ballots;
    trace_print_term(term, sizeof term, p->term, ballots);
    if (n->protocol->untimed->say_message) {
        n->protocol->untimed->say_message(bytes_of(n->bytes.data + p->at, p->size), out);
    } else {
        buffer_printf(out, "%s", wire_kind_label(n->bytes.data[p->at + 9]));
        if (p->term) buffer_printf(out, ballots ? " %s" : " of term %s", term);
    }
    buffer_printf(out, " from n%u", p->from);
}

static void say_proposal(const struct nodes *n, struct input input, struct buffer *out) {
    struct bytes value = n->proposals[input.what];
    const char *before = ", to be refused by";
    if (n->clients)
        return buffer_printf(out, "\"%.*s\" from c%u", (int)value.size, (const char *)value.data,
                             n->clients->operations[input.what].client);
    buffer_printf(out, "the proposal \"%.*s\"", (int)value.size, (const char *)value.data);
    for (uint16_t i = 0; i < n->config.member_count; i++) {
        if (!(input.refusers >> i & 1)) continue;
        buffer_printf(out, "%s n%u", before, n->config.members[i]);
        before = " and";
    }
}

static const char *disk_words(uint8_t how) {
    if (how == QRT_START_DAMAGED) return "what it wrote before the bad sector";
    return how == QRT_START_WIPED ? "a wiped disk" : "its disk";
}

/* What follows "crashes". */
static void say_restart(const struct nodes *n, const struct place *p, struct input input, struct buffer *out) {
    uint8_t how = input.disk == DISK_WIPED ? QRT_START_WIPED : p->damaged ? QRT_START_DAMAGED : p->how;
    if (input.disk == DISK_UNREADABLE)
        buffer_printf(out, ", and a bad sector hides all that it wrote%s",
                      nodes_restart_at_once(n) ? "; it restarts" : "");
    else if (nodes_restart_at_once(n))
        buffer_printf(out, ", and restarts with %s", disk_words(how));
    else if (input.disk == DISK_WIPED)
        buffer_printf(out, ", and its disk is wiped");
}

static void say_write(struct input input, struct buffer *out) {
    if (input.disk == DISK_BAD_SECTOR) buffer_printf(out, "; it writes to a bad sector");
    if (input.write == WRITE_LATE) buffer_printf(out, "; its write is slow");
    if (input.write == WRITE_LOST) buffer_printf(out, "; its write does not become durable");
    if (input.crash == CRASH_WHEN_DURABLE)
        buffer_printf(out, "; its write is durable, but it crashes before all is done that waited for it");
    else if (input.effects)
        buffer_printf(out, "; it crashes after %u of the step's actions", input.effects - 1u);
    else if (input.crash == 1)
        buffer_printf(out, "; it crashes before its write is durable");
    else if (input.crash)
        buffer_printf(out, "; it crashes before its write number %u is durable", input.crash);
}

void nodes_say(const struct nodes *n, uint32_t place, struct input input, struct buffer *out) {
    const struct place *p = &n->places[place];
    buffer_printf(out, "n%u ", p->node);
    switch ((enum input_kind)input.kind) {
    case INPUT_MESSAGE:
    case INPUT_LOSS:
        buffer_printf(out, "%s ",
                      input.kind == INPUT_LOSS ? "never receives"
                      : p->down                ? "is down, and misses"
                                               : "receives");
        say_message(n, &n->parcels[input.what], out);
        if (input.stays) buffer_printf(out, "; a copy stays under way");
        break;
    case INPUT_TIMER:
        buffer_printf(out, "times out");
        if (n->protocol->untimed->timer_name)
            buffer_printf(out, ": \"%s\"", n->protocol->untimed->timer_name(p->live, input.what));
        break;
    case INPUT_PROPOSE:
        buffer_printf(out, "receives ");
        say_proposal(n, input, out);
        break;
    case INPUT_CRASH: buffer_printf(out, "crashes"); break;
    case INPUT_RESTART:
        buffer_printf(out, place_is_unborn(p) ? "starts" : "restarts with %s", disk_words(p->how));
        break;
    case INPUT_FLUSH: buffer_printf(out, "finishes a write"); break;
    }
    say_write(input, out);
    if (input.crash || input.kind == INPUT_CRASH) say_restart(n, p, input, out);
}
