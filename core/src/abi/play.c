/* The interactive page (bindings/play), and its requests. The page is part of the library, or in a checkout a file that
 * is built later. */
#include <string.h>

#include "abi/cluster.h"
#include "abi/last_error.h"
#include "base/file.h"
#include "play/session.h"
#include "tools/run/repeat.h"

#define BEGINS "data-start=\""

/* The page; empty if this build has none. */
static struct bytes built_page(void) {
#if defined(QRT_HAVE_PLAY)
    extern const unsigned char view_play[];
    extern const size_t view_play_size;
    return bytes_of(view_play, view_play_size);
#elif defined(QRT_PLAY_FILE)
    static _Thread_local struct buffer file;
    struct error e = {0};
    buffer_clear(&file);
    if (file_read(QRT_PLAY_FILE, FILE_SIZE_MAX, &file, &e)) buffer_clear(&file);
    return bytes_of(file.data, file.size);
#else
    return (struct bytes){0};
#endif
}

qrt_status play_page(uint16_t nodes, struct bytes *page, struct error *e) {
    if (nodes > PLAY_NODES_MAX)
        return error_set(e, QRT_ERANGE, "the page shows up to %d nodes, not %u", PLAY_NODES_MAX, nodes);
    *page = built_page();
    if (page->size) return QRT_OK;
    error_set(e, QRT_EUNSUPPORTED,
              "this build has no page to play with: `make play` in the sources adds it, and pip installs it");
    e->fields.subject = ERROR_OF_PAGE;
    return e->status;
}

/* Validates the options by creating a cluster. A challenge's cluster is defined by the page. */
static qrt_status judge(const char *protocol, const qrt_option *options, size_t count, struct bytes *whole) {
    struct error e = {0};
    qrt_cluster *c = NULL;
    uint16_t nodes = 0;
    bool challenge = false;
    size_t i = 0;
    for (; options && i < count && options[i].name && options[i].value; i++) {
        if (!strcmp(options[i].name, "runtime") && strcmp(options[i].value, "sim"))
            return last_error_format(QRT_EINVAL, "the page runs simulated clusters: leave out runtime");
        challenge |= !strcmp(options[i].name, "challenge");
    }
    if (!challenge || i < count) {
        qrt_status status = qrt_cluster_new(&c, protocol, options, count, NULL);
        if (!status) status = qrt_cluster_size(c, &nodes);
        qrt_cluster_free(&c);
        if (status) return status;
    }
    return play_page(nodes, whole, &e) ? last_error_set(&e) : QRT_OK;
}

QRT_API const char *qrt_play_page(const char *protocol, const qrt_option *options, size_t count, const char *touches) {
    static _Thread_local struct buffer page;
    struct bytes whole;
    if (judge(protocol, options, count, &whole)) return NULL;
    const uint8_t *begins = mem_find(whole.data, whole.size, BEGINS, strlen(BEGINS));
    size_t head = (size_t)(begins - whole.data) + strlen(BEGINS);
    buffer_clear(&page);
    buffer_append(&page, whole.data, head);
    buffer_printf(&page, "protocol=%s", protocol);
    for (size_t i = 0; i < count; i++) {
        buffer_printf(&page, "&amp;%s=", options[i].name);
        buffer_encoded(&page, options[i].value, strlen(options[i].value), "");
    }
    if (touches && *touches) {
        buffer_printf(&page, "&amp;touch=");
        buffer_encoded(&page, touches, strcspn(touches, "&"), "~@,%"); /* the rest of an address may follow */
    }
    buffer_append(&page, whole.data + head, whole.size - head);
    return buffer_text(&page);
}

static bool has_failed(void *script, struct error *e) {
    return own_script_failed(script, e);
}

QRT_API const char *qrt_cluster_play(qrt_cluster *c, const char *request) {
    ENTER_OR_NULL(c);
    if (!request) {
        error_set(&c->handle.error, QRT_EINVAL, "request must not be NULL");
        return handle_text(&c->handle, NULL);
    }
    if (!c->play) c->play = play_session_new((struct play_host){has_failed, c->own.script, play_page});
    struct play_user user = {.cluster = c->cluster, .is_replay = c->runner && c->runner->cluster == c->cluster};
    user.replay = (struct play_replay){c->runner, runner_repeat, c->runner && c->runner->spec.decided_by};
    raised_mute(c->own.raised, true); /* handlers run ahead of the page, which shows their errors itself */
    play_answer(c->play, &user, request, &c->result);
    raised_mute(c->own.raised, false);
    if (user.successor) abi_cluster_replace(c, user.successor);
    return handle_text(&c->handle, buffer_text(&c->result));
}
