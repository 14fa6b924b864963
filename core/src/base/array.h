/* A typed growing array. A zeroed one is empty:
 *
 *   ARRAY(struct vote) votes;                   a member or a variable: votes.at[i], votes.count
 *   struct votes { ARRAY(struct vote); };       a type of its own:      v->at[i], v->count
 *
 * The macros take the array's address, and evaluate it several times. Those that add elements may move all of them. */
#pragma once

#include "base/memory.h"

#define ARRAY(type)             \
    struct {                    \
        typeof(type) *at;       \
        size_t count, capacity; \
    }

/* Before the type of a local variable, which is an ARRAY or begins with one: it is freed when its block ends. */
#define scoped_array [[gnu::cleanup(mem_free_first)]]

#define array_last(a) (&(a)->at[(a)->count - 1])
#define array_bytes(a) ((a)->capacity * sizeof *(a)->at) /* that it has allocated */

/* Makes room for `need` elements. The count stays. */
#define array_reserve(a, need) ((void)((a)->at = mem_grow((a)->at, &(a)->capacity, need, sizeof *(a)->at)))

/* Appends an uninitialised element, and returns its address. */
#define array_add(a) (array_reserve(a, (a)->count + 1), &(a)->at[(a)->count++])

/* Appends a value, and returns its index. The value may read the array, but must not add to it. */
#define array_push(a, ...) (array_reserve(a, (a)->count + 1), (a)->at[(a)->count] = (__VA_ARGS__), (a)->count++)

/* Moves the elements from `index` on up by one, and returns the address of the gap. */
#define array_insert(a, index) \
    (array_reserve(a, (a)->count + 1), (typeof((a)->at))mem_open((a)->at, (a)->count++, index, sizeof *(a)->at))

/* For a table that is filled by index: extends it to at least `need` elements. The new ones are zero. */
#define array_reach(a, need) ((void)((a)->at = mem_reach((a)->at, &(a)->count, &(a)->capacity, need, sizeof *(a)->at)))

/* Gives `to` a shallow copy of the elements, and does not free what it had. After a struct was copied as a whole, both
 * may be the same array. The conditional makes the compiler compare the types of the elements. */
#define array_copy(to, from)                               \
    ((void)((to)->at = mem_copy(1 ? (from)->at : (to)->at, \
                                ((to)->count = (to)->capacity = (from)->count) * sizeof *(to)->at)))

/* Leaves an empty array. */
#define array_free(a) ((void)(free((a)->at), (a)->at = NULL, (a)->count = (a)->capacity = 0))
