/* Memory for small messages: taken by one thread, given back by any. */
#pragma once

#include <stddef.h>

#define POOL_ROOM 1024 /* bytes of a piece */

struct pool;

struct pool *pool_new(void);
/* Called by the owner's thread when it is done with the pool. Pieces still in use are freed as they return. NULL is
 * allowed. */
void pool_leave(struct pool *p);
/* Called by the owner's thread: POOL_ROOM bytes, uninitialised. */
void *pool_take(struct pool *p);
/* Returns a piece, once, from any thread. The signature is the one that zmq_msg_init_data needs; the second argument is
 * unused. */
void pool_give_back(void *piece, void *unused);
