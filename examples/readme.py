"""The README's example: a write, a crash of the leader, another write, and the verdict."""

import quorate as q

c = q.Cluster("raft", nodes=5, seed=7)
print(c.propose("x = 1"))
c.crash("leader")
print(c.propose("x = 2"), c.check().verdict, sep="\n")
