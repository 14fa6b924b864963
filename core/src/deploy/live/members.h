/* Members that come and go while nodes by hand run. The log says who is one, and where those are that were added; each node takes that
 * over as its host applies it, keeps it in its folder, and tells those who know less. */
#pragma once

#include "deploy/live/node.h"

struct members;

/* ---- the main thread ---- */

/* With what the node's folder knows; before its sockets connect. */
qrt_status members_new(struct live *l, const char *folder, struct error *e);
void members_free(struct deploy *h);
/* Refused where there are others than this node has room for: it must not take part. */
qrt_status members_fit(const struct live *l, struct error *e);
/* Into a file that was read anew. */
void members_merge(const struct live *l, struct deploy_config *c);
void members_tick(struct live *l);
void members_again(const struct live *l); /* somebody has removed what the folder knew of them */
/* With a question and an answer among nodes: how much the speaker knows, and whether he can have other members at all. */
void members_say(const struct live *l, json_t *o);
/* In an answer: all, where who asked knows less. */
void members_answer(const struct live *l, const json_t *asked, json_t *answer);
void members_hear(struct live *l, uint16_t node, const json_t *o);
/* Why this node takes part no more; NULL: it does. */
const char *members_gone(const struct live *l);
void members_show(const struct live *l, struct node_view *v);

/* What an admin wants: {"do": "add", "node": 4, "endpoint": .., "key": ..}, {"do": "remove", "node": 2}. It is under way when this
 * returns, and done when the roster says so. */
qrt_status members_change(struct live *l, const json_t *asked, struct error *e);

/* ---- the node's thread ---- */

int64_t members_look(struct actor *a); /* what its host has applied; when it wants to look again */
