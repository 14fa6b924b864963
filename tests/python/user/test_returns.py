"""What the answer of a user's function means, wherever one is read. tests/lua/test_returns.lua is the same
for Lua."""

from __future__ import annotations

import dataclasses
import enum
import subprocess
import sys
import warnings
from collections import Counter
from functools import partial, wraps
from types import FunctionType

import pytest
import quorate as q
from verdict_support import finds_nothing


class Asked(q.Node):
    judged_by, fault_model, asked, leader = "", {"crashes": "0"}, 0, None

    def on_propose(self, value, ticket):
        self.asked = 1
        self.reply(ticket)

    def check(self):
        assert self.asked < 9

    def is_idle(self):
        return not self.asked


def asked(given):
    """Whether n1 has had a proposal. Every run of a campaign has one."""
    return not isinstance(given, dict) or given[1].asked


def returning(value):
    return lambda _: value


def numpy(make):
    return returning(make(pytest.importorskip("numpy")))


def without_source(body):
    scope = {"asked": asked}
    exec(f"def function(given):\n    {body}", scope)
    return scope["function"]


def asserts(given):
    assert given


def fails(given):
    assert not given


def raises(given):
    return given.no_such_thing


def yields(given):
    yield False


def delegates(given):
    asserts(given)


def asks_the_nodes(given):
    for node in given.values() if isinstance(given, dict) else ():
        node.check()


def objects(given):
    for _ in range(2):
        if not given:
            return f"there is {given}"


def skips(given):
    if not asked(given):
        return True
    assert given


def guarded(given):
    if not given:
        return len(given) > 1


def affirms_late(given):
    if asked(given):
        return True


def asserts_and_never_affirms(given):
    assert given
    if not given:
        return True


def forgets(given):
    all(one for one in [given])


def forgets_beside_a_list(given):
    found, counts = [], Counter()
    found.append(given)
    counts["all"] += 1
    len(found) == 0  # noqa: B015


def forgets_a_helper(given):
    asked(given)


def forgets_a_method(given):
    all(node.is_idle() for node in (given.values() if isinstance(given, dict) else ()))


class Callable:
    def __call__(self, given):
        assert given


# Lambdas in one line are told apart.
IN_ONE_LINE = [lambda given: given and None, lambda given: None if given else "empty"]

# ok: it holds. warns: it holds with a warning. no: it is false. wrong: it is refused, or violated with its
# line.
ROLES = ("invariants", "eventually", "sometimes", "constraint", "properties")
TABLE = {
    "true": (returning(True), "ok ok ok ok ok"),
    "false": (returning(False), "no no no no no"),
    "text": (returning("why"), "no no no ok no"),
    "empty text": (returning(""), "warns warns warns no ok"),
    "1": (returning(1), "wrong wrong ok ok no"),
    "0": (returning(0), "wrong wrong no no no"),
    "list": (returning([False, 2]), "wrong wrong ok ok no"),
    "empty list": (returning([]), "wrong wrong no no no"),
    "numpy true": (partial(numpy, lambda np: np.all([1])), "ok ok ok ok ok"),
    "numpy false": (partial(numpy, lambda np: np.all([0])), "no no no no no"),
    "pair": (returning((False, "why")), "wrong wrong wrong wrong wrong"),
    "true pair": (returning((True, "why")), "wrong wrong ok ok no"),
    "generator": (yields, "wrong wrong wrong wrong wrong"),
    "iterator": (lambda given: map(bool, [0]), "wrong wrong wrong wrong wrong"),
    "assertion": (fails, "no no no wrong no"),
    "error": (raises, "wrong wrong wrong wrong wrong"),
    "asserts": (asserts, "ok ok ok no ok"),
    "delegates": (delegates, "ok ok ok no ok"),
    "asks the nodes": (asks_the_nodes, "ok ok ok no ok"),
    "callable": (Callable(), "ok ok ok no ok"),
    "objects": (objects, "ok ok ok no ok"),
    "objects in a lambda": (IN_ONE_LINE[1], "ok ok ok no ok"),
    "formats": (lambda given: None if given else "no " + ", ".join(given), "ok ok ok no ok"),
    "skips": (skips, "wrong no ok ok wrong"),
    "guarded": (guarded, "wrong no no no wrong"),
    "affirms late": (affirms_late, "wrong ok ok no ok"),
    "asserts, never affirms": (asserts_and_never_affirms, "wrong no no no wrong"),
    "conjunction": (IN_ONE_LINE[0], "warns no no no ok"),
    "call": (lambda given: asserts(given), "warns no no no ok"),
    "forgets": (forgets, "wrong wrong wrong no wrong"),
    "forgets beside a list": (forgets_beside_a_list, "wrong wrong wrong no wrong"),
    "forgets a helper": (forgets_a_helper, "wrong wrong wrong no wrong"),
    "forgets a method": (forgets_a_method, "wrong wrong wrong no wrong"),
    "no source, asserts": (without_source("assert given"), "ok ok ok no ok"),
    "no source, forgets": (without_source("bool(given)"), "wrong wrong wrong no wrong"),
    "no source, lambda": (eval("lambda given: given and None"), "warns no no no ok"),
}


def cell(holds, text, warned):
    if not holds:
        return "wrong" if "test_returns.py, line" in text or "<string>, line" in text else "no"
    return "warns" if warned else "ok"


def or_refused(tool):
    @wraps(tool)
    def call(role, function):
        try:
            return tool(role, function)
        except q.ArgumentError as error:
            return cell(False, str(error), False)

    return call


def declaring(role, function):
    return type("Declares", (Asked,), {role: {"it": function}, "settle": 0.1})


@or_refused
def in_a_run(role, function):
    with q.Cluster(declaring(role, function), nodes=1) as c:
        c.propose("a")
        c.run(0.3)
        result = c.check()
    if role == "sometimes":  # it has no verdict of its own
        return cell(result.verdict != "violated" and result.sometimes["it"], str(result), result.warnings)
    return cell(result.ok, str(result), result.warnings)


@or_refused
def in_a_search(role, function):
    if role == "constraint":
        given = {"constraint": function, "invariants": [lambda nodes: True]}
        return cell(q.explore(Asked, nodes=1, proposals=["a"], **given).verdict != "violated", "", False)
    result = q.explore(declaring(role, function), nodes=1, proposals=["a"])
    holds = finds_nothing(result) and result.sometimes.get("it", 1)
    return cell(holds, str(result), result.warnings)


@or_refused
def in_a_campaign(role, function):
    kind, properties = (Asked, [function]) if role == "properties" else (declaring(role, function), [])
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        result = q.campaign(kind, 1, nodes=1, events=20, jobs=1, properties=properties)
    text = "".join(one.text for one in result.violations) or str(result)
    return cell(result.ok and result.sometimes.get("it", 1), text, caught or result.warnings)


@pytest.mark.slow
@pytest.mark.parametrize("row", TABLE)
def test_the_table(row):
    function, cells = TABLE[row]
    function = function() if isinstance(function, partial) else function
    if isinstance(function, Callable):
        function.__name__ = "it"
    expected = dict(zip(ROLES, cells.split(), strict=True))
    tools = {in_a_run: ROLES[:3], in_a_search: ROLES[:4], in_a_campaign: ROLES[4:]}
    found = {(tool.__name__, role): tool(role, function) for tool, roles in tools.items() for role in roles}
    assert found == {key: expected[key[1]] for key in found}


@pytest.mark.parametrize(
    "function", [asserts, objects, skips, guarded, affirms_late, asserts_and_never_affirms, forgets]
)
def test_a_verdict_does_not_depend_on_the_source(function):
    copy = FunctionType(function.__code__.replace(co_filename="<string>"), globals())
    assert [in_a_run(role, copy) for role in ROLES[:3]] == [in_a_run(role, function) for role in ROLES[:3]]


@pytest.mark.parametrize("first", ["pass", "assert given"])
@pytest.mark.parametrize("result", ["True", "node.id > 0", "bool(node.id)"])
def test_a_passing_assertion_hides_no_violation(first, result):
    """The function looks for an idle node, and finds none after the proposal."""
    body = f"{first}\n    for node in given.values():\n        if not node.asked: return {result}"
    for tool in (in_a_run, in_a_search, in_a_campaign):
        assert tool("invariants", without_source(body)) == "wrong"


def test_a_property_that_is_true_in_one_seed_and_none_in_another_is_no_ok():
    def odd(run):
        return bool(run.seed % 2) or None

    for jobs in (1, 2):
        result = q.campaign(Asked, 4, nodes=1, events=20, jobs=jobs, properties=[odd])
        assert result.verdict == "unknown" and "returns nothing in some cases" in str(result)


@pytest.mark.parametrize("call", ["Cluster(Own)", "explore(Own)", "campaign('raft', 1, properties=[never])"])
def test_properties_are_refused_if_python_removes_assertions(call):
    source = "import quorate as q\ndef never(given): assert not given\n"
    source += f"class Own(q.Node): invariants = [never]\nq.{call}"
    done = subprocess.run([sys.executable, "-O", "-c", source], capture_output=True, text=True, check=False)
    assert done.returncode and "the property never cannot be checked, because python -O" in done.stderr


def test_a_late_truth_value_shows_that_nothing_was_false():
    class Slow(Asked):
        def on_start(self):
            self.set_timer("late", 1)

        def on_timer(self, name):
            self.asked = 1

    with q.Cluster(Slow, eventually=[without_source("if asked(given): return True")], settle=0.1) as c:
        c.run(2)
        assert c.check().verdict == "violated"


@pytest.mark.parametrize("tool", [q.Cluster, q.explore, q.campaign])
def test_the_row_of_a_function_that_returned_nothing_says_so(tool):
    given = {"nodes": 1, "invariants": [asserts, lambda nodes: True]}
    if tool is q.Cluster:
        with q.Cluster(Asked, **given) as c:
            result = c.check()
    else:
        more = {"seeds": 2, "events": 20, "jobs": 2} if tool is q.campaign else {"proposals": ["a"]}
        result = tool(Asked, **given, **more)
    rows = [line.split()[0] for line in str(result).splitlines() if "without a return value" in line]
    assert rows == ["asserts"] and result.ok and not result.warnings


class Register:
    def __init__(self):
        self.seen = []

    def add(self, value):
        assert value not in self.seen
        self.seen.append(value)

    update = all = add


def calls_add(nodes):
    register = Register()
    for node in nodes.values():
        register.add(node.asked)


def calls_update(nodes):
    Register().update(nodes[1].asked)


def calls_all(nodes):
    Register().all(nodes[1].asked)


def calls_in_a_comprehension(nodes):
    register = Register()
    [register.add(node.asked) for node in nodes.values()]


@pytest.mark.parametrize("function", [calls_add, calls_update, calls_all, calls_in_a_comprehension])
def test_the_name_of_a_method_makes_no_violation(function):
    assert in_a_run("invariants", function) == in_a_run("eventually", function) == "ok"


class Role(enum.Enum):
    LEADER = 1


@dataclasses.dataclass
class Entry:
    term: int

    def check(self):
        assert self.term > 0


def names_an_enum(nodes):
    _ok = all(node.leader is not Role.LEADER for node in nodes.values())


def names_a_dataclass(nodes):
    _ok = all(node.leader != Entry(1) for node in nodes.values())


@pytest.mark.parametrize("function", [names_an_enum, names_a_dataclass])
def test_the_name_of_a_class_hides_no_forgotten_return(function):
    assert in_a_run("invariants", function) == in_a_run("eventually", function) == "wrong"


def test_an_error_keeps_its_beginning():
    with q.Cluster(Asked, invariants=[raises]) as c:
        assert c.check()["raises"].text.startswith("raises() raised AttributeError: ")
