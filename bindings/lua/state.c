/* Compares a user's values in much less time than the graph of lua/quorate/state.lua takes. The results mean nothing
 * in another process.
 *
 * The walk of a node writes each scalar where it stands. A table or a closure gets a label there, and waits on Lua's
 * stack until its contents are written. So any depth and any cycle is fine. The walk has one of two results:
 *
 *   key     all bytes. They are equal only for the same types, contents, order and sharing. Labels count up.
 *   digest  the sum of a hash of each pair. It ignores the order of `pairs`, which a temporary key may change. A label
 *           is a hash of the first path to the object. */
#include <string.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/lookup.h"
#include "base/memory.h"
#include "face.h"

#define NAME_OF 2      /* the stack index of the function that names constants, or of nil */
#define SIZE_KEPT 8192 /* the memory of a walk that has written more bytes is not kept */

enum tag { TAG_INTEGER = LUA_NUMTYPES, TAG_NEW, TAG_LABEL, TAG_CONSTANT, TAG_END }; /* after Lua's types */

struct labelled {
    const void *address;
    uint64_t label;
    bool waits; /* false: it is an upvalue */
};

struct walk {
    bool is_digest, failed;
    struct buffer out;
    ARRAY(struct labelled) objects;
    struct lookup objects_by;
    uint64_t holder, digest; /* holder: the label of the object that is being written */
    size_t pair;             /* where its current pair begins in `out` */
};

static _Thread_local struct walk kept; /* between uses, so that a Lua error leaks nothing */

/* The first byte has the tag, and how many bytes of the number follow. */
static void put(struct walk *w, int tag, uint64_t number) {
    unsigned size = number ? 8 - (unsigned)__builtin_clzll(number) / 8 : 0;
    uint8_t *at = buffer_extend(&w->out, 1 + sizeof number);
    *at = (uint8_t)((unsigned)tag << 4 | size);
    memcpy(at + 1, &number, sizeof number);
    w->out.size -= sizeof number - size;
}

static void put_string(lua_State *L, struct walk *w, int tag, int index) {
    size_t size;
    const char *data = lua_tolstring(L, index, &size);
    put(w, tag, size);
    buffer_append(&w->out, data, size);
}

/* The bits of a number or a boolean; 0 for nil. */
static uint64_t bits_of(lua_State *L, int index, int type) {
    if (type == TAG_INTEGER) return (uint64_t)lua_tointeger(L, index);
    if (type == LUA_TBOOLEAN) return (uint64_t)lua_toboolean(L, index);
    uint64_t bits;
    memcpy(&bits, &(double){lua_tonumber(L, index)}, sizeof bits);
    return bits;
}

static int type_of(lua_State *L, int index) {
    int type = lua_type(L, index);
    return type == LUA_TNUMBER && lua_isinteger(L, index) ? TAG_INTEGER : type;
}

static uint64_t pair_hash(const struct walk *w) {
    return hash_bytes(w->out.data + w->pair, w->out.size - w->pair, w->holder);
}

static void end_pair(struct walk *w) {
    if (w->is_digest) w->digest += pair_hash(w);
    w->pair = w->out.size;
}

static void walk_free(struct walk *w) {
    buffer_free(&w->out);
    lookup_free(&w->objects_by);
    array_free(&w->objects);
    *w = (struct walk){0};
}

/* Writes the name of the value on top, if it is a constant. The walk steps aside for the call, in which a finalizer
 * may begin another walk. */
static bool try_constant(lua_State *L, struct walk *w) {
    if (lua_isnil(L, NAME_OF)) return false;
    lua_pushvalue(L, NAME_OF);
    lua_pushvalue(L, -2);
    struct walk aside = *w;
    *w = (struct walk){0};
    int status = lua_pcall(L, 1, 1, 0);
    walk_free(w);
    *w = aside;
    if (status) lua_error(L);
    bool named = lua_toboolean(L, -1);
    if (named) put_string(L, w, TAG_CONSTANT, -1);
    lua_pop(L, 1);
    return named;
}

/* Writes a reference to the object on top. Returns whether its contents are still to be written. */
static bool put_reference(lua_State *L, struct walk *w, bool waits) {
    const void *address = lua_topointer(L, -1);
    uint64_t hash = hash_fold(0, (uintptr_t)address);
    for (struct probe p = lookup_probe(&w->objects_by, hash); lookup_next(&p);) {
        if (w->objects.at[p.place].address != address) continue;
        put(w, TAG_LABEL, w->objects.at[p.place].label);
        return false;
    }
    if (try_constant(L, w)) return false;
    bool has_path = !w->objects.count || w->out.size > w->pair; /* a key has none */
    put(w, TAG_NEW, (uint64_t)lua_type(L, -1));
    /* With the highest bit, the size of a digest's bytes does not depend on the process. */
    uint64_t label = w->is_digest ? (has_path ? pair_hash(w) : hash) | UINT64_C(1) << 63 : w->objects.count;
    if (!has_path) put(w, TAG_LABEL, label);
    lookup_add(&w->objects_by, hash, w->objects.count);
    array_push(&w->objects, (struct labelled){address, label, waits});
    return true;
}

/* Writes the value at a negative index. If it must wait, it is inserted below the two values on top. */
static void put_item(lua_State *L, struct walk *w, int index) {
    int type = type_of(L, index);
    if (type == LUA_TSTRING) {
        put_string(L, w, type, index);
    } else if (type == TAG_INTEGER || type == LUA_TNUMBER || type == LUA_TBOOLEAN || type == LUA_TNIL) {
        put(w, type, bits_of(L, index, type));
    } else if (!lua_checkstack(L, LUA_MINSTACK) || (type != LUA_TTABLE && lua_isnil(L, NAME_OF))) {
        w->failed = true;
    } else {
        lua_pushvalue(L, index);
        if (put_reference(L, w, true))
            lua_insert(L, -3);
        else
            lua_pop(L, 1);
    }
}

/* Writes the two values on top. */
static void put_pair(lua_State *L, struct walk *w) {
    put_item(L, w, -2);
    put_item(L, w, -1);
    end_pair(w);
}

/* The metatable is a pair with the key nil. */
static void put_table(lua_State *L, struct walk *w, int index) {
    for (lua_pushnil(L); lua_next(L, index); lua_pop(L, 1)) put_pair(L, w);
    if (!printable_other_metatable(L, index)) return;
    lua_pushnil(L);
    lua_insert(L, -2);
    if (!lua_isnil(L, NAME_OF))
        put_pair(L, w);
    else if (!lua_rawequal(L, index, 1))
        w->failed = true;
    lua_pop(L, 2);
}

static int put_code(lua_State *L, const void *data, size_t size, void *out) {
    (void)L;
    buffer_append(out, data, size);
    return 0;
}

static void put_closure(lua_State *L, struct walk *w, int index) {
    lua_pushvalue(L, index);
    lua_dump(L, put_code, &w->out, true);
    lua_pop(L, 1);
    end_pair(w);
    for (int i = 1; lua_getupvalue(L, index, i); i++) {
        put(w, TAG_INTEGER, (uint64_t)i);
        lua_pushlightuserdata(L, lua_upvalueid(L, index, i));
        if (put_reference(L, w, false)) put_item(L, w, -2);
        end_pair(w);
        lua_pop(L, 2);
    }
}

/* Walks the table at stack index 1. What cannot be state has no contents. */
static struct walk *walk(lua_State *L, bool is_digest) {
    struct walk *w = &kept;
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, NAME_OF);
    lookup_free(&w->objects_by);
    buffer_clear(&w->out);
    *w = (struct walk){
        .is_digest = is_digest, .out = w->out, .objects.at = w->objects.at, .objects.capacity = w->objects.capacity};
    lua_pushvalue(L, 1);
    put_reference(L, w, true);
    int index = NAME_OF;
    for (size_t i = 0; i < w->objects.count && !w->failed; i++) {
        if (!w->objects.at[i].waits) continue;
        index++;
        put(w, TAG_END, 0);
        w->pair = w->out.size;
        w->holder = w->objects.at[i].label;
        if (lua_istable(L, index)) put_table(L, w, index);
        if (lua_isfunction(L, index) && !lua_iscfunction(L, index)) put_closure(L, w, index);
    }
    return w;
}

/* Returns the number of results for Lua. */
static int walk_end(struct walk *w, int results) {
    if (w->out.size > SIZE_KEPT) walk_free(w);
    return results;
}

int state_key(lua_State *L) {
    struct walk *w = walk(L, false);
    int results = w->failed ? 0 : 1; /* the string may start a finalizer */
    lua_pushlstring(L, (const char *)w->out.data, w->out.size);
    return walk_end(w, results);
}

int state_digest(lua_State *L) {
    struct walk *w = walk(L, true);
    lua_pushinteger(L, (lua_Integer)w->digest);
    lua_pushinteger(L, (lua_Integer)w->out.size);
    return walk_end(w, w->failed ? 0 : 2);
}

static uint64_t fold_identity(lua_State *L, uint64_t hash, int index) {
    const void *address = lua_topointer(L, index);
    if (address) return hash_fold(hash, (uintptr_t)address);
    int type = type_of(L, index);
    return hash_fold(hash_fold(hash, (uint64_t)type), bits_of(L, index, type));
}

int state_shallow_digest(lua_State *L) {
    enum { ENTRIES = 1, OBJECTS, ENTRY, OBJECT };
    uint64_t hash = 0;
    luaL_checktype(L, ENTRIES, LUA_TTABLE);
    luaL_checktype(L, OBJECTS, LUA_TTABLE);
    lua_settop(L, OBJECTS);
    for (lua_Integer i = 1; lua_rawgeti(L, ENTRIES, i) != LUA_TNIL; i++, lua_settop(L, OBJECTS)) {
        lua_pushvalue(L, ENTRY);
        int type = lua_rawget(L, OBJECTS);
        if (type == LUA_TTHREAD) return 0;
        if (type == LUA_TTABLE) {
            for (lua_pushnil(L); lua_next(L, OBJECT); lua_pop(L, 1))
                hash = fold_identity(L, fold_identity(L, hash, -2), -1);
            lua_getmetatable(L, OBJECT);
        } else if (type == LUA_TFUNCTION) {
            lua_getfield(L, ENTRY, "index");
            lua_getupvalue(L, OBJECT, (int)lua_tointeger(L, -1));
        }
        hash = hash_fold(fold_identity(L, hash, -1), (uint64_t)lua_gettop(L)); /* the metatable or the upvalue */
    }
    lua_pushinteger(L, (lua_Integer)hash);
    return 1;
}
