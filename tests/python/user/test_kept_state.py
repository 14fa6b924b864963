"""A machine's state is its fields. The simulator refuses other data, and a live node keeps its log."""

import itertools
import os
import re
import sqlite3

import pytest
import quorate as q
from live_support import PatientCluster, eventually
from lua_support import run_lua

REMEDY = r"write snapshot\(\) and restore\(\), or list the name in `transient`"
RATES = {"fee": 1}
SOLD = []


class Ledger(q.StateMachine):
    def __init__(self):
        self.db = sqlite3.connect(":memory:", check_same_thread=False)
        self.db.execute("create table rows (value)")

    def apply(self, index, command):
        self.db.execute("insert into rows values (1)")

    def query(self, command):
        return str(self.db.execute("select count(*) from rows").fetchone()[0])


class Shop(q.StateMachine):
    state = 0

    def apply(self, index, command):
        self.state += RATES["fee"]
        if command == b"sell":
            SOLD.append(index)
        return str(self.state)


@pytest.mark.parametrize("more", [{}, {"runtime": "live", "transport": "ipc"}])
def test_a_new_cluster_refuses_a_field_that_cannot_be_saved(more):
    with pytest.raises(q.ScriptError, match=rf"self\.db is a Connection.*{REMEDY}"):
        q.Cluster("raft", machine=Ledger, **more)


@pytest.mark.parametrize("protocol", ["primary-backup", "chain-replication"])
def test_a_protocol_without_snapshots_refuses_nothing(protocol):
    with q.Cluster(protocol, machine=Ledger) as c:
        c.client().call("row")
        assert c.client().call("", read=True) == b"1" and c.check().ok


def test_the_command_that_changes_a_variable_fails_and_the_script_may_change_one(monkeypatch):
    with q.Cluster("raft", nodes=1, machine=Shop) as c:
        client = c.client()
        assert client.call("look") == b"1"
        monkeypatch.setitem(RATES, "fee", 10)
        assert client.call("look") == b"11"
        with pytest.raises(q.UnknownOutcome, match=f"the variable SOLD has changed.*{REMEDY}"):
            client.call("sell")
        c._user_code.watch.silent = True  # it would name RATES


def test_a_campaign_names_the_variable():
    found = q.campaign("raft", 1, machine=Shop, workload={"commands": ["sell"]}, events=500)
    assert "the variable SOLD has changed" in found.violations[0].text


def test_a_transient_field_is_neither_saved_nor_compared():
    class Logged(q.StateMachine):
        transient = ("log", "stamp", "numbers")
        numbers = itertools.count()

        def __init__(self):
            self.state, self.stamp, self.log = 0, "first", open(os.devnull, "w")  # noqa: SIM115

        def apply(self, index, command):
            self.state, self.stamp = self.state + 1, next(self.numbers)
            self.log.write("x")

        def query(self, command):
            return f"{self.state} {self.stamp}" if command == b"all" else ""

        def __del__(self):
            self.log.close()

    with q.Cluster("raft", nodes=1, machine=Logged) as c:
        c.client().call("")
        c.checkpoint()
        c.crash(1)
        c.restart(1)
        assert c.client().call("all", read=True) == b"1 first"
    assert q.campaign("raft", 2, machine=Logged, events=1500, snapshot_threshold=10).ok


@pytest.mark.slow
def test_a_live_cluster_with_a_directory_keeps_its_log(tmp_path):
    options = {"runtime": "live", "transport": "ipc", "disk": "folder", "data": str(tmp_path), "log": "off"}
    for count in (b"25", b"50"):
        with PatientCluster("raft", nodes=1, machine=Ledger, snapshot_threshold=10, **options) as c:
            client = c.client()
            for _ in range(25):
                client.call("row")
            assert eventually(lambda: "it takes no snapshot: self.db" in c.status().nodes[0].warning)
            with pytest.raises(q.ScriptError, match=rf"self\.db.*{REMEDY}"):
                c.checkpoint()
            assert client.call("", read=True) == count


LUA = """local q = require "quorate"
local rates, sold = { fee = 1 }, {}
local function Shop()
   local self = { total = 0, transient = { %s }, log = %s }
   function self:apply(index, command)
      self.total = self.total + rates.fee
      sold[#sold + 1] = command == "sell" and index or nil
      return tostring(self.total)
   end
   function self:query() return "" end
   return self
end
local c <close> = assert(q.cluster { nodes = 1, machine = Shop })
local client = c:client()
print(client:call "look")
rates.fee = 10
print(client:call "look")
print(client:call "sell")
"""


def test_lua_has_the_same_rule():
    said = run_lua(LUA % ("", "nil")).stdout.splitlines()
    assert said[:2] == ["1", "11"] and re.search(r"the variable sold\b.* has changed", said[2])
    assert run_lua(LUA % ("'sold', 'log'", "io.tmpfile()")).stdout.split() == ["1", "11", "21"]
    with pytest.raises(AssertionError, match=rf"self\.log is a userdata.*{REMEDY}"):
        run_lua(LUA % ("", "io.tmpfile()"))
