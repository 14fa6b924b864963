"""A Pending keeps its outcome after the core has dropped it."""

import asyncio

import pytest
import quorate as q


@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_an_error_outlasts_the_cores_results(runtime):
    with q.Cluster("raft", nodes=1, runtime=runtime, timeout=120) as c:
        client = c.client()
        client.put("k", "v")
        refused = client.start("add", "k", 1)
        with pytest.raises(q.QuorateError) as first:
            refused.result()
        for _ in range(1100):
            client.get("k")
        assert refused.done
        for ask in (refused.result, lambda: refused.result(600), lambda: asyncio.run(refused.aio.result())):
            with pytest.raises(q.QuorateError) as again:
                ask()
            assert again.value is first.value


@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_more_tasks_than_the_core_keeps_results(runtime):
    async def propose_all(c):
        return await asyncio.gather(*(c.aio.propose(f"value {i}") for i in range(1500)))

    with q.Cluster("raft", nodes=1, runtime=runtime, timeout=120) as c:
        c.wait_leader()
        assert len({committed.index for committed in asyncio.run(propose_all(c))}) == 1500


@pytest.mark.parametrize("runtime", ["sim", pytest.param("live", marks=pytest.mark.slow)])
def test_transactions_outlast_the_cores_results(runtime):
    async def transact(c):
        return await asyncio.gather(*(c.aio.transaction([1, 2]) for _ in range(1100)))

    with q.Cluster("2pc", nodes=2, runtime=runtime, timeout=120) as c:
        refused = c.transaction_later([1, 2], refuse=2)
        assert refused.result().outcome == "abort"
        assert {one.outcome for one in asyncio.run(transact(c))} <= {"commit", "abort"}
        assert refused.result(600).outcome == "abort" and refused.done
        assert asyncio.run(refused.aio.result()).outcome == "abort"


def test_the_report_of_an_undecided_transaction_is_not_kept():
    with q.Cluster("2pc", nodes=3, delay="1ms", delay_kind="constant") as c:
        c.run(0.01)
        blocked = c.transaction_later([1, 2, 3])
        c.run(0.0015)
        c.crash(1)
        assert blocked.result(2).outcome == "unknown"
        c.restart(1)
        c.run(5)
        for _ in range(1100):
            c.transaction([1, 2, 3])
        with pytest.raises(q.NotFoundError, match="no longer stored"):
            blocked.result()
