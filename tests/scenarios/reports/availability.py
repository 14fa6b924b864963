"""Downtime and harm of two designs."""

import quorate as q

print(q.availability("raft", over={"nodes": [2, 3]}, disk_failure=("1y", "1d")))
