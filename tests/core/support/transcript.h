/* A transcript in progress (test_transcripts.c). transcript_steps.c takes its steps, transcript_queue.c decides what the
 * simulator does next, and transcript_words.c prints what came of it. */
#pragma once

#include "record/trace/step_hook.h"
#include "runtime/sim/sim.h"
#include "support/scenario.h"

#define TRANSCRIPT_TICKETS_MAX 64
#define TRANSCRIPT_CLIENTS_MAX 9

struct transcript_client {
    struct buffer key, context; /* of its latest request to a versioned store, and of the answer */
};

struct transcript {
    struct step_hook hook; /* first, as its callback gets the transcript */
    const char *file;
    int line;
    struct cluster *c;
    struct sim *sim;
    uint64_t shown;                           /* events of the trace */
    uint64_t hidden;                          /* bit k: of kind k */
    bool shows_fields;                        /* all numbers of each message */
    uint64_t stalled;                         /* bit i: the disk of node i completes nothing */
    uint64_t tickets[TRANSCRIPT_TICKETS_MAX]; /* of requests that have not ended */
    size_t ticket_count;
    struct transcript_client clients[TRANSCRIPT_CLIENTS_MAX];
    /* What the trace does not hold: see transcript_words.c. */
    struct buffer remarks, refusals, messages;
    uint64_t heard; /* the frames that were sent before this event are in `messages` */
    struct buffer out;
};

void transcript_step(struct transcript *t, const char *step);
void transcript_end(struct transcript *t); /* frees all but `out` */
/* Fails the test at the current line. */
void transcript_refuse(const struct transcript *t, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));
/* The id of a node ("2") or of a client ("c1"). */
uint16_t transcript_actor(const struct transcript *t, const char *word);
uint16_t transcript_node(const struct transcript *t, const char *word);
/* Cuts the next word off the text; "" at its end. */
char *transcript_word(char **text);

/* transcript_queue.c. `text` is the rest of the step's line. */
/* Completes the disk's work, and fires the timers that were set to ring at once. since: the heap's sequence before the
 * step. */
void transcript_settle(struct transcript *t, uint64_t since);
void transcript_deliver(struct transcript *t, char *text);
void transcript_lose(struct transcript *t, char *text);
void transcript_keep(struct transcript *t, char *text);
void transcript_release(struct transcript *t, char *text);
void transcript_timeout(struct transcript *t, char *text);
void transcript_stall(struct transcript *t, char *text);
void transcript_sync(struct transcript *t, char *text);
void transcript_run(struct transcript *t, char *text);

/* transcript_words.c */
void transcript_listen(struct transcript *t); /* before the first step */
void transcript_tell(struct transcript *t);   /* the events and answers since the last call */
/* The name of a timer of a node or client, or its number. */
struct face_text transcript_timer_name(const struct transcript *t, uint16_t owner, uint16_t group, uint32_t id);
void transcript_logs(struct transcript *t, char *text);
void transcript_state(struct transcript *t, char *text);
void transcript_check(struct transcript *t, char *text);
