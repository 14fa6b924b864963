"""The laws on fixed seeds, and on the scripts that once broke them."""

import inspect
import re
from pathlib import Path

import pytest
import quorate as q
from abilities import TAKE_REQUESTS
from lua_support import lua_environment
from sizes import sized

from .generator import CALLS, generate
from .laws import LAWS, status_agrees_with_checkers
from .script import Script
from .search import broken, conditions, explained, shrink
from .world import World

FOUND = re.findall(r"^== (\w+): (.*)\n((?:.+\n)+)", Path(__file__).with_name("found.txt").read_text(), re.M)
RECEIVERS = {
    "c": q.Cluster,
    "(?:<client>|k1)": q.VersionedClient,
    "<pending>": q.Pending,
    "<lock>": q.Lock,
}
NOT_GENERATED = {
    "Cluster.close": "the laws of forks call it",
    "Cluster.rollback": "the laws of rollbacks, replays and Lua call it",
    "Cluster.play": "clicks_equal_their_script makes its requests",
    "Cluster.changes_since": "the tests that test_exported_tests.py exports call it",
    "Cluster.lie": "no built-in protocol tolerates it, so their invariants need not hold",
    "Cluster.plot": "it needs matplotlib; plot_svg draws the same data",
    "VersionedClient.transaction": "it needs a `with` block; transact runs one",
    "Pending.await_until": "result calls it",
    "Pending.ticket": "a rollback skips tickets, so equal runs may have different ones",
    **{f"{kind.__name__}.aio": "awaited_calls_agree uses it" for kind in RECEIVERS.values()},
}


@pytest.fixture(autouse=True)
def _conditions():
    lua_environment()
    with conditions():
        yield


@pytest.mark.slow(but=[str(seed) for seed in range(40)])
@pytest.mark.parametrize("seed", range(sized(80, 400)))
def test_a_generated_script_keeps_the_laws(seed):
    found = broken(script := generate(seed))
    assert not found, "\n".join(explained(seed, script, name, kind) for name, (kind, _) in found.items())


@pytest.mark.parametrize(("name", "text"), [pytest.param(name, text, id=why) for name, why, text in FOUND])
def test_a_script_that_once_broke_a_law(name, text):
    script = Script.parse(text)
    LAWS[name](script, World(script.cluster).run(script.calls))


@pytest.mark.slow(but=["2pc"])
@pytest.mark.parametrize("protocol", [row["name"] for row in q.protocols()])
def test_status_agrees_with_the_checkers_after_a_crash_at_any_step(protocol):
    """Generated scripts seldom crash a node between a write and its sync."""
    for steps in range(30):
        for seed, node in enumerate((1, 1, 1, 2), 1):
            with q.Cluster(protocol, nodes=3, seed=seed) as c:
                c.run(0.4)
                if protocol in ("2pc", "3pc"):
                    c.transaction_later([2, 3], coordinator=1)
                elif protocol in TAKE_REQUESTS:
                    c.propose_later("x", node=c.leader or 1)
                c.step(steps + 1)
                c.crash(node, for_=0.05)
                c.run(0.6)
                status_agrees_with_checkers(c)


def test_every_public_method_is_generated_or_has_a_reason():
    grammar, missing = " ".join(CALLS.values()), set()
    for receiver, kind in RECEIVERS.items():
        public = {name for name, _ in inspect.getmembers(kind) if not name.startswith("_")}
        missing |= {
            f"{kind.__name__}.{name}" for name in public - {*re.findall(rf"{receiver}\.(\w+)", grammar)}
        }
    assert missing == NOT_GENERATED.keys()


@pytest.mark.slow
def test_every_generated_call_succeeds_in_some_script():
    """A call that is always refused would test nothing."""
    rules = " ".join(rule for name, rule in CALLS.items() if name != "look")
    missing = {(receiver == "c", method) for receiver, method in re.findall(r"(c|>)\.(\w+)\(", rules)}
    for script in map(generate, range(1000)):
        world = World(script.cluster)
        for call in script.calls:
            if (row := world.do(call)) and row.status == "ok":
                missing.discard((call.target == "c", call.method))
        if not missing:
            break
    assert not missing


def test_shrinking_keeps_only_what_a_failure_needs():
    script = next(one for one in map(generate, range(100)) if one.mentions(".crash(") and len(one.calls) > 15)
    small = shrink(script, lambda less: less.mentions(".crash("))
    assert ([call.method for call in small.calls], small.detour, small.cluster.named) == (["crash"], (), {})
    assert str(Script.parse(str(script))) == str(script)
