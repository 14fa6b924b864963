"""A picture repeats the run, and leaves the user's variables as they were."""

import collections

import pytest
import quorate as q
from lua_support import run_lua


class Totals:
    def __init__(self):
        self.messages = 0


@pytest.mark.filterwarnings("ignore:.*all nodes share it")
@pytest.mark.parametrize("draw", ["svg", "html"])
def test_a_picture_adds_no_observation(draw):
    seen, senders, totals, latest, count = [], collections.Counter(), Totals(), {"from": [set()]}, 0

    class Greeter(q.Node):
        def on_start(self):
            self.send_all("hello")

        def on_message(self, sender, message):
            nonlocal count
            count += 1
            totals.messages += 1
            senders[sender] += 1
            seen.append(message)
            latest["from"][0].add(count)

    with q.Cluster(Greeter, nodes=2) as c:
        c.run(1)
        seen.append("of the script")
        assert getattr(c.trace, draw)()
    assert (count, totals.messages, senders, latest) == (2, 2, {1: 1, 2: 1}, {"from": [{1, 2}]})
    assert seen == ["hello", "hello", "of the script"]


@pytest.mark.parametrize("draw", ["svg", "html"])
def test_a_picture_adds_no_observation_in_lua(draw):
    printed = run_lua(f"""
        local q, seen, count, odd, Greeter = require "quorate", {{}}, 0, false, {{}}
        many = {{}}
        for i = 1, 5000 do many[i] = false end
        function Greeter:on_start() self:send_all "hello" end
        function Greeter:on_message(_, message)
           count, odd, seen[#seen + 1], many[#many + 1] = count + 1, count > 2, message, true
        end
        local c = q.cluster {{ protocol = Greeter, nodes = 2 }}
        c:run(1)
        assert(c.trace:{draw}())
        print(count, odd, #seen, #many, many[1])
    """).stdout
    assert printed.split() == ["2", "false", "2", "5002", "false"]


def test_a_cluster_with_a_state_machine_has_pictures_in_lua():
    run_lua("""
        local q, Count = require "quorate", {}
        function Count:apply() self.count = (self.count or 0) + 1 return tostring(self.count) end
        function Count:query() return tostring(self.count) end
        local c = assert(q.cluster { machine = Count })
        assert(c:propose "a")
        assert(c.trace:svg():find "<svg" and c.trace:html():find "<title>")
        assert(c:propose "b".answer == "2" and c:check().verdict == "ok")
    """)
