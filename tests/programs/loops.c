/* loops WAY MICROSECONDS: a thread loops without a system call, until another one has slept for this time. Prints the clock. */
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static volatile int done, place;
static long rounds;

static void *loop(void *way) {
    pthread_setname_np(pthread_self(), "looper");
    if (!strcmp(way, "counts")) /* in memory alone; a step of 256 leaves even the flags equal */
        while (!done) __atomic_fetch_add(&rounds, 256, __ATOMIC_RELAXED);
    for (int work = strcmp(way, "long") ? 1 : 300; !done;)
        for (int i = 0; i < work; i++) place = i;
    return NULL;
}

int main(int count, char **words) {
    pthread_t other;
    struct timespec now;
    if (count != 3) return 2;
    pthread_create(&other, NULL, loop, words[1]);
    usleep((useconds_t)atoi(words[2]));
    int seen = place;
    done = 1;
    pthread_join(other, NULL);
    clock_gettime(CLOCK_MONOTONIC, &now);
    fprintf(stderr, "%ld %d\n", now.tv_nsec, seen);
    return pause();
}
