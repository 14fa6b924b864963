/* A user's object as bytes that are equal only for the same types, contents, order and sharing. Nothing reads the
 * bytes, and they mean nothing in another process. python/quorate/_user/objects/state_bytes.py says how to write each class.
 *
 * A small scalar is written where it stands. Any other object gets a number there, and its contents follow later.
 *
 * Invariants
 *  1. The walk does not recurse, and writes each object once. So any depth and any cycle is fine.
 *  2. The walk holds a reference to each numbered object, so no two of them have the same address.
 *  3. The walk calls Python code only between two containers. */
#include "binding.h"

#include "base/array.h"
#include "base/lookup.h"
#include "base/memory.h"
#include "base/random.h"

#define SHORT_MAX 64         /* a longer string is numbered, because a state may hold it many times */
#define SUBSTITUTES_MAX 1000 /* within each other; a __reduce__ may make new objects without end */
#define SPARE_MAX 2048       /* the memory of a walk with a larger buffer is not kept */

enum tag {
    TAG_END,
    TAG_NONE,
    TAG_BOOL,
    TAG_INT,
    TAG_FLOAT,
    TAG_TEXT,
    TAG_BYTES,
    TAG_NEW,
    TAG_NUMBERED,
    TAG_ADDRESS,
    TAG_CONTAINER,
    TAG_OBJECT,
    TAG_EMPTY_SLOT,
    TAG_SUBSTITUTE,
    TAG_POPPED = 15, /* begins a key instead of TAG_NEW if the object has a set that was popped from */
};

enum { LAYOUT_NUMBER, LAYOUT_CONTAINER, LAYOUT_SLOTS, LAYOUT_HAS_DICT }; /* the fields of a Layout */

struct numbered {
    PyObject *object;
    size_t below;         /* walk.top when it was numbered */
    unsigned substitutes; /* on the way to it */
};

struct walk {
    PyObject *constants, *layout_of, *substitute;
    struct buffer out;
    ARRAY(struct numbered) objects;
    struct lookup objects_by;
    size_t top;           /* of the stack of unwritten objects: a number + 1; 0: the stack is empty */
    unsigned substitutes; /* on the way to the object that is being written */
    bool popped;
};

static struct walk spare; /* the memory of an earlier walk; the GIL guards it */

/* The first byte has the tag, and how many bytes of the number follow. */
static inline void put(struct walk *w, enum tag tag, uint64_t number) {
    unsigned size = number ? 8 - (unsigned)__builtin_clzll(number) / 8 : 0;
    uint8_t *at = buffer_extend(&w->out, 1 + sizeof number);
    *at = (uint8_t)(tag << 4 | size);
    memcpy(at + 1, &number, sizeof number);
    w->out.size -= sizeof number - size;
}

/* Always of full length: sizes decide when nodes are compared, and that must not depend on the process. */
static void put_address(struct walk *w, enum tag tag, const void *address) {
    put(w, tag, (uintptr_t)address | UINT64_C(1) << 63);
}

/* False: it is no string of at most that size, or it has a lone surrogate. */
static inline bool try_string(struct walk *w, PyObject *value, Py_ssize_t size_max) {
    bool is_text = PyUnicode_CheckExact(value);
    if (!is_text && !PyBytes_CheckExact(value)) return false;
    Py_ssize_t size = is_text ? 0 : PyBytes_Size(value);
    const char *data = is_text ? PyUnicode_AsUTF8AndSize(value, &size) : PyBytes_AsString(value);
    if (!data) PyErr_Clear();
    if (!data || size > size_max) return false;
    put(w, is_text ? TAG_TEXT : TAG_BYTES, (uint64_t)size);
    memcpy(buffer_extend(&w->out, (size_t)size), data, (size_t)size);
    return true;
}

/* False: it is no small scalar. */
static inline bool try_scalar(struct walk *w, PyObject *value) {
    if (PyLong_CheckExact(value)) {
        int overflow;
        long long number = PyLong_AsLongLongAndOverflow(value, &overflow);
        if (overflow) return false;
        put(w, TAG_INT, (uint64_t)number);
    } else if (PyFloat_CheckExact(value)) {
        double real = PyFloat_AsDouble(value);
        put(w, TAG_FLOAT, 0);
        buffer_append(&w->out, &real, sizeof real);
    } else if (PyBool_Check(value)) {
        put(w, TAG_BOOL, value == Py_True);
    } else if (value == Py_None) {
        put(w, TAG_NONE, 0);
    } else {
        return try_string(w, value, SHORT_MAX);
    }
    return true;
}

static void put_item(struct walk *w, PyObject *value) {
    if (try_scalar(w, value)) return;
    uint64_t hash = random_mix((uintptr_t)value);
    for (struct probe p = lookup_probe(&w->objects_by, hash); lookup_next(&p);) {
        if (w->objects.at[p.place].object != value) continue;
        put(w, TAG_NUMBERED, p.place);
        return;
    }
    lookup_add(&w->objects_by, hash, w->objects.count);
    array_push(&w->objects, (struct numbered){Py_NewRef(value), w->top, w->substitutes});
    w->top = w->objects.count;
    put(w, TAG_NEW, 0);
}

/* Takes over the result of a call. This function and those below return false if an exception is set. */
static bool put_result(struct walk *w, PyObject *result) {
    if (!result) return false;
    put_item(w, result);
    Py_DECREF(result);
    return true;
}

/* No function tells this, and the stable ABI hides the field. state_bytes.py tests that it is still there. */
static bool was_popped_from(const PyObject *set) {
    const struct {
        PyObject head;
        Py_ssize_t counts_and_table[5], finger;
    } *fields = (const void *)set;
    return fields->finger;
}

/* container: the built-in type. The methods of a subclass are not called. */
static bool put_items(struct walk *w, PyObject *value, PyTypeObject *container) {
    if (container == &PyDict_Type) {
        PyObject *key, *item;
        for (Py_ssize_t at = 0; PyDict_Next(value, &at, &key, &item);) {
            put_item(w, key);
            put_item(w, item);
        }
    } else if (container == &PyList_Type) {
        for (Py_ssize_t i = 0; i < Py_SIZE(value); i++) put_item(w, PyList_GetItem(value, i));
    } else if (container == &PyTuple_Type) {
        for (Py_ssize_t i = 0; i < Py_SIZE(value); i++) put_item(w, PyTuple_GetItem(value, i));
    } else {
        w->popped |= container == &PySet_Type && was_popped_from(value);
        PyObject *items = ((getiterfunc)PyType_GetSlot(container, Py_tp_iter))(value);
        while (items && put_result(w, PyIter_Next(items))) continue;
        Py_XDECREF(items);
        if (PyErr_Occurred()) return false;
    }
    put(w, TAG_END, 0);
    return true;
}

static bool put_slot(struct walk *w, PyObject *value, PyObject *slot) {
    descrgetfunc get = (descrgetfunc)PyType_GetSlot(Py_TYPE(slot), Py_tp_descr_get);
    if (put_result(w, get(slot, value, NULL))) return true;
    if (!PyErr_ExceptionMatches(PyExc_AttributeError)) return false;
    PyErr_Clear();
    put(w, TAG_EMPTY_SLOT, 0);
    return true;
}

static bool put_by_layout(struct walk *w, PyObject *value, PyObject *layout) {
    if (layout == Py_Ellipsis) {
        put_address(w, TAG_ADDRESS, value);
        return true;
    }
    PyObject *container = PyTuple_GetItem(layout, LAYOUT_CONTAINER), *slots = PyTuple_GetItem(layout, LAYOUT_SLOTS);
    put_address(w, TAG_OBJECT, PyLong_AsVoidPtr(PyTuple_GetItem(layout, LAYOUT_NUMBER)));
    for (Py_ssize_t i = 0; i < Py_SIZE(slots); i++)
        if (!put_slot(w, value, PyTuple_GetItem(slots, i))) return false;
    bool has_dict = PyTuple_GetItem(layout, LAYOUT_HAS_DICT) == Py_True;
    if (has_dict && !put_result(w, PyObject_GenericGetDict(value, NULL))) return false;
    return container == Py_None || put_items(w, value, (PyTypeObject *)container);
}

static bool put_substitute(struct walk *w, PyObject *value) {
    if (++w->substitutes > SUBSTITUTES_MAX) {
        PyErr_SetString(PyExc_RecursionError, "it is nested too deeply");
        return false;
    }
    put(w, TAG_SUBSTITUTE, 0);
    return put_result(w, PyObject_CallFunctionObjArgs(w->substitute, value, NULL));
}

static bool put_contents(struct walk *w, PyObject *value) {
    PyTypeObject *containers[] = {&PyDict_Type, &PyList_Type, &PyTuple_Type, &PySet_Type, &PyFrozenSet_Type};
    for (size_t i = 0; i < sizeof containers / sizeof(PyTypeObject *); i++) {
        if (Py_TYPE(value) != containers[i]) continue;
        put(w, TAG_CONTAINER, i);
        return put_items(w, value, containers[i]);
    }
    if (try_string(w, value, PY_SSIZE_T_MAX)) return true;
    PyObject *layout = PyObject_CallFunctionObjArgs(w->layout_of, Py_TYPE(value), NULL);
    if (!layout) return false;
    bool done = layout == Py_None ? put_substitute(w, value) : put_by_layout(w, value, layout);
    Py_DECREF(layout);
    return done;
}

static bool put_object(struct walk *w, PyObject *value) {
    if (w->constants == Py_None) return put_contents(w, value);
    PyObject *id = PyLong_FromVoidPtr(value);
    int is_constant = id ? PySet_Contains(w->constants, id) : -1;
    Py_XDECREF(id);
    if (!is_constant) return put_contents(w, value);
    put_address(w, TAG_ADDRESS, value);
    return is_constant > 0;
}

static void walk_end(struct walk *w) {
    for (size_t i = 0; i < w->objects.count; i++) Py_DECREF(w->objects.at[i].object);
    if (spare.out.data || w->out.capacity > SPARE_MAX) {
        buffer_free(&w->out);
        lookup_free(&w->objects_by);
        array_free(&w->objects);
        return;
    }
    buffer_clear(&w->out);
    if (w->objects.count) memset(w->objects_by.slots, 0, w->objects_by.size * sizeof *w->objects_by.slots);
    w->objects_by.count = 0;
    spare = (struct walk){.out = w->out,
                          .objects.at = w->objects.at,
                          .objects.capacity = w->objects.capacity,
                          .objects_by = w->objects_by};
}

PyObject *state_bytes(PyObject *module, PyObject *const *args, Py_ssize_t count) {
    (void)module;
    if (count != 4) return PyErr_Format(PyExc_TypeError, "state_bytes takes 4 arguments");
    struct walk w = spare;
    spare = (struct walk){0};
    w.constants = args[0];
    w.layout_of = args[1];
    w.substitute = args[2];
    put_item(&w, args[3]);
    bool done = true;
    while (done && w.top) {
        struct numbered next = w.objects.at[w.top - 1];
        w.top = next.below;
        w.substitutes = next.substitutes;
        done = put_object(&w, next.object);
    }
    if (w.popped && w.constants != Py_None) *w.out.data = TAG_POPPED << 4;
    if (!done && PyErr_ExceptionMatches(PyExc_RecursionError)) { /* the result is empty */
        PyErr_Clear();
        buffer_clear(&w.out);
        done = true;
    }
    PyObject *bytes = done ? PyBytes_FromStringAndSize((const char *)w.out.data, (Py_ssize_t)w.out.size) : NULL;
    walk_end(&w);
    return bytes;
}
