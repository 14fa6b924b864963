/* Cluster files of nodes started by hand: what is read, and what is refused, with its line and why. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "deploy/deploy.h"
#include "support/folder.h"

static struct deploy_file file;

static qrt_status parse(const char *text, struct error *e) {
    *e = (struct error){0};
    return deploy_file_parse(&file, bytes_text(text), "cluster.toml", true, e);
}

static void refused(const char *text, const char *why) {
    struct error e;
    qrt_status got = parse(text, &e);
    if (got != QRT_EPARSE || !strstr(e.text, why)) fail_msg("%s\ngave %d: %s\nwanted: %s", text, got, e.text, why);
}

#define INSECURE "[cluster]\nname = \"a\"\ninsecure = true\n"
#define INSECURE_NODE1 INSECURE "[node.1]\nendpoint = \"tcp://127.0.0.1:1\"\n"
#define NODE1 "[cluster]\nname = \"a\"\n[node.1]\nendpoint = \"tcp://127.0.0.1:1\"\n"
#define KEY1 "mvK2TIBAj%UuVBk]LkY.7+X^J][lRta-W4}kSK3k"
#define KEY2 "vC5RbQbC2D)T=})n(0qIs>FfYQ.Zh-n^lFZTd0f]"

/* The parts of TOML that are used, each at least once. */
static void test_reads_a_whole_file(void **state) {
    (void)state;
    struct error e;
    assert_int_equal(
        parse("# first\r\n[cluster]\r\nname = \"orders\" # that one\nprotocol='raft'\ndata = \"/v\\u00e9\\\"\"\n"
              "timeout = 2.5\nsessions = 1_000\n\n[ options ]\nelection_timeout = \"300ms\"\npre_vote = false\n"
              "[node.2]\nendpoint = \"ipc:///run/q/n2\"\nkey = \"" KEY2 "\"\n"
              "[node.1]\nendpoint = \"tcp://db-1.example:7001\"\nbind = \"tcp://0.0.0.0:7001\"\nkey = \"" KEY1 "\"",
              &e),
        QRT_OK);
    assert_string_equal(file.config.cluster, "orders");
    assert_string_equal(file.config.data, "/v\xc3\xa9\"");
    assert_int_equal(file.config.node_count, 2);
    assert_string_equal(file.config.nodes[1].bind, "tcp://0.0.0.0:7001");
    assert_string_equal(file.config.nodes[2].bind, "ipc:///run/q/n2");
    assert_string_equal(file.config.nodes[1].public_key, KEY1);
    assert_true(file.config.curve);
    assert_int_equal(file.setting_count, 4);
    assert_string_equal(file.settings[1].value, "1000");
}

/* Invalid TOML, and TOML features that are not supported. */
static void test_refuses_malformed_text(void **state) {
    (void)state;
    refused("[cluster\n", "line 1: the table's name has no closing ]");
    refused("\n\nname\n", "line 3: expected =");
    refused("[cluster]\nname = \"a", "line 2: the text has no closing quote");
    refused("[cluster]\nname = \"a\" b", "line 2: only a comment (#) may follow the value");
    refused("[cluster]\nname = \"\"\"a", "no closing quotes");
    refused("[cluster]\nname = [1]", "arrays are not supported");
    refused("cluster = { name = 'a'", "the inline table has no closing }");
    refused("[[node]]\n", "arrays of tables are not supported");
    refused("[a..b]\n", "a name of letters");
    refused("[\"node.1\"]\n", "a dot inside its quotes");
    refused("node = {}\n[node.1]\n", "line 2: a key and a table have the same name, or an inline table is extended");
    refused("[node]\nendpoint = 'a'", "line 2: 'endpoint' belongs in a table such as [node.1]");
    refused("[cluster]\nname = 01", "is invalid");
    refused("[cluster]\nname = 1f", "neither a decimal number");
    refused("[cluster]\nname = 0x1g", "not a valid number");
    refused("[cluster]\nname = 2026-11-21", "name is a text");
    refused("[cluster]\nname = 2026-02-29", "nor a valid date");
    refused("[cluster]\nname = \"\\q\"", "escape");
    refused("[cluster]\nname = \"\\ud800\"", "escape");
    refused("[cluster]\nname = \"\xff\"", "UTF-8");
    refused("[cluster]\nname = \"a\x01\"", "control character");
    refused("[cluster]\nname = \xe2\x80\x9c-\xe2\x80\x9d", "line 2: this character only looks like a plain quote");
    refused("[cluster]\nname\xc2\xa0= \"a\"", "line 2: this character only looks like a plain blank");
    refused("[cluster]\n[cluster]\n", "line 2: this table appears twice");
    refused("a = 1", "line 1: 'a' is before the first table");
}

static void test_refuses_what_makes_no_sense(void **state) {
    (void)state;
    refused("", "[cluster] has no name");
    refused("[cluster]\ndata = \"~/quorate\"", "line 2: data '~/quorate': ~ works only in shells");
    refused("[cluster]\nlog = \"info:~/node.log\"", "~ works only in shells");
    refused("[clutser]\n", "line 1: there is no table [clutser]");
    refused("[cluster]\nnodes = 3", "line 2: [cluster] has no 'nodes'");
    refused("[cluster]\nname = 3", "line 2: name is a text");
    refused(NODE1 "[node.3]\nendpoint = \"tcp://h:2\"\n", "[node.2] has no endpoint");
    refused(NODE1 "[node.2]\nendpoint = \"tcp://127.0.0.1:1\"\n", "have the same endpoint");
    refused(NODE1 "[node.129]\n", "a cluster starts with at most 128 nodes");
    refused(NODE1 "[node.x]\n", "numbered from 1");
    refused(NODE1 "bind = \"tcp://h:0\"\n", "is no address");
    refused(NODE1 "bind = \"tcp://0.0.0.0:1\"\n", "without keys");
    refused(NODE1 "[client.a]\n", "[client.a] has no role");
    refused(NODE1 "[client.a b]\n", "closing ]");
    refused(NODE1 "key = \"" KEY1 "\"\n[client.a]\nrole = \"read\"\n", "client a has no key");
    refused(NODE1 "key = \"" KEY1 "\"\n[client.a]\nrole = \"read\"\nkey = \"" KEY1 "\"\n", "have the same key");
    refused(NODE1 "[options]\nnodes = 3\n", "line 6: ");
    refused(NODE1 "[options]\nelection_timeout = \"-1s\"\n", "line 6: ");
}

static void test_insecure_must_be_said(void **state) {
    (void)state;
    struct error e;
    assert_int_equal(parse("[cluster]\nname = \"a\"\ninsecure = true\n[node.1]\nendpoint = \"tcp://10.0.0.1:1\"\n", &e),
                     QRT_OK);
    assert_false(file.config.curve);
    refused(NODE1, "set insecure = true in [cluster]");
    refused("[cluster]\nname = \"a\"\n[node.1]\nendpoint = \"tcp://127.example.org:1\"\n", "without keys");
    assert_int_equal(parse("[cluster]\nname = \"a\"\n[node.1]\nendpoint = \"ipc:///run/n1\"\n", &e), QRT_OK);
}

/* A byte-order mark, UTF-16, ends of lines as Windows has them: the same cluster. */
static void test_reads_what_windows_saves(void **state) {
    (void)state;
    const char *text = "[cluster]\r\nname = \"a\"\r\n[node.1]\r\nendpoint = \"tcp://127.0.0.1:1\"\r\n";
    for (int wide = 0; wide <= 1; wide++) {
        char path[] = "/tmp/quorate-file-XXXXXX";
        struct error e = {0};
        FILE *f = fdopen(mkstemp(path), "w");
        assert_non_null(f);
        fputs(wide ? "\xff\xfe" : "\xef\xbb\xbf", f);
        for (const char *c = text; *c; c++) {
            fputc(*c, f);
            if (wide) fputc(0, f);
        }
        fclose(f);
        if (deploy_file_read(&file, path, false, &e)) fail_msg("%s", e.text);
        assert_string_equal(file.config.cluster, "a");
        unlink(path);
    }
}

#ifdef QRT_HAVE_LIVE /* else there are no keys */
static size_t read_text(const char *path, char *out, size_t size) {
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    size_t n = fread(out, 1, size - 1, f);
    out[n] = 0;
    fclose(f);
    return n;
}

/* Keys are added where they are missing, one is replaced on demand, and nothing else of the file changes. */
static void test_keygen(void **state) {
    (void)state;
    char place[] = "/tmp/quorate-keys-XXXXXX", path[64], key[96], text[1024], again[1024];
    struct error e = {0};
    struct buffer made = {0};
    struct stat about;
    assert_non_null(mkdtemp(place));
    snprintf(path, sizeof path, "%s/c.toml", place);
    FILE *f = fopen(path, "w");
    fputs(NODE1 "# kept\n[client.bob] # as well\nrole = \"read\"", f);
    fclose(f);
    assert_int_equal(deploy_keygen(path, NULL, &made, &e), QRT_OK);
    assert_non_null(strstr(buffer_text(&made), "\"n1\""));
    read_text(path, text, sizeof text);
    assert_non_null(strstr(text, "# kept\n[client.bob] # as well\nkey = \""));
    snprintf(key, sizeof key, "%s/keys/bob.key", place);
    assert_int_equal(stat(key, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    assert_int_equal(deploy_keygen(path, NULL, &made, &e), QRT_OK);
    assert_int_equal(read_text(path, again, sizeof again), strlen(text));
    assert_string_equal(text, again);
    assert_int_equal(deploy_keygen(path, "n1", &made, &e), QRT_OK);
    read_text(path, again, sizeof again);
    assert_int_equal(strlen(again), strlen(text));
    assert_string_not_equal(text, again);
    assert_int_equal(deploy_keygen(path, "n2", &made, &e), QRT_ENOTFOUND);
    assert_int_equal(deploy_file_read(&file, path, true, &e), QRT_OK);
    assert_int_equal(deploy_identity(&file, path, 0, key, &e), QRT_OK);
    assert_string_equal(file.config.name, "bob");
    assert_int_equal(deploy_identity(&file, path, 1, key, &e), QRT_EDENIED);
    assert_int_equal(deploy_identity(&file, path, 1, NULL, &e), QRT_OK);
    chmod(key, 0444);
    assert_int_equal(deploy_identity(&file, path, 0, key, &e), QRT_EDENIED);
    chmod(key, 0440); /* as Kubernetes and systemd provide secrets: owned by root, readable by the process's group */
    assert_int_equal(deploy_identity(&file, path, 0, key, &e), geteuid() ? QRT_EDENIED : QRT_OK);
    if (!geteuid()) assert_int_equal(chown(key, 1, 1), 0);
    assert_int_equal(deploy_identity(&file, path, 0, key, &e), QRT_EDENIED);
    buffer_free(&made);
    snprintf(text, sizeof text, "rm -r %s", place);
    assert_int_equal(system(text), 0);
}

#endif

static void write_copy(const char *name, const char *text) {
    char path[96];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

/* Two hosts' copies of the file are compared: each difference is named with its lines. Settings that may differ between
 * hosts are ignored. */
static void test_copies_are_compared(void **state) {
    (void)state;
    struct error e = {0};
    struct buffer out = {0};
    char a[96], b[96];
    const char *const paths[] = {a, b};
    snprintf(a, sizeof a, "%s/a", folder);
    snprintf(b, sizeof b, "%s/b", folder);
    write_copy("a", NODE1 "[options]\npre_vote = true\n");
    write_copy("b", NODE1 "# the same\n[options]\npre_vote = true\n[cluster]\n");
    assert_int_equal(deploy_compare(paths, 2, &out, &e), QRT_EPARSE);
    write_copy("b", "[options]\npre_vote = true\n" NODE1 "bind = \"tcp://0.0.0.0:1\"\n");
    assert_int_equal(deploy_compare(paths, 2, &out, &e), QRT_OK);
    assert_non_null(strstr(buffer_text(&out), "b, line 7: [node.1] bind = tcp://0.0.0.0:1; "));
    assert_non_null(strstr(buffer_text(&out), "/a has none (this may differ)\n"));
    buffer_clear(&out);
    write_copy("b", "[cluster]\nname = \"a\"\nsessions = 9\n[node.1]\nendpoint = \"tcp://127.0.0.1:2\"\n");
    assert_int_equal(deploy_compare(paths, 2, &out, &e), QRT_EINVAL);
    assert_non_null(strstr(e.text, "differ in 3 places"));
    assert_non_null(strstr(buffer_text(&out), "a, line 4: [node.1] endpoint = tcp://127.0.0.1:1; "));
    assert_non_null(strstr(buffer_text(&out), "b, line 5: [node.1] endpoint = tcp://127.0.0.1:2\n"));
    assert_non_null(strstr(buffer_text(&out), "a, line 5: [options]; "));
    assert_non_null(strstr(buffer_text(&out), "b, line 3: sessions = 9; "));
    buffer_free(&out);
}

/* A new member may use the address of a removed one, and the number of founders does not change. The file is updated to
 * the cluster's membership. */
static void test_members_that_came_and_went(void **state) {
    (void)state;
    struct error e;
    struct buffer out = {0};
    struct deploy_config *known = mem_zero(1, sizeof *known);
    refused(NODE1 "added = true\n", "there is no node");
    refused(NODE1 "added = 1\n", "line 5: added is true or false");
    refused("[node.2]\nendpoint = \"tcp://127.0.0.1:2\"\n" NODE1 "added = true\n", "the cluster started with 2 nodes");
    refused("[cluster]\ncapture = \"x\"\nname = \"a\"\n[node.1]\nendpoint = \"tcp://127.0.0.1:1\"\n"
            "[node.2]\nendpoint = \"tcp://127.0.0.1:2\"\nadded = true\n",
            "and without `capture`");
    refused(NODE1 "[node.65]\nendpoint = \"tcp://127.0.0.1:2\"\nadded = true\n",
            "[node.65] has the place of [node.1], which is not `removed`");
    refused(NODE1 "[node.300]\nendpoint = \"tcp://127.0.0.1:2\"\n", "is not `added`");
    refused(NODE1 "[node.32768]\n", "nodes are numbered from 1 to at most 32767");
    assert_int_equal(parse(INSECURE_NODE1 "[node.3]\nendpoint = \"tcp://127.0.0.1:2\"\nadded = true\n", &e), QRT_OK);
    assert_int_equal(file.config.node_count, 1);
    assert_int_equal(file.config.last, 3);
    assert_true(deploy_is_member(&file.config, 3) && !deploy_is_member(&file.config, 2));
    *known = file.config;
    known->nodes[1].part = DEPLOY_REMOVED;
    memcpy(known->nodes[3].endpoint, known->nodes[1].endpoint, DEPLOY_ENDPOINT_MAX);
    write_copy("a", INSECURE_NODE1 "# the end");
    const char *path = mem_format("%s/a", folder);
    assert_int_equal(deploy_list(known, path, &out, &e), QRT_OK);
    assert_string_equal(buffer_text(&out), INSECURE "[node.1]\nremoved = true\nendpoint = "
                                                    "\"tcp://127.0.0.1:1\"\n# the end\n\n[node.3]\nendpoint = "
                                                    "\"tcp://127.0.0.1:1\"\nadded = true\n");
    buffer_free(&out);
    free((char *)path);
    free(known);
}

/* Of all nodes that had one place, the latest is the member, in any order of the file. The ids of the others cannot be
 * used again. */
static void test_members_that_have_successors(void **state) {
    (void)state;
    static const char text[] = INSECURE "[node.129]\nendpoint = \"tcp://127.0.0.1:9\"\nadded = true\n"
                                        "[node.1]\nendpoint = \"tcp://127.0.0.1:1\"\nremoved = true\n"
                                        "[node.65]\nendpoint = \"tcp://127.0.0.1:5\"\nadded = true\nremoved = true\n"
                                        "[node.2]\nendpoint = \"tcp://127.0.0.1:2\"\n";
    struct error e;
    struct buffer out = {0};
    assert_int_equal(parse(text, &e), QRT_OK);
    struct deploy_config *c = &file.config, *known = mem_copy(c, sizeof *c);
    assert_int_equal(c->node_count, 2);
    assert_int_equal(c->last, 2);
    assert_int_equal(c->nodes[1].node, 129);
    assert_string_equal(c->nodes[1].endpoint, "tcp://127.0.0.1:9");
    assert_int_equal(deploy_find(c, 129), 1);
    assert_int_equal(deploy_find(c, 65), 0);
    assert_int_equal(deploy_find(c, 0), 0);
    assert_int_equal(deploy_find(c, NODE_LAST + 1), 0);
    assert_int_equal(deploy_next(c), 131); /* 130 would have the place of 2 */
    assert_int_equal(deploy_refuses(c, 131, &e), QRT_OK);
    assert_int_equal(deploy_refuses(c, 300, &e), QRT_OK);
    assert_int_equal(deploy_refuses(c, 65, &e), QRT_EINVAL);
    assert_non_null(strstr(e.text, "n65 was removed permanently, and ids are not reused: the next one is n131"));
    assert_int_equal(deploy_refuses(c, 130, &e), QRT_EINVAL);
    assert_non_null(
        strstr(e.text, "n130 would take the place of n2, which is a member: remove that node first, or use n131"));
    for (uint16_t i = 1; i <= DEPLOY_PLACES; i++)
        known->nodes[i] = (struct deploy_node){.node = i, .part = DEPLOY_VOTER};
    known->last = DEPLOY_PLACES;
    assert_int_equal(deploy_next(known), 0);
    assert_int_equal(deploy_refuses(known, 65, &e), QRT_EFULL);
    known->nodes[DEPLOY_PLACES].part = DEPLOY_REMOVED;
    assert_int_equal(deploy_next(known), 2 * DEPLOY_PLACES);
    known->nodes[DEPLOY_PLACES].node = NODE_LAST - 1;
    assert_int_equal(deploy_next(known), 0);
    *known = *c;
    known->nodes[2] = (struct deploy_node){.node = 66, .part = DEPLOY_VOTER, .endpoint = "tcp://127.0.0.1:6"};
    write_copy("a", text);
    const char *path = mem_format("%s/a", folder);
    assert_int_equal(deploy_list(known, path, &out, &e), QRT_OK);
    assert_non_null(strstr(buffer_text(&out), "[node.2]\nremoved = true\n"));
    assert_non_null(strstr(buffer_text(&out), "\n\n[node.66]\nendpoint = \"tcp://127.0.0.1:6\"\nadded = true\n"));
    assert_int_equal(strlen(buffer_text(&out)),
                     strlen(text) + strlen("removed = true\n") +
                         strlen("\n[node.66]\nendpoint = \"tcp://127.0.0.1:6\"\nadded = true\n"));
    buffer_free(&out);
    free((char *)path);
    free(known);
}

/* A change of members is written in the form that the file has. */
static void test_members_in_inline_and_dotted_tables(void **state) {
    (void)state;
    static const char *const forms[][2] = {
        {"node = { 1 = { endpoint = 'ipc:///1' } }\n",
         "node = { 2.endpoint = \"ipc:///2\", 2.added = true, 1 = { removed = true, endpoint = 'ipc:///1' } }\n"},
        {"[node]\r\n1.endpoint = 'ipc:///1'\r\n1.removed = false # yet\r\n",
         "[node]\r\n1.endpoint = 'ipc:///1'\r\n1.removed = true # yet\r\n"
         "\r\n[node.2]\r\nendpoint = \"ipc:///2\"\r\nadded = true\r\n"},
    };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        struct error e;
        struct buffer out = {0};
        char *text = mem_format("cluster.name = 'a'\n%s", forms[i][0]), *path = mem_format("%s/a", folder);
        assert_int_equal(parse(text, &e), QRT_OK);
        file.config.nodes[1].part = DEPLOY_REMOVED;
        file.config.nodes[2] = (struct deploy_node){.node = 2, .part = DEPLOY_VOTER, .endpoint = "ipc:///2"};
        file.config.last = 2;
        write_copy("a", text);
        assert_int_equal(deploy_list(&file.config, path, &out, &e), QRT_OK);
        assert_string_equal(strchr(buffer_text(&out), '\n') + 1, forms[i][1]);
        buffer_free(&out);
        free(text);
        free(path);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reads_a_whole_file),
        cmocka_unit_test(test_refuses_malformed_text),
        cmocka_unit_test(test_refuses_what_makes_no_sense),
        cmocka_unit_test(test_insecure_must_be_said),
        cmocka_unit_test(test_reads_what_windows_saves),
        cmocka_unit_test_setup_teardown(test_members_in_inline_and_dotted_tables, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_copies_are_compared, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_members_that_came_and_went, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_members_that_have_successors, folder_make, folder_remove),
#ifdef QRT_HAVE_LIVE
        cmocka_unit_test(test_keygen),
#endif
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
