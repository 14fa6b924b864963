/* With what the data in a folder was made, for the next cluster that uses it: a file beside the nodes' folders. Another protocol takes
 * all of its records for damage, and writes that down; another machine saves snapshots that the first cannot read; and fewer nodes
 * acknowledge what the others do not know when they are back. A folder of a version that wrote no such file gets one. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/toml.h"
#include "runtime/live/live.h"
#include "shard/owners.h"

#define FILE_NAME "made-with"

struct made {
    char protocol[OPTION_TEXT_MAX], machine[OPTION_TEXT_MAX]; /* "": it does not say */
    unsigned nodes;
    char shards[16], replicas[16]; /* "0": every node has all data */
    char placement[16];
    bool replaces; /* its shards may have other members than they began with */
};

static qrt_status on_item(void *context, const struct toml_item *item, struct error *e) {
    struct made *m = context;
    (void)e;
    if (!strcmp(item->key, "protocol")) text_format(m->protocol, sizeof m->protocol, "%s", item->text);
    if (!strcmp(item->key, "machine")) text_format(m->machine, sizeof m->machine, "%s", item->text);
    if (!strcmp(item->key, "nodes")) m->nodes = (unsigned)strtoul(item->text, NULL, 10);
    if (!strcmp(item->key, "shards")) text_format(m->shards, sizeof m->shards, "%s", item->text);
    if (!strcmp(item->key, "replicas")) text_format(m->replicas, sizeof m->replicas, "%s", item->text);
    if (!strcmp(item->key, "placement")) text_format(m->placement, sizeof m->placement, "%s", item->text);
    if (!strcmp(item->key, "replaces")) m->replaces = true;
    return QRT_OK;
}

/* Without the file the nodes' folders say how many there were; 0: none has any data. */
static void read_made(const char *folder, struct made *m) {
    struct buffer text = {0};
    struct error ignored;
    char path[OPTION_TEXT_MAX + 32];
    unsigned had = 0;
    *m = (struct made){.shards = "0", .replicas = "0", .placement = "modulo"};
    for (unsigned i = 1; i <= FAULT_NODES_MAX; i++) { /* the disk of any may be lost */
        snprintf(path, sizeof path, "%s/n%u/root", folder, i);
        if (!access(path, F_OK)) had = i;
    }
    snprintf(path, sizeof path, "%s/" FILE_NAME, folder);
    if (had && !access(path, F_OK) && !file_read(path, 4096, &text, &ignored))
        (void)!toml_read(bytes_of(text.data, text.size), on_item, m, &ignored);
    if (!m->nodes) m->nodes = had;
    buffer_free(&text);
}

static struct made made_by(const struct live *l) {
    const char *machine = l->config.machine ? l->config.machine->name : "";
    const struct shards *s = &l->config.shards;
    struct made m = {.nodes = live_there(l), .replaces = s->change};
    text_format(m.shards, sizeof m.shards, "%u", s->count);
    text_format(m.replicas, sizeof m.replicas, "%u", s->replicas);
    text_format(m.placement, sizeof m.placement, "%s",
                owners_name(s->count ? (uint8_t)l->config.options.placement : 0));
    text_format(m.protocol, sizeof m.protocol, "%s", l->config.protocol->name);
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

qrt_status live_made_check(const struct live *l, struct error *e) {
    struct made was, is = made_by(l);
    read_made(l->config.options.data, &was);
    qrt_status status = check(l, "protocol", was.protocol, is.protocol, e);
    if (!status) status = check(l, "machine", was.machine, is.machine, e);
    if (!status && was.nodes) status = check(l, "shards", was.shards, is.shards, e);
    if (!status && was.nodes) status = check(l, "placement", was.placement, is.placement, e);
    if (!status && was.nodes && was.replaces != is.replaces)
        return error_set(e, QRT_EINVAL, "the data in %.200s was created %s replace_after=: %s, or use another folder",
                         l->config.options.data, was.replaces ? "with" : "without",
                         was.replaces ? "set it" : "leave it out");
    return status || !was.nodes ? status : check(l, "replicas", was.replicas, is.replicas, e);
}

qrt_status live_made_nodes(const struct live *l, struct error *e) {
    struct made was;
    char before[16], now[16];
    unsigned is = live_there(l);
    read_made(l->config.options.data, &was);
    snprintf(before, sizeof before, "%u", was.nodes);
    snprintf(now, sizeof now, "%u", is);
    bool grows = is > was.nodes && 2 * was.nodes > is && !l->config.shards.count;
    return !was.nodes || grows ? QRT_OK : check(l, "nodes", before, now, e);
}

void live_made_note(const struct live *l) {
    struct made was, is = made_by(l);
    struct buffer text = {0};
    char path[OPTION_TEXT_MAX + 16];
    read_made(l->config.options.data, &was);
    if (!strcmp(was.protocol, is.protocol) && was.nodes == is.nodes) return;
    snprintf(path, sizeof path, "%s/" FILE_NAME, l->config.options.data);
    buffer_printf(&text, "protocol = \"%s\"\nmachine = \"%s\"\nnodes = %u\n", is.protocol, is.machine, is.nodes);
    if (l->config.shards.count)
        buffer_printf(&text, "shards = %s\nreplicas = %s\nplacement = \"%s\"\n", is.shards, is.replicas, is.placement);
    if (is.replaces) buffer_printf(&text, "replaces = true\n");
    (void)!file_save(path, text.data, text.size);
    buffer_free(&text);
}
