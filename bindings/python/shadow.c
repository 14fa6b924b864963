/* Finds what has changed in a node's attributes since they were last read, and encodes only that (qrt_reply_wanted).
 *
 * A shadow has a word for each part of a value, in the order of a walk. For a list, a dict, or a tuple with one of these
 * inside, that is its type and size. Any other part cannot change: its word is a reference, and is compared by address.
 * So an equal part may count as changed, which the core finds out. Only exact types are plain data, so no code of the
 * user runs during a walk. */
#include "binding.h"

enum { TYPE_LIST = 1, TYPE_TUPLE = 3, TYPE_DICT = 5, TYPE_BITS = 3, TYPE_MASK = 7 };

struct shadow {
    uintptr_t head;   /* of the value. 0: it has no items, and `words` has the value itself, or nothing */
    uintptr_t *words; /* of its items; a pair counts as its key and its value */
    size_t size, capacity;
    /* Where the present value begins to differ: in `words`, and as an index or a position of PyDict_Next. */
    bool differs;
    size_t word;
    Py_ssize_t position;
};

struct shadows { /* of a node */
    size_t count;
    struct shadow *at;
};

static inline uintptr_t head_of(PyObject *value) {
    if (PyList_CheckExact(value)) return (uintptr_t)Py_SIZE(value) << TYPE_BITS | TYPE_LIST;
    if (PyTuple_CheckExact(value)) return (uintptr_t)Py_SIZE(value) << TYPE_BITS | TYPE_TUPLE;
    return PyDict_CheckExact(value) ? (uintptr_t)PyDict_Size(value) << TYPE_BITS | TYPE_DICT : 0;
}

/* A call for each item would take most of the time of a step with a long log. So the items of a list are read directly,
 * if lists are laid out as in every Python so far. The stable ABI does not promise that. */
struct list_layout {
    PyVarObject head;
    PyObject **items;
    Py_ssize_t allocated;
};
static bool knows_layout;

bool shadows_init(void) {
    PyObject *list = Py_BuildValue("[OO]", Py_None, Py_True);
    PyObject *size = list ? PyObject_GetAttrString((PyObject *)&PyList_Type, "__basicsize__") : nullptr;
    const struct list_layout *seen = (const struct list_layout *)list;
    knows_layout = size && PyLong_AsSize_t(size) == sizeof *seen && seen->allocated == 2 && seen->items[1] == Py_True;
    Py_XDECREF(size);
    Py_XDECREF(list);
    return size;
}

static inline PyObject *item_of(PyObject *sequence, Py_ssize_t i) {
    if (!PyList_CheckExact(sequence)) return PyTuple_GetItem(sequence, i);
    return knows_layout ? ((struct list_layout *)sequence)->items[i] : PyList_GetItem(sequence, i);
}

static PyObject *object_in(uintptr_t word) {
    return (PyObject *)word; /* NOLINT(performance-no-int-to-ptr) */
}

/* ---- comparing ---- */

static const uintptr_t *match_items(PyObject *value, const uintptr_t *word);

/* Whether these are the words of a list of parts that cannot change, such as an entry of a log. */
static inline bool is_flat_list(PyObject *value, const uintptr_t *word) {
    if (!knows_layout || !PyList_CheckExact(value) || *word != head_of(value)) return false;
    PyObject **items = ((struct list_layout *)value)->items;
    for (Py_ssize_t i = 0; i < Py_SIZE(value); i++)
        if (word[i + 1] != (uintptr_t)items[i]) return false;
    return true;
}

/* The word after those of this value, or NULL if they differ from it. */
[[gnu::always_inline]] static inline const uintptr_t *match(PyObject *value, const uintptr_t *word) {
    if (*word == (uintptr_t)value) return word + 1;
    if (is_flat_list(value, word)) return word + 1 + Py_SIZE(value);
    return *word & 1 && *word == head_of(value) ? match_items(value, word + 1) : nullptr;
}

static const uintptr_t *match_items(PyObject *value, const uintptr_t *word) {
    PyObject *key, *item;
    Py_ssize_t at = 0;
    if (!PyDict_CheckExact(value))
        for (Py_ssize_t count = Py_SIZE(value); word && at < count; at++) word = match(item_of(value, at), word);
    else
        while (word && PyDict_Next(value, &at, &key, &item))
            word = *word == (uintptr_t)key ? match(item, word + 1) : nullptr;
    return word;
}

static const uintptr_t *skip(const uintptr_t *word) {
    for (size_t left = 1; left; left--, word++)
        if (*word & 1) left += (*word >> TYPE_BITS) * ((*word & TYPE_MASK) == TYPE_DICT ? 2 : 1);
    return word;
}

static PyObject *change_of_sequence(struct shadow *s, PyObject *value) {
    Py_ssize_t count = Py_SIZE(value), before = (Py_ssize_t)(s->head >> TYPE_BITS), kept = 0;
    const uintptr_t *word = s->words;
    for (Py_ssize_t both = count < before ? count : before; kept < both; kept++) {
        const uintptr_t *next = match(item_of(value, kept), word);
        if (!next) break;
        word = next;
    }
    s->differs = kept < count || kept < before;
    if (!s->differs) return Py_NewRef(plain_undefined);
    s->word = (size_t)(word - s->words);
    s->position = kept;
    return Py_BuildValue("[OnN]", plain_undefined, kept, PySequence_GetSlice(value, kept, count));
}

static bool is_same_key(PyObject *before, PyObject *key) {
    return before == key || (Py_TYPE(before) == Py_TYPE(key) && PyObject_RichCompareBool(before, key, Py_EQ) > 0);
}

/* A key that is set again after its removal has moved to the end, so it counts as removed, and as new. */
static PyObject *change_of_pairs(const struct shadow *s, PyObject *value) {
    PyObject *removed = PyList_New(0), *set = PyDict_New(), *key = nullptr, *item = nullptr;
    Py_ssize_t at = s->position;
    bool sound = removed && set, more = PyDict_Next(value, &at, &key, &item);
    for (const uintptr_t *word = s->words + s->word; sound && word < s->words + s->size; word = skip(word + 1)) {
        if (!more || !is_same_key(object_in(*word), key)) {
            sound = !PyList_Append(removed, object_in(*word));
            continue;
        }
        sound = match(item, word + 1) || !PyDict_SetItem(set, key, item);
        more = PyDict_Next(value, &at, &key, &item);
    }
    for (; sound && more; more = PyDict_Next(value, &at, &key, &item)) {
        bool is_plain = PyLong_CheckExact(key) || PyUnicode_CheckExact(key); /* else hashing it may run any code */
        if (!is_plain) PyErr_SetString(PyExc_TypeError, "a key is neither text nor a whole number");
        sound = is_plain && !PyDict_SetItem(set, key, item);
    }
    PyObject *change = sound ? Py_BuildValue("[OOO]", plain_undefined, removed, set) : nullptr;
    Py_XDECREF(removed);
    Py_XDECREF(set);
    return change;
}

static PyObject *change_of_dict(struct shadow *s, PyObject *value) {
    const uintptr_t *word = s->words, *end = s->words + s->size;
    PyObject *key, *item;
    for (Py_ssize_t at = s->position = 0; word < end && PyDict_Next(value, &at, &key, &item); s->position = at) {
        const uintptr_t *next = *word == (uintptr_t)key ? match(item, word + 1) : nullptr;
        if (!next) break;
        word = next;
    }
    s->differs = word < end || s->head != head_of(value);
    s->word = (size_t)(word - s->words);
    return s->differs ? change_of_pairs(s, value) : Py_NewRef(plain_undefined);
}

/* A new reference to the value or its change, or NULL with an exception. */
static PyObject *change_of(struct shadow *s, PyObject *value, bool known) {
    uintptr_t type = s->head & TYPE_MASK;
    if (known && s->size && type && type == (head_of(value) & TYPE_MASK))
        return type == TYPE_DICT ? change_of_dict(s, value) : change_of_sequence(s, value);
    s->differs = !known || (s->head ? s->size || s->head != head_of(value) : !s->size || *s->words != (uintptr_t)value);
    s->word = 0;
    s->position = 0;
    return Py_NewRef(s->differs ? value : plain_undefined);
}

/* ---- remembering. The value has been encoded, so it is plain data of a limited size ---- */

static void forget_from(struct shadow *s, size_t word) {
    for (; s->size > word; s->size--)
        if (!(s->words[s->size - 1] & 1)) Py_DECREF(object_in(s->words[s->size - 1]));
}

static bool may_change(PyObject *value) {
    if (!PyTuple_CheckExact(value)) return head_of(value);
    for (Py_ssize_t i = 0; i < Py_SIZE(value); i++)
        if (may_change(PyTuple_GetItem(value, i))) return true;
    return false;
}

static bool remember_items(struct shadow *s, PyObject *value, Py_ssize_t at);

static bool remember(struct shadow *s, PyObject *value) {
    if (s->size == s->capacity) {
        size_t capacity = 2 * s->capacity + 4;
        uintptr_t *words = PyMem_Realloc(s->words, capacity * sizeof *words);
        if (!words) return PyErr_NoMemory(), false;
        s->words = words;
        s->capacity = capacity;
    }
    bool has_items = may_change(value);
    s->words[s->size++] = has_items ? head_of(value) : (uintptr_t)Py_NewRef(value);
    return !has_items || remember_items(s, value, 0);
}

static bool remember_items(struct shadow *s, PyObject *value, Py_ssize_t at) {
    PyObject *key, *item;
    bool done = true;
    if (!PyDict_CheckExact(value))
        for (; done && at < Py_SIZE(value); at++) done = remember(s, item_of(value, at));
    else
        while (done && PyDict_Next(value, &at, &key, &item)) done = remember(s, key) && remember(s, item);
    return done;
}

static bool catch_up(struct shadow *s, PyObject *value) {
    if (!s->differs) return true;
    forget_from(s, s->word);
    s->head = head_of(value);
    return s->head ? remember_items(s, value, s->position) : remember(s, value);
}

/* ---- a node ---- */

static void forget_all(struct shadows *all) {
    for (size_t i = 0; i < all->count; i++) {
        forget_from(&all->at[i], 0);
        PyMem_Free(all->at[i].words);
    }
    PyMem_Free(all->at);
    *all = (struct shadows){};
}

static void shadows_free(PyObject *capsule) {
    struct shadows *all = PyCapsule_GetPointer(capsule, nullptr);
    forget_all(all);
    PyMem_Free(all);
}

PyObject *shadows_new(PyObject *, PyObject *) {
    struct shadows *all = PyMem_Calloc(1, sizeof *all);
    if (!all) return PyErr_NoMemory();
    PyObject *capsule = PyCapsule_New(all, nullptr, shadows_free);
    if (!capsule) PyMem_Free(all);
    return capsule;
}

bool shadows_write(PyObject *shadows, PyObject *values, bool changes, struct plain *out) {
    struct shadows *all = PyCapsule_GetPointer(shadows, nullptr);
    Py_ssize_t count = PyList_Size(values);
    if (!all || count < 0) return false;
    if (all->count != (size_t)count) {
        forget_all(all);
        if (!(all->at = PyMem_Calloc((size_t)count + 1, sizeof *all->at))) return PyErr_NoMemory(), false;
        all->count = (size_t)count;
    }
    PyObject *reply = PyList_New(count);
    for (Py_ssize_t i = 0; reply && i < count; i++) {
        PyObject *change = change_of(&all->at[i], PyList_GetItem(values, i), changes);
        if (!change || PyList_SetItem(reply, i, change)) Py_CLEAR(reply);
    }
    bool done = reply && plain_write_exact(reply, QRT_DURABLE_MAX, out);
    Py_XDECREF(reply);
    if (!done) return false;
    for (Py_ssize_t i = 0; done && i < count && out->size <= QRT_DURABLE_MAX; i++)
        done = catch_up(&all->at[i], PyList_GetItem(values, i));
    if (!done) forget_all(all);
    return done;
}

PyObject *shadows_encode(PyObject *, PyObject *args) {
    PyObject *shadows, *values;
    int changes;
    struct plain p;
    if (!PyArg_ParseTuple(args, "OOp", &shadows, &values, &changes) || !shadows_write(shadows, values, changes, &p))
        return nullptr;
    return PyBytes_FromStringAndSize((const char *)p.data, (Py_ssize_t)p.size);
}
