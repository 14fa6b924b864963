/* The most frequent actions of a user's node, without a Python frame.
 *
 * An Action takes the place of a method in the class Node. Python calls the Action for `self.send(to, message)`. Any
 * other use, such as `Node.send` or help(), gives the method with its signature. The Action executes the usual call
 * itself. It passes every other call to the method, so all errors come from there. */
#include "binding.h"

struct kind {
    const char *name;
    Py_ssize_t count; /* of the usual call's arguments, with self */
    /* False: it has done nothing, and an exception may be set. */
    bool (*execute)(qrt_ctx *x, PyObject *args);
};

struct action {
    PyObject base;
    const struct kind *kind;
    PyObject *method;
};

static PyObject *name_x, *name_send, *method_send;

static PyObject *bind_method(PyObject *method, PyObject *node, PyObject *type) {
    return ((descrgetfunc)PyType_GetSlot(Py_TYPE(method), Py_tp_descr_get))(method, node, type);
}

static bool send_plain(qrt_ctx *x, uint16_t to, PyObject *message) {
    PyObject *data = plain_encode(NULL, message);
    if (!data) return false;
    qrt_ctx_send(x, to, (const uint8_t *)PyBytes_AsString(data), (size_t)Py_SIZE(data));
    Py_DECREF(data);
    return true;
}

static bool try_send(qrt_ctx *x, PyObject *args) {
    PyObject *receiver = PyTuple_GetItem(args, 1);
    long to = PyLong_CheckExact(receiver) ? PyLong_AsLong(receiver) : -1;
    return to >= 0 && to <= UINT16_MAX && send_plain(x, (uint16_t)to, PyTuple_GetItem(args, 2));
}

/* If the user has overridden `send`, send_all must call that. */
static bool try_send_all(qrt_ctx *x, PyObject *args) {
    PyObject *node = PyTuple_GetItem(args, 0), *found = PyObject_GetAttr(node, name_send);
    PyObject *ours = found ? bind_method(method_send, node, NULL) : NULL;
    bool inherited = ours && Py_TYPE(found) == Py_TYPE(ours) && PyObject_RichCompareBool(found, ours, Py_EQ) == 1;
    Py_XDECREF(found);
    Py_XDECREF(ours);
    return inherited && send_plain(x, 0, PyTuple_GetItem(args, 1));
}

static bool try_persist(qrt_ctx *x, PyObject *args) {
    PyObject *data = plain_encode(NULL, PyTuple_GetItem(args, 1));
    if (!data) return false;
    qrt_ctx_persist(x, (const uint8_t *)PyBytes_AsString(data), (size_t)Py_SIZE(data));
    Py_DECREF(data);
    return true;
}

/* NULL: it is no str, or it has a zero byte or a surrogate. */
static const char *c_text(PyObject *value) {
    Py_ssize_t size = 0;
    const char *text = PyUnicode_CheckExact(value) ? PyUnicode_AsUTF8AndSize(value, &size) : NULL;
    return text && strlen(text) == (size_t)size ? text : NULL;
}

static bool try_set_timer(qrt_ctx *x, PyObject *args) {
    const char *name = c_text(PyTuple_GetItem(args, 1));
    PyObject *delay = PyTuple_GetItem(args, 2);
    if (!name) return false;
    if (PyFloat_CheckExact(delay) || PyLong_CheckExact(delay)) {
        double seconds = PyFloat_AsDouble(delay);
        if (seconds >= 0) qrt_ctx_timer_seconds(x, name, seconds);
        return seconds >= 0;
    }
    int64_t ns;
    const char *text = c_text(delay);
    if (!text || qrt_duration_to_ns(text, &ns) != QRT_OK || ns < 0) return false;
    qrt_ctx_timer(x, name, ns);
    return true;
}

static const struct kind kinds[] = {
    {"send", 3, try_send},
    {"send_all", 2, try_send_all},
    {"persist", 2, try_persist},
    {"set_timer", 3, try_set_timer},
    {0},
};

static PyObject *action_call(PyObject *self, PyObject *args, PyObject *named) {
    const struct action *a = (const struct action *)self;
    if (!named && Py_SIZE(args) == a->kind->count) {
        PyObject *cdata = PyObject_GetAttr(PyTuple_GetItem(args, 0), name_x);
        qrt_ctx *x = steps_context(cdata);
        Py_XDECREF(cdata);
        if (x && a->kind->execute(x, args)) return Py_NewRef(Py_None);
        if (PyErr_Occurred() && !PyErr_ExceptionMatches(PyExc_Exception)) return NULL; /* Ctrl-C, or the watchdog */
        PyErr_Clear();
    }
    return PyObject_Call(a->method, args, named);
}

static PyObject *action_get(PyObject *self, PyObject *node, PyObject *type) {
    return bind_method(((const struct action *)self)->method, node, type);
}

/* For tools that read vars(Node), such as unittest.mock. */
static PyObject *action_attribute(PyObject *self, PyObject *name) {
    return PyObject_GetAttr(((const struct action *)self)->method, name);
}

/* What this creates stays until the process ends. */
PyObject *actions_install(PyObject *module, PyObject *node_class) {
    (void)module;
    PyType_Slot slots[] = {
        {Py_tp_call, action_call}, {Py_tp_descr_get, action_get}, {Py_tp_getattro, action_attribute}, {0}};
    unsigned flags = Py_TPFLAGS_METHOD_DESCRIPTOR | Py_TPFLAGS_IMMUTABLETYPE | Py_TPFLAGS_DISALLOW_INSTANTIATION;
    PyObject *type = PyType_FromSpec(&(PyType_Spec){"quorate.Action", sizeof(struct action), 0, flags, slots});
    name_x = type ? PyUnicode_InternFromString("_x") : NULL;
    name_send = name_x ? PyUnicode_InternFromString("send") : NULL;
    method_send = name_send ? PyObject_GetAttr(node_class, name_send) : NULL;
    if (!method_send) return NULL;
    for (const struct kind *kind = kinds; kind->name; kind++) {
        struct action *a = (struct action *)PyType_GenericAlloc((PyTypeObject *)type, 0);
        if (!a) return NULL;
        a->kind = kind;
        a->method = PyObject_GetAttrString(node_class, kind->name);
        if (!a->method || PyObject_SetAttrString(node_class, kind->name, &a->base)) return NULL;
    }
    return Py_NewRef(Py_None);
}
