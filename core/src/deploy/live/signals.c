/* See signals.h. */
#include "deploy/live/signals.h"

#include <signal.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGPIPE};
static struct sigaction hosts[NSIG];
static atomic_bool passing[NSIG]; /* the host's handler runs; it may pass the signal back */
static atomic_int server;         /* the process that runs a node, or 0 */
static atomic_bool stops, reloads, swallowed, scripted, on_main_thread;

static void on_signal(int number, siginfo_t *info, void *context);

/* False: the host has installed another handler, which stays. */
static bool restore(int number) {
    struct sigaction now;
    return !sigaction(number, NULL, &now) && now.sa_sigaction == on_signal && !sigaction(number, &hosts[number], NULL);
}

static bool reaches_host(int number) {
    bool handled = hosts[number].sa_handler != SIG_DFL && hosts[number].sa_handler != SIG_IGN;
    return handled && !(number == SIGINT && on_main_thread);
}

static void pass_on(int number, siginfo_t *info, void *context) {
    passing[number] = true;
    if (hosts[number].sa_flags & SA_SIGINFO)
        hosts[number].sa_sigaction(number, info, context);
    else
        hosts[number].sa_handler(number);
    passing[number] = false;
}

static void on_signal(int number, siginfo_t *info, void *context) {
    if (server != getpid()) { /* a child of fork(2) has inherited this handler, but not the node */
        scripted = on_main_thread = false;
        if (restore(number) && !raise(number)) return;
    }
    if (passing[number]) return;
    bool ends = number == SIGTERM || number == SIGINT;
    if (ends && !on_main_thread && hosts[number].sa_handler == SIG_DFL) swallowed = true;
    bool again = ends && atomic_exchange(&stops, true);
    if (number == SIGHUP) reloads = true;
    if (reaches_host(number)) pass_on(number, info, context);
    if (again && scripted) _exit(128 + number); /* like kill -9 */
}

static void install(int number) {
    struct sigaction now, ours = {0};
    if (sigaction(number, NULL, &now) || now.sa_sigaction == on_signal) return;
    hosts[number] = now;
    passing[number] = false;
    if (reaches_host(number)) ours = now; /* its handler may rely on its mask and flags */
    ours.sa_flags |= SA_SIGINFO;
    ours.sa_sigaction = on_signal;
    sigaction(number, &ours, NULL);
}

qrt_status node_signals_take(bool wanted, bool script, struct error *e) {
    if (atomic_exchange(&server, getpid()) == getpid())
        return error_set(e, QRT_EBUSY,
                         "this process already runs a standalone node: start another process for another node");
    stops = reloads = swallowed = false;
    scripted = script;
    on_main_thread = syscall(SYS_gettid) == getpid();
    for (size_t i = 0; wanted && i < sizeof numbers / sizeof *numbers; i++) install(numbers[i]);
    return QRT_OK;
}

void node_signals_leave(void) {
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) restore(numbers[i]);
    server = 0;
}

bool node_signals_stop(void) {
    return stops;
}

bool node_signals_reload(void) {
    return atomic_exchange(&reloads, false);
}

bool node_signals_swallowed(void) {
    return atomic_exchange(&swallowed, false);
}
