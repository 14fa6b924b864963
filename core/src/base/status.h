/* Status codes in words: one X-macro gives code, name and text (the codes themselves are public, in
 * quorate.h), and struct error carries the sentence that a user reads. */
#pragma once

#include <stdarg.h>

#include "quorate.h"

#define ERROR_TEXT_MAX 512
#define ERROR_NAME_MAX 64

enum error_subject {
    ERROR_OF_ANYTHING = 0,
    ERROR_OF_FAULT,
    ERROR_OF_PAGE,
    ERROR_OF_HANDLE,       /* it is closed */
    ERROR_OF_CHANGED_NODE, /* a function that may only read the nodes has changed one */
    ERROR_OF_DAMAGE,       /* a file of a store has other bytes than were written; it is neither missing nor cut off */
};

/* What a program may need to know of an error's text; see qrt_last_error_field. error_set empties them. */
struct error_fields {
    enum error_subject subject;
    uint16_t advice;       /* where it begins in the text; 0: unknown */
    uint16_t cause;        /* likewise what follows the place of the error: a line and a column, or a node */
    uint32_t line, column; /* in the text that was read; 0: unknown */
    char option[ERROR_NAME_MAX], meant[ERROR_NAME_MAX];
};

struct error {
    qrt_status status;
    char text[ERROR_TEXT_MAX];
    struct error_fields fields;
};

/* Resets e to QRT_OK. The text is not zeroed, because half a kilobyte is too costly on the success path. */
static inline void error_clear(struct error *e) {
    e->status = QRT_OK;
    e->text[0] = 0;
}
/* Fills e (which may be NULL) and returns status, so that `return error_set(e, QRT_ERANGE, ...)` reads well. */
qrt_status error_set(struct error *e, qrt_status status, const char *format, ...)
    __attribute__((cold, format(printf, 3, 4)));
static inline qrt_status error_copy(struct error *e, const struct error *from) {
    if (e) *e = *from;
    return from->status;
}
/* Gives the error of an error_set its subject, and returns its status. */
qrt_status error_about(struct error *e, enum error_subject subject, qrt_status status);
/* After error_set: its text suggests this name, if that is not NULL. */
void error_meant(struct error *e, const char *meant);
/* After error_set: its text refuses an unknown option, and gives any advice after a semicolon. Returns QRT_EOPTION. */
qrt_status error_no_option(struct error *e, const char *option, const char *meant);

/* The error for what needs the live runtime or Linux, in a build that lacks it. */
qrt_status error_no_live(struct error *e) __attribute__((cold));

/* The library's version, such as "0.1.0". */
const char *version_text(void);
/* Sets a warning about input that was accepted but may be a mistake. It replaces this thread's previous warning. */
void warning_set(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* The same for a fault that does nothing. */
#define warning_of_idle_fault(...) (warning_set(__VA_ARGS__), warning_about(ERROR_OF_FAULT))
void warning_about(enum error_subject subject);
enum error_subject warning_subject(void); /* of the last one, also after warning_take */
/* Returns and clears the warning, or returns NULL. The text is valid until this thread's next call of either
 * function. */
const char *warning_take(void);

/* "no-leader" for QRT_ENOLEADER; "unknown-status" for a code that does not exist. */
const char *status_name(qrt_status status);
/* "there is no leader" for QRT_ENOLEADER. */
const char *status_text(qrt_status status);
