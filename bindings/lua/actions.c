/* The most frequent actions of a user's node. Each executes the usual call itself. It passes every other call to its
 * upvalue, the function of that name in lua/quorate/node.lua. */
#include "face.h"

static int pass_on(lua_State *L) {
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, lua_gettop(L) - 1, 0);
    return 0;
}

static int action_send(lua_State *L) {
    if (lua_gettop(L) != 3 || lua_isnil(L, 2)) return pass_on(L);
    const uint8_t *data = data_push_plain(L, 3, "the message");
    size_t size = lua_rawlen(L, -1);
    qrt_ctx *x = callback_context(L);
    qrt_ctx_send(x, face_node(L, 2), data, size);
    return 0;
}

static int action_send_all(lua_State *L) {
    if (lua_gettop(L) != 2) return pass_on(L);
    const uint8_t *data = data_push_plain(L, 2, "the message");
    qrt_ctx_send(callback_context(L), 0, data, lua_rawlen(L, -1));
    return 0;
}

static int action_persist(lua_State *L) {
    if (lua_gettop(L) != 2) return pass_on(L);
    const uint8_t *data = data_push_plain(L, 2, "the persisted value");
    qrt_ctx_persist(callback_context(L), data, lua_rawlen(L, -1));
    return 0;
}

int actions_install(lua_State *L) {
    static const luaL_Reg actions[] = {
        {"send", action_send}, {"send_all", action_send_all}, {"persist", action_persist}, {NULL, NULL}};
    for (const luaL_Reg *action = actions; action->name; action++) {
        lua_getfield(L, 1, action->name);
        lua_pushcclosure(L, action->func, 1);
        lua_setfield(L, 1, action->name);
    }
    return 0;
}
