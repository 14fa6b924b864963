"""Ways to write a property, in both languages: each gets the right verdict, or advice on what to return."""

import json
import re
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua

pytestmark = pytest.mark.filterwarnings("error")

# Each means "n is ok". These get the right verdict everywhere, and no advice.
PLAIN = {
    "bool": ("return n.ok", "return n.ok"),
    "numpy bool": ("return numpy.all([n.ok])", None),
    "assert": ("assert n.ok", "assert(n.ok)"),
    "assert, true": ("assert n.ok; return True", "assert(n.ok) return true"),
    "return assert": (None, "return assert(n.ok, 'not ok')"),
    "numpy assert": ("numpy.testing.assert_equal(bad(n), [])", None),
    "reason or nothing": ("if bad(n): return f'not {n.id}'", "if not n.ok then return 'not ok' end"),
    "formatted reason": (
        "for id in bad(n): return 'not {}'.format(id)",
        "for _, id in ipairs(bad(n)) do return ('not %d'):format(id) end",
    ),
    "condition or reason": ("return n.ok or 'not ok'", "return n.ok or 'not ok'"),
    "condition, reason": (None, "return n.ok, 'not ok'"),
    "nil, reason": (None, "if not n.ok then return nil, 'not ok' end return true"),
    "false or nothing": ("if bad(n): return False", "if not n.ok then return false end"),
    "helper": ("return fine(n)", "return fine(n)"),
    "helper asserts": ("insist(n)", "insist(n)"),
    "method asserts": ("n.check()", "n:check()"),
}
ODD = {
    "guard": (
        "if not n.asked: return\n return not bad(n)",
        "if not n.asked then return end return #bad(n) == 0",
    ),
    "raise": ("if bad(n): raise ValueError('not ok')", "if not n.ok then error 'not ok' end"),
    "reason or empty": ("return ', '.join(map(str, bad(n)))", "return table.concat(bad(n), ', ')"),
    "reason in a variable": (
        "why = 'not ok'\n if bad(n): return why",
        "local why = 'not ok' if not n.ok then return why end",
    ),
    "true or nothing": ("if n.ok: return True", "if n.ok then return true end"),
    "a and b": ("return n.leader and n.ok", "return n.leader and n.ok"),
    "return helper that asserts": ("return insist(n)", "return insist(n)"),
    "return helper's reason": ("return problem(n)", "return problem(n)"),
    "offenders": ("return bad(n)", "return bad(n)"),
    "offenders or nothing": ("return bad(n) or None", "return #bad(n) > 0 and bad(n) or nil"),
    "offenders if any": ("if bad(n): return bad(n)", "if not n.ok then return bad(n) end"),
    "count of offenders": ("return len(bad(n))", "return #bad(n)"),
    "pair": ("return n.ok, 'must be ok'", "return { n.ok, 'must be ok' }"),
    "yield offenders": ("yield from bad(n)", "return ipairs(bad(n))"),
    "id or nothing": ("return n.leader", "return n.leader"),
    "flag or nothing": ("return n.ok or None", "return n.ok or nil"),
    "value or nothing": ("return n.decided", "return n.decided"),
    "value or empty": ("return n.value", "return n.value"),
    "assert, true or nothing": (
        "assert n.id\n if n.ok: return True",
        "assert(n.id) if n.ok then return true end",
    ),
    "generator without all": ("return (one.ok for one in [n])", None),
    "list without all": ("return [n.ok]", "return { n.ok }"),
    "method not called": ("return n.is_ok", "return n.is_ok"),
}
FORMS = PLAIN | ODD
SAFETY = ("invariants", "steps")
CASES = [  # with whether n is ok at first, and after a proposal
    (tool, role, role in SAFETY, holds)
    for tool in ("run", "explore", "campaign")
    for role in (*SAFETY, "eventually", "sometimes", "must_reach", "leads_to")
    for holds in (True, False)
]
ADVICE = re.compile("let it return")

PYTHON = """
def bad(n): return [] if n.ok else [n.id]
def fine(n): return not bad(n)
def insist(n): assert n.ok
def problem(n): return None if n.ok else "not ok"
def of_state(nodes):\n n = nodes[1]\n BODY
def of_step(before, after):\n n = after[1]\n BODY
"""
LUA = """
local function bad(n) return n.ok and {} or { n.id } end
local function fine(n) return #bad(n) == 0 end
local function insist(n) assert(n.ok) end
local function problem(n) if not n.ok then return "not ok" end end
local function of_state(nodes) local n = nodes[1] BODY end
local function of_step(before, after) local n = after[1] BODY end
return of_state, of_step
"""


class Flips(q.Node):
    judged_by, fault_model, settle = "", {"crashes": "0"}, 0.1
    asked, first, later = False, False, True

    def set(self, ok):
        self.ok, self.leader, self.decided, self.value = (
            (True, 1, "v", "v") if ok else (False, None, None, "")
        )

    def is_ok(self):
        return self.ok

    def check(self):
        assert self.ok

    def on_start(self):
        self.set(self.first)

    def on_propose(self, value, ticket):
        self.asked = True
        self.set(self.later)
        self.reply(ticket)


def result_of(tool, kind, **given):
    if tool == "explore":
        return q.explore(kind, nodes=1, proposals=["a"], **given)
    if tool == "campaign":
        return q.campaign(kind, 1, nodes=1, events=20, jobs=1, **given)
    with q.Cluster(kind, nodes=1, **given) as c:
        c.propose("a")
        c.run(0.3)
        return c.check()


def in_python(body, file):
    scope = {"numpy": pytest.importorskip("numpy")} if "numpy" in body else {}
    file.write_text(PYTHON.replace("BODY", body))
    exec(compile(file.read_text(), file, "exec"), scope)
    for tool, role, first, later in CASES:
        function = scope["of_step" if role == "steps" else "of_state"]
        claim = (lambda nodes: True, function) if role == "leads_to" else function
        kind = type("Case", (Flips,), {role: {"it": claim}, "first": first, "later": later})
        try:
            result = result_of(tool, kind)
            yield result.verdict, result.sometimes.get("it"), str(result), "\n".join(result.warnings)
        except q.ArgumentError as error:
            yield "refused", None, str(error), ""


def in_lua(body, file):
    file.write_text(LUA.replace("BODY", body))
    half = Path(__file__).with_name("returned_values.lua")
    ran = run_lua(f"local f, g = dofile [[{file}]]; dofile [[{half}]](f, g, '{json.dumps(CASES)}')")
    assert not ran.stderr
    return map(json.loads, ran.stdout.splitlines())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("form", "language", "body"),
    [
        pytest.param(form, language, body, id=f"{form} {language.__name__}")
        for form, bodies in FORMS.items()
        for language, body in zip((in_python, in_lua), bodies, strict=True)
        if body
    ],
)
def test_a_verdict_is_right_or_has_advice(form, language, body, tmp_path):
    for case, (verdict, reached, text, warnings) in zip(
        CASES, language(body, tmp_path / "form"), strict=True
    ):
        _, role, _, holds = case
        if verdict == "refused":
            assert "either answer" in text and form not in PLAIN and role not in ("sometimes", "must_reach")
            continue
        if role in ("sometimes", "must_reach"):
            right = bool(reached) == holds or (form not in PLAIN and "offenders" in form)  # by their truth
            right |= form == "list without all"
        else:
            right = verdict == ("ok" if holds else "violated")
        advised = ADVICE.search(text)
        assert (right and not advised) if form in PLAIN else (right or advised), (case, text)
        assert all(line in text for line in warnings.splitlines())


@pytest.mark.parametrize("tool", ["run", "explore", "campaign"])
@pytest.mark.parametrize("role", ["invariants", "eventually"])
@pytest.mark.parametrize("value", [[], [False], {1: 2}, 0, 2, (True, "why"), len])
def test_a_result_that_is_no_truth_value_is_an_error(tool, role, value):
    with pytest.raises(q.ArgumentError, match=r"it\(\) returns .* either answer .test_returned_values.py"):
        result_of(tool, Flips, **{role: {"it": lambda nodes: value}})


def leader(nodes):
    return nodes[1].leader and len(nodes)


@pytest.mark.slow
def test_workers_give_the_same_advice():
    one, two = (q.campaign(Flips, 40, events=50, jobs=jobs, sometimes=[leader]).warnings for jobs in (1, 2))
    assert one == two and "counts as false" in one[0]


@pytest.mark.parametrize("body", ["all([n.ok])", "fine(n)", "n.is_ok()", "n.id in n.peers", "pass"])
@pytest.mark.parametrize("role", ["invariants", "eventually", "sometimes", "must_reach"])
@pytest.mark.parametrize("tool", ["run", "explore", "campaign"])
def test_a_function_that_can_neither_fail_nor_object_is_refused(tool, role, body):
    exec(PYTHON.replace("BODY", body), scope := {})
    with pytest.raises(q.ArgumentError, match="returns nothing and asserts nothing"):
        result_of(tool, Flips, **{role: [scope["of_state"]]})


@pytest.mark.parametrize("form", [form for form, (body, _) in PLAIN.items() if body])
def test_a_goal_needs_no_source(form):
    """As in `python -c`."""
    scope = {"numpy": pytest.importorskip("numpy")} if "numpy" in form else {}
    exec(PYTHON.replace("BODY", PLAIN[form][0]), scope)
    kinds = [type("Case", (Flips,), {"later": later}) for later in (True, False)]
    results = [result_of("run", kind, eventually=[scope["of_state"]]) for kind in kinds]
    assert [one.verdict for one in results] == ["ok", "violated"] and not results[0].warnings


class Stores(Flips):
    first = True

    def on_start(self):
        super().on_start()
        self.log, self.then = ["a"], self.is_ok


def has_an_entry(nodes):
    assert nodes[1].log


@pytest.mark.parametrize(
    "body", ["Checks.agree(nodes)", "helper(nodes)", "[n.check() for n in nodes.values()]"]
)
def test_an_invariant_without_source_may_call_any_helper(body):
    scope = {"Checks": type("Checks", (), {"agree": staticmethod(has_an_entry)})}
    exec(f"def helper(nodes): Checks.agree(nodes)\ndef it(nodes): {body}", scope)
    result = result_of("run", Stores, invariants=[scope["it"]])
    assert not result.warnings


def test_a_stored_method_is_a_value():
    result = result_of("run", Stores, sometimes={"it": lambda nodes: nodes[1].then})
    assert result.verdict != "violated" and result.sometimes["it"]
