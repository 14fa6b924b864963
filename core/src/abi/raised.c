/* What a user is told when an exception of their own code has crashed a node. */
#include <string.h>

#include "abi/cluster.h"
#include "base/memory.h"
#include "base/unicode.h"

static _Thread_local char raised_notice[2 * ERROR_TEXT_MAX];
static _Thread_local bool start_failed; /* raised_notice says why, and was not returned yet */

QRT_API void qrt_failed_with(const char *function, const char *type, const char *message, const char *place) {
    raised_describe(function ? function : "", type ? type : "", message ? message : "", place ? place : "");
}

static void word_raised(struct raised_error *r, const char *consequence) {
    unicode_clean(r->words.text, sizeof r->words.text);
    text_format(raised_notice, sizeof raised_notice, "quorate: n%u at %.3f s: %s\n  %s\n", r->node,
                (double)r->time / 1e9, r->words.text, consequence);
}

qrt_status abi_cannot_start(struct raised_log *log, const struct error *e) {
    struct raised_error r;
    if (e->status == QRT_ESCRIPT) raised_add(log, raised_take(), e->text, 1, 0); /* it may not have become a node */
    start_failed = raised_next(log, &r);
    if (start_failed) word_raised(&r, "The node is down, so the cluster was not created.");
    raised_free(log);
    return last_error_set(e);
}

static bool word_next_raised(qrt_cluster *c, const char *said) {
    struct raised_error r;
    char consequence[160];
    do {
        if (!raised_next(c->own.raised, &r)) return false;
    } while (said && *r.quoted && strstr(said, r.quoted));
    uint16_t place = cluster_place(c->cluster, r.node, &(struct error){0});
    bool up = place && cluster_view(c->cluster, place).up; /* it was restarted, or a live node's view is old */
    text_format(consequence, sizeof consequence, "n%u %s. This error is printed once%s.", r.node,
                up ? "went down" : "is down now",
                r.described || c->cluster->class->tracebacks ? "; c.tracebacks has the details" : "");
    word_raised(&r, consequence);
    return true;
}

QRT_API const char *qrt_cluster_raised(qrt_cluster *c, const char *said) {
    if (!c) {
        bool failed = start_failed;
        start_failed = false;
        return failed ? raised_notice : NULL;
    }
    ENTER_OR_NULL(c);
    return handle_text(&c->handle, word_next_raised(c, said) ? raised_notice : NULL);
}
