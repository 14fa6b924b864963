/* The tables of quorums: `committed` and `vote`, of one majority or of two at once. See published.h. */
#include <stdlib.h>
#include <string.h>

#include "protocol/joint.h"
#include "protocol/raft/raft.h"
#include "support/published.h"

struct table_case {
    struct raft raft;                  /* a node's slot is its id */
    int given[2 * MEMBERS_MAX], count; /* ids in the order of their values */
    struct member_set known, yes, no;
    uint64_t acknowledged[MEMBERS_MAX];
};

static void ids_read(struct table_case *c, struct member_set *voters, const char *text) {
    for (char *end; text && *text && *text != ')'; text = end) {
        int id = (int)strtoul(text, &end, 10);
        if (end == text) {
            end++;
            continue;
        }
        if (!set_has(&c->raft.config.voters, id) && !set_has(&c->raft.config.before, id)) c->given[c->count++] = id;
        set_add(voters, id);
    }
}

static void values_read(struct table_case *c, const char *text) {
    for (int i = 0; i < c->count && *text && *text != ')'; i++) {
        text += strspn(text, "(, ");
        int id = c->given[i];
        if (*text != '_') set_add(&c->known, id);
        if (*text == 'y') set_add(&c->yes, id);
        if (*text == 'n') set_add(&c->no, id);
        c->acknowledged[id] = strtoull(text, NULL, 10);
        text += strcspn(text, ",)");
    }
}

static void case_read(struct table_case *c, const char *line) {
    const char *voters = strstr(line, "cfg=("), *before = strstr(line, "cfgj=("), *values = strstr(line, "idx=");
    *c = (struct table_case){.raft = {.members.count = MEMBERS_MAX, .config.index = 1}};
    ids_read(c, &c->raft.config.voters, voters ? voters + 5 : NULL);
    ids_read(c, &c->raft.config.before, before ? before + 6 : NULL);
    if (!values) values = strstr(line, "votes=");
    if (values) values_read(c, strchr(values, '('));
}

/* Each voter's bar is as long as the number of voters with a lower index. */
static void picture_print(const struct table_case *c, struct buffer *out) {
    struct member_set all = set_union(&c->raft.config.voters, &c->raft.config.before);
    int n = (int)set_count(&all);
    if (n) buffer_printf(out, "%*s    idx\n", n, "");
    for (int id = 0; id < MEMBERS_MAX; id++) {
        int bar = 0;
        if (!set_has(&all, id)) continue;
        bool known = set_has(&c->known, id);
        for (int other = 0; other < MEMBERS_MAX && known; other++)
            bar += set_has(&all, other) && c->acknowledged[other] < c->acknowledged[id];
        for (int i = 0; i < bar; i++) buffer_printf(out, "x");
        buffer_printf(out, "%s%*s %5llu    (id=%d)\n", known ? ">" : "?", n - bar, "",
                      (unsigned long long)c->acknowledged[id], id);
    }
}

static void answer_print(const struct table_case *c, bool vote, struct buffer *out) {
    static const char *const results[] = {
        [QUORUM_PENDING] = "VotePending", [QUORUM_WON] = "VoteWon", [QUORUM_LOST] = "VoteLost"};
    if (vote) {
        buffer_printf(out, "%s\n", results[raft_vote(&c->raft, &c->yes, &c->no)]);
        return;
    }
    uint64_t index = raft_reached(&c->raft, c->acknowledged);
    picture_print(c, out);
    if (index == JOINT_UNBOUNDED)
        buffer_printf(out, "<empty majority quorum>∞\n");
    else
        buffer_printf(out, "%llu\n", (unsigned long long)index);
}

void published_quorums(struct published *p, const char *file, FILE *f) {
    struct block b = {0};
    while (block_read(f, &b)) {
        struct table_case c;
        struct buffer got = {0};
        case_read(&c, b.command);
        answer_print(&c, !strncmp(b.command, "vote", 4), &got);
        p->cases++;
        published_judge(p, &p->agree, file, &b, buffer_text(&b.wanted), buffer_text(&got));
        buffer_free(&got);
    }
}
