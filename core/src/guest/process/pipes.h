/* A program's standard input, output and error, with their limits. Our ends never block. */
#pragma once

#include <pthread.h>

#include "guest/process/child.h"

struct pipes {
    int ours[3], theirs[3]; /* by the program's descriptor; -1: closed */
    int file;               /* takes the log; -1: none */
    bool saves_sent, saves_received;
    int64_t now;         /* of the step */
    struct buffer input; /* what the pipe has not taken yet */
    uint64_t fed;        /* bytes that it has taken */

    pthread_mutex_t lock; /* guards the rest, because the watchdog drains too */
    struct buffer output;
    uint64_t drained;    /* bytes of standard output so far */
    struct buffer tail;  /* the end of the log */
    struct buffer *copy; /* see child_log */
    uint64_t saved;      /* bytes in the file */
    uint64_t logged;     /* bytes in this second of the node's time */
};

void pipes_init(struct pipes *p);
qrt_status pipes_open(struct pipes *p, const struct child_log *log, struct error *e);
void pipes_close_theirs(struct pipes *p);
void pipes_free(struct pipes *p);

void pipes_begin_step(struct pipes *p, int64_t mono, struct bytes input);
/* Each returns whether it moved any bytes. */
bool pipes_feed(struct pipes *p);
bool pipes_drain(struct pipes *p);
uint64_t pipes_exchanged(struct pipes *p); /* bytes of standard input and output that the program has read or written */
void pipes_note(struct pipes *p, const char *line);    /* adds a line of ours to the log */
bool pipes_log_has(struct pipes *p, const char *text); /* near its end */
void pipes_take_output(struct pipes *p, struct buffer *out);
/* An error if the program is beyond a limit. */
qrt_status pipes_check(struct pipes *p, struct error *e);
/* The same for the limits of output and log alone, for the watchdog. busy: the program has run for too long, so a much
 * shorter log counts as endless. */
qrt_status pipes_check_output(struct pipes *p, bool busy, struct error *e);
