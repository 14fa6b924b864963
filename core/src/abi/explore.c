/* The search through every order of events, across the ABI. */
#include "explore/explore.h"
#include "abi/cluster.h"
#include "base/text.h"

#include <string.h>

static _Thread_local struct buffer text;

static bool tell(void *context, uint64_t distinct, uint32_t depth) {
    const qrt_watcher *w = context;
    return w->progress(w->context, distinct, depth);
}

static void judge(void *context, uint32_t invariant, const uint64_t *nodes, size_t count, struct buffer *why) {
    const qrt_watcher *w = context;
    struct qrt_reply r = {.out = why};
    w->judge(w->context, invariant, nodes, count, &r);
    if (r.raised) buffer_printf(why, "%s", *r.text ? r.text : "it raised an error");
}

QRT_API const char *qrt_explore(const char *spec_json) {
    return qrt_explore_script(NULL, spec_json, NULL);
}

QRT_API const char *qrt_explore_script(const qrt_script *script, const char *spec_json, const qrt_watcher *watcher) {
    struct error e = {0};
    if (!spec_json) return last_error_null("spec_json"), NULL;
    struct own_script *s = script ? own_script_new(script, &e) : NULL;
    if (script && !s) return last_error_set(&e), NULL;
    qrt_watcher w = watcher ? *watcher : (qrt_watcher){0};
    struct explore_caller caller = {.own = own_script_protocol(s),
                                    .context = &w,
                                    .progress = w.progress ? tell : NULL,
                                    .judge = w.judge ? judge : NULL};
    struct buffer report = {0}; /* a callback may start another search */
    json_t *spec = s ? text_to_json(spec_json, strlen(spec_json), 0, NULL) : NULL;
    qrt_status status = s ? own_script_watch(s, json_object_get(spec, "invariants"), &w, &e) : QRT_OK;
    json_decref(spec);
    if (!status) status = explore_for(&caller, bytes_text(spec_json), &report, &e);
    struct error unsaved = {0};
    if (own_script_failed(s, &unsaved))
        status = error_set(&e, unsaved.status, "%s cannot be explored: %s", caller.own->name, unsaved.text);
    own_script_free(s);
    buffer_free(&text);
    text = report;
    return status ? (last_error_set(&e), NULL) : buffer_text(&text);
}
