/* See copy.h. */
#include "deploy/live/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"
#include "deploy/backup.h"
#include "deploy/live/saving.h"
#include "deploy/live/verify.h"
#include "deploy/member.h"

#define UNWANTED_NS INT64_C(30000000000)

void copy_close(struct copy *c) {
    if (c->fd > 0) close(c->fd);
    *c = (struct copy){0};
}

void copy_tick(struct live *l) {
    struct copy *c = &deploy_of(l)->copy;
    if (c->fd > 0 && live_now(l) > c->asked + UNWANTED_NS) copy_close(c);
}

/* False: the file does not exist, or no longer does. */
static bool open_file(struct live *l, const char *file) {
    struct copy *c = &deploy_of(l)->copy;
    if (c->fd > 0 && !strcmp(c->file, file)) return true;
    char folder[DEPLOY_FOLDER_MAX];
    deploy_folder(deploy_of(l)->config, deploy_own(deploy_of(l)->config), "", folder);
    char *path = mem_format("%s/%s", folder, file);
    int fd = file_high(file_open(path, O_RDONLY, 0));
    free(path);
    if (fd < 0) return false;
    copy_close(c);
    c->fd = fd;
    text_format(c->file, sizeof c->file, "%s", file);
    return true;
}

static bool open_checkpoint(struct live *l, uint64_t index) {
    char name[CHECKPOINT_NAME_SIZE];
    struct checkpoint_file f = {.index = index, .from_log = true};
    checkpoint_name(name, &f);
    if (open_file(l, name)) return true;
    f.from_log = false;
    checkpoint_name(name, &f);
    return open_file(l, name);
}

/* The options that the log began with come from the folder, not from the cluster file. */
static void describe(struct live *l, json_t *answer) {
    const struct deploy_config *c = deploy_of(l)->config;
    const struct copy *copy = &deploy_of(l)->copy;
    struct backup *b = mem_zero(1, sizeof *b);
    struct member *m = mem_zero(1, sizeof *m);
    struct stat about = {0};
    char folder[DEPLOY_FOLDER_MAX];
    deploy_folder(c, deploy_own(c), "", folder);
    text_format(b->cluster, sizeof b->cluster, "%s", c->cluster);
    b->terms = member_read(folder, m) ? m->terms : c->terms;
    b->life = m->standing.life;
    checkpoint_parse(copy->file, &b->checkpoint);
    fstat(copy->fd, &about);
    b->size = (uint64_t)about.st_size;
    backup_say(b, answer);
    free(b);
    free(m);
}

static void save(struct live *l, struct error *e) {
    struct error why = {0};
    if (saving_request(l, &why) == QRT_ESCRIPT)
        error_set(e, QRT_ESCRIPT, "no backup was made, because the machine cannot be saved: %.440s", why.text);
    else
        *e = why;
}

static void begin(struct live *l, uint64_t index, json_t *answer, struct error *e) {
    struct node_view v;
    live_class.view(l, deploy_of(l)->self, &v);
    const struct protocol_status *st = &v.status;
    bool ready = st->saved >= index && st->saved && open_checkpoint(l, st->saved);
    int why = errno;
    json_object_set_new(answer, "ready", json_boolean(ready));
    if (ready)
        describe(l, answer);
    else if (!v.up)
        error_set(e, QRT_EDOWN, "it is down: %.400s", v.why_down);
    else if (st->saved >= index && v.skipped)
        error_set(
            e, QRT_EFULL,
            "its disk had no room for its newest checkpoint: free some space, and try again after the next write");
    else if (st->saved >= index && st->saved && !st->saving)
        error_set(e, QRT_ENOTFOUND, "its newest checkpoint cannot be opened: %s", strerror(why));
    else if (st->applied >= index && !st->saving)
        save(l, e);
}

static void give_part(struct live *l, const char *file, uint64_t at, struct buffer *part, struct error *e) {
    struct checkpoint_file parsed;
    if (!checkpoint_parse(file, &parsed) || !open_file(l, file)) {
        error_set(e, QRT_ENOTFOUND, "the checkpoint no longer exists: newer ones have replaced it");
        return;
    }
    uint8_t *to = buffer_extend(part, COPY_PART);
    ssize_t size;
    do size = pread(deploy_of(l)->copy.fd, to, COPY_PART, (off_t)at);
    while (size < 0 && errno == EINTR);
    if (size < 0) error_set(e, QRT_EIO, "reading its checkpoint failed: %s", strerror(errno));
    part->size = size > 0 ? (size_t)size : 0;
}

void copy_answer(struct live *l, const json_t *asked, json_t *answer, struct buffer *part, struct error *e) {
    const char *file = json_string_value(json_object_get(asked, "file"));
    json_int_t at = json_integer_value(json_object_get(asked, "at"));
    json_int_t index = json_integer_value(json_object_get(asked, "index"));
    if (verify_may_share(l, e)) return;
    if (at < 0 || index < 0)
        error_set(e, QRT_ERANGE, "a copy needs an entry of the log, or a position in a file from 0 on");
    else if (file)
        give_part(l, file, (uint64_t)at, part, e);
    else
        begin(l, (uint64_t)index, answer, e);
    deploy_of(l)->copy.asked = live_now(l);
}
