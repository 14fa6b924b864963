/* The computer of one server or one client: its TCP, which outlives its processes; its processes; and their log. */
#pragma once

#include "guest/process/child.h"
#include "guest/server/server.h"
#include "guest/server/task.h"
#include "guest/tcp/tcp.h"
#include "protocol/program/program.h"

#define COMPUTER_LINE_MAX 150 /* bytes of a line that an error quotes */

enum computer_trouble {
    TROUBLE_NONE = 0,
    TROUBLE_ENDED, /* a command has failed */
    TROUBLE_OURS,  /* it cannot be run here, which says nothing about the server */
};

struct computer_port { /* takes each line of a step, without its line feed */
    void (*log)(void *context, uint16_t id, struct bytes line);
    void (*reply)(void *context, uint16_t id, struct bytes line); /* of a client */
    void *context;
};

struct computer {
    uint16_t id;           /* of a node or a client */
    struct server_node at; /* a client has that of its server */
    const struct program_options *options;
    uint64_t seed;
    struct tcp *tcp;
    struct node_disk *disk;    /* the caller sets it, and frees it after the computer */
    struct limits_met *limits; /* likewise */
    struct child *child;       /* NULL: nothing runs */
    unsigned starts;
    uint32_t shuffled_at;           /* how many connections it had opened when its host names got their order */
    unsigned restarts;              /* by the restart policy of its service */
    int64_t started, restart_delay; /* of the latest start, by its own clock; of the latest such restart */
    int64_t booted;                 /* that start as a time of the run; the caller sets it */
    int exit_code;                  /* of the process that has ended since the start; -1: all run */
    struct task task;               /* of a node: init. A client's computer runs it in place of the client */
    bool in_setup;                  /* its setup has begun and not ended, perhaps before a crash */
    bool past_setup;
    uint64_t first_changes;           /* of files in its first start, after the setup; the caller counts them */
    bool stops_at_point;              /* the stop signal came at a crash point, and no other point has followed */
    bool stopping, restart_waits;     /* its commands have got the stop signal; a restart has come since */
    bool revived;                     /* its policy has answered a leak, so a test's restart need do nothing */
    struct child_ending ending;       /* of that stop */
    int64_t excused_until;            /* a time of the run: an earlier exit answers an I/O error */
    bool awaits_disk;                 /* it is down after such an exit */
    bool was_ready;                   /* at some time; so its description works */
    bool prepared, said_ready;        /* what its script has said since the start */
    bool rechecking;                  /* its command `ready` has not succeeded since computer_recheck */
    struct buffer input, output, log; /* the last two: a line that has not ended */
    struct buffer calls;              /* of the test, each with a NUL: see call.h. The caller takes them after a step */
    char last_line[COMPUTER_LINE_MAX], last_error[COMPUTER_LINE_MAX];
    int64_t error_time;
    char crash_point[COMPUTER_LINE_MAX]; /* of its last fault, until it is ready again; may be "" */
};

void computer_init(struct computer *c, uint16_t id, struct server_node at, const struct program_options *o,
                   uint64_t seed);
void computer_free(struct computer *c);
/* Runs its processes, after it has started them if none runs. *due: as for child_step. With trouble, the error is the
 * rest of a sentence about the computer. */
enum computer_trouble computer_step(struct computer *c, int64_t mono, int64_t wall, const struct computer_port *port,
                                    int64_t *due, struct error *e);
void computer_stop(struct computer *c);  /* kills its processes, and forgets its task */
void computer_erase(struct computer *c); /* after a stop: it gets an empty disk, and its next start is its first */
/* After trouble: stops its processes if its restart policy applies, and returns the time until they start again; else 0. */
int64_t computer_restart(struct computer *c, int64_t mono);
const struct server_service *computer_service(const struct computer *c); /* the fields that apply to it */
bool computer_is_ready(const struct computer *c);
bool computer_recheck(struct computer *c); /* true: its next step runs the command `ready` again */
/* Records as limits what it could not reach. A step does so only for a ready node, because one that starts may just be
 * waiting for its own port. */
void computer_record_misses(const struct computer *c);
/* The whole sentence: its name, `what`, and the end of its log. The caller frees it. */
char *computer_tell(const struct computer *c, const char *what);
