"""Whether the costs of three live nodes predict five: python bench/experiments/fit.py [ROUNDS]

Each round fits a simulated cluster to three live nodes, simulates five, and measures five live ones. The
capacity is compared: operations for each second of the leader's processor. The goodput is shown too, but
simulated nodes have a processor each, so it agrees only on a quiet machine with a core for every node and
for the clients. The exit code is 1 if the median error of the capacity is above 25 %.
"""

import os
import sys
from statistics import median

import quorate as q


def main() -> int:
    print(f"{os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    print("capacity of 3   of 5: predicted      live   error   goodput of 5: predicted      live   options")
    errors = []
    for _ in range(int(sys.argv[1]) if sys.argv[1:] else 5):
        three = q.fit(nodes=3)
        predicted, live = three.predict(5), q.fit(nodes=5).live
        errors.append(predicted.capacity / live.capacity - 1)
        print(
            f"{three.live.capacity:13.0f} {predicted.capacity:17.0f} {live.capacity:9.0f} {errors[-1]:+7.0%}"
            f" {predicted.goodput:25.0f} {live.goodput:9.0f}   {str(three).splitlines()[0]}",
            flush=True,
        )
    error = median(map(abs, errors))
    print(f"median error of the capacity: {error:.0%}")
    return error > 0.25


if __name__ == "__main__":
    sys.exit(main())
