/* Finds out why a run of programs is slow. It looks between slices of real time, so no trace or verdict depends on it. */
#pragma once

#include "cluster/cluster.h"

struct pace;

/* Sets c->slow once the run has had too many events for too long. *place starts as NULL; free() it after the cluster. */
void pace_look(struct pace **place, struct cluster *c);
