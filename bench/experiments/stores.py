"""Whether a seed of one of the five stores is violated or stuck.

python bench/experiments/stores.py [SEEDS [JOBS]]

Each store runs SEEDS seeds (default: 20,000), a third each with 3, 5 and 7 nodes. The exit code is 1 if a
seed fails. Its file is saved in the folder failures/.
"""

import sys

import quorate as q

STORES = ("raft", "multi-paxos", "primary-backup", "chain-replication", "versions")
SIZES = (3, 5, 7)


def main(seeds: int = 20_000, jobs: int | None = None) -> int:
    failed = 0
    for store in STORES:
        for part, nodes in enumerate(SIZES):
            some = range(1 + seeds * part // len(SIZES), 1 + seeds * (part + 1) // len(SIZES))
            found = q.campaign(store, some, nodes=nodes, jobs=jobs, save="failures")
            failed += len(found.violations) + len(found.stuck)
            print(f"{store}, {nodes} nodes: {str(found).splitlines()[0]}; hash {found.hash}", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
