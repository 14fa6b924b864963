/* A deep copy of a user's object. It copies the built-in containers and plain objects itself, and asks `copied` of
 * python/quorate/_user/objects/canonical.py about any other object.
 *
 * Invariants
 *  1. Each object is copied once, so the copies share what the originals share. Scalars are not copied.
 *  2. The walk holds a reference to each original, so no two of them have the same id.
 *  3. A set or a dict hashes its items when all of them are copied, as pickle does.
 *
 * Each function returns a new reference, or NULL with an exception. */
#include "binding.h"

enum { PARTS_MAKE, PARTS_ARGS, PARTS_STATE, PARTS_FILL }; /* the fields of Parts */

struct copying {
    PyObject *ask;       /* gives an object's Parts, or a tuple of only its copy */
    PyObject *copies;    /* a dict, by the ids of the originals */
    PyObject *constants; /* their ids */
    PyObject *plain;     /* a set of the classes whose objects have nothing but a dict */
    PyObject *originals; /* a list */
};

static PyObject *copy_of(struct copying *c, PyObject *value);

static inline bool is_scalar(PyObject *value) {
    return PyLong_CheckExact(value) || PyUnicode_CheckExact(value) || value == Py_None || PyBool_Check(value) ||
           PyFloat_CheckExact(value) || PyBytes_CheckExact(value);
}

/* Takes over a new list, which may be NULL, and replaces its items by their copies. */
static PyObject *copy_items(struct copying *c, PyObject *items) {
    for (Py_ssize_t i = 0; items && i < Py_SIZE(items); i++) {
        PyObject *item = PyList_GetItem(items, i);
        if (is_scalar(item)) continue;
        item = copy_of(c, item);
        if (!item || PyList_SetItem(items, i, item)) Py_CLEAR(items);
    }
    return items;
}

/* Takes over `made`, which may be NULL. If a cycle has led to a copy meanwhile, that one counts. */
static PyObject *enter(struct copying *c, PyObject *id, PyObject *made) {
    PyObject *earlier = made ? Py_XNewRef(PyDict_GetItem(c->copies, id)) : NULL;
    if (made && !earlier && !PyDict_SetItem(c->copies, id, made)) return made;
    Py_XDECREF(made);
    return earlier;
}

static PyObject *copy_list(struct copying *c, PyObject *id, PyObject *value) {
    Py_ssize_t scalars = 0;
    while (scalars < Py_SIZE(value) && is_scalar(PyList_GetItem(value, scalars))) scalars++;
    PyObject *made = enter(c, id, PyList_GetSlice(value, 0, scalars));
    if (!made || scalars == Py_SIZE(value)) return made;
    PyObject *items = copy_items(c, PyList_GetSlice(value, scalars, PY_SSIZE_T_MAX));
    if (!items || PyList_SetSlice(made, PY_SSIZE_T_MAX, PY_SSIZE_T_MAX, items)) Py_CLEAR(made);
    Py_XDECREF(items);
    return made;
}

static PyObject *copy_set(struct copying *c, PyObject *id, PyObject *value) {
    PyObject *made = enter(c, id, PySet_New(NULL)), *items = made ? copy_items(c, PySequence_List(value)) : NULL;
    if (!items) Py_CLEAR(made);
    for (Py_ssize_t i = 0; made && i < Py_SIZE(items); i++)
        if (PySet_Add(made, PyList_GetItem(items, i))) Py_CLEAR(made);
    Py_XDECREF(items);
    return made;
}

static PyObject *copy_dict(struct copying *c, PyObject *id, PyObject *value) {
    PyObject *made = enter(c, id, PyDict_New()), *items = made ? PyList_New(0) : NULL, *key, *item;
    for (Py_ssize_t at = 0; items && PyDict_Next(value, &at, &key, &item);)
        if (PyList_Append(items, key) || PyList_Append(items, item)) Py_CLEAR(items);
    items = copy_items(c, items);
    if (!items) Py_CLEAR(made);
    for (Py_ssize_t i = 0; made && i < Py_SIZE(items); i += 2)
        if (PyDict_SetItem(made, PyList_GetItem(items, i), PyList_GetItem(items, i + 1))) Py_CLEAR(made);
    Py_XDECREF(items);
    return made;
}

/* A tuple or a frozenset. If it holds nothing that is copied, it stays the same object: `is` may compare it. */
static PyObject *copy_frozen(struct copying *c, PyObject *id, PyObject *value) {
    PyObject *before = PySequence_Tuple(value), *items = before ? copy_items(c, PySequence_List(before)) : NULL;
    PyObject *made = NULL;
    Py_ssize_t same = 0;
    while (items && same < Py_SIZE(items) && PyList_GetItem(items, same) == PyTuple_GetItem(before, same)) same++;
    if (items && same == Py_SIZE(items))
        made = Py_NewRef(value);
    else if (items)
        made = PyTuple_CheckExact(value) ? PyList_AsTuple(items) : PyFrozenSet_New(items);
    Py_XDECREF(before);
    Py_XDECREF(items);
    return enter(c, id, made);
}

static bool fill(struct copying *c, PyObject *made, PyObject *parts) {
    if (PyTuple_GetItem(parts, PARTS_STATE) == Py_None) return true;
    PyObject *state = copy_of(c, PyTuple_GetItem(parts, PARTS_STATE));
    PyObject *result =
        state ? PyObject_CallFunctionObjArgs(PyTuple_GetItem(parts, PARTS_FILL), made, state, NULL) : NULL;
    Py_XDECREF(state);
    Py_XDECREF(result);
    return result;
}

static PyObject *copy_parts(struct copying *c, PyObject *id, PyObject *parts) {
    if (Py_SIZE(parts) == 1) return enter(c, id, Py_NewRef(PyTuple_GetItem(parts, 0)));
    PyObject *make = copy_of(c, PyTuple_GetItem(parts, PARTS_MAKE));
    PyObject *args = make ? copy_of(c, PyTuple_GetItem(parts, PARTS_ARGS)) : NULL;
    PyObject *made = args ? Py_XNewRef(PyDict_GetItem(c->copies, id)) : NULL; /* the arguments have led back to it */
    if (args && !made) {
        made = enter(c, id, PyObject_CallObject(make, args));
        if (made && !fill(c, made, parts)) Py_CLEAR(made);
    }
    Py_XDECREF(args);
    Py_XDECREF(make);
    return made;
}

/* In Python 3.13, PyObject_GenericSetDict leaves the object's inline values in force, and they hide the new dict. */
static int set_dict(PyObject *object, PyObject *dict) {
    PyObject *name = PyUnicode_InternFromString("__dict__");
    int failed = name ? PyObject_GenericSetAttr(object, name, dict) : -1;
    Py_XDECREF(name);
    return failed;
}

static PyObject *copy_plain(struct copying *c, PyObject *id, PyObject *value) {
    PyObject *made = enter(c, id, PyType_GenericAlloc(Py_TYPE(value), 0));
    PyObject *dict = made ? PyObject_GenericGetDict(value, NULL) : NULL;
    PyObject *copy = dict ? copy_of(c, dict) : NULL;
    if (!copy || set_dict(made, copy)) Py_CLEAR(made);
    Py_XDECREF(dict);
    Py_XDECREF(copy);
    return made;
}

static PyObject *copy_new(struct copying *c, PyObject *id, PyObject *value) {
    if (PyList_Append(c->originals, value)) return NULL;
    if (PyTuple_CheckExact(value) || PyFrozenSet_CheckExact(value)) return copy_frozen(c, id, value);
    int is_constant = PySequence_Contains(c->constants, id);
    if (is_constant) return is_constant < 0 ? NULL : Py_NewRef(value);
    if (PyList_CheckExact(value)) return copy_list(c, id, value);
    if (PySet_CheckExact(value)) return copy_set(c, id, value);
    if (PyDict_CheckExact(value)) /* a module's dict is shared */
        return PyDict_GetItemString(value, "__loader__") ? Py_NewRef(value) : copy_dict(c, id, value);
    int is_plain = PySet_Contains(c->plain, (PyObject *)Py_TYPE(value));
    if (is_plain) return is_plain < 0 ? NULL : copy_plain(c, id, value);
    PyObject *parts = PyObject_CallFunctionObjArgs(c->ask, value, NULL),
             *made = parts ? copy_parts(c, id, parts) : NULL;
    Py_XDECREF(parts);
    return made;
}

static PyObject *copy_of(struct copying *c, PyObject *value) {
    if (is_scalar(value)) return Py_NewRef(value);
    PyObject *id = PyLong_FromVoidPtr(value), *made = id ? Py_XNewRef(PyDict_GetItem(c->copies, id)) : NULL;
    if (id && !made && !Py_EnterRecursiveCall(" while copying an object")) {
        made = copy_new(c, id, value);
        Py_LeaveRecursiveCall();
    }
    Py_XDECREF(id);
    return made;
}

PyObject *state_copy(PyObject *module, PyObject *const *args, Py_ssize_t count) {
    (void)module;
    if (count != 5) return PyErr_Format(PyExc_TypeError, "state_copy takes 5 arguments");
    struct copying c = {args[0], args[1], args[2], args[3], PyList_New(0)};
    PyObject *made = c.originals ? copy_of(&c, args[4]) : NULL;
    Py_XDECREF(c.originals);
    return made;
}
