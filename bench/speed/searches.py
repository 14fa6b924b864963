"""CPU seconds of model checks of examples/protocols, on one thread: `python searches.py [ROW...]`.

A bug's time is that of its first counterexample, before a shortest one is sought.
"""

import sys
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "bugs"))
from cases import load
from grow import explore

SECONDS = 60
FIXED = {"anywhere": False}
ROWS: dict[str, tuple[str, dict[str, Any]]] = {
    "raft-1": ("raft_mistakes.py:Raft", {"proposals": ["a"], "timeouts": 2}),
    "raft-2": ("raft_mistakes.py:Raft", {"proposals": ["a", "b"], "timeouts": 2}),
    "raft-fifo": ("raft_mistakes.py:Raft", {"proposals": ["a"], "timeouts": 2, "links": "fifo"}),
    "zab": ("zab.py:Zab", {"proposals": ["a"], "timeouts": 2}),
    "caspaxos": ("caspaxos.py:CasPaxos", {}),
    "vote": ("raft.py:ForgetsVote", {"clients": ["write a", "read"], "timeouts": 2, "crashes": 1, **FIXED}),
    "promise": ("caspaxos.py:NoRaise", {"clients": ["read", "write a", "read"], **FIXED}),
    "ballot": ("caspaxos.py:ReusesBallot", {"clients": ["write a", "write b", "read"], "crashes": 1}),
    "truncates": ("vsr.py:Truncates", {"grow": True}),
    "unfenced": ("bookkeeper.py:UnfencedReads", {"grow": True}),
}

if __name__ == "__main__":
    if unknown := set(sys.argv[1:]) - set(ROWS):
        sys.exit(f"there is no row {unknown.pop()}; there are {', '.join(ROWS)}")
    for row in sys.argv[1:] or ROWS:
        name, bounds = ROWS[row]
        result, seconds = explore(load(name).protocol, SECONDS, **bounds)
        found = "unknown" if result is None else f"{result.verdict}, {result.distinct:,} states"
        found += ", complete" if result is not None and result.complete else ""
        print(f"{row:10}{seconds:5.1f} s  {found}", flush=True)
