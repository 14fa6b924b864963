/* Keys of nodes and clients started by hand. Each secret key is in its own file, mode 0600, as TOML:
 *
 *     # The secret key of n2 of orders. Keep it there.
 *     [key]
 *     public = "..."
 *     secret = "..."
 *
 * The cluster file says who owns a key. */
#include "deploy/keys.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"

#ifndef QRT_HAVE_LIVE
qrt_status deploy_key_new(char public_key[DEPLOY_KEY_TEXT], char secret_key[DEPLOY_KEY_TEXT], struct error *e) {
    *public_key = *secret_key = 0;
    return error_set(e, QRT_EUNSUPPORTED, "this build has no live runtime and therefore no keys: build it with libzmq");
}

bool deploy_key_public(const char *secret_key, char public_key[DEPLOY_KEY_TEXT]) {
    *public_key = 0;
    return *secret_key == 0;
}
#endif

/* ---- key files ---- */

static qrt_status on_key(void *context, const struct toml_item *item, struct error *e) {
    struct key_file *k = context;
    bool public = !strcmp(item->key, "public");
    if (strcmp(item->table, "key")) return error_set(e, QRT_EPARSE, "a key file has [key], public and secret");
    if (item->type == TOML_TABLE) return QRT_OK;
    if ((!public && strcmp(item->key, "secret")) || item->type != TOML_STRING ||
        strlen(item->text) != DEPLOY_KEY_TEXT - 1)
        return error_set(e, QRT_EPARSE, "a key file has [key], public and secret, each with 40 characters");
    memcpy(public ? k->public_key : k->secret_key, item->text, DEPLOY_KEY_TEXT);
    return QRT_OK;
}

qrt_status key_file_read(const char *path, struct key_file *k, struct error *e) {
    struct os_about about;
    struct error own = {0};
    struct buffer text = {0};
    char public[DEPLOY_KEY_TEXT];
    if (!os_about(path, &about))
        return error_set(
            e, QRT_EIO,
            "the key file %.128s cannot be read: %s; copy it from the host where `quorate keygen` created it", path,
            strerror(errno));
    if (file_check(path, TOML_SIZE_MAX, e)) return e->status;
    if (os_is_exposed(path))
        return error_set(e, QRT_EDENIED, "other users can read the secret key in %s: run chmod 600 on it", path);
    qrt_status status = deploy_text_read("key", path, &text, e);
    if (status) return status;
    status = toml_read(bytes_of(text.data, text.size), on_key, k, &own);
    buffer_free(&text);
    if (status) return error_set(e, status, "%.128s: %.360s", path, own.text);
    if (!*k->secret_key)
        return error_set(e, QRT_EPARSE,
                         "%s has no secret key: copy it again from the host where `quorate keygen` created it", path);
    if (deploy_key_public(k->secret_key, public) && !strcmp(public, k->public_key)) return QRT_OK;
    return error_set(e, QRT_EPARSE, "%s: the public key does not belong to the secret one", path);
}

qrt_status key_file_path(const char *path, const char *name, char out[KEY_PATH_MAX], struct error *e) {
    int folder = (int)strlen(path);
    while (folder && !strchr(OS_SEPARATORS, path[folder - 1])) folder--;
    int size = snprintf(out, KEY_PATH_MAX, "%.*skeys%s%s%s", folder, path, *name ? "/" : "", name, *name ? ".key" : "");
    if (size > 0 && size < KEY_PATH_MAX - 8) return QRT_OK;
    return error_set(e, QRT_ETOOLARGE, "the path of %.200s is too long: that of a key holds at most %d bytes", path,
                     KEY_PATH_MAX - 9);
}

/* ---- this process's identity ---- */

static qrt_status find_client(struct deploy_config *c, const char *key, struct error *e) {
    for (size_t i = 0; i < c->client_count; i++)
        if (!strcmp(c->clients[i].public_key, c->public_key)) {
            memcpy(c->name, c->clients[i].name, sizeof c->name);
            return QRT_OK;
        }
    return error_set(e, QRT_EDENIED,
                     "the key in %s belongs to no client of the cluster file: use the cluster file that has it, or "
                     "create a new key with `quorate keygen`",
                     key);
}

/* Finds the secret key of the only client that has a key beside the file. Fails if the choice is ambiguous. */
static qrt_status only_client(const struct deploy_config *c, const char *path, char out[KEY_PATH_MAX],
                              struct error *e) {
    char file[KEY_PATH_MAX], names[256] = "";
    size_t found = 0, length = 0;
    for (size_t i = 0; i < c->client_count; i++) {
        if (key_file_path(path, c->clients[i].name, file, e)) return e->status;
        if (!os_may(file, 0)) continue;
        if (!found++) memcpy(out, file, sizeof file);
        if (length < sizeof names)
            length +=
                (size_t)snprintf(names + length, sizeof names - length, "%s%s", length ? ", " : "", c->clients[i].name);
    }
    if (found == 1) return QRT_OK;
    return error_set(e, QRT_EINVAL,
                     "a client of %s needs its key: give the file, which `quorate keygen` created as keys/NAME.key%s%s",
                     path, found ? "; this directory has keys of " : "", names);
}

qrt_status deploy_identity(struct deploy_file *f, const char *path, uint16_t node, const char *key, struct error *e) {
    struct deploy_config *c = &f->config;
    char name[16], own[KEY_PATH_MAX];
    struct key_file k = {0};
    c->self = deploy_find(c, node);
    if (node && (!c->self || !c->nodes[c->self].part))
        return error_set(e, QRT_ENOTFOUND,
                         "%s has no node %u; nodes are 1 to %u. Added nodes are in the file that `quorate member` has "
                         "written: copy that file here",
                         path, node, deploy_latest(c));
    if (!c->curve && !key) return QRT_OK;
    if (!c->curve) return error_set(e, QRT_EINVAL, "%s has no keys: leave out the key", path);
    snprintf(name, sizeof name, "n%u", node);
    if (!key && (node ? key_file_path(path, name, own, e) : only_client(c, path, own, e))) return e->status;
    if (!key) key = own;
    if (key_file_read(key, &k, e)) return e->status;
    memcpy(c->public_key, k.public_key, sizeof k.public_key);
    memcpy(c->secret_key, k.secret_key, sizeof k.secret_key);
    if (!node) return find_client(c, key, e);
    if (!strcmp(c->public_key, c->nodes[c->self].public_key)) return QRT_OK;
    return error_set(e, QRT_EDENIED, "the key in %s is not that of node %u in %s", key, node, path);
}
