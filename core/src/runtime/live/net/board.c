#include "runtime/live/net/board.h"

#include "base/os/live/system.h"
#include "base/stopwatch.h"

#define BOARD_LOOK_NS 100000

void board_await_taken(const struct board *b, uint16_t from, uint16_t nodes, int64_t patience) {
    int64_t until = stopwatch_ns() + patience;
    uint32_t sent[FAULT_NODES_MAX + 1];
    for (uint16_t to = 0; to <= nodes; to++) sent[to] = b->of[from].sent[to];
    for (uint16_t to = 0; to <= nodes; to++)
        while (position_is_after(sent[to], b->of[to].taken[from]) && !b->of[to].down && stopwatch_ns() < until)
            os_sleep(BOARD_LOOK_NS);
}
