"""Build a Raft cluster, crash its leader and then a majority, and check it. Every run prints the same."""

import quorate as q

c = q.Cluster("raft", nodes=5, seed=7)
old = c.wait_leader()
print(c.propose("x = 1"))  # returns when the value is committed

c.crash(old)
print(f"n{old} is down, n{c.wait_leader()} leads")
c.restart(old)

for n in (3, 4, 5):
    c.crash(n)
try:
    c.propose("x = 2", timeout=1.0)
except q.OperatingError as error:  # no leader, or no majority
    print(error)
for n in (3, 4, 5):
    c.restart(n)

print(c.load(q.Workload(clients=4, operations=500)))
print(c.check())
