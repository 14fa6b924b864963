"""Campaigns: one that finds nothing, one with a mistake, one whose faults go beyond the fault model."""

from dataclasses import replace

import quorate as q

for wanted in ({}, {"bug": "vote-before-sync"}, {"outside": True}):
    found = q.campaign("raft", seeds=12, nodes=3, events=2000, **wanted)
    print(replace(found, seconds=1.0))
    print(*found.violations[:1])
