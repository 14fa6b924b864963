/* The folder of a cluster whose members change, used again by a later one. Who is a member stands in the nodes' logs; with whom it began
 * does not, and a node that believed in others could be elected without the latest entries. So the folder has a file that says it. Who
 * was added is there from the beginning. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "runtime/live/hosting.h"

#define FILE_NAME "founders"

static bool holds(const char *folder, unsigned node) {
    char path[OPTION_TEXT_MAX + 16];
    snprintf(path, sizeof path, "%s/n%u", folder, node);
    return access(path, F_OK) == 0;
}

/* 0: the folder does not say. */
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
    snprintf(path, sizeof path, "%s/" FILE_NAME, folder);
    unsigned founders = l->config.founders, began = read_founders(path), there = live_there(l);
    if (!founders && !began) return live_made_nodes(l, e);
    if (!began && l->config.shards.count && live_made_nodes(l, e)) return e->status;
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
