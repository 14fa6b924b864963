/* The one copy of xxHash in builds that do not inline it; see hash.h. */
#ifdef QRT_HASH_ONCE
#define XXH_STATIC_LINKING_ONLY
#define XXH_IMPLEMENTATION
#endif
#include "base/hash.h"
