/* This protocol has no message of its own: heartbeats belong to the node (NODE_MESSAGES in protocol/list.h). */
#pragma once

#define HEARTBEAT_MESSAGES(M)
