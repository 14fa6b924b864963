"""A standalone node names what its snapshots lose, and says nothing about a machine that loses nothing."""

import signal

import pytest
from coded_nodes import Coded, lua, python
from commands import said_here
from live_support import eventually

pytestmark = pytest.mark.slow
TOP = """import collections, functools, json, logging, mmap, pathlib, pickle, shelve, sqlite3, struct
PATH, RATES = sys.argv[1] + '.data', sys.argv[1]
"""
LUA_TOP = "local PATH, RATES = arg[1] .. '.data', arg[1]\n"


def each(**cases):
    return pytest.mark.parametrize("case", cases.values(), ids=list(cases))


def started(folder, code, **more):
    is_lua = "function" in code
    return Coded(folder, (LUA_TOP if is_lua else TOP) + code, "lua" if is_lua else "python", **more)


def own(
    init, apply, query, snapshot="json.dumps(self.items)", restore="self.items = json.loads(data)", top=""
):
    code = python(f"self.items = []; {init}", f"self.items.append(int(command)); {apply}", query, top)
    return f"{code}\n def snapshot(self): return {snapshot}\n def restore(self, data): {restore}"


def own_lua(init, apply, query, restore="", top=""):
    methods = f"""function self:snapshot() return self.items end
        function self:restore(data) self.items = data {restore} end"""
    return lua(
        f"self.items = '' {init}\n{methods}", f"self.items = self.items .. command {apply}", query, top
    )


def lua_bank(restore, top="", init=""):
    """Commands write the table `Bank`, which `top` or `init` gives a second name."""
    fill = (
        "local KEYS = { 'n', 'sum' }\nlocal function fill(t, n) for _, k in ipairs(KEYS) do t[k] = n end end"
    )
    apply = "Bank.n = Bank.n + 1 Bank.sum = Bank.sum + 1"
    return own_lua(init, apply, "Bank.n + Bank.sum", restore, f"{LUA_BANK}\n{fill}\n{top}")


STORE = """class Store:
 def __init__(self): self.rows = []
 def put(self, row): self.rows.append(row)
store = functools.cache(lambda: Store())
rows = functools.cache(lambda: [])
def add(to): to.append(1)"""
TRACED = "def traced(method):\n  def call(self, *args): return method(self, *args)\n  return call"
LUA_BANK = "local Bank = { n = 0, sum = 0, fee = 1 }"
LUA_TABLE = """local M = { n = 0, state = {} }
function M:apply() self.n = self.n + 1 end
function M:query() return tostring(self.n) end
function M:snapshot() return "" end
function M:restore() end"""


@pytest.mark.slow(but=["field", "file", "alias"])
@each(
    field=(own("self.n = 0", "self.n += 1", "self.n"), "self.n"),
    no_base=(
        own("self.n = 0", "self.n += 1", "self.n").replace(
            "(q.StateMachine):", ":\n __slots__ = 'n', 'items'"
        ),
        "self.n",
    ),
    not_listed=(
        own(
            "self.n = 0",
            "self.n += 1",
            "(self.items, self.n)",
            "json.dumps({name: getattr(self, name) for name in NAMES})",
            "vars(self).update(json.loads(data))",
            "NAMES = ['items']",
        ),
        "self.n",
    ),
    decorated=(
        own("self.n = 0", "self.n += 1", "self.n", top=TRACED).replace("\n def ", "\n @traced\n def "),
        "self.n",
    ),
    reset=(
        own("self.n = []", "self.n += [1]", "self.n", restore="self.items = json.loads(data); self.n = []"),
        "self.n",
    ),
    constructor=(
        own("self.n = 0", "self.n += 1", "self.n", restore="self.__init__(); self.items = json.loads(data)"),
        "self.n",
    ),
    lua_reset=(own_lua("self.n = 0", "self.n = self.n + 1", "self.n", "self.n = 0"), "self.n"),
    lua_closure=(
        own_lua("self.n = { print }", "self.n[1] = function() return command end", "self.n[1]()"),
        "self.n",
    ),
    key=(own("self.n = {(0,): 1}", "self.n = {(index,): 1}", "self.n"), "self.n"),
    lua_key=(own_lua("self.n = { [{ 0 }] = 1 }", "self.n = { [{ 1 }] = 1 }", "next(self.n)[1]"), "self.n"),
    lua_swap=(
        own_lua(
            "self.n = { [A] = 1, [B] = 0 }",
            "self.n[A], self.n[B] = 0, 1",
            "self.n[A]",
            top="local A, B = { 'a' }, { 'b' }",
        ),
        "self.n",
    ),
    lua_beside_key=(
        own_lua("", "ledger.n = 1", "ledger.n", top="local ledger = { n = 0, owners = { [{}] = 1 } }"),
        "ledger",
    ),
    lua_part=(own_lua("", "Bank.n, Bank.sum = 1, 1", "Bank.sum", "Bank.n = #data", LUA_BANK), "Bank.sum"),
    lua_alias_part=(lua_bank("Bank.n = #data b.n = #data", "local b = Bank"), "Bank.sum"),
    lua_nested_part=(lua_bank("app.bank.n = #data", "local app = { bank = Bank }"), "Bank.sum"),
    lua_no_alias=(lua_bank("fill(b, #data)", "local b = {}"), "Bank"),
    lua_replaced_alias=(lua_bank("Bank.n = #data b = {} fill(b, #data)", "local b = Bank"), "Bank.sum"),
    lua_in_class=(lua_bank("setmetatable({}, Class)", "local Class = { bank = Bank, f = fill }"), "Bank"),
    only_saved=(own("self.n = 0", "self.n += 1", "self.n", "json.dumps(self.items[: self.n])"), "self.n"),
    large=(own("self.n = [0] * 5000", "n = self.n; n[7] += 1", "self.n[7]"), "self.n"),
    variable=(own("", "SEEN.add(index)", "len(SEEN)", top="SEEN = set()"), "SEEN"),
    own_file=(own("", "open(PATH, 'ab').write(command)", "open(PATH).read()"), "the data in PATH"),
    file=(python("pass", "open(PATH, 'ab').write(command)", "open(PATH).read()"), "the data in PATH"),
    held_file=(
        python("self.f = open(PATH, 'a')", "self.f.write('x')", "open(PATH).read()"),
        "the data in PATH",
    ),
    path=(
        python("self.p = pathlib.Path(PATH)", "self.p.write_bytes(command)", "self.p.read_text()"),
        "the data in self.p",
    ),
    shelf=(python("pass", "shelve.open(PATH)['k'] = 1", "1"), "the data in shelve"),
    handle=(python("self.m = mmap.mmap(-1, 9)", "self.m[0] += 1", "self.m[0]"), "self.m"),
    no_close=(
        python("import zlib; self.z = zlib.compressobj()", "self.z.compress(command)", "self.z"),
        "self.z",
    ),
    alias=(python("pass", "r = rows(); r.append(1)", "rows()", STORE), "the cache of rows"),
    argument=(python("pass", "add(rows())", "rows()", STORE), "the cache of rows"),
    method=(python("pass", "store().put(1)", "store().rows", STORE), "the cache of store"),
    held_singleton=(python("self.s = store()", "self.s.put(1)", "store().rows", STORE), "the cache of store"),
    lua_field=(own_lua("self.n = 0", "self.n = self.n + 1", "self.n"), "self.n"),
    lua_table=(LUA_TABLE, "self.n"),
    lua_upvalue=(own_lua("local n = 0", "n = n + 1", "n"), "n"),
    lua_variable=(own_lua("", "seen[command] = 1", "next(seen)", top="local seen = {}"), "seen"),
    lua_file=(lua("", "io.open(PATH, 'a'):write(command):close()", "io.lines(PATH)()"), "the data in PATH"),
    lua_handle=(lua("self.f = io.tmpfile()", "self.f:write(command)", "self.f:read()"), "self.f"),
)
def test_a_loss_is_named_before_it_matters(tmp_path, case):
    code, name = case
    with started(tmp_path, code) as nodes:
        nodes.call(1)
        texts = nodes.warnings(), nodes.said(1), nodes.backup().text, said_here(nodes, "health")[1].decode()
        assert all(f"snapshots omit {name}" in text for text in texts), texts
        nodes.call(2)
        assert nodes.kill(1, signal.SIGTERM) == 0 and "stops without a snapshot" in nodes.said(1)


MEMO = "MEMO = {}\ndef twice(n): return MEMO.setdefault(n, 2 * n)"
LUA_MEMO = "local memo = {}\nlocal function twice(n) memo[n] = memo[n] or 2 * n return memo[n] end"
ODD = "class Odd:\n def __eq__(self, *_): raise KeyError\n __hash__ = __repr__ = __getattr__ = __eq__"
BOOK = """class Book:
 def __init__(self): self.rows, self.known = [], None
 def total(self): self.known = sum(self.rows); return self.known"""


@pytest.mark.slow(but=["selects"])
@each(
    index=own(
        "self.by = {0: set()}",
        "self.by.setdefault(1, set()).add(int(command))",
        "sorted(self.by[1])",
        restore="self.items = json.loads(data); rebuild(self)",
        top="def rebuild(machine): machine.by = {1: set(machine.items)}",
    ),
    pickled=own(
        "self.n = []",
        "self.n.append({'amount': 1})",
        "self.n",
        "pickle.dumps(self.__dict__)",
        "self.__dict__.update(pickle.loads(data))",
    ),
    metric=own(
        "self.calls = 0; self.log = logging.getLogger()", "self.calls += 1; self.log.info('')", "self.items"
    ),
    like_inventory=own(
        "", "", "self.items", "f'{self.items}#fields 00000001'", "self.items = json.loads(data[:-16])"
    ),
    own_database=own(
        "self.db = sqlite3.connect(':memory:', check_same_thread=False)",
        "self.db.execute(f'create table t{index}(a)')",
        "len([*self.db.iterdump()])",
        "json.dumps([self.items, ''.join(self.db.iterdump())])",
        "self.items, dump = json.loads(data); self.db.executescript(dump)",
    ),
    logs=python(
        "self.n = 0; self.out = open(PATH, 'a'); self.form = struct.Struct('i')",
        "self.n += len(open(RATES).read() + str(self.form.pack(1))); print(1, file=self.out); print(2)",
        "self.n",
    ),
    lazy_log=python(
        "self.n = 0", "global out; out = out or open(PATH, 'a'); out.write('x')", "self.n", "out = None"
    ),
    lua_lazy_log=lua("self.n = 0", "out = out or io.open(PATH, 'a') out:write(1)", "self.n", "local out"),
    selects=python(
        "self.n = 0; self.db = sqlite3.connect(PATH, check_same_thread=False)",
        "self.n += self.db.execute('select 1').fetchone()[0]; sqlite3.connect(PATH).execute('SELECT 2')",
        "self.n",
    ),
    read_only=python(
        "self.n = 0; self.db = sqlite3.connect(f'file:{PATH}?mode=ro', uri=True, check_same_thread=False)",
        "sql = 'select 1'; self.n += self.db.execute(sql).fetchone()[0]",
        "self.n",
        "pathlib.Path(PATH).touch()",
    ),
    odd_object=own("self.odd = Odd()", "self.odd", "self.items", top=ODD),
    no_source=f"exec({own('', '', 'self.items')!r})",
    constant_cache=python("self.n = 0", "r = rows(); self.n += len(r)", "self.n", STORE),
    memo=python("self.n = 0", "self.n += twice(1)", "twice(self.n)", MEMO),
    inner_memo=python("self.book = Book()", "self.book.rows.append(1)", "self.book.total()", BOOK),
    plain_memo=python("self.n, self.memo = 0, {}", "self.n += 1", "self.memo.setdefault(str(self.n), 1)"),
    lua_index=own_lua(
        "self.n, self.calls = 0, 0",
        "self.n = self.n + 1 self.calls = self.calls + 1",
        "self.n",
        "self.n = #data",
    ),
    lua_restored_key=own_lua(
        "self.a = { n = 0 } self.steps = { [self.a] = 1 }",
        "self.a.n = self.a.n + self.steps[self.a]",
        "self.a.n",
        "self.a.n = #data",
    ),
    lua_parts=own_lua("", "Bank.n = Bank.n + Bank.fee", "Bank.n", "Bank.n = #data", LUA_BANK),
    lua_computed_part=own_lua(
        "",
        "Bank.n, Bank.sum = Bank.n + 1, Bank.sum + 1",
        "Bank.sum",
        "Bank.n = #data Bank['sum'] = #data",
        LUA_BANK,
    ),
    lua_alias=lua_bank("Bank.n = #data fill(b, #data)", "local b = Bank"),
    lua_only_alias=lua_bank("b.n = #data b.sum = #data", "local b = Bank"),
    lua_field_alias=lua_bank("Bank.n = #data fill(self.bank, #data)", init="self.bank = Bank"),
    lua_nested_alias=lua_bank("fill(app.bank, #data)", "local app = { bank = Bank }"),
    lua_listed=lua_bank("for _, t in ipairs(ALL) do fill(t, #data) end", "local ALL = { Bank }"),
    lua_first_value=own_lua(
        "self.b = Bank",
        "self.b.n = self.b.n + 1",
        "self.b.n",
        "self.b = { n = #data }",
        "local Bank = { n = 0 }",
    ),
    lua_first_upvalue=own_lua(
        "local b = Bank", "b.n = b.n + 1", "b.n", "b = { n = #data }", "local Bank = { n = 0 }"
    ),
    lua_logs=lua(
        "self.n = 0", "self.n = #io.lines(RATES)() io.open(PATH, 'a'):write(1):close() print(1)", "self.n"
    ),
    lua_memo=lua("self.n = 0", "self.n = self.n + twice(1)", "twice(self.n)", LUA_MEMO),
)
def test_a_right_machine_gets_no_warning(tmp_path, case):
    with started(tmp_path, case) as nodes:
        for how in (signal.SIGKILL, signal.SIGKILL, signal.SIGTERM):
            nodes.call(1)
            nodes.ask()
            nodes.call(2)
            answer = nodes.ask()
            assert not nodes.warnings()
            nodes.restart(how=how)
            assert (nodes.warnings(), nodes.ask()) == ("", answer)
            assert "omit" not in nodes.backup().text
        assert "Traceback" not in nodes.said(1)


@pytest.mark.slow
def test_a_node_does_not_contradict_itself(tmp_path):
    """At some indexes a node has two digests, and a query may have filled the memo between them."""
    code = python("self.n, self.memo = 0, {}", "self.n += 1", "self.memo.setdefault(str(self.n), 1)")
    with started(tmp_path, code) as nodes, nodes.connect() as r:
        client = r.client()
        for _ in range(36):
            client.call("1")
            assert client.call("", read=True) == b"1"
            nodes.tool("wait")


@each(
    python=(
        own("self.n = 0", "self.n += 1", "self.n", restore="self.items, self.n = json.loads(data), 0"),
        "self.n",
    ),
    lua_alias=(lua_bank("b.n = #data", "local b = Bank"), "Bank"),
)
def test_a_loss_is_named_if_the_node_stops_right_after_a_snapshot(tmp_path, case):
    code, name = case
    with started(tmp_path, code) as nodes:
        nodes.call(1)
        nodes.backup()
        nodes.restart()
        assert f"snapshots omit data of {name}" in nodes.warnings()


def test_a_metric_in_a_restored_table_is_not_named_as_omitted(tmp_path):
    code = own_lua("", "Bank.n = Bank.n + 1 Bank.sum = Bank.sum + 1", "Bank.n", "Bank.n = #data", LUA_BANK)
    with started(tmp_path, code) as nodes:
        nodes.call(1)
        assert not nodes.warnings() and "omit" not in nodes.backup().text


def test_snapshots_do_not_fail_where_warnings_are_errors(tmp_path, monkeypatch):
    monkeypatch.setenv("PYTHONWARNINGS", "error")
    init = "self.n = 0; self.db = sqlite3.connect(PATH, check_same_thread=False)"
    with started(tmp_path, python(init, "self.n += self.db.execute('select 1').fetchone()[0]", "1")) as nodes:
        nodes.call(1)
        assert not nodes.warnings() and "snapshots fail" not in nodes.said(1)


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGTERM])
@each(
    python=own("self.n = 0", "self.n += 1", "self.n", restore="self.items, self.n = json.loads(data), 0"),
    lua=own_lua("self.n = 0", "self.n = self.n + 1", "self.n", "self.n = #data * 0"),
)
def test_a_field_that_restore_sets_wrongly_is_named_after_the_restart(tmp_path, case, how):
    with started(tmp_path, case) as nodes:
        nodes.call(1)
        nodes.backup()
        nodes.call(2)
        assert not nodes.warnings()
        nodes.restart(how=how)
        assert "snapshots omit data of self.n" in nodes.warnings()


@each(
    python=python(
        "self.bank = Bank()",
        "self.bank.sum += self.bank.fee",
        "self.bank.sum",
        "class Bank:\n def __init__(self): self.sum = 0; self.fee = 1",
        body="#MIGRATE",
    ),
    lua=lua(
        "self.bank = { sum = 0, fee = 1 } --MIGRATE",
        "self.bank.sum = self.bank.sum + self.bank.fee",
        "self.bank.sum",
    ),
)
def test_a_new_default_inside_a_written_object_is_named_until_a_migration_sets_it(tmp_path, case):
    with started(tmp_path, case) as nodes:
        nodes.backup()
        for _ in range(2):
            nodes.call(1)
            nodes.restart(code=nodes.code.replace("fee = 1", "fee = 5"))
            assert "kept the old initial value of self.bank.fee:" in nodes.warnings()
        code = nodes.code.replace("#MIGRATE", "version = 2\n def migrate(self, _): self.bank.fee = 5")
        nodes.restart(
            code=code.replace("--MIGRATE", "self.version = 2\nfunction self:migrate() self.bank.fee = 5 end")
        )
        assert not nodes.warnings()
        nodes.call(1)
        assert nodes.ask() == "7"


@each(
    python=(
        python("self.n = self.old = 0", "self.n += 1; self.old += 1", "self.n"),
        python("self.n = 0", "pass", "self.n"),
    ),
    lua=(
        lua(
            "self.n, self.old = 0, 0",
            "self.n, self.old, calls = 1, self.old + 1, calls + 1",
            "self.n",
            "local calls = 0",
        ),
        lua("self.n = 0", "self.n = 1", "self.n"),
    ),
)
def test_a_dropped_field_gets_no_warning(tmp_path, case):
    with started(tmp_path, case[0]) as nodes:
        nodes.call(1)
        nodes.backup()
        nodes.restart(code=nodes.code.replace(*case))
        assert (nodes.ask(), nodes.warnings()) == ("1", "")


@each(
    python=python("self.memo = {}", "pass", "self.memo.setdefault('k', 1)"),
    lua=lua("function self:get() self.memo = 1 return 1 end", "", "self:get()"),
)
def test_a_node_that_a_query_has_changed_names_the_query(tmp_path, case):
    with started(tmp_path, case, nodes=3) as nodes:
        nodes.ask()
        nodes.call(1)
        assert eventually(
            lambda: any("query() has changed self.memo" in nodes.said(n) for n in nodes.running)
        )
