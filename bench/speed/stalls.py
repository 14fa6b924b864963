"""Whether a dead or paused peer, or a large checkpoint, holds up a live cluster: python bench/speed/stalls.py

Run it on a quiet machine. The exit code is 1 if writes beside such a peer take more than twice as long as
before, plus 5 ms, or if there is an election meanwhile.
"""

import statistics
import sys
import tempfile

import quorate as q


def write_time(c: q.Cluster, writes: int, size: int, keys: int = 8) -> float:
    """The median seconds of a write, one after the other."""
    client, times = c.client(), []
    for number in range(writes):
        before = c.now
        client.put(f"k{number % keys}", "v" * size)
        times.append(c.now - before)
    return statistics.median(times)


def term(c: q.Cluster) -> int:
    return max(n.term for n in c.status().nodes)


def beside_a_peer(how: str) -> bool:
    """The leader sends to that peer for as long as it can."""
    options = {"max_in_flight": 4096, "max_in_flight_bytes": "1GiB", "snapshot_threshold": 100_000}
    with q.Cluster(nodes=5, runtime="live", transport="tcp", disk="memory", log="error", **options) as c:
        victim = c.wait_leader() % 5 + 1
        first, before = term(c), write_time(c, 100, 1 << 16)
        getattr(c, how)(victim)
        write_time(c, 1000, 1 << 16)  # its queue fills
        after, elections = write_time(c, 100, 1 << 16), term(c) - first
    print(
        f"{how}: writes take {before * 1e3:.2f} ms before, {after * 1e3:.2f} ms after; {elections} elections"
    )
    return after < 2 * before + 0.005 and not elections


def during_checkpoints(transport: str) -> bool:
    """Three checkpoints of 64 MiB, on all nodes at once."""
    options = {"runtime": "live", "transport": transport, "snapshot_threshold": 100, "snapshot_keep": 10}
    with (
        tempfile.TemporaryDirectory() as data,
        q.Cluster(disk="folder", data=data, timeout=60, **options) as c,
    ):
        write_time(c, 256, 255 << 10, keys=256)
        first = term(c)
        took, elections = write_time(c, 300, 255 << 10, keys=256), term(c) - first
    print(f"checkpoints over {transport}: a write takes {took * 1e3:.2f} ms; {elections} elections")
    return not elections


def main() -> int:
    met = [
        beside_a_peer("pause"),
        beside_a_peer("crash"),
        during_checkpoints("inproc"),
        during_checkpoints("tcp"),
    ]
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
