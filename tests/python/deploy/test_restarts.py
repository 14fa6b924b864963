"""What a standalone node says about its machine after a restart, and what it does at a clean stop."""

import signal

import pytest
from coded_nodes import Coded, lua, python
from live_support import eventually

pytestmark = pytest.mark.slow
both = pytest.mark.parametrize("language", ["python", "lua"])


def seats(language, restored):
    """A command gives that many seats the value 1, and restore() gives them the value `restored`."""
    if language == "python":
        code = python("self.seats = []", "self.seats += [1] * int(command)", "sum(self.seats)")
        code += "\n def snapshot(self): return str(len(self.seats))"
        return f"{code}\n def restore(self, data): self.seats = [{restored}] * int(data)"
    methods = f"""self.seats = {{}}
        function self:snapshot() return tostring(#self.seats) end
        function self:restore(data) for i = 1, tonumber(data) do self.seats[i] = {restored} end end"""
    return lua(methods, "for _ = 1, tonumber(command) do table.insert(self.seats, 1) end", "#self.seats")


def snapshots(nodes):
    return {file.name for file in nodes.folder.glob("data/n1/checkpoint-*")}


@pytest.mark.parametrize("saved", ["self.n", "[self.n]", "{'n': self.n}"])
def test_code_without_its_restore_refuses_the_snapshot(tmp_path, saved):
    """The default restore() would put it into `state`, which this machine never reads."""
    bare = python("self.n = 0", "self.n += 1", "self.n", "import json, re")
    code = f"{bare}\n def snapshot(self): return json.dumps({saved})"
    code += "\n def restore(self, data): self.n = int(re.search(rb'[0-9]+', data)[0])"
    with Coded(tmp_path, code) as nodes:
        nodes.call(1, 1)
        nodes.backup()
        nodes.kill(1, signal.SIGTERM)
        nodes.code = bare
        nodes.start(1)
        assert eventually(lambda: "put snapshot() and restore() back" in nodes.said(1))
        nodes.restart(code=code, how=signal.SIGKILL)
        assert nodes.ask() == "2"


@both
def test_a_new_snapshot_format_after_an_idle_stop_gets_no_warning(tmp_path, language):
    with Coded(tmp_path, seats(language, 1), language) as nodes:
        nodes.call(5)
        nodes.backup()
        nodes.restart()
        assert nodes.ask() == "5"
        code = nodes.code.replace("return str(len", "return '0' + str(len")
        nodes.restart(code=code.replace("snapshot() return", "snapshot() return '0' .."))
        assert (nodes.ask(), nodes.warnings()) == ("5", "")


@both
def test_a_stop_takes_a_snapshot_only_after_a_command(tmp_path, language):
    code = {
        "python": python("self.n = 0", "self.n += 1", "self.n"),
        "lua": lua("self.n = 0", "self.n = self.n + 1", "self.n"),
    }
    with Coded(tmp_path, code[language], language) as nodes:
        nodes.call(1)
        nodes.backup()
        before = snapshots(nodes)
        for _ in range(2):
            nodes.restart()
            assert nodes.ask() == "1" and snapshots(nodes) <= before
        nodes.call(1)
        nodes.restart(how=signal.SIGKILL)
        assert nodes.ask() == "2"
        nodes.restart(code=nodes.code.replace("+= 1", "+= 5").replace("+ 1", "+ 5"))
        assert (nodes.ask(), nodes.warnings()) == ("2", "") and snapshots(nodes) - before


SLOW = """import os, time
class Slow:
 def __getstate__(self):
  if os.getpid() != NODE:
   os.write(2, b'writing')
   time.sleep(2)
  return {}
NODE = os.getpid()"""


def test_a_stop_during_the_first_snapshot_takes_another(tmp_path):
    """Else new code would execute only the last commands again. The state is large enough for a child."""
    code = python("self.n = 0", "self.n += 1; self.slow = Slow(), 'x' * 2**20", "self.n", SLOW)
    with Coded(tmp_path, code, options=["snapshot_threshold = 10"]) as nodes:
        calls = 0
        while "writing" not in nodes.said(1):
            calls = int(nodes.call(1) or nodes.ask())
        nodes.call(1)
        nodes.restart(code=code.replace("+= 1", "+= 5"))
        assert int(nodes.ask()) == calls + 1


ORDER = """import os
class Order:
 def __init__(self): self.text = 'x' * 50_000
 def __getstate__(self): os.write(2, b'~'); return vars(self)"""


@pytest.mark.parametrize("has_snapshot", [False, True])
def test_a_stop_reads_each_object_once(tmp_path, has_snapshot):
    """The orders have 5 MB, so the node does not hash them while it runs."""
    apply = "self.orders.extend(Order() for _ in range(int(command)))"
    with Coded(tmp_path, python("self.orders = []", apply, "len(self.orders)", ORDER)) as nodes:
        nodes.call(99)
        if has_snapshot:
            nodes.backup()
        else:
            nodes.restart()  # it learns the size from the hash that follows the replay
        nodes.call(1)
        nodes.tool("wait")
        before = nodes.said(1).count("~")
        nodes.kill(1, signal.SIGTERM)
        assert nodes.said(1).count("~") - before == 100
        nodes.start(1)
        assert nodes.ask() == "100" and "replay" not in nodes.warnings()
