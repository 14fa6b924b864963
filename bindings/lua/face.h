/* What the C files of the Lua module `quorate.core` share.
 *
 * Each function checks its arguments, makes one call of quorate.h and pushes the result. What goes wrong is said once,
 * in the core's words: misuse (a wrong type, an unknown option, a closed handle) raises, with the place in the user's
 * script; what a cluster could not do, and data that is wrong, comes back as nil, message, name.
 *
 * A handle lives in a full userdata that holds its pointer; NULL says that it was closed. Its user values are the driver of the
 * user's own code that it may call (of a detector: its unit of time), and a function that is called between the slices of its long
 * calls. */
#pragma once

#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>

#include "quorate.h"

/* --- errors.c --- */

/* Raises a sentence; the position before it is that of the innermost function that is not of quorate's own files. */
void face_raise(lua_State *L, const char *format, ...) __attribute__((format(printf, 2, 3), noreturn));
/* The result of a failed call on that handle (NULL: a call without one): nil, message, name; or raises. */
int face_fail(lua_State *L, qrt_status status, const void *handle);
/* What a call answered, pushed, or its failure on that handle: a text; a JSON text's value. */
int face_give_text(lua_State *L, const char *text, const void *handle);
int face_give_json(lua_State *L, const char *json, const void *handle);
/* What the core took but doubts, to standard error: Lua's own warnings are off by default. */
void face_warn(void);
/* Sets the field `status` of the table on top, and where it is an error, `message`. */
void face_set_status(lua_State *L, qrt_status status, const void *handle);
void face_push_real(lua_State *L, double value); /* nan is nil */
int face_home(lua_State *L);                     /* core.home(prefix): whose files' positions are not shown */

/* --- handles.c --- */

/* A new userdata of that type with a NULL pointer in it, to be filled; closed by __gc, __close and close. */
void **face_new(lua_State *L, const char *type);
/* The pointer of the userdata at that index; raises when it is another thing, or closed. */
void *face_handle(lua_State *L, int index, const char *type);
/* The userdata's place for the pointer, be it closed or not; raises when it is another thing. */
void **face_place(lua_State *L, int index, const char *type);
/* The new handle is the userdata's at that index, which gets the driver at `from`, or that of the userdata there; 0: none. */
void face_own(lua_State *L, void **place, int index, void *handle, int from);
/* Calls `slice` until it is done, which gives as many results as it says. -1 - n: it is not, and n numbers on top say how far it
 * is, for the function between slices. */
int face_loop(lua_State *L, lua_CFunction slice);
/* Adds methods to a type, and pushes its metatable, whose __index is the table of methods until Lua sets another. */
void face_type(lua_State *L, const char *type, const luaL_Reg *methods, lua_CFunction close);

/* Defines the function that closes such a userdata. */
#define FACE_CLOSER(name, type, handle, free_handle) \
    static int name(lua_State *L) {                  \
        void **place = face_place(L, 1, type);       \
        handle *held = *place;                       \
        free_handle(&held);                          \
        return face_closed(L, place, held);          \
    }
/* left: what could not be freed, because it runs the code that closes it; or, in a child of fork(2), because it is the parent's. */
int face_closed(lua_State *L, void **place, void *left);

/* --- arguments (errors.c): what is wrong with one is said with its name --- */

uint16_t face_node(lua_State *L, int index); /* an id; nil is 0 */
uint16_t face_client(lua_State *L, int index);
const char *face_bytes(lua_State *L, int index, const char *name, size_t *size);
const char *face_text(lua_State *L, int index, const char *name); /* no zero byte inside */
const char *face_text_or_null(lua_State *L, int index, const char *name);
const char *face_printed(lua_State *L, int index); /* luaL_tolstring, apart from the script's locale */
double face_number(lua_State *L, int index, const char *name);
lua_Integer face_integer(lua_State *L, int index, const char *name, lua_Integer low, lua_Integer high);

/* --- lists.c: what is made lives in userdata on the stack --- */

enum face_element { FACE_DOUBLE, FACE_INT64, FACE_UINT64, FACE_UINT32, FACE_UINT16, FACE_FLAG, FACE_TEXT };
#define FACE_ANY SIZE_MAX

void *face_array(lua_State *L, size_t count, size_t size); /* pushed; a zero follows it */
/* A table as an array of *count elements, which is set where it was FACE_ANY; nil: NULL. */
void *face_list(lua_State *L, int index, const char *name, enum face_element of, size_t *count);
/* Room for the structs of a table. */
void *face_structs(lua_State *L, int index, const char *name, size_t size, size_t *count);
void face_push_list(lua_State *L, const void *values, enum face_element of, size_t count);
/* Times in the unit of the detector at 1. */
int64_t face_time(lua_State *L, int index);
int64_t *face_times(lua_State *L, int index, size_t *count);
size_t face_rows(lua_State *L, size_t numbers, qrt_mixture *m); /* how many samples so many numbers are */

struct face_options {
    qrt_option *all;
    size_t count;
};

/* The fields of the table at that index (nil: none), in order of name; pushes what keeps them alive. */
struct face_options face_options(lua_State *L, int index);
int face_option(lua_State *L); /* core.option(name, value): as the core reads it */

/* --- data.c: plain data as bytes, and as JSON --- */

void face_push_json(lua_State *L, const char *text); /* null is nil */
/* Text as it is, a table as JSON; nil: NULL. */
const char *face_json_or_text(lua_State *L, int index, const char *name);
int data_json_encode(lua_State *L);  /* core.json_encode(value, whether an empty table is an object) */
int data_json_decode(lua_State *L);  /* core.json_decode(text) */
int data_plain_encode(lua_State *L); /* core.plain_encode(value, place, whether it is a state machine's snapshot) */
int data_plain_decode(lua_State *L); /* core.plain_decode(bytes); from C: a pointer, and their number */

/* --- callback.c: code of the user's own --- */

/* Calls the function of that name of the driver. x: of the step, if it is one. types: of the values: i lua_Integer, f flag, d double;
 * with their size B bytes, P plain data, N nodes, U numbers. What the function answers goes to `reply` if it is text, and is returned if it is
 * a number. */
uint64_t callback_call(void *context, const char *name, qrt_ctx *x, qrt_reply *reply, const char *types, ...);
extern const qrt_machine machine_callbacks; /* in wrappers.c, as those of scripts */
extern const qrt_script script_callbacks;
extern const qrt_upgrade upgrade_callbacks;
extern const qrt_watcher watcher_callbacks;

/* What calls the functions of the driver at that index, a table, and lives as long; nil: NULL. */
const qrt_machine *machine_of(lua_State *L, int driver);
const qrt_script *script_of(lua_State *L, int driver);
const qrt_upgrade *upgrade_of(lua_State *L, int driver);
const qrt_watcher *watcher_of(lua_State *L, int driver);
qrt_launch callback_launch(lua_State *L, int driver); /* its `launch`, {program, argument, ..}, and `cargo` */
qrt_ctx *callback_context(lua_State *L);              /* of the node whose handler runs; raises between handlers */
int callback_random(lua_State *L);
int callback_limit(lua_State *L); /* core.limit(coroutine): before it is resumed */

/* --- types and functions that each file adds to the table on top; wrappers.c is written by generate.lua --- */

void wrappers_open(lua_State *L);
void columns_open(lua_State *L);
void parts_open(lua_State *L);
