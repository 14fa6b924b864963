/* Columns. A trace's columns are userdata that read C memory in place and keep the trace alive. A sweep's columns are
 * copied from its rows. */
#include <math.h>
#include <string.h>

#include "face.h"

#define FACE_COLUMN "quorate.column"
#define FACE_TRACE "quorate.trace"
#define LINE_SIZE 512

struct column {
    const void *data;
    size_t count;
    uint8_t size;
};

/* _column(name); nil if no column has that name. */
static int trace_column(lua_State *L) {
    const qrt_columns *c = qrt_trace_columns(face_handle(L, 1, FACE_TRACE));
    const char *name = luaL_checkstring(L, 2);
    const struct {
        const char *name;
        const void *data;
        uint8_t size;
    } columns[] = {
        {"time", c->time, 8},     {"node", c->node, 2},   {"group", c->group, 2}, {"kind", c->kind, 1},
        {"detail", c->detail, 1}, {"peer", c->peer, 2},   {"term", c->term, 8},   {"index", c->index, 8},
        {"link", c->link, 8},     {"value", c->value, 8},
    };
    for (size_t i = 0; i < sizeof columns / sizeof *columns; i++) {
        if (strcmp(columns[i].name, name)) continue;
        struct column column = {columns[i].data, c->count, columns[i].size};
        *(struct column *)lua_newuserdatauv(L, sizeof column, 1) = column;
        luaL_setmetatable(L, FACE_COLUMN);
        lua_pushvalue(L, 1);
        lua_setiuservalue(L, -2, 1);
        return 1;
    }
    return 0;
}

static int trace_line(lua_State *L) {
    qrt_trace *t = face_handle(L, 1, FACE_TRACE);
    lua_Integer i = luaL_checkinteger(L, 2);
    size_t count = qrt_trace_count(t);
    char line[LINE_SIZE] = "";
    if (i < 1 || (size_t)i > count)
        face_raise(L, "the trace holds %zu events; there is no number %lld", count, (long long)i);
    qrt_trace_line(t, (size_t)i - 1, line, sizeof line);
    lua_pushstring(L, line);
    return 1;
}

/* 64-bit values are Lua integers of the same bits. */
static lua_Integer column_value(const struct column *c, size_t i) {
    switch (c->size) {
    case 1: return ((const uint8_t *)c->data)[i];
    case 2: return ((const uint16_t *)c->data)[i];
    default: return ((const int64_t *)c->data)[i];
    }
}

/* Raises if the trace of the column at stack index 1 is closed. */
static void check_trace(lua_State *L) {
    lua_getiuservalue(L, 1, 1);
    if (!*(void **)lua_touserdata(L, -1)) face_raise(L, "the trace of this column is closed");
    lua_pop(L, 1);
}

static int column_index(lua_State *L) {
    const struct column *c = luaL_checkudata(L, 1, FACE_COLUMN);
    check_trace(L);
    int exact;
    lua_Integer i = lua_tointegerx(L, 2, &exact);
    if (!exact || i < 1 || (size_t)i > c->count) return 0;
    lua_pushinteger(L, column_value(c, (size_t)i - 1));
    return 1;
}

static int column_text(lua_State *L) {
    const struct column *c = luaL_checkudata(L, 1, FACE_COLUMN);
    lua_pushfstring(L, "a column of length %I; call it to get a list", (lua_Integer)c->count);
    return 1;
}

static int column_length(lua_State *L) {
    const struct column *c = luaL_checkudata(L, 1, FACE_COLUMN);
    lua_pushinteger(L, (lua_Integer)c->count);
    return 1;
}

/* A plain table of all values: column(). */
static int column_table(lua_State *L) {
    const struct column *c = luaL_checkudata(L, 1, FACE_COLUMN);
    if (c->count > INT32_MAX) face_raise(L, "%zu events are too many for a table", c->count);
    lua_createtable(L, (int)c->count, 0);
    check_trace(L);
    for (size_t i = 0; i < c->count; i++) {
        lua_pushinteger(L, column_value(c, i));
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

/* --- sweeps --- */

/* _column(i): a number for each row; nan where it was not measured. */
static int sweep_column(lua_State *L) {
    qrt_sweep *s = face_handle(L, 1, "quorate.sweep");
    const uint64_t *hashes;
    size_t rows, columns, at = (size_t)luaL_checkinteger(L, 2) - 1;
    const double *values = qrt_sweep_values(s, &rows, &columns, &hashes);
    if (!values) return face_fail(L, qrt_last_status(s), s);
    lua_createtable(L, (int)rows, 0);
    values = qrt_sweep_values(face_handle(L, 1, "quorate.sweep"), &rows, &columns, &hashes); /* after finalizers */
    for (size_t i = 0; i < rows; i++) {
        lua_pushnumber(L, hashes[i] ? values[i * columns + at] : NAN);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

void columns_open(lua_State *L) {
    static const luaL_Reg trace[] = {{"_column", trace_column}, {"_line", trace_line}, {NULL, NULL}};
    static const luaL_Reg sweep[] = {{"_column", sweep_column}, {NULL, NULL}};
    static const luaL_Reg column[] = {{"__index", column_index},
                                      {"__len", column_length},
                                      {"__call", column_table},
                                      {"__tostring", column_text},
                                      {NULL, NULL}};
    face_type(L, FACE_TRACE, trace, NULL);
    face_type(L, "quorate.sweep", sweep, NULL);
    luaL_newmetatable(L, FACE_COLUMN);
    luaL_setfuncs(L, column, 0);
    lua_pop(L, 3);
}
