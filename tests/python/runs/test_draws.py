"""A fault model restricts what a campaign draws, but neither a given plan nor what the campaign finds."""

import pytest
import quorate as q
from narrow_models import FirstWins, Impatient, InMemory

POWER_CUT = q.Plan().at(1, "crash", node="all").at(1.2, "restart", node="all")
DUPLICATES = q.Plan().at(0, "duplicate", probability=0.2)


class Broad(FirstWins):
    fault_model = {}  # noqa: RUF012


# Release 0.5.0 gave these hashes. The last field says whether the draw of 0.10 gives them too.
RELEASED = [
    ("raft", range(101, 113), {}, "a3e671873a0b2598", False),  # in 109, a client spares its session
    # Corrected: in 112, a follower left a waiting read unanswered when a snapshot overtook it.
    ("raft", range(101, 113), {"changes": True}, "ac22316326f7afd0", True),
    ("raft", range(101, 107), {"disk": "memory"}, "2e62cabc6a07bd36", True),
    ("bully", range(101, 119), {}, "4d3d7849727554e7", True),
    ("versions", 1, {"nodes": 12}, "1f42443c97fa5e44", True),
    ("versions", 2, {"nodes": 5, "sloppy": True}, "da995ffd08a57569", False),
    ("ring", 2, {"plan": DUPLICATES}, "1ba6fd8307dc4489", False),
    ("bully", 2, {"plan": DUPLICATES}, "3112390118b0b9c0", False),
    ("primary-backup", range(101, 113), {"witnesses": 1}, "509235ee36feee36", False),  # so in 104
    ("paxos", 4, {"disk": "memory", "outside": True}, "4e55ce103d77c9e4", False),
    (Broad, range(5, 9), {}, "a7ee3528eb9db847", False),
    (FirstWins, range(31, 34), {}, "d3143d3f505648e0", False),
    (Impatient, 3, {}, "6ae547ef3211c73c", False),
    (InMemory, 2, {"nodes": 1}, "6831dab4a96e690e", False),
]


@pytest.mark.slow
@pytest.mark.parametrize("protocol, seeds, arguments, released, same", RELEASED)
def test_draws_repeats_the_campaigns_of_a_release(protocol, seeds, arguments, released, same):
    old, new = (q.campaign(protocol, seeds, events=1, draws=d, **arguments).hash for d in ("0.5", "0.10"))
    assert old == released
    assert (new == old) == same


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "options"), [("raft", {}), ("primary-backup", {"witnesses": 1})])
def test_built_in_protocols_keep_their_seeds_if_sessions_suffice(protocol, options):
    old, new = (
        q.campaign(protocol, range(101, 113), events=1, draws=draws, sessions=16, **options).hash
        for draws in ("0.8", "0.10")
    )
    assert new == old


def test_draws_repeats_a_campaign_of_0_10_in_its_revision():
    assert q.campaign("2pc", 3, events=1, jobs=1, draws="0.10").hash == "b34b14e311fec5d9"


def crashed(protocol, **arguments):
    nodes = set()

    def note(run):
        nodes.update(event["node"] for event in run.events("crash"))

    q.campaign(protocol, 3, nodes=3, events=1, jobs=1, disk="memory", properties=[note], **arguments)
    return nodes


@pytest.mark.slow(but=["paxos-0.5", "paxos-latest"])
@pytest.mark.parametrize("draws", ["latest", "0.5"])
@pytest.mark.parametrize("protocol", ["raft", "paxos"])
def test_a_given_plan_keeps_its_crashes(protocol, draws):
    assert crashed(protocol, plan=POWER_CUT, draws=draws) == {1, 2, 3}


@pytest.mark.slow
def test_only_crashes_within_the_model_fit_the_disk():
    assert crashed("raft") == {1}
    assert crashed("raft", outside=True) == {1, 2, 3}


def test_a_given_plan_keeps_its_changes_of_members():
    def never(run):
        return False

    plan = q.Plan().at(1, "remove", node=3)
    found = q.campaign("raft", 6, nodes=3, spares=1, events=1, plan=plan, changes=True, properties=[never])
    assert ["remove" in str(one.run["plan"]) for one in found.violations] == [True] * 6


def test_proposals_race_in_the_first_seed_and_in_its_replay():
    (found,) = q.campaign(FirstWins, 1, events=1).violations
    again = q.replay(found.run, protocol=FirstWins).check()
    assert (again.hash, again.verdicts["agreement"]) == (found.run["hash"], "violated")


@pytest.mark.slow(but=["3"])
@pytest.mark.parametrize("nodes", [3, 11])
def test_reliable_links_become_slow_but_stay_reliable(nodes):
    def patient(run):
        return "gave up" not in run.states.values()

    few = {"clients": 1, "think": 1}
    found = q.campaign(Impatient, 20, nodes=nodes, events=1, workload=few, properties=[patient], aim=True)
    assert {name for one in found.violations for name in one.properties} == {"patient"}


@pytest.mark.parametrize("draws", ["latest", "0.5"])
def test_the_file_of_a_run_says_whether_all_keys_are_read(draws):
    run = q.campaign(InMemory, 1, nodes=1, draws=draws).violations[0].run
    assert ("read_all_keys" in run) == (draws == "latest")
    assert q.replay(run, protocol=InMemory).check().hash == run["hash"]
