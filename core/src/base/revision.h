/* What changed between the revisions of a run. Every run has the option `revision`, and run files, captures and play
 * addresses record it, so that they keep their hashes in later releases.
 *
 * A change that alters the trace or the verdict of a stored run gets a name here, and a row in revision.c. A fix that
 * changes only runs in which its bug has struck needs neither: it corrects a wrong result in every revision.
 * No other file compares the number of a revision. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The default of each release, as the text of the option. */
#define REVISION_OF_0_4 "1"
#define REVISION_OF_0_5 "2"
#define REVISION_OF_0_6 "3"
#define REVISION_OF_0_7 "4"
#define REVISION_OF_0_8 "5"
#define REVISION_OF_0_9 "6"
#define REVISION_OF_0_10 "7"
#define REVISION_LATEST "8"
#define REVISION_MAX 8

enum behaviour {
    /* Programs and their workloads. */
    BEHAVIOUR_EXACT_SYSTEM_CALLS, /* futexes, timers, signals and process ids are simulated as Linux has them */
    BEHAVIOUR_SERVERS,            /* unmodified servers can run */
    BEHAVIOUR_PRIVATE_DISKS,      /* a node may have its own disk, which the nemesis `kill` keeps */
    BEHAVIOUR_AWAITS_SETUP,       /* load and faults begin when all nodes have answered init and topology */
    BEHAVIOUR_BATCHES,            /* the option `batch` has an effect */
    BEHAVIOUR_COUNTS_LOCAL,       /* a message of a node to itself is counted */
    BEHAVIOUR_EXACT_SERVICES,     /* the services answer as those of Maelstrom */
    BEHAVIOUR_FINAL_READS,        /* after faults every key is read, with a timeout for each */
    BEHAVIOUR_FULL_RECOVERY,      /* healing also ends `slow`; the recovery begins after the last delayed message */
    BEHAVIOUR_EXT4_JOURNAL,
    BEHAVIOUR_BUSY_WAITS,         /* the longer a program polls or spins, the more time passes */
    BEHAVIOUR_FATAL_SIGNALS,      /* the signal that kills a process is noted */
    BEHAVIOUR_NET_DEV,            /* /proc/net/dev lists the interfaces */
    BEHAVIOUR_MAPPED_WRITES_LOST, /* a power cut takes unsynced writes to mapped files too */
    BEHAVIOUR_HOLES_NEED_ROOM,    /* a write into a hole fails on a full disk */
    BEHAVIOUR_WORN_SYNCS,         /* the fault `wear` slows the syncs of a private disk */
    BEHAVIOUR_ROOM_IN_BLOCKS,     /* a full disk refuses only new blocks, so a write may be short */
    BEHAVIOUR_ERRSEQ,             /* each open file reports a failed sync of its file once */
    BEHAVIOUR_WAITS_FOLLOW_JUMPS, /* a wait until a time of the wall clock follows a jump of that clock */
    BEHAVIOUR_CRASH_POINTS,       /* a fault can follow each call that changes a file */
    BEHAVIOUR_POINTS_BEFORE,      /* it can also precede such a call, after a send or a receive */
    BEHAVIOUR_FAIR_POINTS,        /* generated names are one kind of crash point, and no kind is hit again early */
    BEHAVIOUR_HASHED_NAMES,       /* short or hexadecimal names count as generated even if they return */
    BEHAVIOUR_WRITE_BACK,         /* old changes become durable without a sync */
    BEHAVIOUR_STANDSTILL_ENDS,    /* a run ends if a program takes steps while no time passes */
    BEHAVIOUR_LAST_CLOSE,         /* ext4 begins to write a rewritten file when an open file ends, not a descriptor */
    BEHAVIOUR_ROUNDED_COMMITS,    /* the journal's timer is rounded up, so a commit may take 6 s */
    BEHAVIOUR_DROPS_CACHE,        /* POSIX_FADV_DONTNEED removes the data that a failed sync has dropped */

    /* Servers. */
    BEHAVIOUR_FULL_NETWORK,         /* UDP, fast retransmit, and a host's own interfaces */
    BEHAVIOUR_SERVER_CLIENT_LINKS,  /* faults of links affect a server's clients */
    BEHAVIOUR_SILENT_SYNCS,         /* a sync triggers a fault even if its step neither logs nor sends */
    BEHAVIOUR_UNSUPPORTED_REQUESTS, /* a client's error `not-supported` is recognised */
    BEHAVIOUR_TEST_CALLS,           /* a test can inject faults */
    BEHAVIOUR_LEADER_PROBE,         /* a command `leader` that has named no leader runs again after the recovery */
    BEHAVIOUR_SHUFFLED_REPLICAS,    /* the name of a service lists its replicas in a random order */
    BEHAVIOUR_TEST_CALLBACKS,       /* a node can connect to the host of the test, which is named `test` */
    BEHAVIOUR_STOP_RESUMES,         /* a graceful stop resumes a paused node */
    BEHAVIOUR_UNCLEAN_STOPS,        /* a server that dies in a graceful stop, or misses its signal, is a caveat */
    BEHAVIOUR_POLICY_AFTER_EIO,     /* a restart policy also applies to an exit after an I/O error */
    BEHAVIOUR_OVERDUE_STACKS,       /* a Python test that has not ended prints its stack before it is killed */
    BEHAVIOUR_STOP_SPARES_PIPES,    /* in `server | tee log`, only the server gets the stop signal */
    BEHAVIOUR_CRASH_AFTER_EIO,      /* an I/O error does not excuse death by SIGSEGV, SIGILL or SIGFPE */
    BEHAVIOUR_HIDDEN_FAILURES,      /* a failing `pytest | tee log` has a caveat, as has a suite that only skips */
    BEHAVIOUR_POLICY_AFTER_LEAK,    /* a restart policy also applies to a node that has run out of memory */
    BEHAVIOUR_NO_TEST_PASSED,       /* more styles of a runner's output show that no test has passed */
    BEHAVIOUR_MORE_POINTS,          /* the nemesis `stop` aims at crash points, and `kill` also at the first start */

    /* Built-in protocols. */
    BEHAVIOUR_DROPS_DUPLICATES, /* two election protocols recognise a duplicated message */
    BEHAVIOUR_LATE_HINTS,       /* a sloppy write leaves hints even after it has its quorum */
    BEHAVIOUR_ALL_COUNT_TTL,    /* every node counts the time of a lock, so a new leader does not begin again */
    BEHAVIOUR_LATE_CHAIN,       /* a master that has crashed before its first write still forms the chain */
    BEHAVIOUR_KEPT_COMMITS,     /* a server that rejoins a chain keeps what it has committed, if the chain lacks it */
    BEHAVIOUR_SPARES_SESSION,   /* a client uses no session that the copies of its own opening may evict */
    BEHAVIOUR_PROTOCOL_FIXES,   /* fixes that also change correct runs; each protocol lists its own in `kept_bugs` */
    BEHAVIOUR_SERVICE_FIXES,    /* the same for failure detectors, repair and clients */

    /* Faults and timers. */
    BEHAVIOUR_HEALS_AFTER_CANCEL,  /* the end of the plan does not cancel the steps that heal */
    BEHAVIOUR_FRESH_STREAMS,       /* each added plan has its own random numbers */
    BEHAVIOUR_SHOWN_ROLES,         /* a role means the members whose status shows it */
    BEHAVIOUR_ROLES_SKIP,          /* a role skips nodes that are under the same fault */
    BEHAVIOUR_TIMERS_FOLLOW_CLOCK, /* a timer fires when the node's clock reaches its deadline */
    BEHAVIOUR_SCALED_SWEEPS,       /* a sweep's generated faults fit the timers of a custom protocol */
    BEHAVIOUR_WATCHED_ORDERS,      /* triggers see each step that `deliver`, `expire` or `propose` causes */
    BEHAVIOUR_STEPS_BY_HAND,       /* a call of `deliver` or `expire` fails without a match, and waits for writes */
    BEHAVIOUR_PEER_TARGET,         /* with `on`, "peer" is the other node of the step, and not a role */
    BEHAVIOUR_DOWN_AT_A_TIME,      /* scenes and guarded crashes count the nodes that are down now */
    BEHAVIOUR_MESSAGE_SCENES,      /* scenes also hold or lose single messages, and kinds of messages */
    BEHAVIOUR_EARLY_ENDS,          /* after a restart or resume, the earlier fault's duration no longer counts */
    BEHAVIOUR_ENDLESS_STOPS,       /* a crash or pause without an end outlasts one that has an end */
    BEHAVIOUR_WHOLE_ROLES,         /* a fault compares the whole name of a custom role */

    /* Waiting and checking. */
    BEHAVIOUR_UNHASHED_ERRORS, /* the trace's hash does not cover the text of a handler's error */
    BEHAVIOUR_FAIR_PROBE,      /* liveness is probed after the load has stopped and the queues have drained */
    BEHAVIOUR_REPLICATED_DATA, /* the condition `replicated` waits for the data of reachable replicas */
    BEHAVIOUR_WRITES_PROPOSE,  /* a value that a client writes to a register counts as proposed */
    BEHAVIOUR_DURABLE_NOTES,   /* a custom protocol's notes for checkers wait for the writes before them */
    BEHAVIOUR_CLAIM_CLOCKS,    /* a function of a specification can read a node's clock */
    BEHAVIOUR_SURVIVING_NOTES, /* a crash keeps the notes that have waited for a write that it keeps */
    BEHAVIOUR_CONVERGES_FIRST, /* replicas must agree before the probe, which is a write and may repair them */

    /* Calls of a script. */
    BEHAVIOUR_ROUTES_PROPOSALS, /* a proposal finds its leader while any call runs the cluster */
    BEHAVIOUR_LOAD_ENDS,        /* a load waits for other clients than its own only for the option `timeout` */
    BEHAVIOUR_CLEAN_REFUSALS,   /* a refused call leaves no event, and starts no client */
    BEHAVIOUR_CLEAN_ADDITIONS,  /* nor does a refused addition, after the first spare has been added */
    BEHAVIOUR_FAIR_TURNS,       /* while several tasks of a binding wait, each runs the cluster only briefly */
    BEHAVIOUR_WAITS_FOR_ROOM,   /* proposals that have waited for a leader also wait for room in its queue */

    BEHAVIOURS
};

/* Revision 0, as in a zeroed configuration, is the latest. */
bool revision_has(int64_t revision, enum behaviour behaviour);
