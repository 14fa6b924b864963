/* See symmetric.h. */
#include "tools/explore/model/symmetric.h"

#include <stdlib.h>

#include "base/unicode.h"
#include "tools/explore/model/own.h"

/* Appends " (vote.py, line 3)", if the caller has told where that is. */
static void say_line(const struct wanted *w, const char *name, struct buffer *out) {
    const char *line = json_string_value(json_object_get(json_object_get(w->root, "lines"), name));
    if (line) buffer_printf(out, " (%.80s)", line);
}

qrt_status symmetric_read(struct wanted *w) {
    const json_t *given = json_object_get(w->root, "symmetric");
    uint32_t alike = json_is_true(given) ? UINT32_MAX : 0;
    bool sound = !given || json_is_null(given) || json_is_boolean(given) || json_is_array(given);
    json_int_t highest = 0;
    for (size_t i = 0; i < json_array_size(given); i++) {
        json_int_t node = json_integer_value(json_array_get(given, i));
        sound = sound && node >= 1;
        if (node > highest) highest = node;
        if (sound && node <= EXPLORE_NODES_MAX) alike |= 1u << (node - 1);
    }
    for (uint16_t node = 1; node <= w->nodes; node++)
        if (node_list_has(protocol_byzantine(w->protocol), node) || model_spares(w->protocol->model, node))
            alike &= ~(1u << (node - 1));
    w->bounds.unlike = ~alike;
    if (w->asymmetric) w->bounds.symmetry = false;
    if (sound && highest <= (json_int_t)w->nodes) return QRT_OK;
    scoped_buffer line = {};
    say_line(w, "symmetric", &line);
    if (sound)
        error_set(w->e, QRT_ERANGE,
                  "symmetric of %s%s names n%lld, but the search has only %u node(s); list those that it has",
                  w->protocol->name, buffer_text(&line), (long long)highest, (unsigned)w->nodes);
    else
        error_set(w->e, QRT_ETYPE,
                  "symmetric of %s%s is true if all nodes are alike, or a list of those that are, such as [2, 3]",
                  w->protocol->name, buffer_text(&line));
    return w->e->status;
}

static const char *handler_of(const struct nodes *n, struct input input) {
    if (input.kind == INPUT_MESSAGE) return "on_message";
    if (input.kind == INPUT_TIMER) return "on_timer";
    if (input.kind != INPUT_PROPOSE) return "on_start";
    if (!n->clients) return "on_propose";
    uint8_t operation = n->clients->operations[input.what].command.operation;
    return operation == COMMAND_READ ? "on_read" : operation == COMMAND_WRITE ? "on_write" : "on_cas";
}

/* Cuts long messages, so that the advice at the end of the error stays. */
static void say_step(const struct nodes *n, uint32_t reaction, struct buffer *out) {
    scoped_buffer step = {};
    nodes_say(n, n->reactions.at[reaction].from, n->reactions.at[reaction].input, &step);
    unicode_brief(out, bytes_of(step.data, step.size), 70, 0);
}

/* The property that the last image has violated. */
static void say_property(const struct wanted *w, struct buffer *out) {
    struct verdicts v = {0};
    own_verdicts(w->own, false, 0, &v);
    const struct property *p = verdicts_first(&v);
    if (p) buffer_printf(out, "%s", p->name);
    if (p) say_line(w, p->name, out);
    buffer_printf(out, " is violated in a state in which it held before");
    verdicts_free(&v);
}

static void say_asymmetry(const struct wanted *w, const struct system *s, struct buffer *out) {
    const struct asymmetry *why = &s->symmetry.why;
    const char *name = why->kind == ASYMMETRY_START ? "on_start" : "constraint";
    if (why->kind == ASYMMETRY_PROPERTY) return say_property(w, out);
    if (why->kind == ASYMMETRY_STEP) name = handler_of(&s->nodes, s->nodes.reactions.at[why->reaction].input);
    buffer_printf(out, "%s%s", why->kind == ASYMMETRY_CONSTRAINT ? "the " : "", name);
    say_line(w, name, out);
    buffer_printf(out, why->kind == ASYMMETRY_CONSTRAINT ? " gives another answer" : " acts differently");
    if (why->kind != ASYMMETRY_STEP) return;
    buffer_printf(out, ". Compare: ");
    say_step(&s->nodes, why->reaction, out);
    buffer_printf(out, "; ");
    say_step(&s->nodes, why->image, out);
}

qrt_status symmetric_check(const struct wanted *w, const struct system *s) {
    const struct symmetry *y = &s->symmetry;
    scoped_buffer text = {};
    if (!y->broken) return QRT_OK;
    say_line(w, "symmetric", &text);
    buffer_printf(&text, " does not hold: with");
    for (unsigned i = 0, said = 0; i < s->node_count; i++)
        if (y->names[y->why.renaming][i] != i)
            buffer_printf(&text, "%s n%u as n%u", said++ ? "," : "", i + 1, y->names[y->why.renaming][i] + 1u);
    buffer_printf(&text, ", ");
    say_asymmetry(w, s, &text);
    error_set(w->e, QRT_EUNSUPPORTED,
              "the symmetry that %s declares%s. List only the nodes that are alike in `symmetric`, or remove it",
              w->protocol->name, buffer_text(&text));
    return w->e->status;
}
