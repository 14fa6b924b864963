/* Operations of a register that a protocol executes itself, without a machine (protocol_user.operations): which
 * requests reach it, and what its answers mean.
 *
 * No table of sessions keeps such a protocol from executing a write twice. So its clients send a write again only
 * after a refusal (client_config.once), and their links duplicate nothing (faults_single_requests).
 *
 * A write or cas that times out has an unknown outcome, even if one attempt was answered with a failure. With the
 * checker `consensus`, its value counts as a proposal. */
#pragma once

#include "machine/command.h"
#include "node/host.h"

#define OPERATIONS_CLIENTS_MAX 8 /* that a plan may name */

/* The command (enum command_operation) that the protocol is to execute; 0: the node answers at once, with *status. */
uint8_t operations_admit(const struct host *h, const struct wire_client_request *r, qrt_status *status);
/* Converts the protocol's answer into a register's answer to that command. Returns why that is impossible, or NULL. */
const char *operations_answer(uint8_t command, struct answer *a);
/* Reads "read", "write VALUE" or "cas EXPECTED VALUE", where the expected value `nil` stands for no value. The command
 * points into the text. */
qrt_status operations_parse(const struct protocol *p, const char *text, struct command *c, struct error *e);
