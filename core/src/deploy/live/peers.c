/* The keys and addresses of the members, for a standalone node and for its clients. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "deploy/live/node.h"

qrt_status deploy_key_new(char public_key[DEPLOY_KEY_TEXT], char secret_key[DEPLOY_KEY_TEXT], struct error *e) {
    if (!zmq_curve_keypair(public_key, secret_key)) return QRT_OK;
    return error_set(e, QRT_EUNSUPPORTED, "this libzmq cannot create CURVE keys (%s): install one that can",
                     zmq_strerror(zmq_errno()));
}

bool deploy_key_public(const char *secret_key, char public_key[DEPLOY_KEY_TEXT]) {
    return !zmq_curve_public(public_key, secret_key);
}

/* Writes only if the text differs, because other threads read it. */
static void copy_text(char *place, const char *text, size_t size) {
    if (strcmp(place, text) != 0) text_format(place, size, "%s", text);
}

void deploy_take_peers(struct live *l, const struct deploy_config *c) {
    if (l->net.peers.curve != c->curve) l->net.peers.curve = c->curve;
    copy_text(l->net.peers.secret_key, c->secret_key, KEY_TEXT);
    copy_text(l->net.peers.public_keys[0], c->public_key, KEY_TEXT);
    for (uint16_t i = 1; i <= c->last; i++) {
        const struct deploy_node *n = &c->nodes[i];
        const char *endpoint = i == c->self ? n->bind : n->part != DEPLOY_REMOVED ? n->endpoint : "";
        if (n->node) l->members[i - 1] = n->node;
        copy_text(l->net.peers.public_keys[i], n->public_key, KEY_TEXT);
        copy_text(l->net.peers.endpoints[i], endpoint, ENDPOINT_MAX);
    }
}

qrt_status deploy_connect(struct actor *a, const struct deploy_config *c, struct error *e) {
    struct live *l = a->live;
    struct peers *p = &l->net.peers, *old = mem_copy(p, sizeof *p);
    qrt_status status = QRT_OK;
    deploy_take_peers(l, c);
    for (uint16_t i = 1; i <= c->last && !status; i++) {
        bool same = !strcmp(old->public_keys[i], p->public_keys[i]) && !strcmp(old->endpoints[i], p->endpoints[i]);
        if (i == a->id || (same && a->sockets.out[i])) continue;
        sockets_disconnect(&a->sockets, i);
        if (*p->endpoints[i]) status = sockets_connect_to(&a->sockets, i, e);
    }
    free(old);
    return status;
}
