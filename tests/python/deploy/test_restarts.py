"""What a standalone node says about its machine after a restart, and what it does at a clean stop."""

import json
import signal

import pytest
import quorate as q
from coded_nodes import Coded, lua, python
from commands import said_here
from live_support import eventually
from quorate._user.machines.graph import Code
from quorate._user.machines.standalone import Standalone

pytestmark = pytest.mark.slow
both = pytest.mark.parametrize("language", ["python", "lua"])
COMMENT = {"python": "\n# A comment.\n", "lua": "\n-- A comment.\n"}
FACT = "self.seats has another value after restore(), which is harmless for a cache"
PATIENT = ['election_timeout = "600ms"']  # a node hashes for a tenth of that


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


@both
@pytest.mark.parametrize(
    ("count", "edited", "how"),
    [(5, True, signal.SIGTERM), (1200, True, signal.SIGKILL), (100_000, False, signal.SIGTERM)],
)
def test_a_field_that_restore_has_changed_is_named_without_a_warning(tmp_path, language, count, edited, how):
    with Coded(tmp_path, seats(language, 2), language, options=PATIENT) as nodes:
        nodes.call(count)
        assert "campaign" in nodes.backup().text
        nodes.tool("wait")
        nodes.restart(code=nodes.code + COMMENT[language] * edited, how=how)
        assert FACT in nodes.tool("wait") and FACT in nodes.said(1) and not nodes.warnings()
        for command in ("status", "health"):
            exit_code, text, _ = said_here(nodes, command)
            assert exit_code == 0 and FACT in text.decode()
        before = snapshots(nodes)
        nodes.call(1)
        nodes.restart()
        assert snapshots(nodes) - before


@both
def test_the_same_source_gives_a_warning_too(tmp_path, language):
    with Coded(tmp_path, seats(language, 2), language) as nodes:
        nodes.call(5)
        nodes.backup()
        nodes.restart()
        assert "self.seats has another value after restore()" in nodes.warnings()
        assert json.loads(said_here(nodes, "health", "--json")[1])["why"] == f"n1 leads; {FACT}"


@both
def test_a_correct_restore_is_not_named(tmp_path, language):
    with Coded(tmp_path, seats(language, 1), language, options=PATIENT) as nodes:
        for count in (5, 1200, 50_000):
            nodes.call(count)
            nodes.backup()
            nodes.restart(code=nodes.code + COMMENT[language])
            assert "restore()" not in nodes.tool("wait") + nodes.said(1) and not nodes.warnings()


@both
def test_a_new_version_is_not_compared(tmp_path, language):
    with Coded(tmp_path, seats(language, 1), language) as nodes:
        nodes.call(5)
        nodes.backup()
        code = seats(language, 2).replace("self.seats = {}", "self.seats, self.version = {}, 2")
        nodes.restart(code=code + "\n version = 2" * (language == "python"))
        assert "restore()" not in nodes.tool("wait") + nodes.said(1)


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
def test_the_default_log_names_restored_variables_and_omitted_flags(tmp_path, language):
    opens = "global FEE, OUT, FROZEN; FEE = FEE or 1; OUT = open(sys.argv[1] + '.out', 'a'); FROZEN = True"
    lua_opens = "if not FEE then FEE = 1 end OUT = io.open(arg[1] .. '.out', 'a') FROZEN = true OUT:write ''"
    code = {
        "python": python("pass", opens, "1", "FEE, OUT, FROZEN = None, None, False"),
        "lua": lua("", lua_opens, "1", "local FEE, OUT, FROZEN = nil, nil, false"),
    }
    with Coded(tmp_path, code[language], language) as nodes:
        nodes.call(1)
        assert "campaign" not in nodes.backup().text
        nodes.kill(1, signal.SIGTERM)
        nodes.file.write_text(nodes.file.read_text().replace('log = "info"', ""))
        nodes.start(1)
        assert not nodes.warnings()
        log = nodes.said(1).rpartition("listening on")[2]
        assert "info n1 has taken these variables from its snapshot: FEE; " in log
        assert "info n1 these flags are omitted from its snapshot, so loading it resets them: FROZEN; " in log
        assert "is leader" not in log


@pytest.mark.parametrize("words", ["# n = len(data)", '"""Sets\n  n."""', "'#'  # n"])
def test_a_comment_hides_no_warning(tmp_path, words):
    code = python("self.n = 0", "self.n += 1", "self.n") + "\n def snapshot(self): return ''"
    with Coded(tmp_path, f"{code}\n def restore(self, data):\n  {words}\n  self.n = 0") as nodes:
        nodes.call(1)
        assert "snapshots omit self.n" in nodes.warnings()


@both
def test_a_comment_causes_no_warning(tmp_path, language):
    """The initial value differs at each start."""
    code = {
        "python": python("self.b = {'at': os.urandom(9).hex()}", "self.b['n'] = 1", "1", "import os"),
        "lua": lua("self.b = { at = math.random(0) }", "self.b.n = 1", "1"),
    }
    with Coded(tmp_path, code[language], language) as nodes:
        nodes.call(1)
        nodes.backup()
        nodes.restart(code=COMMENT[language] + nodes.code)
        assert not nodes.warnings()
        nodes.restart(code=f"OTHER = 1\n{nodes.code}")
        assert "kept the old initial value" in nodes.warnings()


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


def test_a_large_table_that_only_seems_constant(tmp_path):
    """A command changes it through `eval`, and restarts keep that."""
    top = "TABLE = {str(n): [n] for n in range(1200)}"
    code = python("self.n = 0", "eval(command, {'t': TABLE})", "TABLE['7']", top)
    with Coded(tmp_path, code) as nodes:
        nodes.call("t['7'].append(1)")
        nodes.backup()
        nodes.call("t['7'].append(2)")
        for how in (signal.SIGKILL, signal.SIGTERM):
            nodes.restart(how=how)
            assert nodes.ask() == "[7, 1, 2]"


def test_a_large_table_gets_its_first_value_back_in_place():
    table = {str(n): [n] for n in range(1200)}
    same = table

    class Machine(q.StateMachine):
        def apply(self, index, command):
            eval(command, {"t": table})

    machine = Machine()
    node = Standalone(Code([Machine]), machine, q.StateMachine)
    machine.apply(1, "t['7'].append(1)")
    node.undo_variables()
    assert table is same and table == {str(n): [n] for n in range(1200)}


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
 def __getstate__(self): os.write(2, b'~'); return vars(self)
ORDERS = []"""


@pytest.mark.parametrize("place", ["self.orders", "ORDERS"])
@pytest.mark.parametrize("has_snapshot", [False, True])
def test_a_stop_reads_each_object_once(tmp_path, place, has_snapshot):
    """The orders have 5 MB, so the node does not hash them while it runs."""
    apply = f"{place}.extend(Order() for _ in range(int(command)))"
    with Coded(tmp_path, python("self.orders = []", apply, f"len({place})", ORDER)) as nodes:
        nodes.call(99)
        if has_snapshot:
            nodes.backup()
        else:
            nodes.restart()  # it learns the size from the hash that follows the replay
        nodes.call(1)
        assert eventually(lambda: "not compared" in nodes.warnings())
        before = nodes.said(1).count("~")
        nodes.kill(1, signal.SIGTERM)
        assert nodes.said(1).count("~") - before == 100
        nodes.start(1)
        assert nodes.ask() == "100" and "replay" not in nodes.warnings()
