/* The details of QRT_KIND_VERSION: what the nodes of a versioned store tell the trace, and what its checker reads.
 *
 * index is always the key: 48 bits of its hash. A dot is an actor (link) and its counter (term). A write's id (value)
 * is a hash of its dot, time and value, so two writes differ even where a bug gives them one dot. The numbers are
 * hashed: never change one. */
#pragma once

#define VERSION_SET_KIB 960u /* what concurrent writes of one key may add up to: it fits a frame */

enum version_event {
    VERSION_WRITTEN = 1,      /* the node makes a write: dot, id */
    VERSION_DELETED = 2,      /* the same for a deletion */
    VERSION_KNEW = 3,         /* one entry of the context of the node's last write or deletion: dot */
    VERSION_ACKNOWLEDGED = 4, /* a write quorum has it: id; link: names its request */
    VERSION_DISCARDED = 5,    /* merge=last prefers a concurrent write to it: id */
    VERSION_HELD = 6,         /* it enters the node's copy, or was there when the node started: id */
    VERSION_DROPPED = 7,      /* it leaves the node's copy: id */
    VERSION_HANDED_OFF = 8,   /* it leaves with the node's hint, which all replicas have: id */
    VERSION_COPY =
        9, /* value: hash of the replica's copy now, 0: none; term: its siblings; link: replicas of the key */
    VERSION_HINT = 10,      /* the same at a node that is no replica of the key */
    VERSION_COLLECTED = 11, /* one entry of the vector of a tombstone that the node removes: dot */
    VERSION_RECOVERED = 12, /* the node has reported all copies that it recovered; no key */
    VERSION_READ = 13,      /* the node answers a read that has a context */
    VERSION_SHOWN = 14,     /* one sibling of that answer: id */
    VERSION_CARRIED = 15,   /* after the siblings, one entry of that read's context: dot */
    VERSION_REPAIRED = 16,  /* a read has found that the copy of peer is stale */
    VERSION_OVERSIZED = 17, /* the node leaves out a copy, because all siblings together exceed VERSION_SET_KIB */
};
