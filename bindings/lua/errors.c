/* Errors and argument checks. An error is one sentence, with the position in the user's script that caused it. */
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/os/os.h"
#include "base/text.h"
#include "face.h"

static const char HOME; /* key in the registry: the path prefix of quorate's own Lua files */

int face_home(lua_State *L) {
    luaL_checkstring(L, 1);
    lua_settop(L, 1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &HOME);
    return 0;
}

/* On Windows, `require` writes either separator. */
static bool is_home(const char *source, const char *home) {
    for (; *home; source++, home++)
        if (*source != *home && !(*source && strchr(OS_SEPARATORS, *source) && strchr(OS_SEPARATORS, *home)))
            return false;
    return true;
}

/* Pushes "file:line: " of the user's call, or "". */
static void push_where(lua_State *L) {
    lua_Debug at;
    lua_rawgetp(L, LUA_REGISTRYINDEX, &HOME);
    const char *home = luaL_optstring(L, -1, "\n");
    for (int level = 1; lua_getstack(L, level, &at); level++) {
        lua_getinfo(L, "Sl", &at);
        if (at.currentline < 0 || is_home(at.source, home)) continue; /* C, Lua's or our own code */
        lua_pushfstring(L, "%s:%d: ", at.short_src, at.currentline);
        return;
    }
    lua_pushliteral(L, "");
}

/* Pushes the example of the call that the user has made, or "". arguments.guard keeps a function in an upvalue, which
 * makes it from the call's first argument. */
static void push_example(lua_State *L) {
    lua_Debug at;
    const char *name;
    int function = lua_gettop(L) + 1, argument = function + 1;
    luaL_checkstack(L, 8, NULL);
    lua_settop(L, argument);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &HOME);
    const char *home = luaL_optstring(L, -1, "\n");
    for (int level = 1; lua_getstack(L, level, &at); level++) {
        lua_getinfo(L, "Slf", &at);
        if (at.currentline >= 0 && !is_home(at.source, home)) break;
        for (int i = 1; (name = lua_getupvalue(L, -1, i)); i++, lua_pop(L, 1)) {
            if (strcmp(name, "example")) continue;
            lua_copy(L, -1, function);
            if (lua_getlocal(L, &at, -1)) lua_replace(L, argument);
        }
        lua_pop(L, 1);
    }
    lua_settop(L, argument);
    if (lua_pcall(L, 1, 1, 0) == LUA_OK) return;
    lua_pop(L, 1);
    lua_pushliteral(L, "");
}

void face_raise_text(lua_State *L, const char *text, bool with_example) {
    lua_pushstring(L, qrt_shown(text)); /* first, because a finalizer may overwrite the core's last error */
    int shown = lua_gettop(L);
    push_where(L);
    lua_pushvalue(L, shown);
    if (with_example)
        push_example(L);
    else
        lua_pushliteral(L, "");
    lua_concat(L, 3);
    lua_error(L);
    __builtin_unreachable();
}

void face_raise(lua_State *L, const char *format, ...) {
    char text[1024];
    va_list args;
    va_start(args, format);
    text_print(text, sizeof text, format, args);
    va_end(args);
    face_raise_text(L, text, true);
}

/* Misuse is a mistake in the script, or an error that should never happen. The script should handle all others. */
static bool is_misuse(qrt_status s) {
    if (s == QRT_EPARSE) return false;
    return s >= QRT_ENOTFOUND || s == QRT_EINTERNAL || s == QRT_ENOMEM;
}

static const char *sentence(qrt_status s, const void *handle) {
    const char *text = qrt_last_error(handle);
    return *text ? text : qrt_strerror(s);
}

/* Pushes a message and a name for a status. */
static void push_status(lua_State *L, qrt_status s, const void *handle) {
    lua_pushstring(L, s < 0 ? sentence(s, handle) : qrt_strerror(s));
    lua_pushstring(L, qrt_status_name(s));
}

/* An example helps if the form of the call is wrong, and the message suggests no name. */
static bool needs_example(qrt_status s, const void *handle) {
    if (*qrt_last_error_field(handle, "meant")) return false;
    return s == QRT_ETYPE || s == QRT_EOPTION || !strcmp(qrt_last_error_field(handle, "subject"), "fault");
}

int face_fail(lua_State *L, qrt_status s, const void *handle) {
    if (is_misuse(s)) face_raise_text(L, sentence(s, handle), needs_example(s, handle));
    lua_pushnil(L);
    push_status(L, s, handle);
    return 3;
}

int face_give_text(lua_State *L, const char *text, const void *handle) {
    if (!text) return face_fail(L, qrt_last_status(handle), handle);
    lua_pushstring(L, text);
    return 1;
}

int face_give_json(lua_State *L, const char *json, const void *handle) {
    face_warn();
    if (!json) return face_fail(L, qrt_last_status(handle), handle);
    face_push_json(L, json);
    printable_mark(L, -1);
    return 1;
}

void face_warn(void) {
    const char *text = qrt_last_warning();
    if (text) fprintf(stderr, "quorate: warning: %s\n", text);
}

/* Prints a warning with the position in the user's script. Each place is named once: the call may be in a loop. */
static void face_warn_here(lua_State *L, const char *warning) {
    int top = lua_gettop(L);
    luaL_getsubtable(L, LUA_REGISTRYINDEX, "quorate.warned");
    push_where(L);
    const char *text = lua_pushfstring(L, "%s%s", lua_tostring(L, -1), warning);
    if (lua_getfield(L, top + 1, text) == LUA_TNIL) fprintf(stderr, "quorate: warning: %s\n", text);
    lua_pushboolean(L, true);
    lua_setfield(L, top + 1, text);
    lua_settop(L, top);
}

void face_at_most(lua_State *L, int most, const char *name, const char *example) {
    int given = lua_gettop(L);
    while (given > most && lua_isnil(L, given)) given--;
    if (given <= most) return;
    face_warn_here(
        L, lua_pushfstring(L, "%s has too many arguments, and ignores the last %d%s", name, given - most, example));
    lua_pop(L, 1);
}

void face_set_status(lua_State *L, qrt_status s, const void *handle) {
    push_status(L, s, handle ? *(void **)lua_touserdata(L, 1) : NULL); /* a finalizer may have closed it */
    lua_setfield(L, -3, "status");
    if (s >= 0) lua_pushnil(L), lua_replace(L, -2);
    lua_setfield(L, -2, "message");
}

void face_push_real(lua_State *L, double value) {
    if (isnan(value))
        lua_pushnil(L);
    else
        lua_pushnumber(L, value);
}

/* --- arguments --- */

const char *face_printed(lua_State *L, int index) {
    void *before = os_locale_enter();
    const char *text = luaL_tolstring(L, index, NULL);
    os_locale_leave(before);
    return text;
}

/* The value as a message shows it. */
static const char *shown(lua_State *L, int index) {
    size_t size;
    int type = lua_type(L, index);
    if (type == LUA_TSTRING) {
        const char *text = lua_tolstring(L, index, &size);
        if (size <= 40) return lua_pushfstring(L, "'%s'", text);
        return lua_pushfstring(L, "a text of %I bytes", (LUAI_UACINT)size);
    }
    if (type == LUA_TNUMBER || type == LUA_TBOOLEAN || type == LUA_TNIL) return face_printed(L, index);
    return lua_pushfstring(L, "a %s", luaL_typename(L, index));
}

static lua_Integer whole(lua_State *L, int index, const char *name) {
    int exact;
    lua_Integer n = lua_tointegerx(L, index, &exact);
    if (!exact || lua_type(L, index) != LUA_TNUMBER)
        face_raise(L, "%s is a whole number, not %s", name, shown(L, index));
    return n;
}

uint16_t face_node(lua_State *L, int index) {
    if (lua_isnoneornil(L, index)) return 0;
    if (lua_type(L, index) == LUA_TSTRING) {
        void **place = luaL_testudata(L, 1, "quorate.cluster");
        qrt_cluster *c = place ? *place : NULL;
        uint16_t node = 0;
        qrt_status s = qrt_node_number(face_text(L, index, "a node"), c, &node);
        if (s) face_raise_text(L, sentence(s, c), s == QRT_ETYPE);
        return node;
    }
    lua_Integer n = whole(L, index, "a node");
    if (n < 1 || n >= QRT_CLIENT) face_raise(L, "there is no node %lld; ids count from 1", (long long)n);
    return (uint16_t)n;
}

uint16_t face_client(lua_State *L, int index) {
    lua_Integer n = whole(L, index, "a client");
    if ((n && n <= QRT_CLIENT) || n > UINT16_MAX) face_raise(L, "there is no client %lld", (long long)n);
    return (uint16_t)n;
}

const char *face_bytes(lua_State *L, int index, const char *name, size_t *size) {
    if (!lua_isstring(L, index)) face_raise(L, "%s is text, not %s", name, shown(L, index));
    index = lua_absindex(L, index);
    if (lua_type(L, index) == LUA_TNUMBER) {
        face_printed(L, index);
        lua_replace(L, index);
    }
    return lua_tolstring(L, index, size);
}

const char *face_text(lua_State *L, int index, const char *name) {
    size_t size;
    const char *text = face_bytes(L, index, name, &size);
    if (strlen(text) != size) face_raise(L, "%s must not hold a zero byte", name);
    return text;
}

double face_number(lua_State *L, int index, const char *name) {
    if (lua_type(L, index) != LUA_TNUMBER) face_raise(L, "%s is a number, not %s", name, shown(L, index));
    double v = lua_tonumber(L, index);
    if (isnan(v)) face_raise(L, "%s must be a number, not nan", name);
    return v;
}

double face_seconds(lua_State *L, int index, const char *name) {
    int64_t ns;
    bool text = lua_type(L, index) == LUA_TSTRING && !qrt_duration_to_ns(face_text(L, index, name), &ns);
    return text ? (double)ns / 1e9 : face_number(L, index, name);
}

lua_Integer face_integer(lua_State *L, int index, const char *name, lua_Integer low, lua_Integer high) {
    lua_Integer n = whole(L, index, name);
    if (n < low && low == 0) face_raise(L, "%s must not be negative: %lld", name, (long long)n);
    if (n < low || n > high)
        face_raise(L, "%s must lie between %lld and %lld, not %lld", name, (long long)low, (long long)high,
                   (long long)n);
    return n;
}

const char *face_text_or_null(lua_State *L, int index, const char *name) {
    return lua_isnoneornil(L, index) ? NULL : face_text(L, index, name);
}
