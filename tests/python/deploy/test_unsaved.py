"""A snapshot that would lack data never replaces a standalone node's log. Other machines get no warning."""

import re
import signal

import pytest
import quorate as q
from coded_nodes import EARLIER, IS_0_11, Coded, lua, python, with_0_11
from commands import said_here
from live_support import eventually

pytestmark = pytest.mark.slow
both = pytest.mark.parametrize("language", ["python", "lua"])
OFTEN = ("snapshot_threshold = 10", "snapshot_keep = 0")
TOP = "import functools, logging, sqlite3, threading\nPATH = sys.argv[1] + '.data'\n"
LUA_TOP = "local PATH = arg[1] .. '.data'\n"
DATABASE = "sqlite3.connect(':memory:', check_same_thread=False)"
INSERT = "{0}.execute('create table if not exists t(a)'); {0}.execute('insert into t values(1)')"


def each(**cases):
    return pytest.mark.parametrize("case", cases.values(), ids=list(cases))


def started(folder, code, **more):
    is_lua = "function self:" in code or "function M:" in code
    return Coded(folder, (LUA_TOP if is_lua else TOP) + code, "lua" if is_lua else "python", **more)


def snapshots(nodes, node=1):
    return list(nodes.folder.glob(f"data/n{node}/checkpoint-*"))


@each(  # each machine counts its commands
    database=(python(f"self.db = {DATABASE}", INSERT.format("self.db"), "self.db.total_changes"), "self.db"),
    global_database=(python("pass", INSERT.format("DB"), "DB.total_changes", f"DB = {DATABASE}"), "DB"),
    generator=(python("self.g = (n for n in range(1, 99))", "self.n = next(self.g)", "self.n"), "self.g"),
    number=(python("pass", "global N; N += 1", "N", "N = 0"), "N"),
    new_global=(python("pass", "global N; N = globals().get('N', 0) + 1", "N"), "N"),
    of_class=(python("pass", "self.all.append(1)", "len(self.all)", body="all = []"), "M.all"),
    default=(python("pass", "self.n = add()", "self.n", "def add(a=[]): a += [1]; return len(a)"), "add"),
    large=(python("pass", "T[7] += 1", "T[7]", "T = [0] * 50_000"), "T"),
    by_eval=(python("pass", "eval('t.append(1)', {'t': T})", "len(T)", "T = []"), "T"),
    lua_upvalue=(lua("", "n = n + 1", "n", "local n = 0"), "n"),
    lua_global=(lua("", "COUNT = (COUNT or 0) + 1", "COUNT"), "COUNT"),
    lua_large=(lua("", "T[7] = T[7] + 1", "T[7]", "T = {} for i = 1, 5000 do T[i] = 0 end"), "T"),
    lua_file=(lua("self.f = io.tmpfile()", "self.f:write '1'", "self.f:seek 'end'"), "self.f"),
    lua_global_file=(lua("", "f:write '1'", "f:seek 'end'", "local f = io.tmpfile()"), "f"),
    lua_table=(
        "local M = { all = {} }\nfunction M:apply() table.insert(self.all, 1) end\n"
        "function M:query() return tostring(#self.all) end",
        "all",
    ),
)
def test_a_node_keeps_its_log_and_names_the_data(tmp_path, case):
    code, name = case
    named = rf"{re.escape(name)}\b.*`transient`"
    with started(tmp_path, code, options=OFTEN) as nodes:
        nodes.call(*range(25))
        with pytest.raises(q.ScriptError, match=f"no backup was made.*{named}"):
            nodes.backup()
        exit_code, _, why = said_here(nodes, "health")
        assert exit_code == 1 and re.search(named, why)
        for count, how in ((25, signal.SIGTERM), (26, signal.SIGKILL)):
            nodes.restart(how=how)
            assert nodes.ask() == str(count) and not snapshots(nodes)
            nodes.call(1)


def test_the_words_of_an_exception_do_not_make_a_node_diverge(tmp_path):
    words = "the total differs from net deposits"
    fails = f"def snapshot(self): raise ValueError({words!r})\n def restore(self, data): pass"
    with started(tmp_path, python("self.n = 0", "self.n += 1", "self.n", body=fails), options=OFTEN) as nodes:
        nodes.call(*range(25))
        assert eventually(lambda: words in said_here(nodes, "health")[2])
        assert "diverged" not in said_here(nodes, "health")[2]
        assert "diverged" not in nodes.tool("wait")


@each(
    log=python(
        "self.n, self.out = 0, open(PATH, 'a')",
        "self.n += 1; self.out.write('x')",
        "self.n",
        body="transient = ['out']",
    ),
    metric=python(
        "self.n = 0", "global CALLS; CALLS += 1; self.n += 1", "self.n", "CALLS = 0", "transient = 'CALLS'"
    ),
    memo=python(
        "self.n, self.memo = 0, {}",
        "self.n += 1",
        "self.memo.setdefault(self.n, self.n)",
        "",
        "transient = ('memo',)",
    ),
    tools=python(
        "self.n, self.lock, self.log = 0, threading.RLock(), logging.getLogger();"
        "self.f = functools.cache(abs)",
        "\n  with self.lock, LOCK: self.n += self.f(-1) * twice(index)[0]; self.log.info('')",
        "self.n",
        "LOCK = threading.Condition()\ntwice = functools.cache(lambda n: [1, n])",
    ),
    inner_locks=python("self.all = []", "self.all.append([threading.Lock()])", "len(self.all)"),
    constants=python("self.n = 0", "self.n += T[3] * len(R)", "self.n", "T, R = [1] * 50_000, {'a': []}"),
    registered=python("self.n = 0; ALL.append(self)", "self.n += 1", "ALL[-1].n", "ALL = []"),
    own_snapshot=python(f"self.db = {DATABASE}", "global N; N += 1", "N", "N = 0")
    + "\n def snapshot(self): return str(N)\n def restore(self, data): global N; N = int(data)",
    lua_log=lua(
        "self.n, self.out, self.transient = 0, io.tmpfile(), { 'out' }",
        "self.n = self.n + 1 self.out:write 'x'",
        "self.n",
    ),
    lua_metric=lua(
        "self.n, self.transient = 0, { 'calls' }",
        "self.n, calls = self.n + 1, calls + 1",
        "self.n",
        "local calls = 0",
    ),
    lua_own_upvalue=lua("local n = 0", "n = n + 1", "n"),
    lua_registered=lua(
        "self.n = 0 table.insert(all, self)", "self.n = self.n + 1", "all[#all].n", "local all = {}"
    ),
)
def test_a_right_machine_saves_without_a_warning(tmp_path, case):
    with started(tmp_path, case, options=OFTEN) as nodes:
        nodes.call(*range(25))
        assert nodes.ask() == "25" and nodes.backup()
        nodes.restart(how=signal.SIGKILL)
        assert (nodes.ask(), nodes.warnings(), said_here(nodes, "health")[0]) == ("25", "", 0)
        assert snapshots(nodes) and "no snapshot" not in nodes.said(1)


def test_the_program_around_a_machine_may_change_a_small_variable(tmp_path):
    top = """import os, time
SEEN = {}
def look():
 while not os.path.exists(PATH): time.sleep(0.01)
 SEEN['file'] = 1
threading.Thread(target=look, daemon=True).start()"""
    with started(tmp_path, python("self.n = 0", "self.n += 1", "self.n + len(SEEN)", top)) as nodes:
        nodes.call(1)
        (tmp_path / "cluster.toml.data").touch()
        assert eventually(lambda: nodes.ask() == "2")
        nodes.call(1)
        assert nodes.backup() and not nodes.warnings()


@both
def test_a_protocol_without_snapshots_refuses_nothing(tmp_path, language):
    code = COUNTS[language]
    with Coded(tmp_path, code, language, nodes=2, protocol="primary-backup") as nodes:
        nodes.call(1, 1)
        assert (nodes.ask(), nodes.warnings(), said_here(nodes, "health")[0]) == ("2", "", 0)


COUNTS = {  # version 1 keeps its data in a variable
    "python": python("pass", "ALL.append(1 // int(command))", "len(ALL)", "ALL = []"),
    "lua": lua("", "table.insert(ALL, 1 // tonumber(command))", "#ALL", "local ALL = {}"),
}
MOVED = {  # version 2 moves it into a field
    "python": python(
        "self.all = None", "self.items().append(1 // int(command))", "len(self.items())", "ALL = []"
    )
    + "\n version = 2\n def items(self): return ALL if self.all is None else self.all"
    + "\n def migrate(self, _): self.all = list(ALL)",
    "lua": lua(
        "self.version = 2 function self:migrate() self.all = table.move(ALL, 1, #ALL, 1, {}) end",
        "table.insert(self.all or ALL, 1 // tonumber(command))",
        "#(self.all or ALL)",
        "local ALL = {}",
    ),
}


@both
def test_a_skipped_command_leaves_a_variable_as_the_log_has_it(tmp_path, language):
    with Coded(tmp_path, COUNTS[language], language, options=OFTEN) as nodes:
        for count in (2, 25):
            nodes.call(*[1] * count)
            with pytest.raises(q.ScriptError):
                nodes.call(0)
        assert nodes.ask() == "27"


@both
@pytest.mark.parametrize("old", [(), (1, 2, 3)], ids=["from its log", "from the last release"])
def test_the_way_from_a_variable_to_a_field(tmp_path, language, old):
    if old and not EARLIER:
        pytest.skip("QUORATE_EARLIER_SOURCE names no built checkout of the last release")
    with Coded(tmp_path, COUNTS[language], language, nodes=3, options=OFTEN, old=old) as nodes:
        nodes.call(*[1] * 25)
        assert not IS_0_11 or eventually(lambda: all(snapshots(nodes, node) for node in old))
        for node in (1, 2, 3):
            nodes.old.discard(node)
            nodes.restart(node)
            nodes.tool("wait")
            nodes.call(1)
        assert nodes.ask() == "28" and said_here(nodes, "health")[0] == 1
        nodes.replace(2)
        assert re.search("not all their data was compared: the variable ALL", nodes.tool("wait"))
        for node in (1, 2, 3):
            nodes.restart(node, code=MOVED[language])
            nodes.tool("wait")
            nodes.call(1)
        assert nodes.backup() and eventually(lambda: said_here(nodes, "health")[0] == 0)
        nodes.restart(how=signal.SIGKILL)
        assert (nodes.ask(), nodes.warnings()) == ("31", "")


@with_0_11
@both
def test_a_new_snapshot_method_gets_the_variables_of_a_snapshot_of_0_11(tmp_path, language):
    own = {
        "python": COUNTS["python"]
        + "\n def snapshot(self): return str(len(ALL))\n def restore(self, data): ALL[:] = [1] * int(data)",
        "lua": COUNTS["lua"].replace(
            "return self",
            "function self:snapshot() return tostring(#ALL) end\n"
            "function self:restore(data) for i = 1, tonumber(data) do ALL[i] = 1 end end return self",
        ),
    }
    with Coded(tmp_path, COUNTS[language], language, old=[1]) as nodes:
        nodes.call(1, 1, 1)
        nodes.backup()
        nodes.old.clear()
        nodes.restart(code=own[language])
        assert (nodes.ask(), nodes.warnings()) == ("3", "")


def rules(language, *bodies):
    if language == "python":
        listed = ", ".join(f"lambda x: {body}" for body in bodies)
        return python("self.rule = None", "self.rule = RULES[0]", "self.rule(100)", f"RULES = [{listed}]")
    listed = ",\n".join(f"function(x) return {body} end" for body in bodies)
    return lua("", "self.rule = RULES[1]", "self.rule(100)", f"local RULES = {{ {listed} }}")


@both
def test_lambdas_that_have_changed_places_are_refused_and_an_edited_one_loads(tmp_path, language):
    with Coded(tmp_path, rules(language, "x - 10", "x // 2"), language) as nodes:
        nodes.call(1)
        nodes.backup()
        nodes.kill(1, signal.SIGTERM)
        nodes.code = rules(language, "x // 2", "x - 10")
        nodes.start(1)
        assert eventually(lambda: "has changed places" in nodes.said(1))
        nodes.restart(code="\n\n" + rules(language, "x - 20", "x // 2"), how=signal.SIGKILL)
        assert nodes.ask() == "80"


@pytest.mark.skipif(not EARLIER, reason="QUORATE_EARLIER_SOURCE names no built checkout of the last release")
@both
def test_the_last_release_reads_a_snapshot_with_a_lambda_and_back(tmp_path, language):
    with Coded(tmp_path, rules(language, "x - 10", "x // 2"), language) as nodes:
        for old in ({1}, set()):
            nodes.call(1)
            nodes.backup()
            nodes.old = old
            nodes.restart()
            assert (nodes.ask(), nodes.warnings()) == ("90", "")


@both
def test_a_field_becomes_transient_one_node_at_a_time(tmp_path, language):
    code = {
        "python": python("self.n = self.calls = 0", "self.n += 1; self.calls += 1", "self.n", body="#MORE"),
        "lua": lua(
            "self.n, self.calls = 0, 0 --MORE", "self.n, self.calls = self.n + 1, self.calls + 1", "self.n"
        ),
    }[language]
    listed = code.replace("#MORE", "transient = ['calls']").replace("--MORE", "self.transient = { 'calls' }")
    with Coded(tmp_path, code, language, nodes=3) as nodes:
        for node in (1, 2, 3):
            nodes.call(1)
            nodes.restart(node, code=listed)
            assert "but" not in nodes.tool("wait")
        assert (nodes.ask(), nodes.warnings()) == ("3", "")


@each(
    python=(
        python("self.n = self.old = 0", "self.n += 1; self.old += 1", "self.n"),
        python("self.n = 0", "pass", "self.n"),
    ),
    lua=(
        lua("self.n, self.old = 0, 0", "self.n, self.old = 1, self.old + 1", "self.n"),
        lua("self.n = 0", "self.n = 1", "self.n"),
    ),
)
def test_a_dropped_field_gets_no_warning(tmp_path, case):
    with started(tmp_path, case[0]) as nodes:
        nodes.call(1)
        nodes.backup()
        nodes.restart(code=nodes.code.replace(*case))
        assert (nodes.ask(), nodes.warnings()) == ("1", "")


@pytest.mark.parametrize("transient", ["", "transient = ['rows.db']"])
def test_a_database_that_a_command_opens_is_in_no_backup(tmp_path, transient):
    apply = f"sqlite3.connect({str(tmp_path / 'rows.db')!r}).execute('create table if not exists t (x)')"
    with Coded(tmp_path, python("pass", apply, "0", "import sqlite3", transient)) as nodes:
        nodes.call(1)
        if transient:
            assert nodes.backup().index
            return
        with pytest.raises(q.QuorateError, match=r"a command opens the database rows\.db"):
            nodes.backup()
