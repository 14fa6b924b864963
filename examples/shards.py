"""Shards: a failure stops only the keys of one shard, and slots of keys move while clients use them."""

import quorate as q

with q.Cluster("raft", nodes=9, shards=3, seed=3) as c:
    c.wait_leader()
    kv = c.client()
    c.load(clients=6, operations=3000, keys=30, wait=False)
    for key in ("anna", "ben", "clara"):
        kv.put(key, "0")
    for key in ("ben", "clara"):  # to the shard of anna
        c.move(key, to=1)
    c.run_until("idle")
    print(c.status())

    for node in (4, 5):  # the second shard loses its majority; the three keys are in the first
        c.crash(node)
    c.run("1s")
    for key in ("anna", "ben", "clara"):
        kv.put(key, "1")
    print(c.status().headline)

    c.restart(4)
    c.wait_leader()
    result = c.check()
    print(result)
    assert result.ok
