/* quorate-node: one node of a live cluster, in its own process.
 *
 * Started by hand or by systemd, on any host (docs/guides/deploy.md):
 *   quorate-node keygen FILE [NAME]                   create the cluster file's missing keys, or a new key for NAME
 *   quorate-node format FILE ID                       initialize a node's data before its first start
 *   quorate-node run FILE ID [--key KEYFILE] [--lost-data]
 *   quorate-node check FILE...                        validate the cluster file; compare the files of several hosts
 *   quorate-node rebuild FILE FOLDER... [--yes]       create a new cluster from the data folders of an old one
 *   quorate-node rebuild DATA --to NEW [--yes]        the same for the data folder of a live cluster
 *   quorate-node member FILE add ENDPOINT [--id N] | remove ID | list [--key KEYFILE] [--timeout S] [--json]
 *   quorate-node wait FILE [--key KEYFILE] [--timeout S] [--json]       wait until the next node may be restarted
 *   quorate-node backup FILE BACKUP [--key KEYFILE]   write all data of the running cluster to one file
 *   quorate-node restore FILE BACKUP                  create a new cluster from a backup
 *
 * Started only by the library, for clusters with transport ipc or tcp:
 *   quorate-node node NUMBER
 *   quorate-node script NUMBER PROGRAM ARGUMENTS...   execute an interpreter, whose code is the node
 *   quorate-node janitor FOLDER OWNER                 OWNER: process id of the owner
 *   quorate-node echo ENDPOINT                        echo messages: the baseline of quorate bench live */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "base/toml.h"
#include "deploy/backup.h"
#include "deploy/live/rebuild_live.h"
#include "deploy/rebuild.h"
#include "guest/server/server.h"
#include "runtime/live/log.h"
#include "runtime/live/process/share.h"

static int help(FILE *out, int code) {
    fprintf(
        out,
        "quorate-node %s\n"
        "  quorate-node keygen FILE [NAME]   creates the missing keys of a cluster file, or a new key for NAME\n"
        "  quorate-node check FILE...        checks a cluster file; several: also whether they agree\n"
        "  quorate-node format FILE ID       creates the data directory of node ID, once, before its first start\n"
        "  quorate-node run FILE ID [--key KEYFILE] [--lost-data]\n"
        "                                    runs node ID in the foreground; --lost-data: its data was lost, and it\n"
        "                                    catches up from the other nodes before it votes\n"
        "  quorate-node rebuild FILE DIR... [--yes]\n"
        "                                    creates a new cluster from the data of one that has lost its majority or\n"
        "                                    needs more nodes; says which writes may be lost, and asks for consent\n"
        "  quorate-node rebuild DATA --to NEW [--yes]\n"
        "                                    the same for the data directory of a live cluster; creates NEW\n"
        "  quorate-node member FILE list | add ENDPOINT [--id N] | remove ID   [--key KEYFILE] [--timeout S] [--json]\n"
        "                                    lists the members of the running cluster, adds a node, or removes one\n"
        "  quorate-node wait FILE [--key KEYFILE] [--timeout S] [--json]\n"
        "                                    waits until all members have caught up, and the next can be restarted\n"
        "  quorate-node backup FILE BACKUP [--key KEYFILE]\n"
        "                                    writes all data of the running cluster into the file BACKUP\n"
        "  quorate-node restore FILE BACKUP  creates the data directories of a new cluster from a backup\n"
        "  quorate-node --help | --version\n"
        "See docs/guides/deploy.md. Only the library uses the commands `node`, `script` and `janitor`, for live "
        "clusters.\n",
        qrt_version());
    return code;
}

static int usage(void) {
    return help(stderr, DEPLOY_USAGE);
}

static bool is_one_of(const char *word, const char *option, const char *letter, const char *verb) {
    return !strcmp(word, option) || !strcmp(word, letter) || !strcmp(word, verb);
}

/* Prints the mistake, then the usage. */
static int misuse(const char *what, const char *word) {
    fprintf(stderr, "quorate-node: '%s' %s\n", word, what);
    return usage();
}

static uint16_t number_of(const char *text) {
    char *end;
    unsigned long n = strtoul(text, &end, 10);
    return *text && !*end && n <= NODE_LAST ? (uint16_t)n : 0;
}

/* A cluster file that is missing or too large is a mistake of its user, and no failure of the disk. */
static bool refuses_file(const char *path) {
    struct error e = {0};
    if (file_check(path, TOML_SIZE_MAX, &e)) fprintf(stderr, "quorate-node: the cluster file %s\n", e.text);
    return e.status;
}

static int keygen(const char *path, const char *name) {
    struct error e = {0};
    scoped_buffer made = {};
    if (!deploy_keygen(path, name, &made, &e)) puts(buffer_text(&made));
    return deploy_ended(&e);
}

static qrt_status check_log(const struct deploy_file *f, struct error *e) {
    struct log_place place;
    for (size_t i = 0; i < f->setting_count; i++)
        if (!strcmp(f->settings[i].name, "log") && log_parse(f->settings[i].value, &place, e)) return e->status;
    return QRT_OK;
}

static int check_one(const char *path) {
    if (refuses_file(path)) return DEPLOY_USAGE;
    struct error e = {0}, found = {0};
    struct deploy_file *f = mem_zero(1, sizeof *f);
    if (!deploy_file_read(f, path, true, &e) && (deploy_check(f, &found) || check_log(f, &found)))
        error_set(&e, found.status, "%.128s: %.380s", path, found.text);
    unsigned nodes = 0;
    for (uint16_t i = 1; i <= f->config.last; i++) nodes += deploy_is_member(&f->config, i);
    if (!e.status)
        printf("%s: %s, %s, %u node%s, %zu client%s, %s\n", path, f->config.cluster, f->protocol, nodes,
               nodes == 1 ? "" : "s", f->config.client_count, f->config.client_count == 1 ? "" : "s",
               f->config.curve ? "with keys" : "without keys");
    const char *doubt = warning_take();
    if (!e.status && doubt) printf("%s: %s\n", path, doubt);
    free(f);
    return deploy_ended(&e);
}

static int check(const char *const *paths, size_t count) {
    struct error e = {0};
    scoped_buffer out = {};
    int code = DEPLOY_FINE;
    for (size_t i = 0; i < count && code == DEPLOY_FINE; i++) code = check_one(paths[i]);
    if (code != DEPLOY_FINE) return code;
    (void)!deploy_compare(paths, count, &out, &e);
    fputs(buffer_text(&out), stdout);
    return deploy_ended(&e);
}

static int format(const char *path, uint16_t node) {
    struct error e = {0};
    struct deploy_file *f = mem_zero(1, sizeof *f);
    if (!deploy_file_read(f, path, false, &e)) {
        f->config.self = deploy_find(&f->config, node);
        if (!f->config.self || !f->config.nodes[f->config.self].part)
            error_set(&e, QRT_ENOTFOUND, "%s has no node %u; nodes are 1 to %u", path, node, deploy_latest(&f->config));
        else if (!deploy_format(&f->config, &e))
            printf("%s/n%u is formatted for node %u of %s\n", f->config.data, node, node, f->config.cluster);
    }
    free(f);
    return deploy_ended(&e);
}

static int run(int argc, char **argv, uint16_t node) {
    struct error e = {0};
    const char *key = NULL;
    uint8_t begin = DEPLOY_RECOVER;
    for (int i = 4; i < argc; i++) {
        if (!strcmp(argv[i], "--lost-data"))
            begin = DEPLOY_LOST;
        else if (!strcmp(argv[i], "--key") && i + 1 < argc)
            key = argv[++i];
        else
            return misuse(strcmp(argv[i], "--key") ? "is not an option of run" : "needs a file after it", argv[i]);
    }
    int code = deploy_run(argv[2], node, key, begin, true, NULL, &e);
    deploy_ended(&e);
    return code;
}

/* Asks for confirmation on a terminal. Without a terminal, --yes is required. */
static bool agreed(void) {
    char answer[16] = "";
    if (!isatty(STDIN_FILENO)) {
        fprintf(stderr, "quorate-node: nothing was created: pass --yes to continue\n");
        return false;
    }
    printf("Continue? (yes or no) ");
    fflush(stdout);
    return fgets(answer, sizeof answer, stdin) && !strcmp(answer, "yes\n");
}

static int rebuild(const char *path, const char *const *folders, size_t count, bool yes) {
    struct error e = {0};
    scoped_buffer report = {};
    struct deploy_file *f = mem_zero(1, sizeof *f);
    struct rebuild *r = deploy_file_read(f, path, true, &e) ? NULL : rebuild_read(f, folders, count, &report, &e);
    if (r) fputs(buffer_text(&report), stdout);
    bool goes = r && (yes || agreed());
    if (goes && !rebuild_write(r, &e))
        printf("%s has the directories n1 to n%u: copy each to its host, with this cluster file, and start the node "
               "there\n",
               f->config.data, f->config.node_count);
    int code = r && !goes ? DEPLOY_USAGE : deploy_ended(&e);
    rebuild_free(r);
    free(f);
    return code;
}

static int rebuild_data(const char *data, const char *to, bool yes) {
    struct error e = {0};
    scoped_buffer report = {};
    struct rebuild_live *r = rebuild_live_read(data, to, &report, &e);
    if (r) fputs(buffer_text(&report), stdout);
    bool goes = r && (yes || agreed());
    if (goes && !rebuild_live_write(r, &e))
        printf("Open the cluster with data=\"%s\", and its other options as before.\n", to);
    int code = r && !goes ? DEPLOY_USAGE : deploy_ended(&e);
    rebuild_live_free(r);
    return code;
}

/* A node's own folder has a copy of made-with too. */
static bool is_live_data(const char *path) {
    char *settings = mem_format("%s/made-with", path), *root = mem_format("%s/root", path);
    bool live = !access(settings, F_OK) && access(root, F_OK);
    free(settings);
    free(root);
    return live;
}

static int rebuild_asked(int argc, char **argv) {
    size_t count = 0;
    bool yes = false;
    const char *to = NULL;
    for (int i = 3; i < argc; i++) {
        if (!strcmp(argv[i], "--yes"))
            yes = true;
        else if (!strcmp(argv[i], "--to") && i + 1 < argc && *argv[i + 1])
            to = argv[++i];
        else if (*argv[i] == '-')
            return misuse("is not an option of rebuild", argv[i]);
        else
            argv[3 + count++] = argv[i];
    }
    if (to && count) return misuse("takes one directory: the one that the live cluster had as `data`", "rebuild --to");
    if (to) return rebuild_data(argv[2], to, yes);
    if (is_live_data(argv[count ? 3 : 2]))
        return misuse("is the data of a live cluster: name its new directory with --to", argv[count ? 3 : 2]);
    if (!count) return misuse("needs a cluster file, and after it the data directories of old nodes", "rebuild");
    return rebuild(argv[2], (const char *const *)argv + 3, count, yes);
}

/* ---- a client of the running cluster ---- */

/* If the cluster could not carry out a request, the exit code means failure, not wrong usage. */
static int client_ended(const struct error *e) {
    int code = deploy_ended(e);
    return e->status <= QRT_ENOLEADER ? DEPLOY_FAILED : code;
}

struct asked {
    const char *key, *target;
    double timeout;
    bool json;
    enum deploy_change what;
    uint16_t node;
};

static void show_members(const struct buffer *list) {
    json_t *nodes = text_to_json(list->data, list->size, 0, NULL), *one;
    size_t i;
    json_array_foreach(nodes, i, one) {
        const char *part = json_string_value(json_object_get(one, "part"));
        const char *state = json_is_true(json_object_get(one, "leads")) ? "leads"
                            : json_is_true(json_object_get(one, "up"))  ? "up"
                                                                        : "down";
        printf("n%-3d %-8s %-6s %s\n", (int)json_integer_value(json_object_get(one, "node")), part, state,
               json_string_value(json_object_get(one, "endpoint")));
    }
    json_decref(nodes);
}

static void show_change(const char *path, const struct asked *a) {
    scoped_buffer quoted = {};
    bool plain = !path[strspn(path, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./")];
    script_quote(&quoted, path);
    if (a->what == DEPLOY_ADD)
        printf("n%u is a member, and votes once it has all data. Start it on its host, with %s and keys/n%u.key:\n"
               "  quorate node --config %s --id %u\n",
               a->node, path, a->node, plain ? path : buffer_text(&quoted), a->node);
    if (a->what == DEPLOY_REMOVE) printf("n%u is no longer a member: stop its process on its host\n", a->node);
}

static int member(const char *path, struct asked *a) {
    struct error e = {0};
    scoped_buffer list = {};
    int64_t patience = (int64_t)(a->timeout * 1e9);
    if (!deploy_member(path, a->key, a->what, a->target, patience, &a->node, &list, &e)) {
        if (a->json)
            puts(buffer_text(&list));
        else if (a->what == DEPLOY_LIST)
            show_members(&list);
        else
            show_change(path, a);
    }
    const char *doubt = warning_take();
    if (!e.status && doubt) fprintf(stderr, "quorate-node: %s\n", doubt);
    return client_ended(&e);
}

/* Parses an option common to all client commands, with its value. *i becomes the last argument consumed. */
static bool take_option(struct asked *a, int argc, char **argv, int *i) {
    bool more = *i + 1 < argc;
    if (!strcmp(argv[*i], "--json"))
        return a->json = true;
    else if (!strcmp(argv[*i], "--key") && more)
        a->key = argv[++*i];
    else if (!strcmp(argv[*i], "--timeout") && more && text_real(argv[*i + 1], NULL) > 0)
        a->timeout = text_real(argv[++*i], NULL);
    else
        return false;
    return true;
}

static int member_asked(int argc, char **argv) {
    struct asked a = {0};
    const char *verb = argc > 3 ? argv[3] : "";
    bool lists = !strcmp(verb, "list"), adds = !strcmp(verb, "add"), removes = !strcmp(verb, "remove");
    if (!lists && !adds && !removes)
        return misuse("needs a cluster file, and list, add ENDPOINT or remove ID", "member");
    if (!lists && (argc < 5 || *argv[4] == '-'))
        return misuse(adds ? "needs the address of the new node" : "needs a node's id", verb);
    a.what = adds ? DEPLOY_ADD : removes ? DEPLOY_REMOVE : DEPLOY_LIST;
    a.target = lists ? NULL : argv[4];
    if (removes && !(a.node = number_of(*argv[4] == 'n' ? argv[4] + 1 : argv[4])))
        return misuse("is not a node's id: ids are numbers from 1", argv[4]);
    for (int i = lists ? 4 : 5; i < argc; i++) {
        if (take_option(&a, argc, argv, &i)) continue;
        if (strcmp(argv[i], "--id") || !adds || i + 1 == argc || !(a.node = number_of(argv[i + 1])))
            return misuse("is not an option of member, or lacks a valid value; a timeout must be above 0", argv[i]);
        i++;
    }
    return member(argv[2], &a);
}

static void say_text(const struct buffer *json) {
    json_t *held = text_to_json(json->data, json->size, 0, NULL);
    puts(json_string_value(json_object_get(held, "text")));
    json_decref(held);
}

static int await_members(int argc, char **argv) {
    struct asked a = {.timeout = 60};
    struct error e = {0};
    scoped_buffer found = {};
    for (int i = 3; i < argc; i++)
        if (!take_option(&a, argc, argv, &i))
            return misuse("is not an option of wait, or lacks a valid value; a timeout must be above 0", argv[i]);
    if (!deploy_wait(argv[2], a.key, (int64_t)(a.timeout * 1e9), &found, &e)) {
        if (a.json)
            puts(buffer_text(&found));
        else
            say_text(&found);
    }
    return client_ended(&e);
}

static int backup(const char *path, const char *to, const char *key) {
    struct error e = {0};
    scoped_buffer held = {};
    struct deploy_file *f = mem_zero(1, sizeof *f);
    struct cluster *c = NULL;
    uint64_t progress = 0;
    if (!deploy_file_read(f, path, true, &e) && !deploy_identity(f, path, 0, key, &e)) c = deploy_cluster(f, &e);
    qrt_status status = c ? QRT_MORE : e.status;
    while (status == QRT_MORE) {
        if (progress == 1) fputs("quorate-node: waits: the leader has not saved a checkpoint yet\n", stderr);
        if (progress > 1) fprintf(stderr, "quorate-node: %llu bytes are copied\n", (unsigned long long)progress - 1);
        status = deploy_backup(c, to, &progress, DEPLOY_SILENCE_NS, &e);
    }
    if (!status && !backup_tell(to, &held, &e)) say_text(&held);
    cluster_free(c);
    free(f);
    return client_ended(&e);
}

static int restore(const char *path, const char *from) {
    struct error e = {0};
    scoped_buffer held = {};
    struct deploy_file *f = mem_zero(1, sizeof *f);
    if (!deploy_file_read(f, path, true, &e) && !backup_restore(f, from, &held, &e)) {
        say_text(&held);
        printf(
            "%s has the directories n1 to n%u with that data: copy each to its host, with this cluster file, and start "
            "the node there\n",
            f->config.data, f->config.node_count);
    }
    free(f);
    return deploy_ended(&e);
}

int main(int argc, char **argv) {
    const char *verb = argc > 1 ? argv[1] : "";
    uint16_t node = argc > 3 ? number_of(argv[3]) : 0;
    if (is_one_of(verb, "--help", "-h", "help")) return help(stdout, DEPLOY_FINE);
    if (is_one_of(verb, "--version", "-V", "version")) return printf("quorate-node %s\n", qrt_version()) < 0;
    if (argc == 3 && !strcmp(verb, "node")) return process_main(NULL, NULL);
    if (argc >= 4 && !strcmp(verb, "script")) return process_launch(argv + 3);
    if (argc == 4 && !strcmp(verb, "janitor")) return janitor_main(argv[2], atoi(argv[3]));
    if (argc == 3 && !strcmp(verb, "echo")) return bare_main(argv[2]);
    bool reads = argc >= 3 && *argv[2] != '-' && text_lists("keygen member wait backup restore format", verb);
    if (reads && refuses_file(argv[2])) return DEPLOY_USAGE;
    if ((argc == 3 || argc == 4) && !strcmp(verb, "keygen")) return keygen(argv[2], argc == 4 ? argv[3] : NULL);
    if (argc >= 3 && !strcmp(verb, "check")) return check((const char *const *)argv + 2, (size_t)argc - 2);
    if (argc >= 3 && !strcmp(verb, "rebuild")) return rebuild_asked(argc, argv);
    if (argc >= 3 && !strcmp(verb, "member")) return member_asked(argc, argv);
    if (argc >= 3 && !strcmp(verb, "wait")) return await_members(argc, argv);
    bool keyed = argc == 6 && !strcmp(argv[4], "--key");
    if ((argc == 4 || keyed) && !strcmp(verb, "backup")) return backup(argv[2], argv[3], keyed ? argv[5] : NULL);
    if (argc == 4 && !strcmp(verb, "restore")) return restore(argv[2], argv[3]);
    bool starts = !strcmp(verb, "format") || !strcmp(verb, "run");
    if (argc >= 4 && starts && !node) return misuse("is not a node's id: ids are numbers from 1", argv[3]);
    if (argc == 4 && !strcmp(verb, "format")) return format(argv[2], node);
    if (argc >= 4 && !strcmp(verb, "run")) return run(argc, argv, node);
    return usage();
}
