/* The extension is the module that cffi makes, with the functions of binding.h added. */
#include "binding.h"

PyObject *quorate_cffi_module(void); /* build_ffi.py gives cffi's init function this name */
PyMODINIT_FUNC PyInit__quorate(void);

/* Calls a built-in function with the garbage collector off. Unlike gc.disable(), no other thread can notice that. */
static PyObject *without_gc(PyObject *module, PyObject *args) {
    (void)module;
    PyObject *function = PyTuple_GetItem(args, 0);
    PyObject *rest = function ? PyTuple_GetSlice(args, 1, PyTuple_Size(args)) : NULL;
    if (!rest) return NULL;
    int was_enabled = PyGC_Disable();
    PyObject *result = PyObject_CallObject(function, rest);
    if (was_enabled) PyGC_Enable();
    Py_DECREF(rest);
    return result;
}

PyMODINIT_FUNC PyInit__quorate(void) {
    static PyMethodDef functions[] = {
        {"plain_encode", (PyCFunction)(void (*)(void))plain_encode, METH_FASTCALL, NULL},
        {"plain_decode", plain_decode, METH_O, NULL},
        {"state_bytes", (PyCFunction)(void (*)(void))state_bytes, METH_FASTCALL, NULL},
        {"state_copy", (PyCFunction)(void (*)(void))state_copy, METH_FASTCALL, NULL},
        {"steps_connect", steps_connect, METH_VARARGS, NULL},
        {"actions_install", actions_install, METH_VARARGS, NULL},
        {"without_gc", without_gc, METH_VARARGS, NULL},
        {0},
    };
    PyObject *module = plain_init() ? quorate_cffi_module() : NULL;
    if (module && PyModule_AddFunctions(module, functions)) Py_CLEAR(module);
    return module;
}
