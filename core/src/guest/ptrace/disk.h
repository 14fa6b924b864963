/* A program's calls on its own disk (guest/disk/disk.h).
 *
 *   disk_calls.c    the calls that stop, and where their arguments are
 *   disk_paths.c    what a path or a descriptor of the program means, and how a call gets another path
 *   disk_names.c    calls that open files, or change names and attributes
 *   disk_status.c   calls that ask about files and folders
 *   disk_writes.c   writes and syncs
 *   copy_up.c       descriptors that were opened before the node had its own copy of a file
 *   openings.c      when an open file ends
 *   page_faults.c   whether a mapping may have been touched
 *   crash_points.c  the calls at which a fault may come
 *   procfs.c        what /proc and sysinfo say of the machine
 *
 * We answer most calls ourselves, in one stop. The kernel opens, reads, writes and maps the files. It also keeps descriptors
 * and working folders: /proc tells us their real paths, so we follow neither dup nor fork. Each open of a node's file
 * gets a real path of its own, so that path also tells which descriptors and mappings share an open file description. */
#pragma once

#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <stdio.h>

#define AHEAD INT64_MIN /* in place of a result: the call goes ahead */

/* A stopped call. One with a path has the form of its newest variant: `open` is `openat`. */
struct file_call {
    struct tracer *tracer;
    struct thread *thread;
    struct node_disk *disk;
    int folder;   /* where the path starts; without a path, the descriptor that the call is about */
    int path;     /* which argument it is; -1: it has no path */
    int rest;     /* the first argument after these */
    int flags;    /* AT_SYMLINK_NOFOLLOW and the like */
    pid_t about;  /* the process whose file in /proc the path names; else 0 */
    char *detour; /* the path in /proc or /sys, if the kernel would not get there by the program's; else NULL */
    bool climbs;  /* that path has "..", so it may lead on to a file of the host */
};

/* Returns the call's result, minus an errno, or AHEAD. */
typedef int64_t file_handler(struct file_call *c);

struct opened { /* an open file */
    int64_t position;
    int flags;
};

struct caller {
    uid_t user;
    gid_t group;
    mode_t mask;
};

static inline uint64_t call_rest(const struct file_call *c, int i) {
    return argument(c->thread, c->rest + i);
}

/* disk_paths.c. Those that return an int64_t return 0, or what the handler must return. */
int64_t call_text(const struct file_call *c, int which, char text[DISK_PATH_MAX]); /* an argument */
int64_t call_place(struct file_call *c, bool follow, struct place *out);           /* which may have no file */
int64_t call_file(struct file_call *c, struct place *out);                         /* which has one */
struct inode *call_inode(const struct file_call *c, int fd); /* AT_FDCWD too. NULL: it is not on the disk */
struct opening thread_opening(struct node_disk *d, const struct thread *t, int fd);
bool call_is_in_proc(const struct file_call *c); /* its descriptor is /proc itself */
struct caller call_caller(const struct file_call *c);
/* As names_make, with the caller's user, group and umask. */
int call_make(const struct file_call *c, struct place *at, mode_t mode, const char *target);
int call_lend(const struct file_call *c, const char *real); /* the caller may then open it, if it is the node's own */
struct opened call_opened(const struct file_call *c, int fd);
int64_t call_give(const struct file_call *c, uint64_t at, const void *data, size_t size);
uint64_t call_borrow(const struct file_call *c, size_t size); /* memory until the call ends; 0: it has no room */
/* These return what the handler must return. */
int64_t call_redirect(const struct file_call *c, const char *real);
int64_t call_go_to(const struct file_call *c, const struct place *at);
/* The real path of a Unix socket. binds: it gets its name now. Returns 0, or minus an errno. */
int disk_socket_path(struct tracer *p, struct thread *t, const char *path, bool binds, char real[DISK_PATH_MAX]);

/* disk_names.c */
int64_t second_place(struct file_call *c, struct place *out);
file_handler on_open, on_execute, on_other_path, on_mkdir, on_mknod, on_symlink, on_link, on_unlink, on_rename,
    on_chmod, on_chown, on_utime, on_set_attribute, on_control;
/* disk_status.c */
file_handler on_stat, on_statx, on_statfs, on_access, on_readlink, on_getcwd, on_list;
/* disk_writes.c */
file_handler on_file_write, on_truncate, on_allocate, on_map, on_sync, on_map_sync;
/* Appends the first bytes that the call would write. False: it has fewer, or they come from a pipe. */
bool write_peek(const struct file_call *c, size_t size, struct buffer *out);
FILE *mappings_open(pid_t id); /* its /proc/ID/maps; may be NULL */
/* copy_up.c */
int call_own(const struct file_call *c, struct inode *file); /* as contents_own */
void readers_reopen(struct tracer *p, struct thread *t);     /* it is stopped at a call that is not answered */
/* openings.c */
bool file_is_open_anywhere(const struct tracer *p, struct inode *file); /* or mapped */
void opening_begin(const struct file_call *c, struct inode *file);      /* the call will open it */
int file_truncate(struct tracer *p, struct inode *file, int64_t size);  /* as contents_resize */
bool file_is_mapped(const struct tracer *p, struct inode *file);
/* Of its process. /proc shows no descriptors or memory under the id of a thread that has ended. */
bool thread_is_first_alive(const struct tracer *p, size_t i);
/* crash_points.c */
void crash_point_note_exchange(struct tracer *p, struct thread *t); /* at each stopped call */
bool crash_point_before(const struct file_call *c,
                        file_handler *handler); /* true: the call is put off to the next step */
/* True: the call is put off likewise, and a kill meanwhile leaves the first pages of the write. */
bool crash_point_in_write(const struct file_call *c, struct inode *file, int64_t offset, int64_t size);
const char *change_words(const struct file_call *c, file_handler *handler); /* NULL: the call is no crash point */
void crash_point_of_mapping(const struct tracer *p, const struct inode *file);
void crash_point_of_change(const struct file_call *c, file_handler *handler); /* which has succeeded */
void crash_point_of_sync(const struct tracer *p, const struct inode *synced); /* NULL: the whole disk */
/* procfs.c */
file_handler on_sysinfo;
int64_t figures_open(const struct file_call *c, const char *path); /* of a file in /proc */
#endif
