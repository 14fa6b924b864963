/* Notices a handler's calls of the real clock and of math.random (core/src/user/impure.h). The hook of a watched step
 * sees each call of a C function, under whatever name the handler knows it. Nothing is patched. */
#include <stdio.h>
#include <string.h>

#include "face.h"

static const struct {
    const char *module, *name;
    qrt_impurity what;
} impure_calls[] = {
    {"os", "time", QRT_IMPURE_CLOCK},      {"os", "clock", QRT_IMPURE_CLOCK},
    {"os", "date", QRT_IMPURE_CLOCK},      {"socket", "gettime", QRT_IMPURE_CLOCK},
    {"socket", "sleep", QRT_IMPURE_SLEEP}, {"math", "random", QRT_IMPURE_RANDOM},
};
#define IMPURE_CALLS (sizeof impure_calls / sizeof *impure_calls)

static _Thread_local lua_CFunction unreported[IMPURE_CALLS]; /* in this step; NULL: it is reported, or not loaded */

/* Replaces the value on the stack by its field, without a metamethod. */
static void enter_field(lua_State *L, const char *name) {
    lua_pushstring(L, name);
    if (lua_istable(L, -2)) lua_rawget(L, -2);
    lua_remove(L, -2);
}

void impure_begin(lua_State *L) {
    for (size_t i = 0; i < IMPURE_CALLS; i++) {
        lua_getfield(L, LUA_REGISTRYINDEX, LUA_LOADED_TABLE);
        enter_field(L, impure_calls[i].module);
        enter_field(L, impure_calls[i].name);
        unreported[i] = lua_tocfunction(L, -1);
        lua_pop(L, 1);
    }
}

/* os.time with a date only converts it, as os.date does with a time. And a date as a string is for a log. */
static bool is_harmless(lua_State *L, const lua_Debug *at, const char *name) {
    bool has_argument = at->ntransfer > 0 && lua_getlocal(L, at, at->ftransfer);
    if (!strcmp(name, "time")) return has_argument && lua_istable(L, -1);
    if (strcmp(name, "date") != 0) return false;
    return at->ntransfer != 1 || lua_type(L, -1) != LUA_TSTRING || !strstr(lua_tostring(L, -1), "*t");
}

/* Without its indentation; "" if the code has no file. */
static void read_source_line(const lua_Debug *at, char *out, size_t size) {
    FILE *file = at->source[0] == '@' ? fopen(at->source + 1, "rb") : NULL;
    size_t used = 0;
    for (int c, line = 1; file && line <= at->currentline && (c = getc(file)) != EOF; line += c == '\n')
        if (line == at->currentline && c >= ' ' && (used || c != ' ') && used + 1 < size) out[used++] = (char)c;
    out[used] = 0;
    if (file) fclose(file);
}

static void report_call(lua_State *L, qrt_ctx *x, size_t i) {
    char call[32], place[LUA_IDSIZE + 32], source[200];
    lua_Debug caller = {.currentline = -1};
    for (int level = 1; caller.currentline < 0; level++) /* pcall has no line */
        if (!lua_getstack(L, level, &caller) || !lua_getinfo(L, "Sl", &caller)) return;
    const char *slash = strrchr(caller.short_src, '/');
    snprintf(call, sizeof call, "%s.%s", impure_calls[i].module, impure_calls[i].name);
    snprintf(place, sizeof place, "%s, line %d", slash ? slash + 1 : caller.short_src, caller.currentline);
    read_source_line(&caller, source, sizeof source);
    qrt_ctx_impure(x, impure_calls[i].what, call, place, source, true);
    unreported[i] = NULL;
}

void impure_on_call(lua_State *L, lua_Debug *at, qrt_ctx *x) {
    int top = lua_gettop(L);
    lua_getinfo(L, "fr", at);
    lua_CFunction called = lua_tocfunction(L, -1);
    for (size_t i = 0; called && i < IMPURE_CALLS; i++)
        if (called == unreported[i] && !is_harmless(L, at, impure_calls[i].name)) report_call(L, x, i);
    lua_settop(L, top);
}
