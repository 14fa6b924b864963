"""The textbook's Raft, Paxos and TwoPhaseCommit, and what the tools do for their subclasses."""

import json
import re
import subprocess

import pytest
import quorate as q
from clicker import Clicker
from dropped_rules import ignores_no
from lua_support import lua_environment
from quorate.textbook import Paxos, Raft, TwoPhaseCommit
from sizes import sized

PAPERS = (Raft, Paxos, TwoPhaseCommit)
LEMMAS = {"commit-quorum", "durability", "ballot-quorum"}


def variant(paper, **rules):
    return type("Variant", (paper,), rules)


def lua(source, warnings=""):
    prelude = 'local q, textbook = require "quorate", require "quorate.textbook"\n'
    prelude += (
        "local function variant(paper, own) return setmetatable(own, { __index = textbook[paper] }) end\n"
    )
    done = subprocess.run(
        ["lua5.4", "-e", prelude + source], env=lua_environment(), capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stderr) == (0, warnings)
    return done.stdout.strip()


def sent(protocol, request, **options):
    with q.Cluster(protocol, nodes=5, seed=1, **options) as c:
        if protocol in ("raft", Raft):
            c.wait_leader()
        c.run(0.01)
        before = sum(event.kind == "send" for event in c.trace)
        request(c)
        c.run(0.01)
        return sum(event.kind == "send" for event in c.trace) - before


@pytest.mark.parametrize("paper", PAPERS)
def test_the_paper_holds_and_lua_has_the_same_traces(paper):
    seeds = sized(3, 200)
    result = q.campaign(paper, seeds=seeds, jobs=1)
    result.assert_ok()
    assert not LEMMAS & result.properties.keys()
    spec = f"protocol = textbook.{paper.__name__}, seeds = {seeds}, jobs = 1"
    assert lua(f"print(q.campaign {{ {spec} }}.hash)") == result.hash


@pytest.mark.slow
def test_lua_marks_the_same_steps():
    rules = {"may_commit": lambda self, index: True, "follow": lambda self, leader: Raft.follow(self, leader)}
    result = q.campaign(variant(Raft, durable=("term", "log"), **rules), seeds=12, jobs=1)
    own = "may_commit = function() return true end, follow = function(...) textbook.Raft.follow(...) end"
    protocol = f'variant("Raft", {{ durable = {{ "term", "log" }}, {own} }})'
    assert lua(f"print(q.campaign {{ protocol = {protocol}, seeds = 12, jobs = 1 }}.hash)") == result.hash


def test_they_send_as_many_messages_as_the_built_in_protocols():
    def propose(c):
        c.propose("a")

    def refused(c):
        assert c.transaction([2, 3, 4, 5], coordinator=1, refuse=[3]).outcome == "abort"

    def committed(c):
        assert c.transaction([2, 3, 4, 5], coordinator=1).outcome == "commit"

    presumed = variant(TwoPhaseCommit, needs_ack=lambda self, outcome: outcome == "committed")
    assert sent(Raft, propose) == sent("raft", propose) == 8
    assert sent(Paxos, propose) == sent("paxos", propose) == 20
    assert sent(TwoPhaseCommit, committed) == sent("2pc", committed, form="presumed-nothing") == 16
    assert sent(TwoPhaseCommit, refused) == sent("2pc", refused, form="presumed-nothing") == 14
    assert sent(presumed, refused) == sent("2pc", refused, form="presumed-abort") == 11


def test_a_transaction_says_why_it_aborted():
    with q.Cluster(TwoPhaseCommit, nodes=4) as c:
        assert c.transaction([1, 2, 3], refuse=[3]).why == "n3 voted no"
        assert c.transaction([1, 2], refuse=[1]).why == "n1 voted no"
        assert c.transaction([1]).outcome == "commit"
        c.isolate(4)
        assert c.transaction([2, 3, 4]).why == "no vote of n4 reached the coordinator n2 in time"
        c.check().assert_ok()


@pytest.mark.parametrize("slow", ["pause", "disk"])
def test_a_timeout_during_the_first_write_may_abort(slow):
    with q.Cluster(TwoPhaseCommit, nodes=3, sync="150ms" if slow == "disk" else "1ms") as c:
        waiting = c.transaction_later([1, 2, 3], coordinator=1)
        if slow == "pause":
            c.pause(1, at=0.00001, for_=0.5)
        c.run(2)
        assert waiting.result().outcome == "abort"
        assert sum(event.kind == "vote" for event in c.trace) == 3
        c.check().assert_ok()


def test_an_abort_without_a_failure_is_still_violated():
    class Sulks(TwoPhaseCommit):
        def conclude(self, t, outcome, refuser=None):
            super().conclude(t, "aborted", refuser)

    with q.Cluster(Sulks, nodes=3) as c:
        c.transaction([2, 3], coordinator=1)
        assert c.check()["non-triviality"].verdict == "violated"


def test_a_participant_that_forgets_its_yes_breaks_atomicity():
    class Forgets(TwoPhaseCommit):
        def on_start(self):
            self.status = {t: status for t, status in self.status.items() if status != "prepared"}
            super().on_start()

    result = q.explore(Forgets, jobs=1)
    assert result.properties["atomicity"] == "violated" and result.confirmed
    source = """
        local Forgets = variant("TwoPhaseCommit", {})
        function Forgets:on_start()
           for t, status in pairs(self.status) do self.status[t] = status ~= "prepared" and status or nil end
           textbook.TwoPhaseCommit.on_start(self)
        end
        print(q.explore { protocol = Forgets, jobs = 1 }.properties.atomicity)"""
    assert lua(source) == "violated"


def test_a_class_without_durable_cannot_be_told_a_vote():
    class Commits(q.Node):
        judged_by = "atomic-commit"

        def on_propose(self, value, ticket):
            self.decide(1, "committed", outcome="commit")
            self.reply(ticket, "committed")

    with q.Cluster(Commits, nodes=3) as c:
        assert c.transaction([2, 3]).outcome == "commit"
        with pytest.raises(q.UnsupportedError, match="cannot be told how a participant votes"):
            c.transaction([2, 3], refuse=[3])


@pytest.mark.slow
def test_safe_quorums_pass():
    flexible = variant(Raft, commits=lambda self, holders: len(holders) >= 2)
    q.campaign(flexible, seeds=sized(2, 100), nodes=4, jobs=1).assert_ok()
    unanimous = variant(Paxos, is_prepared=lambda self, nodes: len(nodes) == 3, is_chosen=lambda *_: True)
    assert q.explore(unanimous, proposals=["a", "b"], crashes=0, jobs=1).ok


# An answer counts as a commit.


def test_a_leader_that_answers_at_once_loses_an_answered_entry():
    class Hasty(Raft):
        def on_propose(self, value, ticket):
            super().on_propose(value, ticket)
            self.reply(self.tickets.pop(len(self.log)))

    with q.Cluster(Hasty, nodes=3) as c:
        leader = c.wait_leader()
        c.propose("a", node=leader)
        c.run(0.1)
        c.check().assert_ok()
        c.isolate(leader)
        c.propose("b", node=leader)
        c.wait_leader(other_than=leader)
        assert "tells a client that index 2 is committed" in str(c.check().explain("leader-completeness"))


def test_a_proposer_that_tells_each_client_its_own_value_disagrees():
    class Flatters(Paxos):
        def on_propose(self, value, ticket):
            super().on_propose(value, ticket) if self.decided is None else self.reply(ticket, value)

    with q.Cluster(Flatters, nodes=3) as c:
        c.propose("a", node=1)
        c.propose("b", node=1)
        assert c.check()["agreement"].verdict == "violated"


def test_a_coordinator_that_answers_before_the_votes_has_committed():
    class Hasty(TwoPhaseCommit):
        def on_propose(self, parts, ticket):
            super().on_propose(parts, ticket)
            self.reply(self.tickets.popitem()[1], "committed")

    with q.Cluster(Hasty, nodes=3) as c:
        c.transaction([2, 3], coordinator=1)
        assert c.check()["commit-validity"].verdict == "violated"


# Logs and pictures.


class Given(Raft):
    def on_start(self):
        super().on_start()
        if self.how == "format":
            self.term, self.log = 3, [[int(term), f"v{term}"] for term in ("113", "1", "1122")[self.id - 1]]
        if self.id == 1:
            self.set_timer("election", 0.01)


def test_given_logs_are_drawn_before_and_after_their_repair():
    with q.Cluster(Given, nodes=3) as c:
        assert [(row["value"], row["committed"]) for row in c.log(2)] == [("v1", False)]
        c.wait_leader()
        c.propose("new")
        c.run(0.2)
        c.check().assert_ok()
        rows = [(row["term"], row["value"], row["committed"]) for row in c.log(3)]
        assert rows == [(1, "v1", True), (1, "v1", True), (3, "v3", True), (4, "new", True)]
        picture = c.plot_svg()
        assert "at the start" in picture
        assert [picture.count(f">{value}<") for value in ("v2", "v3", "new")] == [2, 1 + 3, 3]


def test_the_page_of_play_has_the_log():
    with q.Cluster(Given, nodes=3) as c:
        page = Clicker(c)
        assert '"text": "v3"' in json.dumps([page.hello, page.news])


def test_the_lanes_of_paxos_have_its_ballots():
    with q.Cluster(Paxos, nodes=3) as c:
        c.propose("x", node=1)
        c.run(0.001)
        assert all(word in c.plot_svg() for word in ("promised", "accepted", "1.n1", "decided"))


def test_the_lanes_show_a_proposers_own_promise():
    with q.Cluster(Paxos, nodes=3) as c:
        c.isolate(1)
        c.propose_later("x", node=1)
        c.run(0.01)
        assert ">promised 1.n1<" in c.plot_svg()


def test_an_acceptance_that_is_soon_replaced_has_a_label():
    with q.Cluster(Paxos, nodes=3) as c:
        c.hold()
        c.propose_later("a", node=1)
        c.run(0.001)
        for link in [(1, 2), (2, 1)]:
            c.deliver(link=link)
        c.propose_later("b", node=3)
        c.run(0.004)
        c.deliver(link=(3, 1))
        c.deliver(link=(1, 2))
        c.deliver(link=(3, 2))
        c.run(0.001)
        assert c.node(2).accepted == [[1, 1], "a"] and c.node(2).promised == [1, 3]
        assert c.plot_svg().count(">accepted 1.n1") == 2  # of n1 and n2


@pytest.mark.parametrize("protocol", [TwoPhaseCommit, "2pc"])
@pytest.mark.parametrize(("refuse", "label"), [([], "ok"), ([3], "aborted")])
def test_the_call_of_a_transaction_has_its_outcome(protocol, refuse, label):
    with q.Cluster(protocol, nodes=3) as c:
        c.transaction([2, 3], coordinator=1, refuse=refuse)
        assert re.findall(r">transaction: (\w+)<", c.plot_svg()) == [label]


def test_eight_terms_have_eight_colours():
    def fills(terms):
        class Long(Raft):
            def on_start(self):
                self.term, self.log = 8, [[term, "x"] for term in terms]

        with q.Cluster(Long, nodes=1) as c:
            c.run(0.01)
            return set(re.findall(r'<rect [^>]*fill="(#\w+)"', c.plot_svg()))

    assert len(fills(range(1, 9))) == len(fills([1] * 8)) + 7


# The failure names the rule.


class Yes:
    def is_up_to_date(self, last_term, last_index):
        return True


def marks(kind):
    """n3 lacks a committed entry, and stands for election."""
    with q.Cluster(kind, nodes=3) as c:
        c.hold()
        c.expire(1, "election")
        c.deliver(link=(1, 2))
        c.deliver(link=(2, 1))
        c.propose_later("a", node=1)
        c.run(0.01)
        for link in [(1, 2), (1, 2), (2, 1), (2, 1)]:
            c.deliver(link=link)
        c.crash(1)
        c.restart(1)
        for _ in range(2):
            c.expire(3, "election")
            c.deliver(link=(3, 2))
            c.deliver(link=(2, 3))
        picture = c.plot_svg()
        found = {name for name in ("is_up_to_date differs", "own lead", "durable differs") if name in picture}
        return found, str(c.check().explain())


def test_only_a_different_answer_is_marked():
    found, why = marks(type("Blind", (Yes, Raft), {}))
    assert found == {"is_up_to_date differs"}
    assert why.count("n2 departs from the paper: is_up_to_date differs") == 2  # above the steps, and in one
    assert marks(variant(Raft, is_up_to_date=lambda *given: Raft.is_up_to_date(*given)))[0] == set()


def test_a_subclass_that_restores_the_rule_is_not_marked():
    class Mended(variant(Raft, is_up_to_date=Yes.is_up_to_date)):
        def is_up_to_date(self, *last):
            return super().is_up_to_date(*last) and Raft.is_up_to_date(self, *last)

    assert marks(Mended)[0] == set()


def test_an_own_handler_and_a_lost_attribute_are_marked():
    assert marks(variant(Raft, lead=lambda self: Raft.lead(self)))[0] == {"own lead"}
    assert marks(variant(Raft, durable=()))[0] == {"durable differs"}


@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("may_comit", "may_commit"),
        ("on_votes", "on_vote"),
        ("durabel", "durable"),
        ("heartbeat_intervall", "heartbeat_interval"),
    ],
)
def test_a_misspelt_rule_is_refused(name, meant):
    is_rule = callable(getattr(Raft, meant))
    with pytest.raises(q.WrongTypeError, match=f"has {name}, which overrides nothing.*'{meant}'") as refusal:
        q.Cluster(variant(Raft, **{name: (lambda *_: True) if is_rule else 1}))
    own = f'name = "Variant", {name} = {"function() end" if is_rule else 1}'
    said = lua(f'print(pcall(q.cluster, {{ protocol = variant("Raft", {{ {own} }}) }}))')
    assert str(refusal.value).partition("; a correct call")[0] in said


def test_a_campaign_names_the_methods_that_change_nothing():
    class Variant(Paxos):
        def may_grant(self, ballot):
            return True

        def on_nack(self, sender):
            pass

        def is_higher(self, ballot):
            return ballot > self.promised

        def may_promise(self, ballot):
            return self.is_higher(ballot)

    result = q.campaign(Variant, seeds=1, jobs=1)
    assert result.unreached["methods"] == ["may_grant", "on_nack"]
    (line,) = [line for line in str(result).splitlines() if line.startswith("methods that change no rule")]
    assert line.endswith(": may_grant, on_nack")
    source = """
        local Variant = variant("Paxos", { may_grant = function() end, on_nack = function() end })
        function Variant:is_higher(ballot) return textbook.Paxos.may_promise(self, ballot) end
        function Variant:may_promise(ballot) return self:is_higher(ballot) end
        print(q.campaign { protocol = Variant, seeds = 1, jobs = 1 })"""
    assert line in lua(source).splitlines()
    assert "methods" not in q.campaign(Paxos, seeds=1, jobs=1).unreached


def test_a_helper_with_a_similar_name_is_allowed():
    class Helped(Raft):
        def leads(self):
            return self.role == "leader"

        def on_votes(self, sender, term):
            assert not self.leads()

        def lead(self):
            super().lead()
            self.send_all(["votes", self.term])

    with q.Cluster(Helped, nodes=3) as c:
        c.wait_leader()
        c.run(0.01)
        c.check().assert_ok()


@pytest.mark.parametrize("durable", ["term", ("term", "votedfor")])
def test_a_wrong_durable_is_refused(durable):
    with pytest.raises(q.WrongTypeError, match="durable of Variant"):
        q.Cluster(variant(Raft, durable=durable))


def test_lua_takes_an_empty_durable_as_declared():
    source = """
        local Own = { name = "Own", durable = { %s } }
        function Own:init() self.promised = { 0, 0 } end
        function Own:on_propose(value, ticket) self:reply(ticket, value) end
        local c = q.cluster { protocol = Own, nodes = 2 }
        c:propose("a", { node = 1 })
        c:propose("b", { node = 2 })
        print(c:check().verdict)"""
    assert lua(source % "") == "violated"


def test_lua_refuses_the_earlier_name_of_a_setting():
    said = lua('print(q.campaign { protocol = variant("Raft", { heartbeat = 0.1 }), seeds = 1, jobs = 1 })')
    assert "sets heartbeat, which the textbook's protocol calls heartbeat_interval" in said


class CollectsAllVotes(TwoPhaseCommit):
    def on_vote(self, participant, t, yes):
        if self.status.get(t) == "begun":
            self.missing[t].discard(participant)
            self.refused = getattr(self, "refused", False) or not yes
            if not self.missing[t]:
                self.conclude(t, "aborted" if self.refused else "committed")


@pytest.mark.parametrize(
    ("kind", "refuse", "expected"),
    [
        (variant(TwoPhaseCommit, on_vote=ignores_no), [1], ("commit", "violated")),
        (CollectsAllVotes, [1], ("abort", "ok")),
        (variant(TwoPhaseCommit, can_commit=lambda self, work: self.id != 1), [], ("abort", "ok")),
        (variant(TwoPhaseCommit, can_commit=lambda self, work: True), [1], ("commit", "ok")),
        (variant(TwoPhaseCommit, note=lambda *_, **__: None), [], ("commit", "ok")),
        (variant(TwoPhaseCommit, note=lambda *_, **__: None), [1], ("abort", "ok")),
    ],
)
def test_the_class_says_how_its_coordinator_votes(kind, refuse, expected):
    with q.Cluster(kind, nodes=3, seed=1) as c:
        outcome = c.transaction([1, 2, 3], coordinator=1, refuse=refuse).outcome
        c.run(0.01)
        assert (outcome, c.check().verdict) == expected


@pytest.mark.parametrize("crashes", [0, 1])
def test_symmetry_leaves_fewer_states_of_raft_and_the_same_verdict(crashes):
    bounds = {"timeouts": 1, "crashes": crashes, "jobs": 1}
    merged, all_states = (q.explore(Raft, symmetry=on, **bounds) for on in (True, False))
    assert merged.ok and all_states.ok and 3 * merged.distinct < all_states.distinct


def test_only_a_symmetry_of_its_own_is_an_error_if_it_does_not_hold():
    rules, again = {"elects": lambda self, voters: 1 in voters and len(voters) > 1}, "the search began again"
    assert again in str(q.explore(variant(Raft, **rules), timeouts=1, jobs=1))
    assert again in str(q.explore(Raft, timeouts=1, constraint=lambda nodes: not nodes[1].term, jobs=1))
    with pytest.raises(q.UnsupportedError, match="symmetry that Variant declares"):
        q.explore(variant(Raft, symmetric=True, **rules), timeouts=1, jobs=1)
    own = 'variant("Raft", { elects = function(_, voters) return voters[1] and voters[2] end })'
    assert again in lua(f"print(q.explore {{ protocol = {own}, timeouts = 1, jobs = 1 }})")


def test_each_of_a_list_of_bounds_is_searched_unless_a_bound_is_given():
    small, larger = {"proposals": ["a"]}, {"proposals": ["a", "b"]}
    kind = variant(Paxos, bounds=[small, larger, small], choose=lambda self, reported: self.value)
    found = q.explore(kind, jobs=1)
    assert found.properties["agreement"] == "violated" and str(found).count("searched before") == 1
    assert q.explore(kind, proposals=["b"], jobs=1).ok, "only the first"


# Model checking, sweeps and live nodes.


def test_the_bounds_of_the_class_prove_nothing():
    result = q.explore(TwoPhaseCommit, jobs=1)
    assert result.verdict == "unknown" and "run a campaign" in str(result).splitlines()[0]
    assert q.explore(TwoPhaseCommit, timeouts=1, crashes=0, jobs=1).ok
    assert lua("print(q.explore { protocol = textbook.TwoPhaseCommit, jobs = 1 }.verdict)") == "unknown"


def test_a_check_of_liveness_takes_the_proposals_of_the_class():
    silent = variant(Paxos, may_promise=lambda *_: False, next_round=lambda self: 1)
    result = q.explore(silent, eventually="decided", nodes=2, crashes=0, jobs=1)
    assert result.properties["eventually-decided"] == "violated" and "2 proposals" in str(result)


def test_endless_terms_are_not_blamed_on_duplicates():
    with pytest.raises(q.UnsupportedError, match=r"times out.*Bound what its timeouts count"):
        q.explore(variant(Raft, elects=lambda *_: False), nodes=1, eventually="decided", inputs=5, jobs=1)


def test_lua_shrinks_and_replays_with_named_arguments_alone():
    source = """
        local protocol = variant("TwoPhaseCommit", { may_commit = function() return true end })
        local found = q.campaign { protocol = protocol, seeds = 20, fail_fast = true, jobs = 1 }
        local run = found.violations[1].run
        print(q.replay(q.shrink(run, { protocol = protocol }), { protocol = protocol }):check().verdict)
        print(pcall(q.shrink, run, "atomicity"))"""
    verdict, refusal = lua(source).splitlines()[:2]
    assert verdict == "violated" and "progress of shrink is a function, not a string" in refusal


def test_a_sweep_gives_a_class_the_options_that_it_has():
    def aborts(c):
        return sum(event.kind == "decide" and "abort" in str(event) for event in c.trace)

    over = {"protocol": ["2pc", TwoPhaseCommit, Paxos], "refuse": [0, 1]}
    load = q.Workload(clients=1, operations=1)
    result = q.sweep(over=over, nodes=3, seeds=1, time=0.1, jobs=1, workload=load, measure=[aborts])
    assert [count > 0 for count in result["aborts"]] == [False, True, False, True, False, False]
    assert re.findall(r"'refuse' does not apply to (\w+)", str(result)) == ["Paxos"]


def test_model_checking_tries_refusals():
    ignores = variant(
        TwoPhaseCommit, on_vote=lambda self, node, t, _: TwoPhaseCommit.on_vote(self, node, t, True)
    )
    result = q.explore(ignores, jobs=1)
    assert result.properties["commit-validity"] == "violated" and result.confirmed


def test_model_checking_restores_what_is_durable():
    """The class itself passes these bounds, in the test above."""
    forgets = q.explore(variant(TwoPhaseCommit, durable=("count", "participants")), jobs=1)
    assert forgets.properties["atomicity"] == "violated" and forgets.confirmed


def test_an_axis_sets_the_attribute_of_its_name():
    over = {"protocol": ["raft", Raft], "election_timeout": ["50ms", 0.4]}
    result = q.sweep(over=over, nodes=3, seeds=1, time=1, jobs=1)
    first = list(result["leaderless"])
    assert 0.05 <= first[2] < 0.11 and 0.4 <= first[3] < 0.81 and "does not apply" not in str(result)
    assert (
        list(q.sweep(Raft, over={"nodes": [3]}, election_timeout=0.4, seeds=1, time=1)["leaderless"])
        == first[3:]
    )
    over = '{ election_timeout = { "50ms", 0.4 } }'
    spec = f"protocol = textbook.Raft, over = {over}, nodes = 3, seeds = 1, time = 1"
    rows = lua(f"print(q.sweep {{ {spec} }}:to_csv())").splitlines()
    column = rows[0].split(",").index("leaderless")
    assert [float(row.split(",")[column]) for row in rows[1:]] == pytest.approx(first[2:])


@pytest.mark.slow
def test_a_subclass_runs_live_and_reopens_its_data(tmp_path):
    kind = variant(Raft, election_timeout=0.3, lead=lambda self: Raft.lead(self))
    for value in "ab":
        with q.Cluster(kind, nodes=3, runtime="live", transport="ipc", disk="folder", data=tmp_path) as c:
            leader = c.wait_leader(timeout=30)
            c.propose(value, timeout=30)
            values = [row["value"] for row in c.log(c.leader or leader)]
            c.check().assert_ok()
    assert values == ["a", "b"]
