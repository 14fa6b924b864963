"""Kills a shell command after each change of a file, and lists the points at which a check then fails.

docs/guides/power.md explains it.
"""

import itertools
import tempfile
from pathlib import Path

import quorate as q

# The first start waits for the armed crash, and runs the command.
# A later start syncs all names, and runs the check.
NODE = """
if [ -e {folder}/begun ]; then sync {folder}; : > {folder}/synced; sh -e "$SCRIPTS/check" && echo check:passed
else touch {folder}/begun; sync; sleep 1
sh -e "$SCRIPTS/command" && echo command:passed && : > {folder}/end; fi
sleep 1d
"""


def run(command, check, crashes, seconds):
    """Returns the calls at which the crashes happened, and the node's log."""
    with tempfile.TemporaryDirectory() as scripts:
        Path(scripts, "command").write_text(command)
        Path(scripts, "check").write_text(check)
        server = q.Server(command=NODE, ready="true", env={"SCRIPTS": scripts})
        with q.Cluster(server, nodes=1, logs=f"{scripts}/logs") as c:
            c.run(0.5)
            for count, (effect, disk) in enumerate(crashes):
                c.crash(1, effect=effect, disk=disk)
                for _ in range(seconds):
                    if len(c.faults()) == count:
                        c.run(1)
                c.restart(1)
            c.run(seconds)
            calls = [fault["effect"] for fault in c.faults()]
        return calls, Path(scripts, "logs/n0.log").read_text()


def bad_calls(command, check, disk="kept", seconds=600):
    """Yields the number and the call of each bad point. The file `end` adds a point after the command."""
    for k in itertools.count(1):
        for crashes in [[(k, disk)]] if disk == "kept" else [[(k, disk)], [(k, "kept"), (1, disk)]]:
            calls, log = run(command, check, crashes, seconds)
            if not calls:  # the command makes fewer than k changes
                assert "command:passed" in log, f"the command has failed, or has not ended:\n{log}"
                return
            if "check:passed" not in log:
                yield k, calls[0]
                break
