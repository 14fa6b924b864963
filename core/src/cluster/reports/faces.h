/* The fields of reports that are in the protocol's own words (protocol/face.h). */
#pragma once

#include "cluster/cluster.h"

/* Sets "cells": [column, text] for each column, beginning with the role. A node that is down has only that. */
void add_cells(struct cluster *c, const struct node_view *v, json_t *node);
/* Appends the face's headline, which may be empty. */
void say_headline(struct cluster *c, struct buffer *out);
/* Sets "period": ["ballot", "2.n3"] for each row's "term", if the protocol has another word for it. */
void add_periods(const struct protocol *p, json_t *rows);
/* Sets a log's "columns", and gives each of its entries these fields. */
void add_log_columns(const struct protocol *p, json_t *log);
const char *report_outcome(struct cluster *c, uint64_t ticket, struct error *e); /* see qrt_cluster_outcome */
