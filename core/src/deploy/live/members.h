/* Membership changes of running nodes by hand. The log defines the members, and the addresses of added members. Each
 * node adopts a change when its host applies it, stores it in its folder, and passes it to peers with an older
 * roster.
 *
 * Without a leader, `quorate member list` shows the membership as the reachable nodes know it. A removed node that
 * stays down until its slot is reused has its key refused. */
#pragma once

#include "deploy/live/node.h"

struct members;

/* ---- the main thread ---- */

/* Starts from the roster in the node's folder. Call it before the sockets connect. */
qrt_status members_new(struct live *l, const char *folder, struct error *e);
void members_free(struct deploy *h);
/* Fails if the members have changed and this node does not support that. It must then not take part. */
qrt_status members_fit(const struct live *l, struct error *e);
/* Merges the roster into the config of a reloaded file. */
void members_merge(const struct live *l, struct deploy_config *c);
void members_tick(struct live *l);
void members_again(const struct live *l); /* saves the roster again after its file was deleted */
/* Adds to a question or answer between nodes: the sender's roster version, and whether it supports membership
 * changes. */
void members_say(const struct live *l, json_t *o);
/* Adds the whole roster to an answer, if the asking node's roster is older. */
void members_answer(const struct live *l, const json_t *asked, json_t *answer);
void members_hear(struct live *l, uint16_t node, const json_t *o);
/* Why this node no longer takes part; NULL if it still does. */
const char *members_gone(const struct live *l);
void members_show(const struct live *l, struct node_view *v);

/* Starts an admin's change: {"do": "add", "node": 4, "endpoint": .., "key": ..} or {"do": "remove", "node": 2}. The
 * change is in progress when this returns, and done when the roster shows it. */
qrt_status members_change(struct live *l, const json_t *asked, struct error *e);

/* ---- the node's thread ---- */

int64_t members_look(struct actor *a); /* reads the applied membership; returns when to call it next */
