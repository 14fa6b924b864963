/* What a cluster of processes needs from the system: the node program, a private folder and listening sockets. Also the
 * janitor, a process that removes the folder if its owner could not.
 *
 * The janitor reads end-of-file from its pipe when the owner and every node are gone, because all of them hold the
 * other end. It also wakes when the thread that started it ends, in case a child that the owner forked keeps the pipe
 * open. */
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"
#include "runtime/live/net/ports.h"
#include "runtime/live/process/share.h"

#define LEVELS_UP 4 /* how many folders above the library the program may be */
#define SWEEPS 100  /* 20 ms apart: nodes that are being killed may still create files */

/* ---- the node program ---- */

static bool runnable(const char *path) {
    struct stat about;
    return stat(path, &about) == 0 && S_ISREG(about.st_mode) && access(path, X_OK) == 0;
}

/* Looks for the program in `folder` and in its bin/. */
static bool program_in(char *path, size_t size, const char *folder) {
    snprintf(path, size, "%s/" NODE_PROGRAM, folder);
    if (runnable(path)) return true;
    snprintf(path, size, "%s/bin/" NODE_PROGRAM, folder);
    return runnable(path);
}

/* The clients and tests of a simulated server get a node's name in QUORATE_NODE. It is a host name there. */
static bool names_simulated_node(const char *name) {
    struct addrinfo *found;
    if (!getenv("QUORATE_ADDRESSES") || getaddrinfo(name, NULL, &(struct addrinfo){.ai_family = AF_INET}, &found))
        return false;
    freeaddrinfo(found);
    return true;
}

qrt_status place_program(char *path, size_t size, struct error *e) {
    const char *named = getenv("QUORATE_NODE");
    char folder[OPTION_TEXT_MAX], place[OPTION_TEXT_MAX];
    Dl_info about;
    if (named && *named && !names_simulated_node(named)) {
        snprintf(path, size, "%s", named);
        if (runnable(path)) return QRT_OK;
        return error_set(e, QRT_ENOTFOUND, "QUORATE_NODE is %s, which is not an executable program", named);
    }
    char *real = dladdr((void *)(uintptr_t)place_program, &about) ? realpath(about.dli_fname, NULL) : NULL;
    if (!real) real = realpath("/proc/self/exe", NULL);
    snprintf(folder, sizeof folder, "%s", real ? real : "");
    free(real);
    snprintf(place, sizeof place, "%s", folder);
    for (int level = 0; level <= LEVELS_UP; level++) {
        char *slash = strrchr(folder, '/');
        if (!slash) break;
        *slash = 0;
        if (program_in(path, size, folder)) return QRT_OK;
    }
    return error_set(e, QRT_ENOTFOUND,
                     "the program " NODE_PROGRAM
                     " is not beside the library (%s): build it, or set QUORATE_NODE to its path",
                     place);
}

/* ---- folders ---- */

static void remove_in(int parent, const char *name) {
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (!d && fd >= 0) close(fd);
    for (struct dirent *entry; d && (entry = readdir(d));) {
        if (!strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..")) continue;
        if (unlinkat(fd, entry->d_name, 0)) remove_in(fd, entry->d_name);
    }
    if (d) closedir(d);
    unlinkat(parent, name, AT_REMOVEDIR);
}

void place_remove(const char *folder) {
    remove_in(AT_FDCWD, folder);
}

#define FOLDER_NAME "/quorate-01234567"
/* The longest base folder that leaves room in a Unix socket's path. */
#define SOCKET_BASE_MAX (sizeof((struct sockaddr_un *)0)->sun_path - sizeof FOLDER_NAME "/n128.socket")

static const char *place_base(bool sockets_only) {
    const char *run = getenv("XDG_RUNTIME_DIR"), *temporary = getenv("TMPDIR");
    if (sockets_only && run && *run == '/' && access(run, W_OK) == 0) return run;
    return temporary && *temporary == '/' ? temporary : "/tmp";
}

/* Chooses the folder for ipc sockets, and for the nodes' data if the user has named no folder. The name is drawn before
 * the folder is created, so that the janitor can be started with it first. */
qrt_status place_folder(struct live *l, struct error *e) {
    struct cluster_options *o = &l->config.options;
    bool data = o->disk == DISK_SIM, sockets = o->transport == TRANSPORT_IPC;
    if (!data && !sockets) return QRT_OK;
    const char *base = place_base(!data);
    size_t most = sockets ? SOCKET_BASE_MAX : sizeof l->folder - sizeof FOLDER_NAME "/data";
    uint32_t drawn = 0;
    if (strlen(base) > most)
        return error_set(
            e, QRT_ERANGE,
            "the name of the directory for temporary files is too long for %s, %zu bytes instead of at most "
            "%zu: set TMPDIR to another directory: %.200s",
            sockets ? "Unix sockets" : "data", strlen(base), most, base);
    if (getrandom(&drawn, sizeof drawn, 0) != sizeof drawn)
        return error_set(e, QRT_EIO, "no random name for the private directory: %s", strerror(errno));
    text_format(l->folder, sizeof l->folder, "%s/quorate-%08" PRIx32, base, drawn);
    if (!data) return QRT_OK;
    o->disk = DISK_FOLDER; /* a simulated disk would die with its process */
    text_format(o->data, sizeof o->data, "%s/data", l->folder);
    return QRT_OK;
}

qrt_status place_make(struct live *l, struct error *e) {
    if (!*l->folder || !mkdir(l->folder, 0700)) return QRT_OK;
    error_set(e, QRT_EIO,
              "the private directory %s cannot be created: %s; set TMPDIR to a directory that you may write to",
              l->folder, strerror(errno));
    l->folder[0] = 0; /* if it exists, it is not ours to remove */
    return e->status;
}

/* ---- sockets ---- */

static int listen_tcp(char *endpoint) {
    uint16_t port;
    int fd = net_listen(0, &port);
    if (fd >= 0) snprintf(endpoint, ENDPOINT_MAX, "tcp://127.0.0.1:%u", port);
    return fd;
}

static int listen_ipc(const char *folder, uint16_t id, char *endpoint) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if ((size_t)snprintf(address.sun_path, sizeof address.sun_path, "%s/n%u.socket", folder, id) >=
        sizeof address.sun_path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    int fd = file_high(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (fd < 0) return -1;
    if (!bind(fd, (struct sockaddr *)&address, sizeof address) && !listen(fd, NET_BACKLOG)) {
        snprintf(endpoint, ENDPOINT_MAX, "ipc://%s", address.sun_path);
        return fd;
    }
    close(fd);
    return -1;
}

int place_listen(struct live *l, uint16_t id, struct error *e) {
    char *endpoint = l->net.peers.endpoints[id];
    ports_begin();
    int fd = l->config.options.transport == TRANSPORT_TCP ? listen_tcp(endpoint) : listen_ipc(l->folder, id, endpoint);
    ports_end(&l->net, fd);
    if (fd < 0) error_set(e, QRT_EIO, "node %u gets no socket to listen on: %s", id, strerror(errno));
    return fd;
}

/* ---- the janitor ---- */

/* Waits until the pipe's other ends are closed, or the owner's thread has ended. */
static void wait_for_the_end(int owner) {
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    prctl(PR_SET_PDEATHSIG, SIGUSR1);
    int signals = signalfd(-1, &all, SFD_CLOEXEC);
    struct signalfd_siginfo one;
    struct pollfd waits[] = {{3, POLLIN, 0}, {signals, POLLIN, 0}};
    while (getppid() == owner) {
        if (poll(waits, 2, -1) < 0) continue;
        if (waits[0].revents) return;
        if (waits[1].revents && read(signals, &one, sizeof one) < 0) return;
    }
}

int janitor_main(const char *folder, int owner) {
    wait_for_the_end(owner);
    for (int i = 0; i < SWEEPS && (i == 0 || access(folder, F_OK) == 0); i++) {
        if (i) nanosleep(&(struct timespec){0, 20000000}, NULL);
        place_remove(folder);
    }
    return 0;
}
