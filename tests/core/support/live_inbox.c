#include "support/live_inbox.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <zmq.h>
#include <cmocka.h>

#include "runtime/live/hosting.h"
#include "runtime/live/net/auth.h"
#include "runtime/live/process/share.h"

static const struct option_spec specs[] = {
    {"max_pending_bytes", OPTION_SIZE, 0, 0, 1e9, "0", NULL, ""},
    {0},
};

const struct option_table inbox_options = {"test", specs};

void inbox_begin(struct inbox *f, int32_t transport, bool curve) {
    struct error e = {0};
    memset(f, 0, sizeof *f);
    struct live *l = &f->live;
    l->hosting = &threads_hosting;
    l->config.options.nodes = INBOX_NODES;
    l->config.options.transport = transport;
    f->protocol.options = inbox_options;
    l->config.protocol = &f->protocol;
    l->config.protocol_options = &f->options;
    net_init(&l->net, &l->config.options, 0);
    l->net.cluster_id = 0xabcdef;
    l->net.peers.curve = curve;
    if (curve) assert_int_equal(net_keys(&l->net.peers, INBOX_NODES, f->secrets, &e), QRT_OK);
    memcpy(l->net.peers.secret_key, f->secrets[0], KEY_TEXT);
    if (transport == TRANSPORT_IPC) assert_true(!place_folder(l, &e) && !place_make(l, &e));
    int listener = place_listen(l, 0, &e);
    assert_true(listener >= 0);
    for (int i = 1; i <= INBOX_NODES; i++) strcpy(l->net.peers.endpoints[i], "tcp://127.0.0.1:9");
    assert_int_equal(net_open(&l->net, 16, &e), QRT_OK);
    assert_int_equal(actor_init(&f->actor, l, 0, NULL, NULL, -1, &e), QRT_OK);
    assert_int_equal(sockets_bind(&f->actor.sockets, listener, &e), QRT_OK);
    assert_int_equal(sockets_connect(&f->actor.sockets, &e), QRT_OK);
}

void inbox_end(struct inbox *f) {
    auth_stop(&f->live.net, f->actor.sockets.inbox);
    actor_free(&f->actor);
    zmq_ctx_term(f->live.net.context);
    if (*f->live.folder) place_remove(f->live.folder);
}
