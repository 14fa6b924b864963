/* The record of which code made a run. A binding writes it; run files and saved sweeps keep it as "code".
 *
 *   {"language": "python", "protocol": PLACE, "machine": PLACE, "properties": [PLACE], ..., "settings": {PATH: LITERAL}}
 *
 * A place has a "name", what its binding needs to find it again, and at most one of these hashes:
 *   "sources"    of its file, and of the user's modules which that file imports
 *   "hash"       of its file alone, as releases up to 0.5.0 saved it
 *   "functions"  of the functions that it reaches: for code in no file, and for sweeps, whose scripts users edit
 * A literal is source text of that language; "#" and a hash for a large value; or `hidden` for a string that looks
 * like a password or is not in the user's source. For the latter, a sweep has `hidden(3fa2)`: with 16 bits of its hash,
 * another string is noticed before its rows are mixed with the old ones. */
#pragma once

#include "option/option_json.h"

struct code_entry {
    const char *name, *words;
    bool alone;  /* a place of another name replaces the saved one; in other entries it is an addition */
    bool traced; /* the trace depends on it */
};

/* For the field "code" in a table of arguments. As an OPTION_OBJECT it would lose its nulls. */
qrt_status code_check(const struct reading *r, const char *name, json_t *code, void *unused);
bool code_is_lua(const json_t *code);
/* The first entry in which a place of `now` has other code than it had, or NULL. Traced entries come first. */
const struct code_entry *code_changed(const json_t *saved, const json_t *now);
bool code_has_hashes(const json_t *code);           /* in all its places, so that an edit would show */
void code_update(json_t *saved, const json_t *now); /* replaces each such entry */
/* Whether the code or a setting differs. If so, appends what has changed. */
bool code_differs(const json_t *saved, const json_t *now, struct buffer *why);
