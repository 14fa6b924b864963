/* The tables of verbs and fields, and lookups in them. A new verb needs a row in `verbs` and code for its effect: see
 * docs/internals/extend.md. */
#include "fault/verbs.h"

#include <string.h>

#include "base/slots.h"
#include "base/text.h"

#define DAY_NS ((int64_t)86400 * 1000000000)
#define EFFECT_MAX 65536
#define DRIFT_MAX 500000       /* parts per million */
#define RATE_MAX 1000000000000 /* bytes a second */

static const char *const anybody[] = {"leader", "follower", "random", "all", "majority", "minority", NULL};
static const char *const shapes[] = {"halves", "one", "leader", "ring", "bridge", "candidate", NULL};
static const char *const loners[] = {"random", "leader", NULL}; /* the shapes one and leader */
static const char *const failing[] = {"write", "sync", "all", NULL};
static const char *const disks[] = {"kept", "unsynced", "wiped", "damaged", "gone", "lost", NULL};

/* clang-format off */
enum { /* places in `fields` */
    GROUPS, SHAPE, NODE, STEADY, NUMBER, ASKED, NODES, CENTRE, ALONE, DISK, EFFECT, GUARDED, ONE_WAY, LIAR, LINK, FROM, TOLD,
    TO, BOTH, PROBABILITY, DELAY, PACE, SPREAD, RATE, WITHIN, OFFSET, DRIFT, MESSAGE, LATER, SLOT, SHARD,
    OF_KIND, LIKE, IN_MODEL, ENDING, COPY, TIMER, VALUE, REFUSE, DRAW, ASKER, RELEASE, GRACE, FAILING, OF_DISK,
    OTHERS, STEPS, UPSETS, HABITS,
};

#define AT(member) offsetof(struct directive, member)
static const struct field fields[] = {
    [GROUPS] = {"groups", FIELD_GROUPS, .choices = shapes,
     .help = "The groups, as lists of nodes, or the name of a shape. A node that is in no list is cut off from all "
             "others. A list may also hold clients, such as \"c1\". A client that is in no list reaches all nodes."},
    [SHAPE] = {"shape", FIELD_CHOICE, AT(shape), FAULT_HALVES, .choices = shapes,
     .help = "A standard partition to use instead of `groups`. \"halves\" splits the cluster in two. \"one\", "
             "\"leader\" and \"candidate\" isolate a single node. In a \"ring\", every node reaches a different "
             "majority. In a \"bridge\", one node connects two halves."},
    [NODE] = {"node", FIELD_NODE, .low = FAULT_LEADER, .choices = anybody, .aimed = true,
     .help = "The target node: its id, a role such as \"leader\" or \"follower\", or \"random\", \"all\", "
             "\"majority\" or \"minority\". With `on`, \"peer\" is the other node of the triggering step."},
    [STEADY] = {"node", FIELD_NODE, .low = FAULT_RANDOM, .choices = anybody + 2,
     .help = "The target node: its id, a role such as \"leader\" or \"follower\", or \"random\", \"all\", "
             "\"majority\" or \"minority\"."},
    [NUMBER] = {"node", FIELD_NODE, .help = "The node's id."},
    [ASKED] = {"node", FIELD_NODE, .aimed = true, .help = "The id of the node that gets the proposal."},
    [NODES] = {"node", FIELD_NODES, .help = "A node's id, or a list of ids."},
    [CENTRE] = {"node", FIELD_ID, AT(node),
     .help = "The isolated node of the shape \"one\", or the connecting node of the shape \"bridge\". By default, a "
             "random node is chosen."},
    [ALONE] = {"node", FIELD_ID, AT(node), FAULT_ONE, .choices = loners, .aimed = true, .unwritten = true,
     .help = "The node to isolate: its id, a role such as \"leader\", or \"random\". You can also isolate a "
             "client, such as \"c1\"."},
    [DISK] = {"disk", FIELD_CHOICE, AT(disk), QRT_DISK_KEPT, .choices = disks,
     .help = "The data that survives the crash. The choices are kept (all writes), lost (only synced writes), "
             "unsynced (synced writes and possibly some others, of which the last may be torn), damaged (like "
             "unsynced, with flipped bits in the log), wiped (nothing) and gone (nothing, and the node can never "
             "restart). If you omit this argument, the files of a program are kept."},
    [EFFECT] = {"effect", FIELD_WHOLE, AT(effect), -1, EFFECT_MAX,
     .help = "The node crashes in the middle of its next step, after this number of actions such as sends and writes. "
             "A server crashes after this number of calls that change a file. By default, it crashes immediately."},
    [GUARDED] = {"guarded", FIELD_FLAG, AT(guarded),
     .help = "If true, the disk is not wiped or damaged when more than a minority of the nodes would then have to "
             "recover lost data, or the others would form no quorum."},
    [ONE_WAY] = {"one_way", FIELD_FLAG, AT(one_way),
     .help = "If true, only the messages from the first group, or from the sender of the link, are affected."},
    [LIAR] = {"node", FIELD_ID, AT(from), .unwritten = true, .help = "The id of the Byzantine node."},
    [LINK] = {"link", FIELD_LINK, .unwritten = true,
     .help = "The affected link, as a pair of the sender and the receiver."},
    [FROM] = {"from", FIELD_END, AT(from),
     .help = "The sender of the affected messages: a node's id, a client such as \"c3\", or \"any\"."},
    [TOLD] = {"from", FIELD_ID, AT(from), .help = "Another name for the argument `node`."},
    [TO] = {"to", FIELD_END, AT(to),
     .help = "The receiver of the affected messages: a node's id, a client such as \"c3\", or \"any\"."},
    [BOTH] = {"both", FIELD_FLAG, AT(both), .help = "If true, the fault also applies in the opposite direction."},
    [PROBABILITY] = {"probability", FIELD_REAL, AT(probability), 0, 1, .aimed = true,
     .help = "The probability that a message is affected, from 0 to 1. The value 0 ends the fault."},
    [DELAY] = {"delay", FIELD_DELAY, AT(delay), 0, DAY_NS,
     .help = "The added delay in seconds, or a distribution: {\"uniform\": [a, b]}, {\"normal\": [mean, deviation]}, "
             "{\"exponential\": mean}, {\"pareto\": [scale, shape]}, {\"weibull\": [scale, shape]} or {\"lognormal\": "
             "[median, deviation]}."},
    [PACE] = {"delay", FIELD_SPAN, AT(delay), 0, DAY_NS, .help = "The delay of each message and timer, in seconds."},
    [OF_DISK] = {"disk", FIELD_FLAG, AT(slows_disk),
     .help = "If true, only the node's disk is slow: the delay is added to each sync instead."},
    [SPREAD] = {"spread", FIELD_SPREAD, AT(delay), 0, DAY_NS,
     .help = "The maximum extra delay of an affected message, in seconds, or a distribution of that delay."},
    [RATE] = {"rate", FIELD_COUNT, AT(rate), 1, RATE_MAX, .unit = "B/s", .help = "The bandwidth, in bytes per second."},
    [WITHIN] = {"within", FIELD_SPAN, AT(delay), 1000000, FAULT_TIME_MAX_NS,
     .help = "The time until the node fails, in seconds."},
    [OFFSET] = {"offset", FIELD_TIME, AT(offset_ns), -FAULT_TIME_MAX_NS, FAULT_TIME_MAX_NS,
     .help = "The time by which the wall clock is ahead, in seconds. A negative value sets the clock back."},
    [DRIFT] = {"drift", FIELD_REAL, AT(drift_ppm), -DRIFT_MAX, DRIFT_MAX, .unit = "ppm",
     .help = "The rate at which the wall clock and the monotonic clock gain time, in parts per million."},
    [MESSAGE] = {"message", FIELD_MESSAGE, AT(message), .aimed = true,
     .help = "The message's id in the trace, such as \"#10000000005\", or a row of `under_way`, which lists the "
             "messages in flight."},
    [SLOT] = {"slot", FIELD_SLOT, AT(slot), 0, KEY_SLOTS - 1,
     .help = "The number of the slot to move, or a key as a string. A key moves together with all other keys of its "
             "slot."},
    [SHARD] = {"to", FIELD_COUNT, AT(shard), 1, 64, .help = "The number of the shard that receives the slot."},
    [LATER] = {"delay", FIELD_DELAY, AT(delay), 0, DAY_NS,
     .help = "The added delay in seconds, or a distribution of that delay."},
    [OF_KIND] = {"kind", FIELD_KIND, AT(name), 0, FAULT_MOMENT_MAX - 1,
     .help = "The kind of the message, as in a trigger, such as \"vote\"."},
    [LIKE] = {"like", FIELD_KIND, AT(like), 0, FAULT_LIKE_MAX - 1,
     .help = "The content of the message, as a string such as \"[vote, 3]\". Of the messages that match `link` and "
             "`kind`, the one with the nearest content is taken."},
    [IN_MODEL] = {"in_model", FIELD_FLAG, AT(in_model),
     .help = "If true, timers and links keep to the protocol's fault model during the hold, as in a shrunk run."},
    [ENDING] = {"over", FIELD_FLAG, AT(end), .help = "If true, the hold ends instead, and all other faults stay."},
    [COPY] = {"copy", FIELD_FLAG, AT(copy), .help = "If true, a copy of the message stays in flight."},
    [TIMER] = {"timer", FIELD_TIMER, .high = UINT32_MAX,
     .help = "The timer's name in a custom protocol, or its number in the trace. `timers` lists the timers that are set."},
    [VALUE] = {"value", FIELD_TEXT, AT(value), 0, FAULT_VALUE_MAX, .help = "The value to propose, as a short string."},
    [REFUSE] = {"refuse", FIELD_SET, .help = "The nodes that vote no, in a commit protocol."},
    [OTHERS] = {"others", FIELD_SET, .help = "The other nodes of the group."},
    [STEPS] = {"steps", FIELD_COUNT, AT(scene.steps), 1, 10000,
     .help = "The most deliveries, requests and timeouts that the scene has."},
    [UPSETS] = {"upsets", FIELD_COUNT, AT(scene.upsets), 0, 10000,
     .help = "How often the scene may be disturbed, as by a restart or an old message."},
    [HABITS] = {"habits", FIELD_COUNT, AT(scene.habits), 0, INT32_MAX,
     .help = "The seed of the scene's probabilities, such as that of losing a message."},
    [ASKER] = {"client", FIELD_END, AT(from),
     .help = "The client of a register, such as \"c1\", that sends the value as an operation, such as \"write a\"."},
    [DRAW] = {"draw", FIELD_WHOLE, AT(draw), 0, 255,
     .help = "The outcome of the step's random choices, numbered from 0."},
    [RELEASE] = {"release", FIELD_MOMENT, AT(release), 0, FAULT_MOMENT_MAX - 1,
     .help = "Together with `on`, holds the message until this trigger occurs at the receiver. Examples are \"role\", "
             "\"start\" and \"again\"."},
    [GRACE] = {"grace", FIELD_TIME, AT(grace), 1, DAY_NS,
     .help = "Stops a server gracefully: the server gets SIGTERM, and is killed only if it still runs after this many "
             "seconds."},
    [FAILING] = {"eio", FIELD_CHOICE, AT(eio), FAILING_WRITES, .choices = failing,
     .help = "Makes the file writes (\"write\"), the syncs (\"sync\") or both (\"all\") of a program or server fail "
             "with the error EIO. The disk then does not slow down or stop the node."},
};
#undef AT
#define FIELDS (sizeof fields / sizeof *fields)

#define NEEDS(f) {&fields[f], .required = true}
#define TAKES(f, standard) {&fields[f], standard, .required = false}
#define NAMED(f, standard) {&fields[f], standard, .by_name = true}
#define INSTEAD(f, of) {&fields[f], .by_name = true, .instead = &fields[of]}
#define END(f) {&fields[f], "\"any\"", .by_name = true, .instead = &fields[LINK]}
#define ENDS NAMED(BOTH, "false"), END(FROM), END(TO)
static const struct verb verbs[] = {
    {FAULT_CRASH, FAULT_RESTART, 0, "crash", "crash",
     "Kills a node. If it is already down, `disk` affects only a program or server. "
     "With `on`, the node first finishes the step that triggered the crash, with all its sends; to crash it before a "
     "send, choose an earlier trigger, or give `effect` without `on`. Any node's step counts, unless `by` names one.",
     {NEEDS(NODE), TAKES(DISK, "\"unsynced\""), TAKES(EFFECT, NULL), NAMED(GUARDED, "false"), NAMED(GRACE, NULL)},
     SCOPE_NODE, ASSUMES_SAFE_CRASH, .stops = true},
    {FAULT_RESTART, 0, 0, "restart", "restart",
     "Restarts a crashed node from its disk.", {NEEDS(NODE)}, SCOPE_NODE, ASSUMES_NO_RESTART},
    {FAULT_PAUSE, FAULT_RESUME, 0, "pause", "pause",
     "Stops a node. Incoming messages wait in order.", {NEEDS(NODE)}, SCOPE_NODE, ASSUMES_NO_PAUSE, .stops = true},
    {FAULT_RESUME, 0, 0, "resume", "resume",
     "Resumes a paused node.", {NEEDS(NODE)}, SCOPE_NODE},
    {FAULT_PARTITION, FAULT_HEAL, 0, "partition", "partition", "Cuts the links between groups of nodes.",
     {NEEDS(GROUPS), INSTEAD(SHAPE, GROUPS), NAMED(CENTRE, NULL), NAMED(ONE_WAY, "false")},
     SCOPE_REACH, ASSUMES_NO_PARTITION, .did = "dropped"},
    {FAULT_PARTITION, FAULT_HEAL, FAULT_ONE, "isolate", "isolate", "Cuts one node off from all others.", {NEEDS(ALONE)}},
    {FAULT_CUT, FAULT_RECONNECT, 0, "cut", "cut",
     "Cuts the link between two nodes, or all links of a node, in both directions. With `one_way`, or in a call with `from` or `to`, it cuts one direction. Messages that would arrive meanwhile are lost, too.",
     {NEEDS(LINK), NAMED(ONE_WAY, "false"), END(FROM), END(TO)}, SCOPE_REACH, ASSUMES_NO_PARTITION, .did = "dropped"},
    {FAULT_RECONNECT, 0, 0, "reconnect", "reconnect",
     "Ends cuts and partitions for the link between two nodes, or for all links of a node. It takes a direction as cut does.",
     {NEEDS(LINK), NAMED(ONE_WAY, "false"), END(FROM), END(TO)}, SCOPE_REACH},
    {FAULT_HEAL, 0, 0, "heal", "heal",
     "Ends all partitions and link faults. Crashed nodes stay down, and paused nodes stay paused. Faults that repeat "
     "begin again, and those with `on` still wait for their triggers or messages; cancel prevents that.", {{0}}, SCOPE_PLAN},
    {FAULT_LOSS, FAULT_HEAL, 0, "loss", "loss", "Loses messages.", {NEEDS(PROBABILITY), TAKES(LINK, NULL), ENDS},
     SCOPE_LINK, ASSUMES_NO_LOSS, .by_chance = true, .did = "dropped"},
    {FAULT_DELAY, FAULT_HEAL, 0, "delay", "delay", "Adds to the delay of links.", {NEEDS(DELAY), TAKES(LINK, NULL), ENDS},
     SCOPE_LINK, ASSUMES_SYNCHRONY, .did = "delayed"},
    {FAULT_REORDER, FAULT_HEAL, 0, "reorder", "reorder", "Lets messages overtake each other.",
     {NEEDS(PROBABILITY), TAKES(SPREAD, "0.01"), TAKES(LINK, NULL), ENDS},
     SCOPE_LINK, ASSUMES_NO_REORDER, .by_chance = true, .did = "reordered"},
    {FAULT_DUPLICATE, FAULT_HEAL, 0, "duplicate", "duplicate", "Delivers a second copy of messages later. With `on`, it copies the next messages of a given kind.",
     {NEEDS(PROBABILITY), TAKES(SPREAD, "0.01"), TAKES(LINK, NULL), ENDS, NAMED(RELEASE, NULL)},
     SCOPE_LINK, ASSUMES_NO_DUPLICATE, .by_chance = true, .did = "duplicated"},
    {FAULT_CORRUPT, FAULT_HEAL, 0, "corrupt", "corrupt",
     "Flips one bit of a frame. The receiver rejects the frame.",
     {NEEDS(PROBABILITY), TAKES(LINK, NULL), ENDS}, SCOPE_LINK, ASSUMES_NO_CORRUPTION, .by_chance = true, .did = "corrupted"},
    {FAULT_LOSE, 0, 0, "lose", "lose",
     "Loses one message that is in flight in a simulated cluster. With `on`, it loses the next messages of a given kind.",
     {NEEDS(MESSAGE), NAMED(LINK, NULL), ENDS, NAMED(OF_KIND, NULL), NAMED(LIKE, NULL)},
     SCOPE_MESSAGE, ASSUMES_NO_LOSS, .did = "dropped"},
    {FAULT_POSTPONE, 0, 0, "postpone", "postpone",
     "Delays one message that is in flight in a simulated cluster, so that later messages may overtake it. With `on`, it delays the next messages of a given kind.",
     {NEEDS(MESSAGE), NEEDS(LATER), NAMED(LINK, NULL), ENDS, NAMED(RELEASE, NULL), NAMED(OF_KIND, NULL), NAMED(LIKE, NULL)},
     SCOPE_MESSAGE, ASSUMES_NO_REORDER | ASSUMES_SYNCHRONY, .did = "postponed"},
    {FAULT_HOLD, 0, 0, "hold", "hold", "Holds all messages and timers of simulated nodes, until a heal.",
     {NAMED(DRAW, NULL), NAMED(NUMBER, NULL), NAMED(IN_MODEL, "false"), NAMED(ENDING, "false")},
     SCOPE_ORDER, ASSUMES_SYNCHRONY},
    {FAULT_DELIVER, 0, 0, "deliver", "deliver",
     "Delivers one message that is in flight, now. Without `message`, it delivers the oldest one that matches `link` and `kind`.",
     {TAKES(MESSAGE, NULL), NAMED(LINK, NULL), END(FROM), END(TO), NAMED(OF_KIND, NULL), NAMED(LIKE, NULL), NAMED(COPY, "false"), NAMED(DRAW, NULL)},
     SCOPE_ORDER},
    {FAULT_EXPIRE, 0, 0, "expire", "expire", "Fires one timer that is set, now.", {NEEDS(NUMBER), NEEDS(TIMER), NAMED(DRAW, NULL)},
     SCOPE_ORDER},
    {FAULT_PROPOSE, 0, 0, "propose", NULL, "Proposes a value at a node. With `on`, it proposes a new value at each trigger.",
     {NEEDS(ASKED), NEEDS(VALUE), NAMED(REFUSE, NULL), NAMED(DRAW, NULL), NAMED(ASKER, NULL)},
     SCOPE_ORDER},
    {FAULT_SCENE, 0, 0, "scene", NULL,
     "Lets only a group of simulated nodes talk, while `node` gets the requests and timeouts. It waits for the end of "
     "earlier scenes.",
     {NEEDS(NUMBER), NAMED(OTHERS, NULL), NAMED(STEPS, "40"), NAMED(UPSETS, "0"), NAMED(HABITS, "0")}, SCOPE_ORDER, ASSUMES_SYNCHRONY},
    {FAULT_SKEW, FAULT_HEAL, 0, "skew", "skew",
     "Sets a node's wall clock wrong and makes both its clocks drift.",
     {NEEDS(STEADY), TAKES(OFFSET, "0.0"), TAKES(DRIFT, "0.0")}, SCOPE_HOST, ASSUMES_NO_SKEW, .replaces = true},
    {FAULT_SLOW, FAULT_HEAL, 0, "slow", "slow", "Delays a node's messages and timers, or every sync of its disk.",
     {NEEDS(STEADY), NEEDS(PACE), NAMED(OF_DISK, "false")},
     SCOPE_HOST, ASSUMES_SYNCHRONY, .replaces = true},
    {FAULT_LIE, FAULT_HEAL, 0, "lie", "lie",
     "A Byzantine fault (Lamport, Shostak and Pease 1982): falsifies a randomly chosen field of what a node tells "
     "other nodes, with a valid checksum. No built-in protocol tolerates it. Clients receive correct answers. A custom protocol takes `byzantine` instead.",
     {NEEDS(LIAR), NEEDS(PROBABILITY), NAMED(TO, "\"any\""), INSTEAD(TOLD, LIAR)},
     SCOPE_LINK, ASSUMES_NO_LIE, .by_chance = true, .did = "falsified"},
    {FAULT_BANDWIDTH, FAULT_HEAL, 0, "bandwidth", "bandwidth",
     "Limits how many bytes a second a link carries. Messages leave one after the other.",
     {NEEDS(RATE), TAKES(LINK, NULL), ENDS}, SCOPE_LINK, ASSUMES_SYNCHRONY, .did = "delayed"},
    {FAULT_FILL, FAULT_FREE, 0, "fill", "fill_disk",
     "Fills a node's disk: the node refuses new writes and continues to vote. The disk stays full through heals and "
     "restarts, until it is freed.",
     {NEEDS(STEADY)}, SCOPE_HOST},
    {FAULT_FREE, 0, 0, "free", "free_disk",
     "Frees space on a node's disk. The node takes part again by itself.",
     {TAKES(STEADY, "\"all\"")}, SCOPE_HOST},
    {FAULT_TRANSFER, 0, 0, "transfer", NULL,
     "Transfers leadership to a node; without node, to the first that is ready.", {NAMED(NUMBER, NULL)},
     SCOPE_MEMBERSHIP},
    {FAULT_ADD, 0, 0, "add", NULL,
     "Starts the next node of the option spares, as a learner.", {{0}}, SCOPE_MEMBERSHIP},
    {FAULT_PROMOTE, 0, 0, "promote", NULL,
     "Makes learners voters, as soon as they have caught up.", {NEEDS(NODES)}, SCOPE_MEMBERSHIP},
    {FAULT_REMOVE, 0, 0, "remove", NULL,
     "Removes nodes from the cluster.", {NEEDS(NODES)}, SCOPE_MEMBERSHIP},
    {FAULT_LEAK, FAULT_RELIEVE, 0, "leak", "leak",
     "Fills a node's memory. When it is full, the system kills the node, which frees the memory.",
     {NEEDS(STEADY), TAKES(WITHIN, "10.0")}, SCOPE_HOST, ASSUMES_SAFE_CRASH},
    {FAULT_HOG, FAULT_RELIEVE, 0, "hog", "hog",
     "Overloads a node's CPU. Its steps take longer and longer, until the node makes no progress.",
     {NEEDS(STEADY), TAKES(WITHIN, "10.0")}, SCOPE_HOST, ASSUMES_NO_PAUSE},
    {FAULT_WEAR, FAULT_RELIEVE, 0, "wear", "wear",
     "Slows a node's disk down, to half a second a sync. In the end the disk fails, and the node stops. With `eio`, the disk returns I/O errors instead.",
     {NEEDS(STEADY), TAKES(WITHIN, "10.0"), NAMED(FAILING, NULL)}, SCOPE_HOST, ASSUMES_SAFE_CRASH},
    {FAULT_RELIEVE, 0, 0, "relieve", "relieve",
     "Ends a node's leak, hog and wear. A node that has died stays down.",
     {TAKES(STEADY, "\"all\"")}, SCOPE_HOST},
    {FAULT_MOVE, 0, 0, "move", "move",
     "Moves a slot of keys to another shard. If that shard does not answer, the slot stays where it is.",
     {NEEDS(SLOT), NEEDS(SHARD)}, SCOPE_MEMBERSHIP},
    {FAULT_CHECKPOINT, 0, 0, "checkpoint", NULL,
     "Makes a node save its applied state now.", {NEEDS(NODE)}, SCOPE_NODE},
    {FAULT_CANCEL, 0, 0, "cancel", "cancel",
     "Cancels all planned faults that have not begun, and the repetition of others. Active faults end as planned.", {{0}},
     SCOPE_PLAN},
};
#undef NEEDS
#undef TAKES
#undef NAMED
#undef INSTEAD
#undef END
#undef ENDS
#define VERBS (sizeof verbs / sizeof *verbs)
/* clang-format on */

const struct verb *verb_at(size_t number) {
    return number < VERBS ? &verbs[number] : NULL;
}

const struct verb *verb_of(uint8_t code) {
    static const struct verb unknown = {.word = "unknown-fault"};
    for (size_t i = 0; i < VERBS; i++)
        if (verbs[i].code == code) return &verbs[i];
    return &unknown;
}

const struct verb *verb_named(const char *word) {
    for (size_t i = 0; i < VERBS; i++)
        if (!strcmp(word, verbs[i].word) || (verbs[i].method && !strcmp(word, verbs[i].method))) return &verbs[i];
    return NULL;
}

const struct field *verb_field(size_t number) {
    return number < FIELDS ? &fields[number] : NULL;
}

const struct takes *verb_takes(const struct verb *v, const struct field *f) {
    for (const struct takes *t = v->takes; t < v->takes + VERB_TAKES_MAX && t->field; t++)
        if (t->field == f) return t;
    return NULL;
}

const char *fault_verb_name(uint8_t code) {
    return verb_of(code)->word;
}

uint8_t fault_verb_undo(uint8_t code) {
    return verb_of(code)->undo;
}

/* Types and choices are described as for options: by type name, and as "a|b|c". */

static const struct {
    const char *name, *unit;
} types[] = {
    [FIELD_NODE] = {"node", ""},       [FIELD_NODES] = {"nodes", ""},    [FIELD_ID] = {"node", ""},
    [FIELD_END] = {"end", ""},         [FIELD_LINK] = {"link", ""},      [FIELD_GROUPS] = {"groups", ""},
    [FIELD_CHOICE] = {"choice", ""},   [FIELD_DELAY] = {"delay", "s"},   [FIELD_SPREAD] = {"delay", "s"},
    [FIELD_SPAN] = {"duration", "s"},  [FIELD_TIME] = {"duration", "s"}, [FIELD_REAL] = {"real", ""},
    [FIELD_WHOLE] = {"integer", ""},   [FIELD_COUNT] = {"integer", ""},  [FIELD_FLAG] = {"bool", ""},
    [FIELD_MESSAGE] = {"message", ""}, [FIELD_SLOT] = {"slot", ""},      [FIELD_TEXT] = {"text", ""},
    [FIELD_SET] = {"nodes", ""},       [FIELD_MOMENT] = {"text", ""},    [FIELD_KIND] = {"text", ""},
    [FIELD_TIMER] = {"timer", ""},
};

json_t *takes_standard(const struct takes *t) {
    json_error_t ignored;
    return t->standard ? text_to_json(t->standard, strlen(t->standard), JSON_DECODE_ANY, &ignored) : json_null();
}

static json_t *takes_value(const struct takes *t) {
    const struct field *f = t->field;
    char choices[128] = "";
    for (size_t i = 0, used = 0; f->choices && f->choices[i]; i++)
        used += text_format(choices + used, sizeof choices - used, "%s%s", i ? "|" : "", f->choices[i]);
    json_t *standard = takes_standard(t);
    return json_pack("{s:s, s:s, s:s, s:o, s:b, s:s, s:b, s:s}", "name", f->name, "type", types[f->type].name, "unit",
                     f->unit ? f->unit : types[f->type].unit, "default", standard, "required", t->required, "choices",
                     choices, "positional", !t->by_name, "help", f->help);
}

json_t *verbs_value(void) {
    json_t *list = json_array();
    for (const struct verb *v = verbs; v < verbs + VERBS; v++) {
        json_t *taken = json_array();
        for (const struct takes *t = v->takes; t < v->takes + VERB_TAKES_MAX && t->field; t++)
            json_array_append_new(taken, takes_value(t));
        bool aims = v->stops || v->code == FAULT_PARTITION || v->code == FAULT_CUT || fault_takes_messages(v->code) ||
                    v->code == FAULT_PROPOSE;
        json_array_append_new(list, json_pack("{s:s, s:s?, s:o, s:s, s:b, s:b}", "verb", v->word, "method", v->method,
                                              "fields", taken, "help", v->help, "ends", v->undo != 0, "aims", aims));
    }
    return list;
}
