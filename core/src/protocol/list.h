/* The list of all protocols. A new protocol needs two lines here: the include of its messages, and its name. P(X, name,
 * NAME) means that protocol/name/ defines protocol_name, and that its messages are listed as NAME_MESSAGES in its
 * messages.h.
 *
 * A message is M(number, name, NAME, label, fields): its label is for pictures, and its fields are numbers F(type,
 * name) and byte strings B(name), which follow the numbers on the wire. Structs, encoder, decoder, Byzantine mutations
 * (lie.c) and the human-readable form all come from these lists. Numbers cross the wire and the trace: never reuse
 * one. */
#pragma once

#include "protocol/benor/messages.h"
#include "protocol/bully/messages.h"
#include "protocol/chain_replication/messages.h"
#include "protocol/floodset/messages.h"
#include "protocol/heartbeat/messages.h"
#include "protocol/multi_paxos/messages.h"
#include "protocol/null/messages.h"
#include "protocol/paxos/messages.h"
#include "protocol/primary_backup/messages.h"
#include "protocol/program/messages.h"
#include "protocol/raft/messages.h"
#include "protocol/ring/messages.h"
#include "protocol/script/messages.h"
#include "protocol/shared/messages.h"
#include "protocol/three_phase/messages.h"
#include "protocol/timestamp/messages.h"
#include "protocol/two_phase/messages.h"
#include "protocol/versions/messages.h"

/* clang-format off */
#define PROTOCOLS(P, X) \
    P(X, raft, RAFT) \
    P(X, paxos, PAXOS) \
    P(X, multi_paxos, MULTI_PAXOS) \
    P(X, floodset, FLOODSET) \
    P(X, benor, BENOR) \
    P(X, primary_backup, PRIMARY_BACKUP) \
    P(X, chain_replication, CHAIN_REPLICATION) \
    P(X, versions, VERSIONS) \
    P(X, two_phase, TWO_PHASE) \
    P(X, three_phase, THREE_PHASE) \
    P(X, timestamp, TIMESTAMP) \
    P(X, bully, BULLY) \
    P(X, ring, RING) \
    P(X, null, NULL) \
    P(X, heartbeat, HEARTBEAT)

/* Messages that are the same for every protocol. */
#define NODE_MESSAGES(M) \
    /* A client's request to a node (operation: enum client_operation in message.h) and the answer. */ \
    M(2, client_request, CLIENT_REQUEST, "client request", \
      F(uint64_t, session) F(uint64_t, sequence) F(uint64_t, number) F(uint8_t, operation) B(data)) \
    M(3, client_reply, CLIENT_REPLY, "client reply", \
      F(uint64_t, number) F(uint64_t, term) F(uint64_t, index) F(uint32_t, status) F(uint16_t, leader) B(data)) \
    /* A failure detector's heartbeat, with the sender's state. Numbered from 1 in each incarnation. asks: this is a
     * poll, to be answered with the same number. */ \
    M(4, heartbeat, HEARTBEAT, "heartbeat", \
      F(uint64_t, number) F(uint64_t, term) F(uint64_t, applied) F(uint64_t, load) F(uint8_t, role) F(uint8_t, asks)) \
    /* Health metrics of the sender's host. Sent after the heartbeat with the same number, if a detector needs them.
     * In millionths; all bits set means unknown (detect/health.h). */ \
    M(5, sample, SAMPLE, "sample", \
      F(uint64_t, number) F(uint64_t, processor) F(uint64_t, memory) F(uint64_t, queue) F(uint64_t, disk)) \
    /* The leader of a shard to every node: the shard's members as of that commit index; bit i - 1 is node i. */ \
    M(83, shard_members, SHARD_MEMBERS, "members", F(uint64_t, term) F(uint64_t, commit) F(uint64_t, nodes)) \
    /* A leader revokes the lease that a client got with its request `number`, and the client releases it
     * (node/keys/leases.c). */ \
    M(120, lease_call_back, LEASE_CALL_BACK, "call back", F(uint64_t, number) B(key)) \
    M(121, lease_release, LEASE_RELEASE, "release", F(uint64_t, number) B(key)) \
    /* From a client of a named workload to a node, or from a node to a service (protocol/rpc.h). asker: the client that
     * the service is to answer, or 0. context: bytes that come back with the service's reply. */ \
    M(66, rpc_request, RPC_REQUEST, "request", F(uint16_t, asker) B(body) B(context)) \
    /* number: the request's msg_id, and then the body is only the answer's value; 0: the body is whole. */ \
    M(67, rpc_reply, RPC_REPLY, "reply", F(uint64_t, number) F(uint16_t, leader) B(body) B(context))

#define MESSAGES_OF(M, name, NAME) NAME##_MESSAGES(M)
#define WIRE_MESSAGES(M) NODE_MESSAGES(M) SCRIPT_MESSAGES(M) PROGRAM_MESSAGES(M) SHARED_MESSAGES(M) PROTOCOLS(MESSAGES_OF, M)
/* clang-format on */
