"""The README's example: a write, a crash of the leader, a read, and the verdict."""

import quorate as q

c = q.Cluster("raft", nodes=5, seed=7)
client = c.client()
client.put("x", "kept")
c.crash("leader")
print(client.get("x"), c.check().verdict, sep="\n")
