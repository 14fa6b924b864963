#include "abi/handle.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/text.h"
#include "base/unicode.h"

enum { SLICE_NS = 20000000 };

enum handle_state {
    STATE_FREE = 0,
    STATE_INSIDE = 1, /* a thread is inside */
    STATE_HELD = 2,   /* no thread is inside, and only the holder may enter */
    STATE_CLOSED = 3, /* no thread may enter again */
    STATE_ENDING = 4, /* no thread is inside, and only calls that were in recess may enter */
};

static _Thread_local struct error thread_error;
static _Thread_local const void *told; /* the handle that thread_error is about, or NULL */
static _Thread_local const void *running;
static uint64_t generation = 1; /* of this process: counts forks */
static bool watches_forks;

static void forked(void) {
    generation++;
}

qrt_status last_error_set(const struct error *e) {
    thread_error = *e;
    told = NULL;
    return e->status;
}

qrt_status last_error_format(qrt_status status, const char *format, ...) {
    va_list args;
    va_start(args, format);
    thread_error.status = status;
    thread_error.fields = (struct error_fields){0};
    text_print(thread_error.text, sizeof thread_error.text, format, args);
    va_end(args);
    unicode_clean(thread_error.text, sizeof thread_error.text);
    told = NULL;
    return status;
}

qrt_status last_error_null(const char *what) {
    return last_error_format(QRT_EINVAL, "%s must not be NULL", what);
}

void *handle_new(size_t size, enum handle_kind kind, void (*end)(struct handle *h)) {
    struct handle *h = mem_zero(1, size);
    if (!__atomic_exchange_n(&watches_forks, true, __ATOMIC_RELAXED)) os_on_fork(forked);
    if (told == h) told = NULL; /* the error was about an earlier handle at this address */
    *h = (struct handle){.kind = kind, .process = generation, .slice_ns = SLICE_NS, .end = end};
    return h;
}

static const char *noun_of(enum handle_kind kind) {
    switch (kind) {
    case HANDLE_CLUSTER: return "cluster";
    case HANDLE_TRACE: return "trace";
    case HANDLE_HISTORY: return "history";
    case HANDLE_CAMPAIGN: return "campaign";
    case HANDLE_BENCH: return "bench";
    case HANDLE_RING: return "ring";
    case HANDLE_DETECTOR: return "detector";
    case HANDLE_MIXTURE: return "mixture";
    case HANDLE_METER: return "meter";
    case HANDLE_REPLAY: return "replay";
    case HANDLE_SWEEP: return "sweep";
    case HANDLE_ATTEMPT: return "attempt";
    case HANDLE_AVAILABILITY: return "availability";
    }
    return "handle";
}

static const void *this_thread(void) {
    return &told;
}

static const struct error *closed(struct error *e, const char *noun) {
    error_about(e, ERROR_OF_HANDLE, error_set(e, QRT_ECLOSED, "the %s is closed", noun));
    return e;
}

/* Sets the thread's error to the reason why the handle cannot be entered. state: the handle's state as observed. */
static qrt_status refuse(const struct handle *h, enum handle_kind kind, int state) {
    const char *noun = noun_of(kind);
    qrt_status status;
    if (!h)
        status = last_error_format(QRT_ECLOSED, "the %s is closed (or was never made)", noun);
    else if (h->kind != kind)
        status = last_error_format(QRT_EINVAL, "the handle is not that of a %s, or was freed", noun);
    else if (h->process != generation)
        status = last_error_format(QRT_EFORKED,
                                   "the %s was made before fork(2) by another process; make one in this process", noun);
    else if (state == STATE_CLOSED || state == STATE_ENDING)
        status = last_error_set(closed(&(struct error){}, noun));
    else
        status = last_error_format(
            QRT_EBUSY, "the %s is in use: by another thread, or by the call whose callback this is; one call at a time",
            noun);
    told = h;
    return status;
}

const void *handle_running(const void *code) {
    const void *before = running;
    running = code;
    return before;
}

static bool may_enter(const struct handle *h, int state, bool back) {
    bool holds = state == STATE_HELD && __atomic_load_n(&h->holder, __ATOMIC_RELAXED) == this_thread();
    return state == STATE_FREE || holds || (back && state == STATE_ENDING);
}

/* Tries to enter. *state: the handle's state as observed. */
static bool step_in(struct handle *h, int *state, bool back) {
    *state = __atomic_load_n(&h->state, __ATOMIC_SEQ_CST);
    while (may_enter(h, *state, back)) {
        if (!__atomic_compare_exchange_n(&h->state, state, STATE_INSIDE, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST))
            continue;
        if (h->turns.hurry) __atomic_store_n(&h->turns.inside, this_thread(), __ATOMIC_RELAXED);
        return true;
    }
    return false;
}

/* ---- turns ---- */

void handle_share(struct handle *h, void (*hurry)(struct handle *h)) {
    h->turns.hurry = hurry;
    os_mutex_init(&h->turns.mutex);
    os_condition_init(&h->turns.changed);
}

/* Whether waiting would never end: the caller is a callback of the call that is inside, or the handle is closing. */
static bool waits_in_vain(const struct handle *h, int state, bool back) {
    bool own = state == STATE_INSIDE && __atomic_load_n(&h->turns.inside, __ATOMIC_RELAXED) == this_thread();
    return own || state == STATE_CLOSED || (state == STATE_ENDING && !back);
}

/* Waits until no other thread is inside. back: the call returns from a recess. alone: also waits until no other call is
 * in recess. */
static bool take_turn(struct handle *h, int *state, bool back, bool alone) {
    struct turns *t = &h->turns;
    bool in = false;
    os_lock(&t->mutex);
    __atomic_fetch_add(&t->waiting, 1, __ATOMIC_SEQ_CST);
    while ((alone && __atomic_load_n(&t->recesses, __ATOMIC_RELAXED)) || !(in = step_in(h, state, back))) {
        if (!alone && waits_in_vain(h, *state, back)) break;
        os_wait(&t->changed, &t->mutex);
    }
    __atomic_fetch_sub(&t->waiting, 1, __ATOMIC_SEQ_CST);
    os_unlock(&t->mutex);
    return in;
}

/* Sequential consistency avoids a lost wake-up: the next thread sees the new state, or this thread sees it waiting. */
static void leave_as(struct handle *h, int state) {
    struct turns *t = &h->turns;
    if (!t->hurry) {
        __atomic_store_n(&h->state, state, __ATOMIC_RELEASE);
        return;
    }
    __atomic_store_n(&t->inside, NULL, __ATOMIC_RELAXED);
    __atomic_store_n(&h->state, state, __ATOMIC_SEQ_CST);
    if (state == STATE_HELD || !__atomic_load_n(&t->waiting, __ATOMIC_SEQ_CST)) return;
    os_lock(&t->mutex);
    if (state == STATE_FREE)
        os_wake_one(&t->changed);
    else
        os_wake_all(&t->changed);
    os_unlock(&t->mutex);
}

static void step_out(struct handle *h) {
    leave_as(h, h->holds ? STATE_HELD : h->turns.ending ? STATE_ENDING : STATE_FREE);
}

void handle_recess(void *handle, bool back) {
    static _Thread_local uint32_t holds; /* saved while other threads use h->holds */
    struct handle *h = handle;
    struct turns *t = &h->turns;
    int state;
    if (!back) {
        holds = h->holds;
        h->holds = 0;
        __atomic_store_n(&t->recesses, t->recesses + 1, __ATOMIC_RELAXED);
        step_out(h);
        return;
    }
    if (!step_in(h, &state, true)) take_turn(h, &state, true, false);
    __atomic_store_n(&t->recesses, t->recesses - 1, __ATOMIC_RELAXED);
    h->holds = holds;
    __atomic_store_n(&h->holder, this_thread(), __ATOMIC_RELAXED);
    error_clear(&h->error); /* it belongs to another call */
}

static qrt_status admit(struct handle *h, enum handle_kind kind) {
    int state = STATE_FREE;
    if (!h || h->kind != kind || h->process != generation) return refuse(h, kind, state);
    if (h->code && h->code == running) return refuse(h, kind, STATE_INSIDE);
    if (step_in(h, &state, false) || (h->turns.hurry && take_turn(h, &state, false, false))) return QRT_OK;
    return refuse(h, kind, state);
}

qrt_status handle_enter(struct handle *h, enum handle_kind kind) {
    qrt_status s = admit(h, kind);
    if (s) return s;
    error_clear(&h->error);
    if (told == h) told = NULL;
    return QRT_OK;
}

qrt_status handle_leave(struct handle *h, qrt_status status) {
    if (status < 0 && !h->error.status) error_set(&h->error, status, "%s", status_text(status));
    if (h->error.status) {
        thread_error = h->error;
        told = h;
    }
    step_out(h);
    return status;
}

qrt_status handle_null(const void *handle, const char *what) {
    qrt_status s = last_error_null(what);
    told = handle;
    return s;
}

bool handle_open(const struct handle *h, enum handle_kind kind) {
    return h && h->kind == kind && __atomic_load_n(&h->state, __ATOMIC_ACQUIRE) != STATE_CLOSED;
}

/* Makes the calls in recess return, and admits no new calls. */
static void end_recesses(struct handle *h) {
    int state;
    h->holds = 0;
    h->turns.ending = true;
    h->turns.hurry(h);
    step_out(h);
    take_turn(h, &state, true, true);
}

/* A child of fork must not tear down its parent's sockets and threads. There the handle is already unusable, so nothing
 * is done. waits: wait for other threads' calls in recess, which still need the handle when they return. */
static qrt_status handle_close(struct handle *h, enum handle_kind kind, bool waits) {
    bool ended = h->process != generation || __atomic_load_n(&h->state, __ATOMIC_ACQUIRE) == STATE_CLOSED;
    if (h->kind == kind && ended) return QRT_OK;
    __atomic_fetch_add(&h->turns.closers, waits, __ATOMIC_RELAXED);
    qrt_status s = admit(h, kind);
    __atomic_fetch_sub(&h->turns.closers, waits, __ATOMIC_RELAXED);
    if (s) return s == QRT_ECLOSED ? QRT_OK : s; /* another thread closed it meanwhile */
    if (h->turns.recesses && !waits) {
        step_out(h);
        return refuse(h, kind, STATE_INSIDE);
    }
    if (h->turns.recesses) end_recesses(h);
    h->end(h);
    leave_as(h, STATE_CLOSED);
    return QRT_OK;
}

bool handle_free(struct handle *h, enum handle_kind kind) {
    if (handle_close(h, kind, false) || h->process != generation) return false;
    h->kind = 0;
    free(h);
    return true;
}

static enum handle_kind kind_of(const struct handle *h) {
    return h ? (enum handle_kind)h->kind : HANDLE_CLUSTER;
}

QRT_API qrt_status qrt_close(void *handle) {
    struct handle *h = handle;
    return h ? handle_close(h, kind_of(h), true) : QRT_OK;
}

QRT_API qrt_status qrt_hold(void *handle) {
    struct handle *h = handle;
    qrt_status s = handle_enter(h, kind_of(h));
    if (s) return s;
    h->holds++;
    __atomic_store_n(&h->holder, this_thread(), __ATOMIC_RELAXED);
    return handle_leave(h, QRT_OK);
}

/* The handle's last error stays as it is, so that it can be read after this. */
QRT_API qrt_status qrt_release(void *handle) {
    struct handle *h = handle;
    qrt_status s = admit(h, kind_of(h));
    if (s) return s;
    if (h->holds)
        h->holds--;
    else
        s = QRT_EINVAL;
    step_out(h);
    return s ? last_error_format(s, "the %s is not held, so it cannot be released", noun_of(kind_of(h))) : s;
}

/* A runtime treats a slice of 0 as unlimited, so "at once" becomes 1 ns. */
QRT_API qrt_status qrt_slice(void *handle, int64_t ns) {
    struct handle *h = handle;
    qrt_status s = handle_enter(h, kind_of(h));
    if (s) return s;
    h->slice_ns = ns < 0 ? SLICE_NS : ns ? ns : 1;
    return handle_leave(h, QRT_OK);
}

static const struct error *last_error_of(const struct handle *h) {
    return !h || told == h ? &thread_error : &h->error;
}

QRT_API const char *qrt_last_error(const void *handle) {
    return last_error_of(handle)->text;
}

QRT_API const char *qrt_last_error_field(const void *handle, const char *name) {
    static const char *const subjects[] = {"",
                                           [ERROR_OF_FAULT] = "fault",
                                           [ERROR_OF_PAGE] = "page",
                                           [ERROR_OF_HANDLE] = "handle",
                                           [ERROR_OF_CHANGED_NODE] = "changed-node",
                                           [ERROR_OF_DAMAGE] = "damage"};
    const struct error *e = last_error_of(handle);
    if (name && !strcmp(name, "warning")) return subjects[warning_subject()];
    if (!e->status || !name) return "";
    if (!strcmp(name, "subject")) return subjects[e->fields.subject];
    if (!strcmp(name, "meant")) return e->fields.meant;
    if (!strcmp(name, "option")) return e->fields.option;
    bool advises = e->fields.advice && e->fields.advice < strlen(e->text);
    return advises && !strcmp(name, "advice") ? e->text + e->fields.advice : "";
}

QRT_API const char *qrt_last_warning(void) {
    return warning_take();
}

QRT_API qrt_status qrt_last_status(const void *handle) {
    return last_error_of(handle)->status;
}
