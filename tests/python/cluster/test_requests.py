"""What happens to a request while no call waits for it, and after a wait has timed out."""

import asyncio

import pytest
import quorate as q
from live_support import eventually


def values(c):
    return [row["value"] for row in c.log(c.leader) if row.get("value")]


@pytest.mark.parametrize(
    "run", [lambda c: c.run(1.0), lambda c: c.step(50000), lambda c: c.propose(""), lambda c: c.transfer()]
)
def test_proposals_reach_the_first_leader_in_order_whichever_call_runs_the_cluster(run):
    with q.Cluster("raft") as c:
        pending = [c.propose_later(i) for i in range(3000)]
        run(c)
        assert all(one.done for one in pending)
        assert values(c) == [str(i) for i in range(3000)]


def test_a_value_that_was_reported_as_not_proposed_needs_another_wait():
    with q.Cluster("raft") as c:
        pending = c.propose_later("x")
        with pytest.raises(q.NoLeaderError):
            pending.result(0.01)
        c.run(1.0)
        assert values(c) == []
        assert pending.result() is pending.result() and values(c) == ["x"]


def test_a_proposal_waits_for_room_and_for_restarts():
    with q.Cluster("raft") as c:
        c.propose("first")
        c.fill_disk("all", for_=0.5)
        pending = c.propose_later("x")
        c.crash("all", at=0.23, for_=1.0)
        c.run(3.0)
        assert pending.done and values(c) == ["first", "x"]


def test_a_live_cluster_proposes_during_any_wait_and_names_a_proposal_that_had_none():
    with q.Cluster("raft", runtime="live", timeout=60) as c:
        c.pause("all")
        eventually(lambda: c.leader is None)
        c.propose_later("x")
        c.resume("all")
        eventually(lambda: any("reached no node" in caveat.text for caveat in c.check().caveats))
        c.run_until(lambda: any(row.get("value") == "x" for node in c.nodes for row in c.log(node)))


@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_a_load_ends_although_a_slot_cannot_move(runtime):
    with q.Cluster("raft", shards=2, runtime=runtime, timeout=0.1) as c:
        c.wait_leader(60)
        c.crash("all")
        c.move(1, 1)
        assert c.load(clients=1, operations=2, timeout=0.05).failed == 2


def test_without_checkers_a_forgotten_role_names_the_option():
    with q.Cluster("3pc", nodes=4, check=False) as c, pytest.raises(q.NotFoundError, match="check=false"):
        c.transaction([2, 3])
        c.node("coordinator")


def test_a_quiet_node_that_refuses_is_named_and_asked_again():
    class Late(q.Node):
        def on_propose(self, value, ticket):
            self.reply(ticket, value) if self.now > 1 else self.refuse(ticket, leader=3)

    with q.Cluster(Late) as c:
        with pytest.raises(q.NoLeaderError, match="n1 has refused the proposal, and named n3"):
            c.propose("x", timeout=0.5)
        assert c.propose("y").answer == b"y"


def test_the_long_run_of_one_task_does_not_delay_another():
    async def beside(c):
        background = asyncio.create_task(c.aio.run(10.0))
        for _ in range(6):
            await c.aio.run(0.1)
        background.cancel()
        return c.now

    with q.Cluster("raft") as c:
        assert 0.6 <= asyncio.run(beside(c)) <= 0.6 + 6 * 0.002
