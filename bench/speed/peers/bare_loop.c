/* The least that a synced commit of three processes costs, for compare.py. It prints commits a second.
 *
 *   bare-loop WINDOW COUNT FOLDER
 *
 * In each round the leader sends WINDOW entries to two followers over TCP, and saves them itself. It goes on when one
 * follower has saved them too. A follower saves all rounds that wait as one batch. There is no protocol.
 *
 * The writes are those of Quorate's store: a batch begins a new block of a preallocated log and is synced, and a few
 * bytes go to a second file without a sync. Like quorate_side.c, it warms up with a tenth of the count. */
#define _DEFAULT_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { ENTRY_BYTES = 180, ID_BYTES = 32, BLOCK_BYTES = 4096, LOG_BYTES = 16 << 20, WINDOW_MAX = 4096, FOLLOWERS = 2 };

struct store {
    int log, ids;
    off_t at;
};

static char bytes[4 << 20]; /* all that is sent, received or written */

static void need(bool done, const char *what) {
    if (done) return;
    perror(what);
    exit(1);
}

static int open_unnamed(const char *folder) {
    char path[4096];
    snprintf(path, sizeof path, "%s/XXXXXX", folder);
    int file = mkstemp(path);
    need(file >= 0 && !unlink(path), folder);
    return file;
}

static struct store store_open(const char *folder) {
    struct store s = {open_unnamed(folder), open_unnamed(folder), 0};
    for (int i = 0; i < LOG_BYTES / BLOCK_BYTES; i++) need(write(s.log, bytes, BLOCK_BYTES) == BLOCK_BYTES, "write");
    need(!fsync(s.log), "fsync");
    return s;
}

static void store_save(struct store *s, size_t size) {
    size_t padded = (size + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    if (s->at + (off_t)padded > LOG_BYTES) s->at = 0;
    need(write(s->ids, bytes, ID_BYTES) == ID_BYTES, "write");
    need(pwrite(s->log, bytes, padded, s->at) == (ssize_t)padded, "pwrite");
    need(!fdatasync(s->log), "fdatasync");
    s->at += (off_t)padded;
}

/* Answers each batch with the number of rounds that are saved, until the leader has gone. */
static void follow(int leader, size_t round_bytes, const char *folder) {
    struct store store = store_open(folder);
    uint64_t received = 0, saved = 0;
    for (ssize_t got; (got = read(leader, bytes, sizeof bytes / 2)) > 0;) {
        received += (uint64_t)got;
        if (received / round_bytes == saved) continue;
        store_save(&store, (received / round_bytes - saved) * round_bytes);
        saved = received / round_bytes;
        send(leader, &saved, sizeof saved, MSG_NOSIGNAL);
    }
}

static void connect_pair(int ends[2]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct sockaddr *name = (struct sockaddr *)&address;
    int server = socket(AF_INET, SOCK_STREAM, 0);
    need(!bind(server, name, sizeof address) && !listen(server, 1), "listen");
    need(!getsockname(server, name, &(socklen_t){sizeof address}), "getsockname");
    need(!connect(ends[0] = socket(AF_INET, SOCK_STREAM, 0), name, sizeof address), "connect");
    need((ends[1] = accept(server, NULL, NULL)) >= 0, "accept");
    for (int i = 0; i < 2; i++) need(!setsockopt(ends[i], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)), "nodelay");
    close(server);
}

static void start_followers(struct pollfd *followers, size_t round_bytes, const char *folder) {
    for (int i = 0; i < FOLLOWERS; i++) {
        int ends[2];
        connect_pair(ends);
        followers[i] = (struct pollfd){.fd = ends[0], .events = POLLIN};
        pid_t child = fork();
        need(child >= 0, "fork");
        if (!child) {
            for (int k = 0; k <= i; k++) close(followers[k].fd);
            follow(ends[1], round_bytes, folder);
            exit(0);
        }
        close(ends[1]);
    }
}

/* Waits for answers, and returns the most rounds that one of them names. */
static uint64_t await_answers(struct pollfd *followers) {
    uint64_t answers[512], most = 0;
    need(poll(followers, FOLLOWERS, -1) > 0, "poll");
    for (int i = 0; i < FOLLOWERS; i++) {
        if (!followers[i].revents) continue;
        ssize_t got = read(followers[i].fd, answers, sizeof answers);
        need(got > 0 && (size_t)got % sizeof *answers == 0, "a follower has failed");
        uint64_t last = answers[(size_t)got / sizeof *answers - 1];
        if (last > most) most = last;
    }
    return most;
}

static double seconds_now(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Returns the seconds that the rounds after the warm-up have taken. */
static double lead(struct pollfd *followers, size_t round_bytes, uint64_t rounds, const char *folder) {
    struct store store = store_open(folder);
    uint64_t warm_up = rounds / 10 + 1;
    double began = 0;
    for (uint64_t round = 1; round <= warm_up + rounds; round++) {
        if (round == warm_up + 1) began = seconds_now();
        for (int i = 0; i < FOLLOWERS; i++)
            need(write(followers[i].fd, bytes, round_bytes) == (ssize_t)round_bytes, "send");
        store_save(&store, round_bytes);
        while (await_answers(followers) < round) continue;
    }
    return seconds_now() - began;
}

int main(int argc, char **argv) {
    size_t window = argc == 4 ? strtoul(argv[1], NULL, 10) : 0;
    uint64_t rounds = window && window <= WINDOW_MAX ? strtoul(argv[2], NULL, 10) / window : 0;
    if (!rounds) return fputs("usage: bare-loop WINDOW COUNT FOLDER; WINDOW is at most COUNT and 4096\n", stderr), 2;
    struct pollfd followers[FOLLOWERS];
    start_followers(followers, window * ENTRY_BYTES, argv[3]);
    double seconds = lead(followers, window * ENTRY_BYTES, rounds, argv[3]);
    printf("%.0f\n", (double)(window * rounds) / seconds);
    for (int i = 0; i < FOLLOWERS; i++) close(followers[i].fd);
    while (wait(NULL) > 0) continue;
    return 0;
}
