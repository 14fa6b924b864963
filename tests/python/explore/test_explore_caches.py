"""A cached function may return a dict, as long as no handler changes it."""

import functools

import pytest
import quorate as q

CACHES = [functools.cache, functools.lru_cache(2), functools.lru_cache(1, typed=True)]


def ring(cache, use=lambda node, table: None):
    @cache
    def successors(count, *, step):
        return {node: [(node + step - 1) % count + 1] for node in range(1, count + 1)}

    class Ring(q.Node):
        judged_by = ""
        table_of = staticmethod(successors)

        def on_start(self):
            self.table = successors(len(self.peers) + 1, step=1)

        def on_propose(self, value, ticket):
            table = self.table_of(len(self.peers) + 1, step=len(value))
            self.send(table[self.id][0], value)
            use(self, table)

        def on_message(self, sender, message):
            self.state = message

    return Ring


@pytest.mark.slow(but=["cache"])
@pytest.mark.parametrize("cache", CACHES)
def test_a_table_that_is_only_read_is_accepted(cache):
    kind, plain = ring(cache), ring(lambda function: function)
    assert len({q.explore(one, nodes=2, proposals=["a", "bb"]).distinct for one in (kind, plain)}) == 1
    for proposals in (["a"], ["a", "ccc"]):  # these searches begin with entries
        result = q.explore(kind, nodes=2, proposals=proposals)
        assert result.complete and [caveat.kind for caveat in result.caveats] == ["no-property"]
        assert not result.warnings


@pytest.mark.parametrize("cache", CACHES)
@pytest.mark.parametrize(
    "change",
    [
        lambda node, table: table.update(last=node.id),
        lambda node, table: table[1].append(0),
        lambda node, table: node.table[1].append(0),
    ],
)
def test_a_table_that_a_handler_changes_is_refused(cache, change):
    with pytest.raises(q.UnsupportedError, match=r"a handler changes .*(successors|table_of)"):
        q.explore(ring(cache, change), nodes=2, proposals=["a"])


def test_a_handler_that_undoes_an_earlier_change_is_refused():
    kind = ring(functools.cache, lambda node, table: table.pop("gift", None))
    kind.table_of(2, step=1)["gift"] = 1
    with pytest.raises(q.UnsupportedError, match="a handler changes"):
        q.explore(kind, nodes=2, proposals=["a"])


def test_a_campaign_calls_a_cached_function_once(capsys):
    @functools.cache
    def limits():
        print("called")
        return {"nodes": 2}

    invariants = {"few": lambda nodes: len(nodes) <= limits()["nodes"]}
    q.campaign(ring(lambda function: function), nodes=2, seeds=1, events=10, invariants=invariants)
    assert capsys.readouterr().out == "called\n"
