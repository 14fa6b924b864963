"""The README's example: Raft loses its leader, and commits again under the next one."""

import quorate as q

c = q.Cluster("raft", nodes=5, seed=7)
print(c.propose("x = 1"))
c.crash("leader")
print(c.propose("x = 2"))
print(c.check().verdict)
