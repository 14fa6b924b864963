"""A snapshot gives its own values to other code and to other nodes, or it is refused."""

import functools
import sys
import types

import pytest
import quorate as q
from quorate._user.machines.exact import VALUES
from quorate._user.machines.graph import Code
from quorate._user.machines.machine import Machines
from quorate._user.machines.standalone import Standalone
from snapshot_states import fields_of, losses, scope_of


class Version:
    """A machine in a module of its own. `top`: the module's text; `init` and `step`: bodies of one line."""

    def __init__(self, top="", init="pass", step="pass", bases=""):
        self.names = {"__name__": "shop", "q": q}
        text = f"{top}\nclass M(q.StateMachine, {bases}):\n def __init__(s): {init}\n def step(s): {step}"
        exec(text, self.names)
        self.machine = self.names["s"] = self.names["M"]()
        self.fields = fields_of(Code([self.names["M"]]), self.machine)

    def saved(self):
        self.machine.step()
        assert not losses(self.fields)
        return self.fields.save()

    def lost(self):
        self.machine.step()
        return losses(self.fields)

    def standalone(self):
        scope = scope_of(Code([self.names["M"]]), self.machine, live=True)
        self.fields = Standalone(scope, self.machine, self.names["M"].__mro__[1])
        return self

    def reads(self, data, expression):
        self.fields.load(data)
        return eval(expression, self.names)


@pytest.fixture(autouse=True)
def _without_a_hook():
    yield
    if "__setattr__" in vars(q.StateMachine):
        del q.StateMachine.__setattr__


PLAN = "class P:\n def __init__(s, n): s.n = n\n"


@pytest.mark.parametrize(
    ("old", "new", "stored", "holds"),
    [
        ("T = {'n': 3}", "T = {'n': 9}", "T", "s.state == {'n': 3}"),
        ("T = [[1], [2]]", "T = [[0], [1], [2]]", "T[1]", "s.state == [2]"),
        ("T = {'a': []}", "T = {'b': [], 'a': []}", "T['a']", "s.state is T['a']"),
        ("T = [P(1)]", "T = [P(1), P(2)]", "T[0]", "s.state is T[0]"),
        ("T = {P(1)}", "T = {P(1)}", "[*T]", "s.state[0] in T"),
        ("T = P([1])", "T = P([1.0])", "T, T.n", "s.state[0].n is s.state[1] is not T.n"),
        ("T, U = [], []", "T = U = []", "T, U", "s.state[0] is not s.state[1]"),
        ("T = {1: object()}", "T = {0: object(), 1: object()}", "T[1]", "s.state is T[1]"),
        ("T = {1: lambda: 1}", "T = {0: lambda: 0, 1: lambda: 1}", "T[1]", "s.state() == 1"),
        ("T = lambda: P(1)", "T = None", "T()", "type(s.state) is P"),
        ("class T: pass", "class New: pass\nT = New", "T()", "type(s.state) is New"),
        ("def T(): return lambda: 1", "def T(): return lambda x: 0, lambda: 1", "T()", "s.state() == 1"),
        ("T = [lambda: 1]", "T = [lambda: 0, lambda: 1]", "T[0]", None),
        ("def T(): return lambda: 1", "def T(): return lambda: 0, lambda: 1", "T()", None),
        ("T = A = object()", "T, A = object(), object()", "T", None),
    ],
)
def test_newer_code_reads_what_was_stored(old, new, stored, holds):
    old, new = (Version(PLAN + top, step=f"s.state = {stored}") for top in (old, new))
    data = old.saved()
    if holds:
        assert new.reads(data, holds)
    else:
        with pytest.raises(ValueError, match="it needs shop:"):
            new.fields.load(data)


def test_classes_of_one_name_stay_apart(monkeypatch):
    for name in ("sales", "refunds"):
        monkeypatch.setitem(sys.modules, name, module := types.ModuleType(name))
        exec("class Entry: pass", vars(module))
    data = Version("import sales", step="s.state = sales.Entry()").saved()
    both = Version("import refunds, sales", step="refunds.Entry, sales.Entry")
    assert both.reads(data, "type(s.state) is sales.Entry")
    with pytest.raises(ValueError, match="sales::Entry"):
        Version("import refunds", step="refunds.Entry").fields.load(both.saved())


@pytest.mark.parametrize("field", ["s.state", "s.jobs"])
def test_a_node_that_has_changed_its_constant_gets_the_saved_value(field):
    leader, follower = (Version("JOBS = []", f"{field} = JOBS") for _ in range(2))
    follower.names["JOBS"].append(1)
    assert follower.reads(leader.saved(), field) == []


@pytest.mark.parametrize(
    ("init", "step", "holds"),
    [
        ("s.a = [N, []]; s.b = s.a[1]", "pass", "s.a[0] == 2 and s.b is s.a[1]"),
        ("s.a = [N, []]; s.b = [s.a[1]]", "pass", "s.a[0] == 2 and s.b[0] is s.a[1]"),
        ("s.a = [N, []]; s.b = s.a[1]", "s.b.append(0)", "s.a == [2, [0]] and s.b is s.a[1]"),
        ("s.a = [N, []]; s.b = s.a[1]", "s.b = [0]", "s.a == [2, []]"),
        ("s.a = [[]]; s.b = s.a[0]", "s.b = []", "s.b is not s.a[0]"),
        ("s.a = [[]]; s.b = [s.a[0]]", "s.b = [[]]", "s.b[0] is not s.a[0]"),
        ("s.a = P(N); s.b = vars(s.a)", "pass", "s.a.n == 2 and s.b is vars(s.a)"),
        ("s.a, s.b = [], []", "s.a = s.b", "s.a is s.b"),
        ("s.a = s.b = []", "s.a = []", "s.a is not s.b"),
        ("s.a = s.b = s.c = []", "s.a = [1]", "s.b is s.c == []"),
        ("s.a = s.state = []", "s.a.append(1)", "s.a is s.state == [1]"),
        ("s.a = [[]]; s.b = s.a[0]", "del s.b", "s.a == [[]] and not hasattr(s, 'b')"),
        ("s.state = P(0); s.do = {N: s.state.__init__}", "s.do[1](5)", "s.do[2].__self__ is s.state"),
    ],
)
def test_unchanged_fields_are_the_loading_nodes_own(init, step, holds):
    one, other = (Version(f"{PLAN}N = {n}", init, step) for n in (1, 2))
    assert other.reads(data := one.saved(), holds)
    assert other.fields.save() == data


SHAPES = """
import collections, functools
def logged(f): return functools.wraps(f)(lambda *args: f(*args))
class Rules:
    @logged
    def wrapped(s): return lambda: 1
    @staticmethod
    def static(): return lambda: 2
    @property
    def read(s): return lambda: 3
Job = collections.namedtuple("Job", "next")
class Dotted(dict):
    def __init__(s): s.__dict__ = s
class Host:
    def __init__(s, key, to=None): s.to, s.key = to, (key, b"")
    def __hash__(s): return hash(s.key)
    def __eq__(s, other): return s.key == other.key
def chain(make, last=None):
    for _ in range(1100): last = make(last)
    return last
def mesh(kind):
    a, b = Host(1), Host(2)
    a.to, b.to = kind([b]), kind([a])
    return a
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stored", "holds"),
    [
        ("Rules().wrapped, Rules.static", "[f()() for f in s.state] == [1, 2]"),
        ("Rules().wrapped(), Rules.static(), Rules().read", "[f() for f in s.state] == [1, 2, 3]"),
        ("Dotted()", "vars(s.state) is s.state"),
        ("[Job(1)] * 2", "s.state[0] is s.state[1]"),
        ("chain(Job)", "s.state.next.next"),
        ("chain(lambda to: Host(1, to))", "s.state.to.to"),
        *(
            (f"mesh({kind})", "s.state in [*s.state.to][0].to")
            for kind in ("set", "frozenset", "dict.fromkeys")
        ),
    ],
)
def test_what_is_written_loads(stored, holds):
    one, other = (Version(SHAPES, step=f"s.state = {stored}") for _ in range(2))
    assert other.reads(one.saved(), holds)


@pytest.mark.parametrize(("base", "step"), [("dict", "s[len(s)] = 1"), ("list", "s.append(len(s))")])
def test_a_machine_may_be_a_container(base, step):
    one = Version(step=step, bases=base)
    empty, data, _ = one.fields.save(), one.saved(), one.saved()
    assert (one.reads(data, "[*s]"), one.reads(empty, "[*s]")) == ([0], [])


def test_the_simulator_refuses_what_would_not_load():
    version = Version(PLAN + " def __setstate__(s, state): state['other']", step="s.state = P(1)")
    assert "cannot be restored" in version.lost()


def test_data_outside_the_fields_is_refused():
    def factory():
        items = []

        class Closed(q.StateMachine):
            def apply(self, index, command):
                items.extend(command.split()[1:])

        return Closed()

    with q.Cluster("raft", nodes=1, machine=factory) as c:
        c.propose("add")
        with pytest.raises(q.UnknownOutcome, match="the variable items has changed"):
            c.propose("add one")
    assert "__dict__" in Version(PLAN, step="s.state = P(1); s.named = vars(s.state)").lost()


@pytest.mark.parametrize("made", ["[n, {'é': 1.5}]", "P({n})", "(x := [n], x.append(x))[0]"])
def test_nodes_compare_values_and_not_identities(made):
    def hashed(stored):
        return Version(f"{PLAN}f = lambda n: {made}", step=f"s.state = {stored}").saved().split(VALUES)[1]

    assert hashed("[f(1)] * 2") == hashed("[f(1), f(1)]") != hashed("[f(1), f(2)]")
    assert hashed("[f(1), f(2)]") != hashed("[f(2), f(1)]")


@pytest.mark.filterwarnings("ignore:.*share")
def test_a_campaign_accepts_a_cache():
    rights = functools.cache(lambda: ["read"])

    class Users(q.StateMachine):
        def apply(self, index, command):
            self.state = [*(self.state or ()), rights()]

    plan = q.Plan().at(1, "crash", node=1).at(1.2, "restart", node=1)
    load = {"clients": 1, "think": "50ms"}
    found = q.campaign("raft", 1, machine=Users, workload=load, events=2000, plan=plan, snapshot_threshold=5)
    assert found.ok and found.judged["same-state"]


def test_a_new_restore_is_called_for_an_exact_snapshot():
    class Totals(q.StateMachine):
        def __init__(self):
            self.state, self.total, self.commands = {}, 0, {"add": self.apply}

        def restore(self, data):
            super().restore(data)
            self.total = sum(self.state.values())

    machines = Machines(Totals)
    number = machines.create()
    machines.run(number, None, "restore", Version(step="s.state = {'a': 2, 'b': 3}").saved())
    assert machines._machines[number].total == 5


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("s.state = [A()]", "s.state = [B()]", True),
        ("s.state = {'a': 1, 'b': 2}", "s.state = {'b': 2, 'a': 1}", True),
        ("s.state = [[1]] * 2", "s.state = [[1], [1]]", True),
        ("s.state = 1; s.x = []; s.x += s.x, s.x", "s.state = 1", True),
        ("s.state = [1, 2]", "s.state = [2, 1]", False),
        ("s.state, s.x = A(), [[1]] * 2", "s.state, s.x = A(), [[2]] * 2", False),
    ],
)
def test_nodes_by_hand_compare_only_plain_values(one, other, same):
    def hashed(step):
        version = Version("class A: pass\nclass B: pass", step=step)
        return version.standalone().saved().rpartition(VALUES)[2][:16]

    assert (hashed(one) == hashed(other)) == same


@pytest.mark.parametrize(
    ("top", "field", "stored", "named"),
    [
        ("import email.headerregistry as h", "0", "h.HeaderRegistry()('subject', 'a')", "state"),
        ("import signal", "0", "signal.SIGTERM", "state"),
        ("import argparse", "argparse.Namespace(dns=['a'])", "s.x.dns", "x"),
        ("import tempfile", "tempfile.NamedTemporaryFile()", "s.x.write(b'a')", "x"),
        ("import hashlib", "hashlib.sha256()", "0", "x"),
        (PLAN, "P([])", "vars(s.x)", "state"),
    ],
)
def test_a_field_that_cannot_be_saved_is_named(top, field, stored, named):
    assert f"self.{named}" in Version(top, f"s.x = {field}", f"s.state = dict(b={stored}, a=0)").lost()


def test_an_object_that_frees_something_is_never_copied():
    one = Version(f"freed = []\n{PLAN} def __del__(s): freed.append(s.n)", "s.x, s.transient = [P(1)], 'x'")
    assert one.reads(one.saved(), "freed, s.x[0].n") == ([], 1)


@pytest.mark.skipif(sys.version_info < (3, 15), reason="frozendict is new in Python 3.15")
def test_a_frozendict_is_kept():
    one, other = (Version(step="s.x = []; s.state = frozendict(b=s.x, a=1)") for _ in range(2))
    assert other.reads(one.saved(), "repr(s.state), s.state['b'] is s.x") == (repr(one.machine.state), True)


def standalone(init, step):
    return Version(init=init, step=step).standalone()


@pytest.mark.parametrize("step", ["s.x = 100", "setattr(s, 'x', 100)"])
def test_a_new_default_does_not_replace_an_assigned_one(step):
    data = standalone("s.x = 100", step).saved()
    assert data.split(VALUES)[1][:16] == standalone("pass", "pass").saved().split(VALUES)[1][:16]
    assert standalone("s.x = 500", step).reads(data, "s.x") == 100


def test_a_new_default_does_not_replace_a_value_that_commands_have_changed_back():
    old = standalone("s.x = []", "s.x.pop() if s.x else s.x.append(1)")
    for _ in range(2):
        old.fields.watch(old.machine.step, ())
    assert standalone("s.x = ['root']", "pass").reads(old.fields.save(), "s.x") == []


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(("new", "step", "read"), [(1, "s.x = 1", 1), (2, "s.x = 3", 3), (2, "s.y = s.x", 2)])
def test_loading_is_silent_if_no_write_can_be_lost(new, step, read):
    assert standalone(f"s.x = {new}", step).reads(standalone("s.x = 1", step).saved(), "s.x") == read


@pytest.mark.parametrize(
    "head", ["@dataclasses.dataclass(frozen=True, slots=True)\nclass T", "class T(typing.NamedTuple)"]
)
@pytest.mark.parametrize(
    ("fields", "shown"),
    [
        ("b: int; a: int", "T(b=2, a=1)"),
        ("a: int; c: int", "T(a=1, c=2)"),
        ("b: int", "T(b=2)"),
        ("a: int; c: int = 7; b: int = 0", "T(a=1, c=7, b=2)"),
    ],
)
def test_a_live_node_loads_fields_by_name(head, fields, shown, monkeypatch):
    monkeypatch.setitem(sys.modules, "shop", types.ModuleType("shop"))
    top = f"import dataclasses, typing\n{head}: "
    old, new = (Version(top + some, step="s.state = T(1, 2)") for some in ("a: int; b: int", fields))
    old.fields = fields_of(Code([old.names["M"]]), old.machine, live=True)
    assert new.reads(old.saved(), "repr(s.state)") == shown


LIBRARY = """import quorate as q
def start(s): s.state = []
def keep(s, x): s.x = x
class Register(q.StateMachine):
 def apply(s, index, command): s.state = [*command]
"""


@pytest.mark.parametrize(
    "text",
    [
        "(q.StateMachine):\n def apply(s, index, command): s.state = [*command]",
        "(library.Register): pass",
        "(q.StateMachine):\n def __init__(s): library.start(s)\n def apply(s, *_): library.start(s)",
        "(q.StateMachine):\n def apply(s, *_): pass\n state = property(lambda s: s.x, library.keep)",
    ],
)
def test_format_1_loads_whoever_uses_the_state(text, tmp_path, monkeypatch):
    library = types.ModuleType("library")
    library.__file__ = str(tmp_path / "site-packages" / "library.py")
    exec(LIBRARY, vars(library))
    monkeypatch.setitem(sys.modules, "library", library)
    names = {"__name__": "shop", "q": q, "library": library}
    exec(f"class M{text}", names)
    machine = names["M"]()
    fields_of(Code([names["M"]]), machine).load(b"[1]")
    assert machine.state == [1]
