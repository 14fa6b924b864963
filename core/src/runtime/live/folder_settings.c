/* The settings that a data folder was created with, so that a later cluster on that folder can be checked against them.
 * There are two files beside the nodes' folders:
 *
 *   made-with  the options that may not change. Another protocol would treat all records as damaged, and
 *              store that. Another machine would save snapshots that the first cannot read. Fewer nodes would
 *              acknowledge writes that the others lack when they return. With other nodes, copies or dialect, a
 *              versioned store would ask nodes that do not have the key. New quorums need not overlap the old ones.
 *              With another limit on sessions, the log would execute other commands when it is applied again. What an
 *              earlier version did not write is added.
 *   founders   the number of initial members, if members may change. The logs hold only the changes, and a node that
 *              assumed other initial members could be elected without the latest entries. Nodes that were added start
 *              with the cluster. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"
#include "base/toml.h"
#include "runtime/live/hosting.h"
#include "shard/owners.h"

#define SETTINGS_FILE "made-with"
#define FOUNDERS_FILE "founders"
/* Follows the number of shards. 0.3.0 would misread the logs of this format; so it sees another value, and refuses. */
#define SHARDS_FORMAT ", format 2"

struct folder_settings {
    char protocol[OPTION_TEXT_MAX], machine[OPTION_TEXT_MAX]; /* "": not recorded */
    unsigned nodes;
    char shards[16], replicas[16]; /* "0": every node has all data */
    char placement[16], witnesses[16];
    char copies[16];                                      /* of a versioned store; "": not recorded */
    char quorum[OPTION_TEXT_MAX], sessions[16], seed[24]; /* "": not recorded, or it may change */
    bool marked;                                          /* with SHARDS_FORMAT */
    bool replaces;                                        /* a shard's members may have changed */
};

static void read_shards(struct folder_settings *m, const char *text) {
    const char *format = strchr(text, ',');
    m->marked = format && !strcmp(format, SHARDS_FORMAT);
    text_format(m->shards, sizeof m->shards, "%.*s", (int)(m->marked ? (size_t)(format - text) : strlen(text)), text);
}

static qrt_status on_item(void *context, const struct toml_item *item, struct error *e) {
    struct folder_settings *m = context;
    (void)e;
    if (!strcmp(item->key, "protocol")) text_format(m->protocol, sizeof m->protocol, "%s", item->text);
    if (!strcmp(item->key, "machine")) text_format(m->machine, sizeof m->machine, "%s", item->text);
    if (!strcmp(item->key, "nodes")) m->nodes = (unsigned)strtoul(item->text, NULL, 10);
    if (!strcmp(item->key, "shards")) read_shards(m, item->text);
    if (!strcmp(item->key, "replicas")) text_format(m->replicas, sizeof m->replicas, "%s", item->text);
    if (!strcmp(item->key, "placement")) text_format(m->placement, sizeof m->placement, "%s", item->text);
    if (!strcmp(item->key, "witnesses")) text_format(m->witnesses, sizeof m->witnesses, "%s", item->text);
    if (!strcmp(item->key, "copies")) text_format(m->copies, sizeof m->copies, "%s", item->text);
    if (!strcmp(item->key, "quorum")) text_format(m->quorum, sizeof m->quorum, "%s", item->text);
    if (!strcmp(item->key, "sessions")) text_format(m->sessions, sizeof m->sessions, "%s", item->text);
    if (!strcmp(item->key, "seed")) text_format(m->seed, sizeof m->seed, "%s", item->text);
    if (!strcmp(item->key, "replaces")) m->replaces = true;
    return QRT_OK;
}

/* Without the file, the nodes' folders give the number of nodes; 0: no node has data. */
static void read_settings(const char *folder, struct folder_settings *m) {
    struct buffer text = {0};
    struct error ignored;
    char path[OPTION_TEXT_MAX + 32];
    unsigned had = 0;
    *m = (struct folder_settings){.shards = "0", .replicas = "0", .placement = "modulo", .witnesses = "0"};
    for (unsigned i = 1; i <= FAULT_NODES_MAX; i++) { /* any node's disk may be lost */
        snprintf(path, sizeof path, "%s/n%u/root", folder, i);
        if (!access(path, F_OK)) had = i;
    }
    snprintf(path, sizeof path, "%s/" SETTINGS_FILE, folder);
    if (had && !access(path, F_OK) && !file_read(path, 4096, &text, &ignored))
        (void)!toml_read(bytes_of(text.data, text.size), on_item, m, &ignored);
    if (!m->nodes) m->nodes = had;
    buffer_free(&text);
}

static struct key_quorums quorums_of(const struct live *l) {
    struct key_quorums any;
    l->config.protocol->store->quorums(l->config.protocol_options, live_there(l), bytes_text(""), &any);
    return any;
}

static struct folder_settings settings_of(const struct live *l) {
    const char *machine = l->config.machine ? l->config.machine->name : "";
    const struct shards *s = &l->config.shards;
    struct folder_settings m = {.nodes = live_there(l), .replaces = s->change};
    text_format(m.witnesses, sizeof m.witnesses, "%u", runtime_witnesses(&l->config));
    text_format(m.shards, sizeof m.shards, "%u", s->count);
    text_format(m.replicas, sizeof m.replicas, "%u", s->replicas);
    text_format(m.placement, sizeof m.placement, "%s",
                owners_name(s->count ? (uint8_t)l->config.options.placement : 0));
    text_format(m.protocol, sizeof m.protocol, "%s", l->config.protocol->name);
    if (l->config.protocol->versioned) {
        struct key_quorums any = quorums_of(l);
        text_format(m.copies, sizeof m.copies, "%u", any.copies);
        if (any.dialect) text_format(m.placement, sizeof m.placement, "%s", any.dialect);
    }
    if (protocol_votes(l->config.protocol)) text_format(m.quorum, sizeof m.quorum, "%s", l->config.options.quorum);
    if (!s->count && !l->config.protocol->versioned) /* a shard's limit is in its log */
        text_format(m.sessions, sizeof m.sessions, "%u", (unsigned)l->config.options.sessions);
    text_format(m.seed, sizeof m.seed, "%llu", (unsigned long long)l->config.options.seed);
    if (machine_find(machine)) text_format(m.machine, sizeof m.machine, "%s", machine); /* else it is the user's own */
    return m;
}

static qrt_status check(const struct live *l, const char *name, const char *was, const char *is, struct error *e) {
    if (!*was || !*is || !strcmp(was, is)) return QRT_OK;
    return error_set(e, QRT_EINVAL,
                     "the data in %.200s was created with %s=%.60s, and this cluster has %.60s: use the same value, or "
                     "another folder",
                     l->config.options.data, name, was, is);
}

/* A versioned store records its ring's dialect as "placement": 0.3.0 checks that key too, and so refuses the folder. */
static const char *dialect_of(const struct folder_settings *m) {
    return strcmp(m->placement, "modulo") ? m->placement : "xxh3";
}

qrt_status folder_settings_check(const struct live *l, struct error *e) {
    struct folder_settings was, is = settings_of(l);
    read_settings(l->config.options.data, &was);
    qrt_status status = check(l, "protocol", was.protocol, is.protocol, e);
    if (!status) status = check(l, "machine", was.machine, is.machine, e);
    if (!status && was.nodes) status = check(l, "witnesses", was.witnesses, is.witnesses, e);
    if (!status) status = check(l, "copies", was.copies, is.copies, e);
    if (!status && was.nodes) status = check(l, "shards", was.shards, is.shards, e);
    if (!status && was.nodes && *is.copies) status = check(l, "dialect", dialect_of(&was), dialect_of(&is), e);
    if (!status && was.nodes) status = check(l, "placement", was.placement, is.placement, e);
    if (!status) status = check(l, "quorum", was.quorum, is.quorum, e);
    if (!status) status = check(l, "sessions", was.sessions, is.sessions, e);
    if (!status && check(l, "seed", was.seed, is.seed, e)) return e->status = QRT_EFOREIGN; /* it names the cluster */
    if (!status && was.nodes && was.replaces != is.replaces)
        return error_set(e, QRT_EINVAL, "the data in %.200s was created %s replace_after=: %s, or use another folder",
                         l->config.options.data, was.replaces ? "with" : "without",
                         was.replaces ? "set it" : "leave it out");
    return status || !was.nodes ? status : check(l, "replicas", was.replicas, is.replicas, e);
}

qrt_status folder_settings_check_nodes(const struct live *l, struct error *e) {
    struct folder_settings was;
    char before[16], now[16];
    unsigned is = live_there(l);
    read_settings(l->config.options.data, &was);
    unsigned witnesses = runtime_witnesses(&l->config); /* the option `nodes` does not count them */
    snprintf(before, sizeof before, "%u", was.nodes - witnesses);
    snprintf(now, sizeof now, "%u", is - witnesses);
    bool grows =
        is > was.nodes && 2 * was.nodes > is && !l->config.shards.count && !witnesses && !l->config.protocol->versioned;
    return !was.nodes || grows ? QRT_OK : check(l, "nodes", before, now, e);
}

void folder_settings_save(const struct live *l) {
    struct folder_settings was, is = settings_of(l);
    struct buffer text = {0};
    char path[OPTION_TEXT_MAX + 16];
    read_settings(l->config.options.data, &was);
    bool whole = *was.seed && !strcmp(was.copies, is.copies) && (was.marked || !l->config.shards.count);
    if (!strcmp(was.protocol, is.protocol) && was.nodes == is.nodes && whole) return;
    snprintf(path, sizeof path, "%s/" SETTINGS_FILE, l->config.options.data);
    buffer_printf(&text, "protocol = \"%s\"\nmachine = \"%s\"\nnodes = %u\n", is.protocol, is.machine, is.nodes);
    if (l->config.shards.count)
        buffer_printf(&text, "shards = \"%s" SHARDS_FORMAT "\"\nreplicas = %s\nplacement = \"%s\"\n", is.shards,
                      is.replicas, is.placement);
    if (runtime_witnesses(&l->config)) buffer_printf(&text, "witnesses = %s\n", is.witnesses);
    if (*is.copies) buffer_printf(&text, "copies = %s\n", is.copies);
    if (*is.copies && strcmp(dialect_of(&is), "xxh3")) buffer_printf(&text, "placement = \"%s\"\n", is.placement);
    if (*is.quorum) buffer_printf(&text, "quorum = \"%s\"\n", is.quorum);
    if (*is.sessions) buffer_printf(&text, "sessions = %s\n", is.sessions);
    buffer_printf(&text, "seed = \"%s\"\n", is.seed);
    if (is.replaces) buffer_printf(&text, "replaces = true\n");
    (void)!file_save(path, text.data, text.size);
    buffer_free(&text);
}

static bool holds(const char *folder, unsigned node) {
    char path[OPTION_TEXT_MAX + 16];
    snprintf(path, sizeof path, "%s/n%u", folder, node);
    return access(path, F_OK) == 0;
}

/* 0: not recorded. */
static unsigned read_founders(const char *path) {
    struct buffer text = {0};
    struct error ignored;
    unsigned founders = 0;
    if (!access(path, F_OK) && !file_read(path, 64, &text, &ignored))
        founders = (unsigned)strtoul(buffer_text(&text), NULL, 10);
    buffer_free(&text);
    return founders;
}

static qrt_status write_founders(const char *path, unsigned founders, struct error *e) {
    char text[16];
    int size = snprintf(text, sizeof text, "%u\n", founders);
    if (file_save(path, text, (uint64_t)size)) return QRT_OK;
    return error_set(e, QRT_EIO, "%s cannot be written: %s", path, strerror(errno));
}

qrt_status live_find_added(struct live *l, struct error *e) {
    const char *folder = l->config.options.data;
    char path[OPTION_TEXT_MAX + 16];
    snprintf(path, sizeof path, "%s/" FOUNDERS_FILE, folder);
    unsigned founders = l->config.founders, began = read_founders(path), there = live_there(l);
    if (!founders && !began) return folder_settings_check_nodes(l, e);
    if (!began && l->config.shards.count && folder_settings_check_nodes(l, e)) return e->status;
    while (holds(folder, there + 1)) there++;
    if (!began && there > founders)
        return error_set(e, QRT_EINVAL,
                         "the cluster in %s has %u nodes and started without spares: leave out spares=", folder, there);
    if ((began && began != founders) || there > live_node_count(l))
        return error_set(
            e, QRT_EINVAL,
            "the cluster in %s started with %u nodes, and has had %u: use nodes=%u, and at least spares=%u", folder,
            began, there, began, there > began ? there - began : 1);
    if (there > live_there(l)) live_fault_grow(l, (uint16_t)there);
    return began ? QRT_OK : write_founders(path, founders, e);
}
