"""The peak memory of a campaign of 10,000 seeds and of one of 100,000, each in a process of its own.

The protocol is the register of the examples, with 300 events a run.
"""

from __future__ import annotations

import resource
import subprocess
import sys
from pathlib import Path

import quorate as q

sys.path.append(str(Path(__file__).resolve().parents[2] / "examples"))
from register import Register

if __name__ == "__main__" and sys.argv[1:]:
    assert q.campaign(Register, int(sys.argv[1]), nodes=3, events=300).seeds == int(sys.argv[1])
    print(resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024)
elif __name__ == "__main__":
    command = [sys.executable, *["-S"] * sys.flags.no_site, __file__]
    few, many = (float(subprocess.check_output([*command, seeds])) for seeds in ("10000", "100000"))
    print(f"10,000 seeds: {few:.1f} MiB; 100,000 seeds: {many:.1f} MiB; ratio {many / few:.2f}")
