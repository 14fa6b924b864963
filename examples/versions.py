"""A versioned store: both sides of a partition take a write, and a reader makes one value of the siblings."""

import quorate as q

with q.Cluster("versions", nodes=5, seed=3, sloppy=True) as c:
    ann, ben = c.client(), c.client()
    before = ann.put("basket", "tea")

    c.partition([[1, 2], [3, 4, 5]])
    for node in c.nodes:  # each client reaches one side
        c.loss(1, link=[ben if node <= 2 else ann, node])
    ann.put("basket", "tea and milk", context=before.context)
    ben.put("basket", "tea and eggs", context=before.context)
    c.heal()
    c.run(1)

    both = ann.get("basket")
    print("siblings:", " | ".join(both.values))
    print("merged:", ann.put("basket", "tea, milk and eggs", context=both.context).value)

    ben.delete("basket")
    c.run(1)
    print("tombstones left:", c.check().writes["tombstones"])
    print(c.check())
