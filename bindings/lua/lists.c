/* Converts Lua tables to C arrays and to options. Results live in userdata on the stack: the caller's lua_settop or
 * return frees them, and an error leaks nothing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/order.h"
#include "face.h"

#define DEPTH_MAX 64 /* of rows within rows */

static const uint8_t sizes[] = {8, 8, 8, 4, 2, 1, sizeof(char *)}; /* of enum face_element */

void *face_array(lua_State *L, size_t count, size_t size) {
    if (count >= PTRDIFF_MAX / size) face_raise(L, "a list of %zu items is too long", count);
    uint8_t *array = lua_newuserdatauv(L, (count + 1) * size, 1);
    memset(array + count * size, 0, size);
    return array;
}

const void *face_keep(lua_State *L, const void *data, size_t size) {
    return data ? lua_pushlstring(L, data, size) : NULL;
}

static int order_names(const void *a, const void *b) {
    return strcmp(((const qrt_option *)a)->name, ((const qrt_option *)b)->name);
}

static const char *push_network(lua_State *L, int index) {
    int top = lua_gettop(L);
    const char *json = qrt_topology(face_json_or_text(L, index, "network"));
    if (!json) face_raise_text(L, qrt_last_error(NULL), !*qrt_last_error_field(NULL, "meant"));
    lua_settop(L, top);
    return lua_pushstring(L, json);
}

/* { "150ms", "155ms" } */
static const char *push_range(lua_State *L, int index, const char *name) {
    for (int i = 1; i <= 2; i++) {
        lua_rawgeti(L, index, i);
        if (!lua_isstring(L, -1))
            face_raise(L, "option '%s': a range is two times, not a %s", name, luaL_typename(L, -1));
        if (i == 1) lua_pushliteral(L, "..");
    }
    lua_concat(L, 3);
    return lua_tostring(L, -1);
}

/* Raises an error if the table is a list of lists, and the core knows what such a matrix may mean. */
static void refuse_matrix(lua_State *L, int index, const char *name) {
    char guess[64];
    bool nested = lua_rawgeti(L, index, 1) == LUA_TTABLE;
    lua_pop(L, 1);
    snprintf(guess, sizeof guess, "%s_matrix", name);
    const char *advice = nested ? qrt_hint_for("argument", guess, "", true) : "";
    if (*advice) face_raise(L, "option '%s' takes no matrix%s", name, advice);
}

/* Whether every cluster has the option, as that of a custom protocol does. */
static bool is_usual_option(const char *name) {
    char field[96];
    snprintf(field, sizeof field, "\"name\": \"%s\"", name);
    return strstr(qrt_options("script"), field);
}

/* Pushes the value at that index as the core reads it. Only the core knows whether any other option exists, so it gets
 * a table for such an option as "<no text>", and refuses that. */
static const char *push_option(lua_State *L, int index, const char *name) {
    char text[40];
    void **mixture = luaL_testudata(L, index, "quorate.mixture");
    if (mixture && *mixture) {
        const char *json = qrt_mixture_text(*mixture);
        return json ? lua_pushstring(L, json) : (face_raise(L, "%s", qrt_last_error(*mixture)), NULL);
    }
    void **detector = luaL_testudata(L, index, "quorate.detector");
    if (detector && *detector) {
        const char *settings = qrt_detector_text(*detector);
        return settings ? lua_pushstring(L, settings) : (face_raise(L, "%s", qrt_last_error(*detector)), NULL);
    }
    int type = lua_type(L, index);
    if (type == LUA_TTABLE) refuse_matrix(L, index, name);
    if (type == LUA_TTABLE && !strcmp(name, "network")) return push_network(L, index);
    bool ranged = !strcmp(name, "election_timeout") || !strcmp(name, "delay");
    if (type == LUA_TTABLE && ranged && lua_rawlen(L, index) == 2) return push_range(L, index, name);
    bool is_field = strchr(name, '.'); /* in a sweep */
    if (type == LUA_TTABLE && !is_field && !is_usual_option(name)) return lua_pushliteral(L, "<no text> a table");
    if (type != LUA_TSTRING && type != LUA_TNUMBER && type != LUA_TBOOLEAN)
        face_raise(L, "option '%s' takes text, a number or a truth value, not a %s", name, luaL_typename(L, index));
    if (type != LUA_TNUMBER || lua_isinteger(L, index)) return luaL_tolstring(L, index, NULL);
    text_format(text, sizeof text, "%.17g", lua_tonumber(L, index));
    return lua_pushstring(L, text);
}

int face_option(lua_State *L) {
    lua_settop(L, 2);
    push_option(L, 2, face_text(L, 1, "the name of an option"));
    return 1;
}

struct face_options face_options(lua_State *L, int index) {
    struct face_options o = {0};
    size_t count = 0;
    lua_newtable(L); /* keeps the values' text */
    int keeper = lua_gettop(L);
    if (lua_isnil(L, index)) return o;
    luaL_checktype(L, index, LUA_TTABLE);
    for (lua_pushnil(L); lua_next(L, index); lua_pop(L, 1)) count++;
    o.all = face_array(L, count, sizeof *o.all);
    for (lua_pushnil(L); lua_next(L, index); lua_pop(L, 1)) {
        if (o.count == count) face_raise(L, "the options have changed while they were read");
        if (lua_type(L, -2) != LUA_TSTRING)
            face_raise(L, "options are named: { nodes = 5 }, not %s", face_printed(L, -1));
        const char *name = face_text(L, -2, "the name of an option");
        push_option(L, lua_gettop(L), name);
        o.all[o.count++] = (qrt_option){name, face_text(L, -1, "an option")};
        lua_rawseti(L, keeper, (lua_Integer)o.count);
    }
    sort_stable(o.all, o.count, sizeof *o.all, order_names);
    return o;
}

/* Stores the value on top of the stack in an array element. */
static void put(lua_State *L, const char *what, enum face_element of, void *place) {
    int type = lua_type(L, -1);
    if (of == FACE_FLAG) {
        *(uint8_t *)place = (uint8_t)lua_toboolean(L, -1);
    } else if (of == FACE_TEXT) {
        if (type != LUA_TSTRING) face_raise(L, "%s hold text, not a %s", what, luaL_typename(L, -1));
        *(const char **)place = face_text(L, -1, what);
    } else if (type != LUA_TNUMBER) {
        face_raise(L, "%s hold numbers, not a %s", what, luaL_typename(L, -1));
    } else if (of == FACE_DOUBLE) {
        *(double *)place = lua_tonumber(L, -1);
    } else if (of == FACE_UINT32) {
        *(uint32_t *)place = (uint32_t)face_integer(L, -1, what, 0, UINT32_MAX);
    } else if (of == FACE_UINT16) {
        *(uint16_t *)place = (uint16_t)face_integer(L, -1, what, 0, UINT16_MAX);
    } else {
        *(int64_t *)place = face_integer(L, -1, what, INT64_MIN, INT64_MAX);
    }
}

struct copying {
    const char *what;
    enum face_element of;
    uint8_t *out;
    size_t count, room; /* items beyond the room are only counted */
    int keeper;         /* the stack index of a table that keeps strings alive, which __index may have made */
};

/* Copies a table, flattening nested rows. */
static void copy(lua_State *L, int index, struct copying *c, int depth) {
    if (depth > DEPTH_MAX) face_raise(L, "%s are nested deeper than %d, or hold themselves", c->what, DEPTH_MAX);
    luaL_checkstack(L, LUA_MINSTACK, "rows within rows");
    lua_Integer length = luaL_len(L, index);
    for (lua_Integer i = 1; i <= length; i++) {
        if (lua_geti(L, index, i) == LUA_TTABLE && c->of == FACE_DOUBLE)
            copy(L, lua_gettop(L), c, depth + 1);
        else if (c->count++ < c->room)
            put(L, c->what, c->of, c->out + (c->count - 1) * sizes[c->of]);
        c->keeper ? lua_rawseti(L, c->keeper, i) : lua_pop(L, 1);
    }
}

void *face_list(lua_State *L, int index, const char *what, enum face_element of, size_t *count) {
    if (lua_isnoneornil(L, index)) {
        if (*count == FACE_ANY) *count = 0;
        return NULL;
    }
    if (!lua_istable(L, index)) face_raise(L, "%s are a table, not a %s", what, luaL_typename(L, index));
    struct copying c = {what, of};
    copy(L, index, &c, 0);
    size_t found = c.count;
    if (*count != FACE_ANY && found != *count)
        face_raise(L, "there are %zu %s; %zu are needed, as many as of the others", found, what, *count);
    *count = found;
    c = (struct copying){what, of, face_array(L, found, sizes[of]), .room = found};
    if (of == FACE_TEXT) lua_newtable(L), c.keeper = lua_gettop(L);
    copy(L, index, &c, 0);
    if (c.keeper) lua_setiuservalue(L, -2, 1);
    if (c.count != found) face_raise(L, "%s have changed while they were read", what);
    return c.out;
}

void *face_structs(lua_State *L, int index, const char *what, size_t size, size_t *count) {
    if (!lua_istable(L, index)) face_raise(L, "%s are a table, not a %s", what, luaL_typename(L, index));
    *count = (size_t)lua_rawlen(L, index);
    return face_array(L, *count, size);
}

/* The unit is the user value of the detector at stack index 1. */
static void times_to_ns(lua_State *L, const double *times, size_t count, int64_t *ns) {
    lua_getiuservalue(L, 1, 1);
    qrt_status s = qrt_times_to_ns(times, count, lua_isnil(L, -1) ? "s" : lua_tostring(L, -1), ns);
    if (s) face_fail(L, s, NULL);
    lua_pop(L, 1);
}

int64_t face_time(lua_State *L, int index) {
    int64_t ns = 0;
    if (lua_type(L, index) == LUA_TSTRING && !lua_isnumber(L, index) &&
        !qrt_duration_to_ns(lua_tostring(L, index), &ns))
        return ns;
    double time = luaL_checknumber(L, index);
    times_to_ns(L, &time, 1, &ns);
    return ns;
}

int64_t *face_times(lua_State *L, int index, size_t *count) {
    const double *times = face_list(L, index, "times", FACE_DOUBLE, count);
    int64_t *ns = face_array(L, *count, sizeof *ns);
    times_to_ns(L, times, *count, ns);
    return ns;
}

static void push(lua_State *L, const void *values, enum face_element of, size_t i) {
    switch (of) {
    case FACE_DOUBLE: lua_pushnumber(L, ((const double *)values)[i]); return;
    case FACE_INT64:
    case FACE_UINT64: lua_pushinteger(L, ((const lua_Integer *)values)[i]); return;
    case FACE_UINT32: lua_pushinteger(L, ((const uint32_t *)values)[i]); return;
    case FACE_UINT16: lua_pushinteger(L, ((const uint16_t *)values)[i]); return;
    case FACE_FLAG: lua_pushboolean(L, ((const uint8_t *)values)[i]); return;
    case FACE_TEXT: lua_pushstring(L, ((const char *const *)values)[i]); return;
    }
}

void face_push_list(lua_State *L, const void *values, enum face_element of, size_t count) {
    lua_createtable(L, count < INT32_MAX ? (int)count : 0, 0);
    for (size_t i = 0; i < count; i++) {
        push(L, values, of, i);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
}
