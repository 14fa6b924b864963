/* Lua includes this file as LUA_USER_H. With a fixed seed for the hashes of strings, `pairs` has the same order in each
 * process. `twice` asks for other orders. */
#include <stdlib.h>

#define luai_makeseed(L) (getenv("QUORATE_LUA_SEED") ? (unsigned)atoi(getenv("QUORATE_LUA_SEED")) : 0u)
