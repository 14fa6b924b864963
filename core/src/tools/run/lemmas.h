/* Connects the run of a built-in protocol to the checks of its lemmas (check/lemmas/lemmas.h). */
#pragma once

#include "check/lemmas/lemmas.h"

struct runner;

struct trace_sink run_lemmas_wrap(struct runner *r, struct trace_sink next); /* while its cluster is created */
void run_lemmas_begin(struct runner *r);                                     /* afterwards */
/* The verdict. False: the run was not checked, or has left the fault model. */
bool run_lemmas_verdict(struct runner *r, struct property *p);
