/* Creates keys, and writes the public ones into the cluster file: a new line goes after its table's header, an old line
 * is replaced, and nothing else changes. The file and the keys are written under a temporary name and renamed, so a
 * crash leaves the old or the new version. */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"
#include "cluster/json/values.h"
#include "deploy/keys.h"

static qrt_status write_whole(const char *path, const char *text, size_t size, mode_t mode, struct error *e) {
    char new[KEY_PATH_MAX];
    snprintf(new, sizeof new, "%.500s.new", path);
    int fd = file_open(new, O_WRONLY | O_CREAT | O_TRUNC, mode);
    bool sound = fd >= 0 && !fchmod(fd, mode) && write(fd, text, size) == (ssize_t)size && !fsync(fd);
    if (fd >= 0) sound = !close(fd) && sound;
    if (sound && !rename(new, path)) return QRT_OK;
    error_set(e, QRT_EIO, "%s cannot be written: %s", path, strerror(errno));
    unlink(new);
    return e->status;
}

static qrt_status key_write(const char *path, const char *cluster, const char *name, struct key_file *k, char *file,
                            struct error *e) {
    char folder[KEY_PATH_MAX], text[512];
    if (deploy_key_new(k->public_key, k->secret_key, e) || key_file_path(path, "", folder, e) ||
        key_file_path(path, name, file, e))
        return e->status;
    if (mkdir(folder, 0700) && errno != EEXIST)
        return error_set(e, QRT_EIO, "the folder %s cannot be created: %s", folder, strerror(errno));
    int size = snprintf(text, sizeof text,
                        "# The secret key of %s of %s. Keep it there.\n[key]\npublic = \"%s\"\nsecret = \"%s\"\n", name,
                        cluster, k->public_key, k->secret_key);
    return write_whole(file, text, (size_t)size, 0600, e);
}

qrt_status deploy_key_make(const char *path, const char *cluster, const char *name, char public_key[DEPLOY_KEY_TEXT],
                           bool *made, struct error *e) {
    struct key_file k = {0};
    char file[KEY_PATH_MAX];
    if (key_file_path(path, name, file, e)) return e->status;
    *made = access(file, F_OK) != 0;
    if (*made ? key_write(path, cluster, name, &k, file, e) : key_file_read(file, &k, e)) return e->status;
    memcpy(public_key, k.public_key, sizeof k.public_key);
    return QRT_OK;
}

void deploy_key_unmake(const char *path, const char *name) {
    char file[KEY_PATH_MAX];
    struct error ignored;
    if (!key_file_path(path, name, file, &ignored)) unlink(file);
}

#define LOCK_PAUSE_NS 20000000

qrt_status deploy_lock(const char *path, int64_t patience, int *lock, struct error *e) {
    char folder[KEY_PATH_MAX] = ".";
    const char *slash = strrchr(path, '/');
    if (slash) text_format(folder, sizeof folder, "%.*s", (int)(slash - path) + 1, path);
    *lock = file_open(folder, O_RDONLY | O_DIRECTORY, 0);
    while (*lock >= 0 && flock(*lock, LOCK_EX | LOCK_NB)) {
        if (errno == EWOULDBLOCK && patience > 0) {
            nanosleep(&(struct timespec){0, LOCK_PAUSE_NS}, NULL);
            patience -= LOCK_PAUSE_NS;
            continue;
        }
        bool busy = errno == EWOULDBLOCK;
        close(*lock);
        *lock = -1;
        if (busy)
            return error_set(e, QRT_EBUSY, "another command is changing %s or the keys beside it: try again", path);
    }
    return QRT_OK;
}

qrt_status deploy_text_write(const char *path, const struct buffer *text, struct error *e) {
    struct stat about;
    mode_t mode = stat(path, &about) ? 0644 : about.st_mode & 0777;
    return write_whole(path, (const char *)text->data, text->size, mode, e);
}

struct keygen {
    const char *path, *rotate, *text;
    const struct deploy_config *config;
    struct buffer out; /* the new text of the cluster file */
    size_t copied;     /* bytes of the old text */
    char name[DEPLOY_NAME_MAX];
    const char *new; /* this table's new key, already written: the old key's line is dropped */
    struct key_file key;
    json_t *made;
    bool rotated;
};

/* A node whose place was reused needs no key, and gets "-". */
static const char *present_key(const struct deploy_config *c, const char *name, bool node) {
    uint16_t place = node ? deploy_find(c, (uint16_t)strtoul(name + 1, NULL, 10)) : 0;
    if (node) return place ? c->nodes[place].public_key : "-";
    for (size_t i = 0; i < c->client_count; i++)
        if (!strcmp(c->clients[i].name, name)) return c->clients[i].public_key;
    return "";
}

static void keygen_copy_until(struct keygen *g, size_t at) {
    buffer_append(&g->out, g->text + g->copied, at - g->copied);
    g->copied = at;
}

/* Handles a table's header. A new key's line goes right after it. */
static qrt_status on_table(struct keygen *g, const struct toml_item *item, struct error *e) {
    bool node = !strncmp(item->table, "node.", 5), client = !strncmp(item->table, "client.", 7);
    char file[KEY_PATH_MAX];
    g->new = NULL;
    if (!node && !client) return QRT_OK;
    text_format(g->name, sizeof g->name, "%s%s", node ? "n" : "", item->table + (node ? 5 : 7));
    bool wanted = g->rotate && !strcmp(g->rotate, g->name);
    g->rotated = g->rotated || wanted;
    if (!wanted && (g->rotate || *present_key(g->config, g->name, node))) return QRT_OK;
    if (key_write(g->path, g->config->cluster, g->name, &g->key, file, e)) return e->status;
    g->new = g->key.public_key;
    keygen_copy_until(g, item->end);
    if (g->out.size && g->out.data[g->out.size - 1] != '\n') buffer_append(&g->out, "\n", 1);
    buffer_printf(&g->out, "key = \"%s\"\n", g->new);
    json_array_append_new(g->made, json_pack("{s:s, s:s, s:s}", "name", g->name, "public", g->new, "file", file));
    return QRT_OK;
}

static qrt_status on_line(void *context, const struct toml_item *item, struct error *e) {
    struct keygen *g = context;
    if (item->type == TOML_TABLE) return on_table(g, item, e);
    if (!g->new || strcmp(item->key, "key")) return QRT_OK;
    keygen_copy_until(g, item->at);
    g->copied = item->end;
    return QRT_OK;
}

static qrt_status keygen(struct keygen *g, struct bytes text, struct error *e) {
    qrt_status status = toml_read(text, on_line, g, e);
    if (!status && g->rotate && !g->rotated)
        return error_set(
            e, QRT_ENOTFOUND,
            "%s has neither a node nor a client '%s': add the table [client.NAME] with a role, or [node.N], first",
            g->path, g->rotate);
    if (status || !json_array_size(g->made)) return status;
    keygen_copy_until(g, text.size);
    return deploy_text_write(g->path, &g->out, e);
}

#define KEYGEN_NS INT64_C(10000000000)

qrt_status deploy_keygen(const char *path, const char *rotate, struct buffer *out, struct error *e) {
    struct deploy_file *f = mem_zero(1, sizeof *f);
    struct buffer text = {0};
    int lock;
    qrt_status status = deploy_lock(path, KEYGEN_NS, &lock, e);
    if (!status) status = deploy_text_read("cluster", path, &text, e);
    struct bytes whole = bytes_of(text.data, text.size);
    if (!status) status = deploy_file_parse(f, whole, path, false, e);
    struct keygen g = {.path = path, .rotate = rotate, .text = (char *)text.data, .config = &f->config};
    g.made = json_array();
    if (!status) status = keygen(&g, whole, e);
    buffer_clear(out);
    print_value(g.made, JSON_INDENT(1), out);
    buffer_free(&g.out);
    buffer_free(&text);
    free(f);
    if (lock >= 0) close(lock);
    return status;
}
