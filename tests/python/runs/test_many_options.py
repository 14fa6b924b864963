"""A run's options are one list without a limit on their number or length."""

import json

import pytest
import quorate as q
from quorate._runs.campaigns import run_file

pytestmark = pytest.mark.filterwarnings("ignore:(delay|jitter)=0 means the profile")
FIXED_BY_TOOLS = {"nodes", "seed", "bug", "record", "check"}


class Mute(q.Node):
    def on_propose(self, value, ticket):
        pass


def every_option():
    """All options of Raft's clusters, at their defaults."""
    given = {row["name"]: row["default"] for row in q.options("raft") if row["name"] not in FIXED_BY_TOOLS}
    assert len(given) > 48
    return given


@pytest.mark.slow
def test_a_campaign_fixes_every_option_and_its_run_replays():
    given = every_option()
    found = q.campaign("raft", seeds=1, events=200, **given)
    run = run_file({"events": 200, "options": given}, 1)
    assert found.ok
    assert given.items() <= run["options"].items()
    with q.replay(run) as c:
        assert int(c.check().hash, 16) == found.rows["hash"][0]


@pytest.mark.slow
def test_a_sweep_and_a_comparison_take_every_option():
    given = every_option()
    assert q.sweep("raft", seeds=1, time=1, **given).hash == q.sweep("raft", seeds=1, time=1).hash
    fixed = {"client_retry": given["client_retry"]}  # without it, a load follows the round trips
    full, plain = (q.compare(["raft"], operations=8, **options)["raft"] for options in (given, fixed))
    assert full["hash"] == plain["hash"]


@pytest.mark.slow
@pytest.mark.parametrize("count", [47, 48, 64, 300, 5000])
def test_a_run_file_with_many_unknown_options_is_refused(count):
    run = dict(q.campaign(Mute, seeds=1, nodes=3, events=200).stuck[0]["run"], until="1s")
    run["options"] = {"nodes": "3", **{f"o{i}": "1" for i in range(count)}}
    with pytest.raises(q.OptionError, match="'o0'"):
        q.replay(json.dumps(run), protocol=Mute)


def test_a_long_value_reaches_the_run_whole():
    delay = "0.001" + "0" * 100
    assert run_file({"options": {"delay": delay}}, 1)["options"]["delay"] == delay
