/* Userdata that own a handle. The userdata is created first, so that an error cannot leak the handle. */
#include "face.h"

void **face_new(lua_State *L, const char *type) {
    void **place = lua_newuserdatauv(L, sizeof *place, 3);
    *place = NULL;
    luaL_setmetatable(L, type);
    return place;
}

void **face_place(lua_State *L, int index, const char *type) {
    void **place = luaL_testudata(L, index, type);
    if (!place)
        face_raise(L, "this is called as a method of a %s, with a colon; it got a %s", type, luaL_typename(L, index));
    return place;
}

void *face_handle(lua_State *L, int index, const char *type) {
    void **place = face_place(L, index, type);
    if (*place) return *place;
    const char *cause = lua_getiuservalue(L, index, 3) == LUA_TSTRING ? lua_tostring(L, -1) : "";
    face_raise(L, "the %s is closed%s", type + sizeof "quorate." - 1, cause);
}

void *face_still(lua_State *L, int index, const char *type) {
    void **place = lua_touserdata(L, index);
    return !place ? NULL : *place ? *place : face_handle(L, index, type);
}

int face_closed(lua_State *L, void **place, void *left) {
    if (left && qrt_last_status(left) == QRT_EBUSY) return face_fail(L, QRT_EBUSY, left);
    *place = NULL;
    return 0;
}

static int is_closed(lua_State *L) {
    void **place = lua_touserdata(L, 1);
    lua_pushboolean(L, !place || !*place);
    return 1;
}

void face_own(lua_State *L, void **place, int index, void *handle, int from) {
    *place = handle;
    if (!from || lua_isnil(L, from)) return;
    if (lua_istable(L, from))
        lua_pushvalue(L, from);
    else
        lua_getiuservalue(L, from, 1);
    lua_setiuservalue(L, index, 1);
}

static int nothing(lua_State *L) {
    (void)L;
    return 0;
}

static int go_on(lua_State *L, int status, lua_KContext slice) {
    (void)status;
    return face_loop(L, (lua_CFunction)slice);
}

int face_loop(lua_State *L, lua_CFunction slice) {
    for (;;) {
        int given = slice(L);
        if (given >= 0) return given;
        int values = -1 - given;
        if (lua_getiuservalue(L, 1, 2) == LUA_TNIL) {
            lua_pop(L, 1);
            lua_pushcfunction(L, nothing); /* a call lets the Ctrl-C hook raise */
        }
        lua_insert(L, -1 - values);
        lua_callk(L, values, 0, (lua_KContext)slice, go_on);
    }
}

void face_type(lua_State *L, const char *type, const luaL_Reg *methods, lua_CFunction close) {
    if (luaL_newmetatable(L, type)) {
        lua_newtable(L);
        lua_pushcfunction(L, is_closed);
        lua_setfield(L, -2, "_closed");
        lua_setfield(L, -2, "__index");
    }
    if (close) {
        lua_pushcfunction(L, close);
        lua_setfield(L, -2, "__gc");
        lua_pushcfunction(L, close);
        lua_setfield(L, -2, "__close");
    }
    lua_getfield(L, -1, "__index");
    luaL_setfuncs(L, methods, 0);
    lua_pop(L, 1);
}
