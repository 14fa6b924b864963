"""Evidence, warnings, advice and refusals say only what is true, and lead somewhere."""

import json

import pytest
import quorate as q
from lua_support import run_lua

pytestmark = pytest.mark.filterwarnings("error")


class Answers(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        self.reply(ticket)


def test_evidence_does_not_deny_a_commit():
    class Commits(q.Node):
        judged_by = "atomic-commit"

        def on_start(self):
            self.decide(1, "commit", outcome="commit")

    with q.Cluster(Commits) as c:
        c.run(0.1)
        assert c.check()["commit-validity"].evidence == "no commits with noted votes"
        assert "1 transaction: 1 committed, 0 aborted" in str(c.check())


def test_a_node_is_a_follower_once_it_says_so():
    class Roles(Answers):
        def on_start(self):
            if self.id < 3:
                self.become("leader" if self.id == 1 else "follower", term=1, leader=1)

    with q.Cluster(Roles, nodes=3) as c:
        c.run(0.1)
        assert [node.role for node in c.status().nodes] == ["leader", "follower", "up"]
        assert "\nn2    follower" in str(c.status())


@pytest.mark.parametrize(
    "dispatch",
    [
        lambda self, sender, message: self.on_promise(sender, message),
        lambda self, sender, message: getattr(self, "on_" + message[0])(sender, message),
        lambda self, sender, message: getattr(self, f"on_{message[0]}")(sender, message),
    ],
)
def test_a_method_that_the_class_calls_is_no_misspelt_handler(dispatch):
    kind = type(
        "Calls", (q.Node,), {"on_message": dispatch, "on_promise": lambda self, sender, message: None}
    )
    q.Cluster(kind).close()
    with pytest.raises(q.ArgumentError, match="has on_proposal"):
        q.Cluster(type("Slips", (kind,), {"on_proposal": Answers.on_propose}))


@pytest.mark.parametrize("dispatch", ["self:on_promise(m)", "self['on_' .. m.type](self, m)", ""])
def test_nor_is_it_in_lua(dispatch):
    methods = f"on_promise = function() end, on_message = function(self, _, m) {dispatch} end"
    said = run_lua(f"print(pcall(require('quorate').cluster, {{ {{ {methods} }} }}))").stdout
    assert ("nothing calls" in said) == (not dispatch)


def test_a_wrong_judged_by_is_named():
    with pytest.raises(TypeError, match="judged_by of Listed is a string"):
        q.Cluster(type("Listed", (Answers,), {"judged_by": []}))
    program = (
        "print(pcall(require('quorate').cluster, { { name = 'Listed', judged_by = {}, on_start = print } }))"
    )
    assert "judged_by of Listed is a string" in run_lua(program).stdout


@pytest.mark.slow
@pytest.mark.parametrize("more", [{}, {"on_opinion": lambda *_: None}, {"judged_by": "consensus election"}])
def test_a_campaign_recommends_only_a_search_that_is_possible(more):
    result = q.campaign(type("Tested", (Answers,), more), 1, events=50, jobs=1, invariants=[bool])
    assert not result.violations and ("q.explore" in str(result)) == (not more)


@pytest.mark.parametrize("allowed", ["0", "1", "2"])
def test_a_counterexample_says_that_it_exceeds_the_fault_model(allowed):
    kind = type("Few", (Answers,), {"fault_model": {"crashes": allowed}})
    result = q.explore(kind, nodes=3, proposals=["a"], crashes=2, invariants=[lambda nodes: len(nodes) > 1])
    assert result.verdict == "violated"
    assert (f"2 nodes down at a time, but the fault model allows {allowed}" in str(result)) == (
        allowed != "2"
    )


def test_an_operation_with_two_keys_is_named_beside_a_violation():
    def checked(invoked, completed):
        rows = [
            ("invoke", "put", invoked),
            ("ok", "put", completed),
            ("invoke", "get", "a"),
            ("ok", "get", "a"),
        ]
        events = [{"process": 1, "type": kind, "f": f, "key": key, "value": "v"} for kind, f, key in rows]
        return q.History.parse(json.dumps(events)).check("kv")

    assert [checked(*keys).verdict for keys in (("a", "/a"), ("b", "/b"), "Aa")] == ["ok", *["violated"] * 2]
    assert "ends with the key a, but began with the key A" in str(checked("A", "a"))


def test_a_refused_exhibit_says_how_to_run_it():
    with pytest.raises(q.NotFoundError, match="quorate bugs --prove"):
        q.Cluster("raft", bug="raft-no-log-check")


def test_a_refused_scan_names_its_limit():
    with q.Cluster("raft") as c, pytest.raises(q.UsageError, match="limit of a scan"):
        c.client().scan(prefix="a/", limit=-1)
