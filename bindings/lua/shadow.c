/* Finds what has changed in a durable table since it was last read, so that only that is encoded.
 *
 * A shadow has a digest of 64 bits for each key's value. A string counts by its address, so the shadow keeps the value's
 * strings alive. An equal value may count as changed, which the core finds out. */
#include <string.h>

#include "base/hash.h"
#include "face.h"

#define DEPTH_MAX 64
#define PARTS_MAX (QRT_DURABLE_MAX / 8) /* of one walk: shared parts could expand without end */

enum { DIGESTS = 1, STRINGS, COUNT, WAS_LIST };          /* the fields of a shadow; the first two by key */
enum { SHADOW = 1, TABLE, AT_DIGESTS, AT_STRINGS, SET }; /* on the stack. SET: the pairs that are new or have changed */

struct walk {
    lua_State *L;
    int strings;   /* the stack index of a set that gets each string, or 0 */
    int64_t parts; /* that it may still visit; below 0: it has given up */
};

static uint64_t digest_table(struct walk *w, uint64_t hash, int depth);

/* index is -1 or -2. */
static inline uint64_t digest(struct walk *w, uint64_t hash, int index, int depth) {
    lua_State *L = w->L;
    if (lua_isinteger(L, index)) return hash_fold(hash, (uint64_t)lua_tointeger(L, index));
    int type = lua_type(L, index);
    hash = hash_fold(~hash, (uint64_t)type);
    if (type == LUA_TTABLE && index == -1) return digest_table(w, hash, depth + 1);
    if (type == LUA_TBOOLEAN) return hash_fold(hash, (uint64_t)lua_toboolean(L, index));
    if (type == LUA_TNUMBER) return hash_bytes(&(double){lua_tonumber(L, index)}, sizeof(double), hash);
    if (type == LUA_TSTRING && w->strings) {
        lua_pushvalue(L, index);
        lua_pushboolean(L, true);
        lua_rawset(L, w->strings);
    }
    return hash_fold(hash, (uintptr_t)lua_topointer(L, index));
}

static uint64_t digest_table(struct walk *w, uint64_t hash, int depth) {
    lua_State *L = w->L;
    if (depth > DEPTH_MAX) w->parts = -1;
    if (w->parts < 0) return 0;
    if (lua_getmetatable(L, -1)) {
        hash = hash_fold(hash, (uintptr_t)lua_topointer(L, -1));
        lua_pop(L, 1);
    }
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1), w->parts--)
        hash = digest(w, digest(w, hash, -2, depth), -1, depth);
    return hash_fold(~hash, 0);
}

/* Sets table[key] to the value on top, and pops that. */
static void set_at(lua_State *L, int table, int key) {
    lua_pushvalue(L, key);
    lua_insert(L, -2);
    lua_rawset(L, table);
}

/* Notes the pair on top of the stack. */
static void remember(struct walk *w) {
    lua_State *L = w->L;
    int key = lua_gettop(L) - 1;
    lua_newtable(L);
    lua_pushvalue(L, key + 1);
    struct walk keeping = {L, key + 2, PARTS_MAX};
    lua_pushinteger(L, (lua_Integer)digest(&keeping, 0, -1, 0));
    set_at(L, AT_DIGESTS, key);
    set_at(L, SET, key);
    set_at(L, AT_STRINGS, key);
}

/* Pushes the list of the keys that only the shadow has, and removes them there. */
static void forget_removed(lua_State *L, lua_Integer count) {
    lua_createtable(L, (int)count, 0);
    lua_Integer found = 0;
    int list = lua_gettop(L), key = list + 1;
    for (lua_pushnil(L); found < count && lua_next(L, AT_DIGESTS); lua_settop(L, key)) {
        lua_pushvalue(L, key);
        if (lua_rawget(L, TABLE) != LUA_TNIL) continue;
        lua_pushvalue(L, key);
        lua_rawseti(L, list, ++found);
        for (int field = AT_DIGESTS; field <= AT_STRINGS; field++) {
            lua_pushnil(L);
            set_at(L, field, key);
        }
    }
    lua_settop(L, list);
}

static void push_part(lua_State *L, int field) {
    if (lua_rawgeti(L, SHADOW, field) == LUA_TTABLE) return;
    lua_pop(L, 1);
    lua_newtable(L);
    lua_pushvalue(L, -1);
    lua_rawseti(L, SHADOW, field);
}

static lua_Integer exchange(lua_State *L, int field, lua_Integer now) {
    lua_Integer before = lua_rawgeti(L, SHADOW, field) == LUA_TNIL ? -1 : lua_tointeger(L, -1);
    lua_pushinteger(L, now);
    lua_rawseti(L, SHADOW, field);
    lua_pop(L, 1);
    return before;
}

static int give_up(lua_State *L) {
    for (int field = DIGESTS; field <= WAS_LIST; field++) {
        lua_pushnil(L);
        lua_rawseti(L, SHADOW, field);
    }
    lua_pushboolean(L, true);
    return 1;
}

int shadow_changed(lua_State *L) {
    luaL_checktype(L, SHADOW, LUA_TTABLE);
    luaL_checktype(L, TABLE, LUA_TTABLE);
    luaL_checkstack(L, 2 * DEPTH_MAX + 20, "a durable table");
    lua_settop(L, TABLE);
    if (printable_other_metatable(L, TABLE)) return give_up(L);
    push_part(L, DIGESTS);
    push_part(L, STRINGS);
    lua_pushnil(L);
    struct walk w = {L, 0, PARTS_MAX};
    lua_Integer length = (lua_Integer)lua_rawlen(L, TABLE), kept = length, count = 0, added = 0;
    bool is_list = true;
    for (lua_pushnil(L); lua_next(L, TABLE); lua_pop(L, 2), count++) {
        lua_Integer index = lua_isinteger(L, -2) ? lua_tointeger(L, -2) : 0, now = (lua_Integer)digest(&w, 0, -1, 0);
        if (w.parts < 0) return give_up(L);
        is_list = is_list && 0 < index && index <= length;
        bool known = index ? lua_rawgeti(L, AT_DIGESTS, index) : (lua_pushvalue(L, -2), lua_rawget(L, AT_DIGESTS));
        if (known && lua_tointeger(L, -1) == now) continue;
        lua_pop(L, 1);
        if (lua_isnil(L, SET)) lua_newtable(L), lua_replace(L, SET);
        remember(&w);
        lua_pushnil(L);
        added += !known;
        if (0 < index && index <= kept) kept = index - 1;
    }
    is_list = is_list && count == length;
    lua_Integer before = exchange(L, COUNT, count), was_list = exchange(L, WAS_LIST, is_list);
    if (before == count && lua_isnil(L, SET)) return 0;
    forget_removed(L, before < 0 ? 0 : before + added - count);
    if (before <= 0 || !count || was_list != is_list) return lua_pushboolean(L, true), 1;
    if (is_list) return lua_pushinteger(L, kept), 1;
    lua_insert(L, SET);
    return 2;
}
