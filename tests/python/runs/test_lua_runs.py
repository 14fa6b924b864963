"""Lua's sweeps and run files take what Python's take."""

from lua_support import run_lua


def test_a_measure_may_be_true_or_false():
    run_lua("""
        local measure = { yes = function() return true end, no = function() return false end }
        local rows = assert(require("quorate").sweep { seeds = 1, time = 0.05, measure = measure })
        assert(rows:column("yes")[1] == 1 and rows:column("no")[1] == 0)
    """)


def test_the_run_file_of_a_custom_protocol_is_that_seed_of_its_campaign():
    run_lua("""
        local q = require "quorate"
        local Echo = { name = "Echo", on_propose = function(self, _, ticket) self:reply(ticket) end }
        local spec = { protocol = Echo, seeds = 5, events = 200 }
        for seed, row in ipairs(assert(q.campaign(spec)).rows) do
           assert(assert(q.replay(assert(q.run_file(spec, seed)))).hash == ("%016x"):format(row.hash))
        end
    """)
