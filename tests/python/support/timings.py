"""Times that are read from the traces of runs, for comparisons with closed forms."""

from statistics import NormalDist

import numpy as np
import quorate as q


def silences(protocol: str, seeds: range, **options: object) -> list[float]:
    """How long the first candidate had not heard its crashed leader, in ms."""
    found = []
    for seed in seeds:
        with q.Cluster(
            protocol,
            nodes=5,
            seed=seed,
            election_timeout="150ms",
            heartbeat_interval="10ms",
            delay="1ms",
            **options,
        ) as c:
            c.apply(q.Plan().every(3.01, "crash", node="leader", for_=0.5))
            c.run(120)
            t = c.trace
            code = {name: number for number, name in t.kinds.items()}
            kind, time, node, peer = t["kind"], t["time"] / 1e6, t["node"], t["peer"]
            for crash in np.flatnonzero(kind == code["crash"]):
                stands = crash + np.flatnonzero(kind[crash : crash + 5000] == code["role"])
                if len(stands):
                    first = stands[0]
                    sent = (kind[:first] == code["receive"]) & (peer[:first] == node[crash])
                    found.append(time[first] - time[np.flatnonzero(sent & (node[:first] == node[first]))[-1]])
    return found


NORMAL = NormalDist()


def flights(plan: q.Plan | None = None, **options: object) -> tuple[np.ndarray, int]:
    """The ms for which each message was under way, and how many were sent."""
    with q.Cluster("raft", nodes=3, seed=1, check=False, election_timeout="1s", **options) as c:
        if plan:
            c.apply(plan)
        c.run(200)
        t = c.trace
        kinds = {name: t["kind"] == number for number, name in t.kinds.items()}
        sent = dict(zip(t["link"][kinds["send"]], t["time"][kinds["send"]], strict=True))
        came = zip(t["link"][kinds["receive"]], t["time"][kinds["receive"]], strict=True)
        return np.array([(time - sent[link]) / 1e6 for link, time in came]), len(sent)
