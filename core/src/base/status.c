#include "base/status.h"

#include "base/text.h"
#include "base/unicode.h"

/* clang-format off */
#define STATUS_LIST(X) \
    X(QRT_OK,           "ok",           "success") \
    X(QRT_MORE,         "more",         "not finished yet; call again") \
    X(QRT_EINVAL,       "invalid",      "an argument makes no sense") \
    X(QRT_EOPTION,      "no-option",    "there is no option of that name") \
    X(QRT_ETYPE,        "type",         "the value has the wrong type") \
    X(QRT_ERANGE,       "range",        "the value is outside its range") \
    X(QRT_EPARSE,       "parse",        "the text is malformed") \
    X(QRT_ECLOSED,      "closed",       "the handle was closed") \
    X(QRT_EBUSY,        "busy",         "the handle is in use on another thread or inside a callback") \
    X(QRT_EFORKED,      "forked",       "the handle was made before fork(2), by another process") \
    X(QRT_EUNSUPPORTED, "unsupported",  "this build, runtime or protocol cannot do that") \
    X(QRT_ENOTFOUND,    "not-found",    "nothing with that name exists") \
    X(QRT_EDENIED,      "denied",       "the key has no permission for that") \
    X(QRT_ENOLEADER,    "no-leader",    "there is no leader") \
    X(QRT_ENOTLEADER,   "not-leader",   "this node is not the leader") \
    X(QRT_EDOWN,        "down",         "the node is not up") \
    X(QRT_EFAILED,      "failed",       "the operation was not executed") \
    X(QRT_EUNKNOWN,     "unknown",      "the operation may or may not have been executed") \
    X(QRT_ETOOLARGE,    "too-large",    "the value is larger than the limit") \
    X(QRT_ETIMEOUT,     "timeout",      "the condition was not met in time") \
    X(QRT_EFULL,        "full",         "a bounded queue or disk is full") \
    X(QRT_ECAS,         "cas-mismatch", "compare-and-set found another value") \
    X(QRT_ESESSION,     "session",      "the client session has expired or is unknown") \
    X(QRT_ECONFLICT,    "conflict",     "a key no longer has the value that the transaction has read; nothing was written") \
    X(QRT_EFENCED,      "fenced",       "the lock of this token has expired or was released; nothing was written: take the lock again") \
    X(QRT_ECORRUPT,     "corrupt",      "a checksum or structure is wrong") \
    X(QRT_EFOREIGN,     "foreign",      "the data belongs to another cluster or node") \
    X(QRT_ENEWER,       "newer",        "the data was written by a newer version") \
    X(QRT_EIO,          "io",           "reading, writing or syncing failed") \
    X(QRT_ESCRIPT,      "script",       "a state machine or script raised an error") \
    X(QRT_ENOMEM,       "no-memory",    "out of memory") \
    X(QRT_EINTERNAL,    "internal",     "a bug in Quorate; please report it with this message")
/* clang-format on */

const char *status_name(qrt_status status) {
    switch (status) {
#define X(code, name, text) \
    case code: return name;
        STATUS_LIST(X)
#undef X
    }
    return "unknown-status";
}

const char *status_text(qrt_status status) {
    switch (status) {
#define X(code, name, text) \
    case code: return text;
        STATUS_LIST(X)
#undef X
    }
    return "unknown status code";
}

#undef STATUS_LIST

#define TEXT(number) #number
#define DOTTED(major, minor, patch) TEXT(major) "." TEXT(minor) "." TEXT(patch)

const char *version_text(void) {
    return DOTTED(QRT_VERSION_MAJOR, QRT_VERSION_MINOR, QRT_VERSION_PATCH);
}

static _Thread_local struct error warning; /* its status says whether a warning is set */

void warning_set(const char *format, ...) {
    warning.fields.subject = ERROR_OF_ANYTHING;
    va_list args;
    va_start(args, format);
    text_fit_list(warning.text, sizeof warning.text, format, args);
    va_end(args);
    unicode_clean(warning.text, sizeof warning.text);
    warning.status = QRT_MORE;
}

void warning_about(enum error_subject subject) {
    warning.fields.subject = subject;
}

enum error_subject warning_subject(void) {
    return warning.fields.subject;
}

const char *warning_take(void) {
    bool there = warning.status != QRT_OK;
    warning.status = QRT_OK;
    return there ? warning.text : NULL;
}

qrt_status error_set(struct error *e, qrt_status status, const char *format, ...) {
    if (!e) return status;
    e->status = status;
    e->fields = (struct error_fields){0};
    va_list args;
    va_start(args, format);
    text_fit_list(e->text, sizeof e->text, format, args);
    va_end(args);
    unicode_clean(e->text, sizeof e->text); /* users' names and texts are in it */
    return status;
}

qrt_status error_about(struct error *e, enum error_subject subject, qrt_status status) {
    if (e) e->fields.subject = subject;
    return status;
}

void error_meant(struct error *e, const char *meant) {
    if (e && meant) text_format(e->fields.meant, sizeof e->fields.meant, "%s", meant);
}

qrt_status error_no_option(struct error *e, const char *option, const char *meant) {
    if (!e) return QRT_EOPTION;
    text_format(e->fields.option, sizeof e->fields.option, "%s", option);
    e->fields.advice = (uint16_t)strcspn(e->text, ";");
    error_meant(e, meant);
    return QRT_EOPTION;
}

qrt_status error_no_live(struct error *e) {
#ifdef QRT_HAVE_LIVE
    return error_set(e, QRT_EUNSUPPORTED,
                     "nodes as processes, data directories, standalone nodes and programs as nodes need Linux or WSL");
#elif defined(__linux__)
    return error_set(e, QRT_EUNSUPPORTED, "this build has no live runtime: build it with -DQUORATE_LIVE=ON and libzmq");
#elif defined(__EMSCRIPTEN__)
    return error_set(e, QRT_EUNSUPPORTED,
                     "a browser has no threads, processes or sockets, so it cannot run live clusters, their clients, "
                     "programs or servers: use a simulated cluster, or install Quorate on your computer");
#else
    return error_set(
        e, QRT_EUNSUPPORTED,
        "live clusters, standalone nodes and programs as nodes, in virtual or real time, need Linux or WSL");
#endif
}
