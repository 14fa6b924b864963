/* What makes Lua's interpreter quorate-lua: it calls this function in place of luaL_openlibs. */
#include <lauxlib.h>
#include <lualib.h>

#include "base/os/os.h"

int luaopen_quorate_core(lua_State *L);

void quorate_open_libraries(lua_State *L) {
    os_streams_binary();
    luaL_openlibs(L);
    luaL_getsubtable(L, LUA_REGISTRYINDEX, LUA_PRELOAD_TABLE);
    lua_pushcfunction(L, luaopen_quorate_core);
    lua_setfield(L, -2, "quorate.core");
    lua_pop(L, 1);
}
