"""Standard figures of the textbooks, each drawn from a run of the real protocol.

`python gallery.py` writes one SVG file for each scene into the current directory. In a notebook, call a scene
and plot it: `from gallery import lost_write`, and then `lost_write().plot()`.
"""

from contextlib import suppress
from pathlib import Path

import quorate as q


def lost_write():
    """An asynchronous primary answers a write, and the fail-over loses it."""
    c = q.Cluster("primary-backup", mode="async")
    client = c.client()
    client.put("seat", "free")
    c.run(0.1)
    c.isolate("primary")
    client.put("seat", "taken")
    c.run(0.5)
    client.get("seat")
    return c


def stale_read():
    """A backup lags, so a read there misses a write that was answered."""
    c = q.Cluster("primary-backup", nodes=2, mode="async", client_retry="5ms")
    writer, reader = c.client(), c.client()
    c.cut(("c2", 1))  # the reader reaches only the backup
    writer.put("score", "0:0")
    c.run(0.1)
    c.delay("80ms", link=(1, 2))
    writer.put("score", "1:0")
    for _ in range(2):
        reader.get("score", read="stale")
        c.run(0.15)
    return c


def quorums():
    """Two of three replicas take a write. A read of any two finds it."""
    c = q.Cluster("versions", read_repair=False, anti_entropy=0)
    client = c.client()
    seen = client.put("x", "old").context
    c.run(0.01)
    c.crash(3)
    client.put("x", "new", context=seen)
    c.restart(3)
    c.run(0.01)
    c.crash(1)
    client.get("x")
    return c


def read_repair():
    """A read finds a stale replica, and updates it."""
    c = q.Cluster("versions", read_quorum=3, anti_entropy=0)
    client = c.client()
    seen = client.put("x", "old").context
    c.run(0.01)
    c.isolate(3, for_=0.02)
    client.put("x", "new", context=seen)
    c.run(0.3)
    client.get("x")
    c.run(0.01)
    return c


def sloppy_quorum():
    """A node that is no replica takes the write of a crashed one, and hands it off later."""
    c = q.Cluster("versions", copies=2, sloppy=True, anti_entropy=0)
    c.run(0.01)
    c.crash(2, for_=0.3)
    c.client().put("x", "a")
    c.run(0.6)
    return c


def new_then_old():
    """While a write is in flight, one quorum read returns its value, and a later one the old value."""
    c = q.Cluster("versions", write_quorum=3, read_repair=False, anti_entropy=0)
    writer, second, first = c.client(), c.client(), c.client()
    seen = writer.put("x", "old").context
    c.run(0.01)
    c.lose(on="send:copy", count=2)  # the write stays on n1
    writer.start("put", "x", "new", context=seen)
    c.run(0.002)
    first.get("x")  # at n1
    c.cut((1, 3))  # so n2 and n3 answer
    second.get("x")
    return c


def cart():
    """Both sides of a partition change a cart. A read returns both siblings, and the client merges them."""
    c = q.Cluster("versions", nodes=2, copies=2, write_quorum=1, anti_entropy=0)
    ann, bob = c.client(), c.client()
    seen = ann.put("cart", "pen").context
    c.run(0.01)
    c.partition([[1, "c1"], [2, "c2"]])
    ann.put("cart", "pen,ink", context=seen)
    bob.put("cart", "pen,pad", context=seen)
    c.heal()
    c.run(0.5)
    seen = ann.get("cart").context
    c.run(0.01)
    ann.put("cart", "pen,ink,pad", context=seen)
    c.run(0.01)
    return c


def version_vectors():
    """D3 and D4 both descend from D2, at different nodes. D5 descends from both."""
    c = q.Cluster("versions", write_quorum=1, read_quorum=3, anti_entropy=0)
    a, b, d = c.client(), c.client(), c.client()
    seen = a.put("k", "D2", context=a.put("k", "D1").context).context
    c.run(0.01)
    c.partition([[1, "c1"], [2, "c2"], [3, "c3"]])
    b.put("k", "D3", context=seen)
    d.put("k", "D4", context=seen)
    c.heal()
    c.run(0.5)
    a.put("k", "D5", context=a.get("k").context)
    c.run(0.01)
    return c


def fencing():
    """A lock expires. Its token keeps the former holder from writing."""
    c = q.Cluster("raft", nodes=1)
    slow, quick = c.client(), c.client()
    old = slow.lock("file", ttl=1)
    c.run(1.5)  # nothing renews the lock, as in a paused process
    new = quick.lock("file", ttl=1)
    quick.put("text", "fresh", token=new.token)
    with suppress(q.FencedError):
        slow.put("text", "stale", token=old.token)
    return c


def raft_logs():
    """Followers lag. An entry is committed once a majority has it."""
    c = q.Cluster("raft", nodes=5)
    c.propose("x=3")
    c.crash(c.leader, for_=0.5)
    c.run(1)
    followers = [node for node in c.nodes if node != c.leader]
    for follower, command in zip(followers, ["y=1", "y=9", "x=2"], strict=False):
        c.isolate(follower)
        c.propose_later(command)
        c.run(0.02)
    return c


def raft_overwrite():
    """An entry of an earlier term is on a majority, and is still overwritten."""
    c = q.Cluster("raft", nodes=5, pre_vote=False, check_quorum=False, max_append_bytes=1)

    def exchange(node, *peers):
        for peer in peers:
            c.deliver(link=(node, peer))
            c.deliver(link=(peer, node))

    def elect(node, *voters):
        while c.node(node).role != "leader":
            for message in c.under_way():
                c.lose(message)
            c.run(0.4)
            c.expire(node, 1)  # its election timeout
            exchange(node, *voters)

    c.hold()  # from now on, only `deliver` moves a message
    elect(1, 2, 3, 4, 5)
    exchange(1, 2, 3, 4, 5)
    for crashed, leader, voters, copies in [
        (1, 1, [2, 3], [2]),  # a leader begins its term with an entry
        (1, 5, [3, 4], []),
        (5, 1, [3, 4], [3, 3]),  # n3 gets only the old entry
        (1, 5, [2, 3, 4], []),
    ]:
        c.crash(crashed)
        if not c.node(leader).up:
            c.restart(leader)
        elect(leader, *voters)
        exchange(leader, *copies)
    c.restart(1)
    c.heal()
    c.run(0.1)
    return c


def raft_snapshot():
    """A checkpoint replaces the committed entries. A restart loads it, and keeps the later entries."""
    c = q.Cluster("raft", snapshot_keep=0)
    c.propose_many(["x=3", "y=1", "y=9", "x=2"])
    c.checkpoint()
    c.propose_many(["x=0", "y=7"])
    c.crash(2, at=0.1, for_=0.1)
    c.run(0.4)
    return c


def paxos_duel():
    """A higher ballot makes the acceptors refuse the lower one."""
    c = q.Cluster("paxos", instances=1)
    c.propose_later("tea", node=1)
    c.propose("coffee", node=3)
    c.run("1ms")
    return c


def paxos_adoption():
    """A proposer learns of an accepted value, and must propose that value instead of its own."""
    c = q.Cluster("paxos", instances=1)
    c.isolate(3)
    c.crash(1, on="send:accept")
    c.propose_later("tea", node=1)
    c.run("3ms")
    c.heal()
    c.propose("coffee", node=3)
    c.run("1ms")
    return c


def in_doubt():
    """The coordinator of two-phase commit crashes after the votes, so its participants are blocked."""
    c = q.Cluster("2pc")
    c.crash(1, on="receive:vote", nth=2)
    c.transaction([2, 3], coordinator=1, timeout=1)
    return c


def split_decision():
    """Three-phase commit decides both ways if the network splits."""
    c = q.Cluster("3pc")
    c.isolate(3, on="send:precommit")
    c.transaction([2, 3], coordinator=1)
    c.run(1)
    return c


def bully():
    """The highest node is down. Each node asks the higher ones, and the one that gets no answer wins."""
    c = q.Cluster("bully", nodes=4)
    c.crash(4)
    c.elect(1)
    c.run(0.1)
    return c.trace.svg()


def ring():
    """A server joins a hash ring, and takes the keys of one arc."""
    before, after = q.HashRing(["A", "B", "C"], vnodes=1), q.HashRing(["A", "B", "C", "D"], vnodes=1)
    return q.moves(before, after).svg(["ann", "bob", "eve", "sam"])


SCENES = [
    *(lost_write, stale_read, quorums, read_repair, sloppy_quorum, new_then_old, cart, version_vectors),
    *(fencing, raft_logs, raft_overwrite, raft_snapshot, paxos_duel, paxos_adoption, in_doubt),
    *(split_decision, bully, ring),
]


def pictures():
    """The SVG of each scene, by the name of its file."""
    for scene in SCENES:
        shown = scene()
        yield scene.__name__.replace("_", "-") + ".svg", shown if isinstance(shown, str) else shown.plot_svg()


if __name__ == "__main__":
    for name, picture in pictures():
        Path(name).write_text(picture, encoding="utf-8")
        print("wrote", name)
