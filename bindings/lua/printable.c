/* Results that are only data, such as lists, share one metatable, so that they print their contents. results.lua gives
 * it its __tostring. For messages, states and snapshots such a table counts as one without a metatable, as does a
 * table whose metatable has that one as a key. */
#include "face.h"

#define PRINTABLE "quorate.printable"
#define MARKED_DEPTH 8

/* A table is marked before its fields, so a cycle ends the walk. Of tables with a metatable, only the result is entered. */
static void mark(lua_State *L, int index, int depth) {
    if (!lua_istable(L, index) || depth > MARKED_DEPTH) return;
    luaL_checkstack(L, 4, "a result");
    if (lua_getmetatable(L, index)) {
        lua_pop(L, 1);
        if (depth) return;
    } else {
        luaL_getmetatable(L, PRINTABLE);
        lua_setmetatable(L, index);
    }
    for (lua_pushnil(L); lua_next(L, index); lua_pop(L, 1)) mark(L, lua_gettop(L), depth + 1);
}

void printable_mark(lua_State *L, int index) {
    mark(L, lua_absindex(L, index), 0);
}

bool printable_other_metatable(lua_State *L, int index) {
    if (!lua_getmetatable(L, index)) return false;
    luaL_getmetatable(L, PRINTABLE);
    bool other = !lua_rawequal(L, -1, -2) && lua_rawget(L, -2) == LUA_TNIL;
    lua_pop(L, other ? 1 : 2);
    return other;
}

/* core.printable(...): returns its arguments. */
static int mark_all(lua_State *L) {
    for (int i = lua_gettop(L); i > 0; i--) printable_mark(L, i);
    return lua_gettop(L);
}

/* core.metatable(value): as debug.getmetatable. */
static int other_metatable(lua_State *L) {
    if (!printable_other_metatable(L, 1)) lua_pushnil(L);
    return 1;
}

void printable_open(lua_State *L) {
    static const luaL_Reg functions[] = {{"printable", mark_all}, {"metatable", other_metatable}, {NULL, NULL}};
    luaL_setfuncs(L, functions, 0);
    luaL_getsubtable(L, LUA_REGISTRYINDEX, PRINTABLE);
    lua_setfield(L, -2, "Printable");
}
