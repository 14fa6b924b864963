"""Caches under leases: reads without messages, and a write that waits for a silent client."""

import quorate as q

with q.Cluster("raft", nodes=3, seed=7, cache_lease="500ms") as c:
    leader = c.wait_leader()
    reader, writer = c.client(), c.client()
    writer.put("price", "10")
    for source in ("the leader", "the cache"):
        began = c.now
        price = reader.get("price", read="cached")
        print(f"{price} from {source} after {1000 * (c.now - began):.3f} ms")

    c.loss(1.0, link=(leader, "c1"), for_="1s")  # the reader does not hear the call-back
    began = c.now
    writer.put("price", "12")
    print(f"the write waited {1000 * (c.now - began):.0f} ms for the lease to expire")
    assert reader.get("price", read="cached") == "12"

    result = c.check()
    print(result)
    assert result.ok
