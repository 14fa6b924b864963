"""Loads with a backlog, outages and other clients: a mix that the generated scripts seldom reach."""

import random

import pytest
import quorate as q


def figures(seed, looks):
    draw, kept = random.Random(seed), []
    with q.Cluster("raft", seed=seed, quorum="all", timeout=0.3) as c:
        for _ in range(2):
            pace = draw.choice([{"rate": 5}, {"rate": 100}, {"think": 0.1}])
            c.load(clients=draw.randint(1, 3), operations=20, wait=False, **pace)
            for _ in range(10):
                draw.choice([c.crash, c.restart, c.restart])(draw.randint(1, 3), at=0.001)
                kept.append(c.client())
                kept[-1].start("get", "k", read=draw.choice(["stale", None]))
                c.run(draw.random() / 2)
                if looks:
                    c.load_report()
            c.stop_load()
            c.run(1)
        return c.measures(), str(c.load_report())


@pytest.mark.parametrize("seed", range(1, 31))
def test_reports_do_not_change_later_figures(seed):
    assert figures(seed, looks=True) == figures(seed, looks=False)
