/* Build a Raft cluster from C, inject failures, and check it. Simulated: every run prints the same.
 *
 *     cc first_cluster.c $(pkg-config --cflags --libs quorate) -o first_cluster
 */
#include <quorate.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void must(qrt_status status, const void *handle) {
    if (status == QRT_OK) return;
    fprintf(stderr, "%s: %s\n", qrt_status_name(status), qrt_last_error(handle));
    exit(1);
}

static uint16_t wait_leader(qrt_cluster *c) {
    uint16_t leader;
    must(qrt_cluster_run_for(c, 5 * QRT_SECOND, "leader"), c); /* at most five virtual seconds */
    must(qrt_cluster_leader(c, &leader), c);
    return leader;
}

/* Proposes to the leader, and waits at most five virtual seconds for the result. */
static void propose(qrt_cluster *c, const char *text) {
    uint64_t ticket;
    qrt_result result;
    must(qrt_cluster_propose(c, 0, (const uint8_t *)text, strlen(text), &ticket), c);
    must(qrt_cluster_await_for(c, ticket, 5 * QRT_SECOND, &result), c);
    must(result.status, c);
    printf("committed at index %llu in term %llu, after %.3f ms\n", (unsigned long long)result.index,
           (unsigned long long)result.term, (double)result.latency_ns / 1e6);
}

int main(void) {
    const qrt_option options[] = {{"nodes", "5"}, {"seed", "7"}};
    qrt_cluster *c = NULL;
    qrt_verdict verdict;
    uint64_t hash, events;
    must(qrt_cluster_new(&c, "raft", options, 2, NULL), NULL);
    uint16_t old = wait_leader(c);
    propose(c, "x = 1");
    must(qrt_cluster_fault(c, "{\"do\": \"crash\", \"node\": \"leader\"}"), c);
    printf("n%u is down, n%u leads\n", old, wait_leader(c));
    propose(c, "x = 2");
    must(qrt_cluster_verdict(c, &verdict), c);
    must(qrt_cluster_hash(c, &hash, &events), c);
    printf("%s: %llu events, trace hash %016llx\n%s\n", qrt_verdict_name(verdict), (unsigned long long)events,
           (unsigned long long)hash, qrt_cluster_report(c)); /* each property with its verdict, as JSON */
    qrt_cluster_free(&c);
    return verdict == QRT_VERDICT_OK ? 0 : 1;
}
