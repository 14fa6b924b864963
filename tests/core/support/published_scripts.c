/* The scripts: commands to nodes, and the state of each node after every block. Our states agree where no message is in
 * flight; elsewhere their library may have sent a different message. Two differences are compensated for:
 *
 *   - Their nodes start with a snapshot and ours start empty, so `base` is added to our indices.
 *   - They tell a follower the commit index at once, and we do so with the next request. So `stabilize` ends with a
 *     heartbeat from each leader whose followers do not know it yet.
 *
 * See published.h. */
#include <stdlib.h>
#include <string.h>

#include "support/published.h"
#include "support/raft_net.h"

#define ELECTION_TICKS 3 /* their ticks per election timeout */

struct script {
    struct net *net;
    uint64_t base;
    unsigned patience[NET_NODES + 1]; /* ticks until the node starts an election; 0: one timeout */
    bool empty[NET_NODES + 1];        /* began later, without their snapshot */
};

/* Parses the numbers at the start of a text such as "1 2 drop=(3,4)". Numbers too large for a node are indices or
 * values, and are skipped. */
static struct member_set numbers(const char *text) {
    struct member_set found = {0};
    char *end;
    for (text += strspn(text, " (,"); *text >= '0' && *text <= '9'; text = end + strspn(end, " (,")) {
        unsigned long number = strtoul(text, &end, 10);
        if (number < MEMBERS_MAX) set_add(&found, (int)number);
    }
    return found;
}

static uint16_t first_of(const struct member_set *s) {
    uint16_t i = 1;
    while (i < MEMBERS_MAX - 1 && !set_has(s, i)) i++;
    return i;
}

/* ---- commands ---- */

/* Makes them learners in the initial configuration, without a membership change. */
static void add_learners(struct script *s, const struct member_set *learners) {
    for (uint16_t i = 1; i <= s->net->count; i++) {
        net_start(s->net, i);
        struct raft *r = net_raft(s->net, i);
        struct configuration c = configuration_first(&r->members, r->quorum.nodes);
        for (uint16_t id = 1; id <= s->net->count; id++)
            if (set_has(learners, id)) set_add(&c.learners, id - 1);
        raft_config_restored(r, &c);
    }
}

static void add_nodes(struct script *s, const char *arguments) {
    const char *voters = strstr(arguments, "voters="), *index = strstr(arguments, "index=");
    const char *inflight = strstr(arguments, "inflight=");
    uint16_t count = (uint16_t)strtoul(arguments, NULL, 10);
    char most[16];
    if (s->net) { /* starts nodes that the others already know */
        for (uint16_t i = 1; i <= s->net->count && count; i++) {
            if (s->net->nodes[i].up) continue;
            s->empty[i] = true;
            net_start(s->net, i);
            count--;
        }
        return;
    }
    struct member_set members = numbers(voters ? voters + 7 : "1"), learners = {0};
    const char *others = strstr(arguments, "learners=");
    if (others) learners = numbers(others + 9);
    uint16_t all = (uint16_t)(set_count(&members) + set_count(&learners));
    snprintf(most, sizeof most, "%lu", inflight ? strtoul(inflight + 9, NULL, 10) : 256);
    const char *options[] = {"pre_vote",
                             strstr(arguments, "prevote=true") ? "true" : "false",
                             "check_quorum",
                             strstr(arguments, "checkquorum=true") ? "true" : "false",
                             "max_in_flight",
                             most,
                             NULL};
    s->base = index ? strtoull(index + 6, NULL, 10) : 0;
    s->net = net_new(
        &(struct net_setup){.count = all, .spares = (uint16_t)set_count(&learners), .seed = 1, .options = options});
    if (others) add_learners(s, &learners);
    for (uint16_t i = (uint16_t)(count + 1); i <= s->net->count; i++) {
        net_crash(s->net, i, NET_WIPED);
        s->net->nodes[i].existed = s->net->nodes[i].wiped = false;
    }
}

/* Times out this node only. */
static void time_out(struct script *s, uint16_t node, bool stands) {
    struct raft *r = net_raft(s->net, node);
    r->contact_mono -= r->options.election_timeout;
    if (stands) r->silence.since -= 2 * r->options.election_timeout;
    if (raft_leads(r)) net_timer(s->net, node, RAFT_TIMER_HEARTBEAT);
    if (raft_leads(r) || stands) net_timer(s->net, node, raft_leads(r) ? RAFT_TIMER_QUORUM : RAFT_TIMER_ELECTION);
}

static void deliver(struct script *s, const struct member_set *to) {
    for (size_t i = 0; i < s->net->frames.count;) {
        uint16_t node = s->net->frames.at[i].to;
        if (!s->net->nodes[node].up || !set_has(to, node)) {
            i++;
            continue;
        }
        net_deliver(s->net, i);
        i = 0;
    }
}

static void drop(struct script *s, const struct member_set *to) {
    for (size_t i = s->net->frames.count; i-- > 0;)
        if (set_has(to, s->net->frames.at[i].to)) net_drop(s->net, i);
}

/* Whether one of these followers has not yet learned the leader's commit index. */
static bool is_ahead(const struct script *s, uint16_t leader, const struct member_set *among) {
    const struct raft *l = s->net->nodes[leader].state;
    if (!l || !set_has(among, leader) || !raft_leads(l)) return false;
    for (uint16_t i = 1; i <= s->net->count; i++) {
        const struct raft *r = s->net->nodes[i].state;
        if (r && set_has(among, i) && r->leader == leader && r->term == l->term && r->commit < l->commit) return true;
    }
    return false;
}

static void stabilize(struct script *s, struct member_set among) {
    if (set_is_empty(&among)) among = (struct member_set){{UINT64_MAX, UINT64_MAX}};
    deliver(s, &among);
    for (uint16_t i = 1; i <= s->net->count; i++) {
        if (!is_ahead(s, i, &among)) continue;
        net_timer(s->net, i, RAFT_TIMER_HEARTBEAT);
        deliver(s, &among);
    }
}

/* Commands that only print something are ignored. */
static void carry_out(struct script *s, const char *command) {
    const char *arguments = command + strcspn(command, " ");
    struct member_set who = numbers(arguments), dropped = {0};
    const char *drops = strstr(arguments, "drop=");
    uint16_t node = first_of(&who);
    if (drops) dropped = numbers(drops + 5);
    if (!strncmp(command, "add-nodes", 9)) add_nodes(s, arguments + strspn(arguments, " "));
    if (!s->net) return;
    if (!strncmp(command, "campaign", 8) && !raft_leads(net_raft(s->net, node))) time_out(s, node, true);
    if (!strncmp(command, "tick-election", 13)) time_out(s, node, s->patience[node] <= ELECTION_TICKS);
    if (!strncmp(command, "set-randomized-election-timeout", 31))
        s->patience[node] = (unsigned)strtoul(strstr(command, "timeout=") + 8, NULL, 10);
    if (!strncmp(command, "forget-leader", 13) && net_raft(s->net, node)->role == QRT_ROLE_FOLLOWER)
        net_raft(s->net, node)->leader = 0;
    if (!strncmp(command, "tick-heartbeat", 14)) net_timer(s->net, node, RAFT_TIMER_HEARTBEAT);
    if (!strncmp(command, "propose ", 8)) net_propose(s->net, node, strrchr(command, ' ') + 1);
    if (!strncmp(command, "stabilize", 9)) stabilize(s, who);
    if (!strncmp(command, "deliver-msgs", 12)) {
        drop(s, &dropped);
        deliver(s, &who);
    }
    if (!strncmp(command, "transfer-leadership", 19))
        net_change(s->net, (uint16_t)strtoul(strstr(command, "from=") + 5, NULL, 10), CHANGE_LEADER,
                   (uint16_t)strtoul(strstr(command, "to=") + 3, NULL, 10));
    if (!strncmp(command, "compact", 7)) {
        uint64_t to = strtoull(strrchr(command, ' '), NULL, 10) - s->base;
        net_compact(s->net, node, s->net->nodes[node].applied - to);
    }
}

/* ---- states of the nodes ---- */

static void print_node(const struct script *s, uint16_t id, struct buffer *out) {
    static const char *const roles[] = {[QRT_ROLE_FOLLOWER] = "Follower",
                                        [QRT_ROLE_PRE_CANDIDATE] = "PreCandidate",
                                        [QRT_ROLE_CANDIDATE] = "Candidate",
                                        [QRT_ROLE_LEADER] = "Leader"};
    const struct raft *r = s->net->nodes[id].state;
    uint64_t base = s->empty[id] && !r->log.last ? 0 : s->base;
    buffer_printf(out, "  n%u State%s term=%llu vote=%u lead=%u commit=%llu applied=%llu log=[%llu..%llu]", id,
                  roles[r->role], (unsigned long long)r->term, r->vote, r->leader,
                  (unsigned long long)(base + r->commit), (unsigned long long)(base + r->applied),
                  (unsigned long long)(base + log_first(&r->log)), (unsigned long long)(base + r->log.last));
    for (uint64_t i = log_first(&r->log); i <= r->log.last; i++)
        buffer_printf(out, " %llu/%llu", (unsigned long long)log_term(&r->log, i), (unsigned long long)(base + i));
    buffer_printf(out, "\n");
}

/* Reads the reference states after the next block. Returns true if no message is in flight there. */
static bool read_states(FILE *states, char *head, size_t size, struct buffer *wanted) {
    char line[4096];
    long at = ftell(states);
    buffer_clear(wanted);
    if (!fgets(head, (int)size, states)) return false;
    for (at = ftell(states); fgets(line, sizeof line, states) && *line == ' '; at = ftell(states))
        buffer_append(wanted, line, strlen(line));
    fseek(states, at, SEEK_SET);
    return strstr(head, "quiet=true") != NULL;
}

static bool changes_members(FILE *f) {
    char line[1024];
    bool changes = false;
    while (fgets(line, sizeof line, f)) changes |= !strncmp(line, "propose-conf-change", 19);
    rewind(f);
    return changes;
}

void published_script(struct published *p, const char *file, FILE *f, FILE *states) {
    struct script s = {0};
    struct block b = {0};
    struct buffer wanted = {0}, got = {0};
    char head[256];
    if (changes_members(f)) return;
    while (block_read(f, &b)) {
        bool quiet = read_states(states, head, sizeof head, &wanted);
        carry_out(&s, b.command);
        if (!quiet) continue;
        buffer_clear(&got);
        for (uint16_t i = 1; s.net && i <= s.net->count; i++)
            if (s.net->nodes[i].up) print_node(&s, i, &got);
        p->quiet_blocks++;
        published_judge(p, &p->quiet_agree, file, &b, buffer_text(&wanted), buffer_text(&got));
    }
    buffer_free(&wanted);
    buffer_free(&got);
    if (s.net) net_free(s.net);
}
