"""A protocol in several files: how it is found, loaded and hashed."""

from __future__ import annotations

import importlib
import json
import os
import subprocess
import sys
from functools import partial
from pathlib import Path
from unittest.mock import patch

import pytest
import quorate as q
from hand_ins import write
from quorate._user.hosting.locate import class_of, loaded
from quorate._user.hosting.record import place_of
from quorate._user.source.code_hash import hash_of_bytes
from quorate._user.source.parcel import parcel_of
from quorate._user.source.project import home_of_file
from quorate.cli import main
from verdict_support import finds_nothing

RULES = "EAGER = True\n"
CHOOSER = """
import quorate as q

class Chooser(q.Node):
    def on_propose(self, value, ticket):
        if EAGER:
            self.decide(1, value)
        self.reply(ticket)
"""
FLAT = {"rules.py": RULES, "chooser.py": "from rules import EAGER" + CHOOSER}
PACKAGE = {
    "mine/__init__.py": "",
    "mine/rules.py": RULES,
    "mine/node.py": "from .rules import EAGER" + CHOOSER,
}


@pytest.fixture(autouse=True)
def own_imports(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    monkeypatch.chdir(tmp_path)
    yield
    for name in list(sys.modules):
        if name.partition(".")[0] in ("mine", "rules", "chooser"):
            del sys.modules[name]


def failing_run(kind):
    return q.campaign(kind, seeds=1, nodes=3, events=100).violations[0].run


def python(*words, cwd=".", path="", code=0):
    paths = os.pathsep.join(filter(None, [path and os.path.abspath(path), os.environ.get("PYTHONPATH")]))
    env = {**os.environ, "PYTHONPATH": paths}
    done = subprocess.run([sys.executable, "-B", *words], cwd=cwd, env=env, capture_output=True, text=True)
    assert done.returncode == code, done.stderr
    return done


@pytest.mark.parametrize(
    ("line", "with_init", "without"),
    [
        ("", "src.raft", "raft"),
        ("import util", "raft", "raft"),
        ("from . import util", "src.raft", "src.raft"),
        ("from src.util import X", "src.raft", "src.raft"),
    ],
)
def test_the_name_of_a_file(tmp_path, line, with_init, without):
    write(tmp_path, {"src/raft.py": line, "src/util.py": ""})
    assert home_of_file("src/raft.py").module == without
    write(tmp_path, {"src/__init__.py": ""})
    assert home_of_file("src/raft.py").module == with_init


@pytest.mark.parametrize(
    ("files", "where", "rules"),
    [
        (FLAT, "chooser.py", "rules.py"),
        (PACKAGE, "mine/node.py", "mine/rules.py"),
        (PACKAGE, "mine.node:Chooser", "mine/rules.py"),
    ],
)
def test_a_replay_judges_a_fix_in_a_helper(tmp_path, files, where, rules):
    write(tmp_path, files)
    run = failing_run(class_of(where))
    write(tmp_path, {"unused.py": "X = 1"})
    assert q.replay(run).hash == run["hash"]
    write(tmp_path, {rules: "EAGER = False\n"})
    with pytest.warns(UserWarning, match="the protocol has changed"):
        assert not q.replay(run).check().violations


def test_the_shell_takes_a_module(tmp_path, capsys):
    write(tmp_path, PACKAGE)
    assert main(["campaign", "--protocol", "mine.node:Chooser", "--seeds", "1", "--events", "100"]) == 1
    assert main(["explore", "mine.nod:Chooser"]) == 2
    assert "no file or module mine.nod" in capsys.readouterr().err


def test_the_hash_is_that_of_the_import_and_has_no_paths(tmp_path):
    write(tmp_path / "a", FLAT)
    write(tmp_path / "b", FLAT)
    sys.path.insert(0, str(tmp_path / "a"))
    module = importlib.import_module("chooser")
    write(tmp_path / "a", {"rules.py": "EAGER = False\n"})
    new, old = (home_of_file(f"{folder}/chooser.py").hash() for folder in "ab")
    assert place_of(module.Chooser)["sources"] == old != new
    importlib.reload(sys.modules["rules"])
    assert place_of(importlib.reload(module).Chooser)["sources"] == new


def test_the_neighbours_of_an_installed_module_are_libraries(tmp_path):
    write(tmp_path / "site-packages", FLAT)
    before = home_of_file("site-packages/chooser.py").hash()
    write(tmp_path / "site-packages", {"rules.py": ""})
    assert home_of_file("site-packages/chooser.py").hash() == before


def test_an_old_run_file_keeps_the_hash_of_its_one_file(tmp_path):
    write(tmp_path, FLAT)
    run = failing_run(class_of("chooser.py"))
    place = run["code"]["protocol"]
    del place["sources"]
    place |= {"module": "__main__", "hash": hash_of_bytes(Path("chooser.py").read_bytes())}
    with pytest.raises(q.FailedError):  # the code is the same, so the trace is compared
        q.replay({**run, "hash": "1"})


SCRIPT = """
import pathlib, shutil, sys
if pathlib.Path("runs").exists():
    shutil.rmtree("runs")
    print("arguments:", sys.argv[1:])
    %s
"""


@pytest.mark.parametrize(
    "end",
    [
        "assert q.campaign(Chooser, 1, events=100).ok",
        "sys.exit(5)",
        "q.Cluster(Chooser).crash(99)",
        "q.campaign(Chooser, 1, nodes=4, events=100, save='runs')",
    ],
)
def test_a_replay_outlasts_a_script_without_a_guard(tmp_path, capsys, end):
    write(tmp_path, {"chooser.py": RULES + CHOOSER + SCRIPT % end})
    file = Path(q.campaign(class_of("chooser.py"), 1, nodes=3, events=100, save="runs").violations[0].file)
    saved = file.read_bytes()
    del sys.modules["chooser"]
    assert main(["replay", "--json", str(file)]) == 1
    printed = capsys.readouterr()
    assert json.loads(printed.out)["same"] and file.read_bytes() == saved
    assert "arguments: []" in printed.err


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="live clusters need Linux")
def test_the_live_nodes_of_such_a_script_do_not_run_it(tmp_path):
    write(tmp_path, {"chooser.py": RULES + CHOOSER + "open('once', 'x').close()\nq.Cluster(Chooser)"})
    with q.Cluster(class_of("chooser.py"), runtime="live", transport="ipc") as c:
        assert c.propose("a").status == "ok"


@pytest.fixture(scope="module")
def scheduler():
    """Its worker is a process that has none of the tests' folders."""
    distributed = pytest.importorskip("distributed")
    http = {"dashboard": False, "dashboard_address": "127.0.0.1:0"}  # another test may have the usual port
    with distributed.LocalCluster(n_workers=1, threads_per_worker=2, scheduler_kwargs=http) as cluster:
        yield cluster.scheduler_address


EXPERIMENT = """
import json, pathlib, sys
import quorate as q

def hashes():
    import distributed
    with distributed.Client(sys.argv[1]) as client:
        for how in ({}, {"jobs": 2}, {"executor": client.get_executor()}):
            run = q.campaign(Chooser, seeds=2, nodes=3, events=100, **how).violations[0].run
            yield run["hash"]
    pathlib.Path("run.json").write_text(json.dumps(run))
    yield q.shrink(run)["hash"]

if sys.argv[1:]:
    print(*hashes())
"""
LAYOUTS = {  # the files, their folder, and how the experiment gets the class
    "script": ({}, "", RULES + CHOOSER),
    "notebook": ({}, "", RULES + CHOOSER),
    "flat": (FLAT, "", "from chooser import Chooser"),
    "package": (PACKAGE, "", "from mine.node import Chooser"),
    "src": (PACKAGE, "src", "from mine.node import Chooser"),
    "installed": (PACKAGE, "site-packages", "from mine.node import Chooser"),
}


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS)
def test_each_layout_gives_the_same_hashes(tmp_path, scheduler, layout):
    write(tmp_path / "other", FLAT)
    run = failing_run(class_of("other/chooser.py"))
    files, folder, start = LAYOUTS[layout]
    write(tmp_path / folder, files)
    write(tmp_path, {"script.py": start + EXPERIMENT, "elsewhere/empty": ""})
    experiment, replay = ["script.py"], ["-m", "quorate"]
    if layout == "notebook":  # its class is in no file, so the replay defines it again
        experiment, replay = ["-c", start + EXPERIMENT], ["-c", start + "raise SystemExit(q.cli.main())"]
    hashes = python(*experiment, scheduler, path=folder).stdout.split()
    assert hashes == [run["hash"]] * 3 + [q.shrink(run)["hash"]]
    done = python(*replay, "replay", "--json", "../run.json", cwd="elsewhere", code=1)
    assert json.loads(done.stdout)["hash"] == run["hash"] and "changed" not in done.stderr


POOL = """
import importlib, multiprocessing, pathlib, sys
from concurrent.futures import ProcessPoolExecutor
import quorate as q

def show(kind):
    try:
        print(bool(q.campaign(kind, 1, nodes=3, events=100, executor=pool).violations))
    except q.ScriptError as error:
        print("refused" if "a worker has another version" in str(error) else error)

pool = ProcessPoolExecutor(1, multiprocessing.get_context(sys.argv[1]))
"""
EDITS = """
import chooser, second, rules
show(chooser.Chooser), show(second.Chooser)
pathlib.Path("rules.py").write_text("EAGER = True")
[*map(importlib.reload, (rules, chooser, second))]
show(chooser.Chooser), show(second.Chooser)
pathlib.Path("rules.py").write_text("EAGER = 0")
show(chooser.Chooser)  # neither side has reloaded
[*map(importlib.reload, (rules, chooser))]
pathlib.Path("rules.py").write_text("EAGER = 11")
show(chooser.Chooser)
"""


@pytest.mark.slow
def test_a_worker_runs_the_version_that_its_caller_has_loaded(tmp_path):
    write(tmp_path, FLAT | {"second.py": FLAT["chooser.py"], "rules.py": "EAGER = False"})
    assert python("-c", POOL + EDITS, "spawn").stdout.split() == ["False"] * 2 + ["True"] * 3 + ["False"]


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="its pool forks")
@pytest.mark.parametrize(("first", "last"), [("", "True"), ("sys.modules['cloudpickle'] = None", "refused")])
def test_a_worker_never_answers_with_an_older_cell(first, last):
    cells = "EAGER = False; show(Chooser); show(Chooser); EAGER = True; show(Chooser)"
    assert python("-c", POOL + first + CHOOSER + cells, "fork").stdout.split() == ["False", "False", last]


INITIALIZED = """
from concurrent.futures import ProcessPoolExecutor
import quorate as q
LIMIT = 0
def begin():
    global LIMIT
    LIMIT = 7
def limit(cluster):
    return LIMIT
if __name__ == "__main__":
    with ProcessPoolExecutor(1, initializer=begin) as pool:
        print(q.sweep("raft", seeds=1, time=0.1, measure=[limit], executor=pool)["limit"][0])
"""


@pytest.mark.slow
def test_work_sees_what_the_initializer_of_its_pool_has_set(tmp_path):
    (tmp_path / "script.py").write_text(INITIALIZED)
    assert float(subprocess.check_output([sys.executable, "script.py"], cwd=tmp_path)) == 7


SETTINGS = {
    "rules.py": """
import enum
Mode = enum.Enum("Mode", "SAFE EAGER")
EAGER, MODES, CALLS = False, (Mode.SAFE,), 0
def eager():
    return Mode.EAGER in MODES
def calls(cluster):
    global CALLS
    CALLS += 1
    return CALLS
class Base:
    eager = False
class Config(Base):
    pass
""",
    "chooser.py": "import rules"
    + CHOOSER.replace("EAGER", "rules.EAGER or rules.eager() or rules.Config.eager"),
}
CHANGES = """
import chooser, rules
from unittest.mock import patch
EAGER = False
if __name__ == "__main__":
    show(chooser.Chooser)
    for change in (rules, "EAGER", True), (rules, "MODES", (rules.Mode.EAGER,)), (rules.Config, "eager", 1):
        with patch.object(*change):
            show(chooser.Chooser)
        show(chooser.Chooser)
    EAGER = True
    show(Chooser)
    assert list(q.sweep("raft", seeds=1, time=0.1, measure=[rules.calls], executor=pool)["calls"]) == [1]
    assert list(q.sweep("raft", seeds=1, time=0.1, measure=[rules.calls], executor=pool)["calls"]) == [2]
"""


@pytest.mark.slow
@pytest.mark.parametrize("first", ["", "sys.modules['cloudpickle'] = None"])
def test_a_worker_gets_the_settings_of_modules_and_classes(tmp_path, first):
    write(tmp_path, SETTINGS | {"script.py": POOL + first + CHOOSER + CHANGES})
    assert python("script.py", "spawn").stdout.split() == ["False", "True"] * 4


def test_a_replay_in_an_edited_copy_names_the_file_that_it_loads(tmp_path):
    write(tmp_path / "original", PACKAGE)
    run = failing_run(class_of("original/mine/node.py"))
    write(tmp_path, PACKAGE)
    q.replay(run).close()
    write(tmp_path, {"mine/rules.py": "EAGER = False"})
    with pytest.warns(UserWarning, match=r"loads .*original.mine.node\.py, and not"):
        q.replay(run).close()


def test_the_advice_for_a_moved_package_works(tmp_path):
    write(tmp_path / "old", PACKAGE)
    write(tmp_path, {"run.json": json.dumps(failing_run(class_of("old/mine/node.py")))})
    (tmp_path / "old").rename("src")
    with pytest.raises(q.NotFoundError, match="the directory that holds the package mine to PYTHONPATH"):
        q.replay("run.json")
    assert "agreement" in python("-m", "quorate", "replay", "run.json", path="src", code=1).stdout


VARIANTS = """
import enum, fractions
Mode = enum.Enum("Mode", "SAFE EAGER")
CONFIG = {"modes": [Mode.SAFE]}
""" + CHOOSER.replace("EAGER", "Mode.EAGER in CONFIG['modes']").replace(
    "(1, value)", "(1, [value, str(CONFIG)])"
)


def run_of_a_variant(tmp_path, more="0"):
    write(tmp_path, {"chooser.py": VARIANTS})
    kind, module = class_of("chooser.py"), sys.modules["chooser"]
    with patch.dict(module.CONFIG, modes=[module.Mode.EAGER], more=eval(more, vars(module))):
        return failing_run(kind), module


def test_a_run_keeps_its_settings_beside_another_version_of_its_package(tmp_path):
    """As after an upgrade into a new environment: the run names the old one's file."""
    files = {"mine/__init__.py": "", "mine/node.py": VARIANTS + '    fault_model = {"crashes": "0"}\n'}
    write(tmp_path, {f"{folder}/{name}": text for folder in ("old", "new") for name, text in files.items()})
    start = "import quorate as q, mine.node as m, json\n"
    saves = "m.CONFIG['modes'] = [m.Mode.EAGER]\n"
    saves += "q.campaign(m.Chooser, seeds=1, nodes=3, events=100).violations[0].save('../run.json')"
    python("-c", start + saves, cwd="old")
    replays = "json.dump(small := q.shrink('../run.json'), open('../small.json', 'w'))\n"
    replays += "hashes = [q.replay(run).hash for run in ('../run.json', small)]\n"
    replays += "json.dump(hashes, open('../hashes.json', 'w'))"
    python("-c", start + replays, cwd="new")
    run, small, hashes = (json.loads(Path(f"{name}.json").read_text()) for name in ("run", "small", "hashes"))
    assert hashes == [run["hash"], small["hash"]] and small["code"] == run["code"]


def test_a_replay_borrows_the_settings_of_its_run(tmp_path):
    more = "{2: (-0.1,), (): b'a', 'é': [None, 1e999, -2**70, fractions.Fraction(1, 3), {1}, frozenset()]}"
    run, module = run_of_a_variant(tmp_path, more)
    with pytest.warns(UserWarning, match="uses the saved values: CONFIG was"):
        c, small = q.replay(run), q.shrink(run)
    assert c.hash == run["hash"] and small["code"] == run["code"]
    decisions = c.check()["agreement"].judged
    c.propose("later")
    assert c.check()["agreement"].judged == decisions + 1
    assert module.CONFIG["modes"] == [module.Mode.SAFE]


def test_a_replay_of_changed_code_only_names_the_settings(tmp_path):
    run, _ = run_of_a_variant(tmp_path)
    write(tmp_path, {"chooser.py": VARIANTS + "# edited"})
    with pytest.warns(UserWarning, match="has changed"), pytest.warns(match="present values: CONFIG was"):
        result = q.replay(run).check()
    assert finds_nothing(result) and "other-settings" in [caveat.kind for caveat in result.caveats]


def test_a_setting_may_have_the_name_of_an_attribute(tmp_path):
    source = VARIANTS.replace("self.decide(", "self.CONFIG = 0; self.decide(")
    write(tmp_path, {"chooser.py": source.replace("[Mode.SAFE]", "[Mode.EAGER]")})
    assert source != VARIANTS and "chooser:CONFIG" in failing_run(class_of("chooser.py"))["code"]["settings"]


def test_a_loaded_script_says_why_it_ended_too_early(tmp_path):
    write(tmp_path, {"a.py": "import sys; sys.argv[1]", "b.py": CHOOSER + "assert not q\nclass B(q.Node): 1"})
    with pytest.raises(q.ArgumentError, match="gets no arguments"):
        class_of("a.py")
    with pytest.raises(q.ArgumentError, match=r"AssertionError:  \(line"):
        class_of("b.py:B")
    assert class_of("b.py:Chooser")


def test_a_large_setting_is_only_named(tmp_path):
    run, _ = run_of_a_variant(tmp_path, "[1] * 9000")
    with pytest.warns(UserWarning, match="CONFIG was too large"), pytest.raises(q.FailedError):
        q.replay(run)


def test_a_replay_restores_an_inherited_setting_or_that_of_a_property(tmp_path):
    rest = (
        "    eager = True\nclass Sub(Chooser): pass\ndef short(run): return len(run.trace) < LIMIT\nLIMIT = 1"
    )
    write(tmp_path, {"chooser.py": CHOOSER.replace("EAGER", "self.eager") + rest})
    kind, module = class_of("chooser.py"), sys.modules["chooser"]
    run = q.campaign(kind, 1, nodes=3, events=100, properties=[module.short]).violations[0].run
    kind.eager, module.LIMIT = False, 10**9
    with pytest.warns(UserWarning, match="LIMIT was 1 and is 1000000000; Sub.eager was not set and is False"):
        assert "short" in [one.name for one in q.replay(run).check().violations]


def test_a_parcel_brings_the_dicts_of_its_module(tmp_path):
    write(tmp_path, {"rules.py": "CONFIG = {'n': [1]}\ndef read(): return CONFIG['n']"})
    rules = loaded("rules.py")
    first = parcel_of(rules.read)
    rules.CONFIG["n"].append(2)
    second = parcel_of(rules.read)
    assert [first(), second(), first()] == [[1], [1, 2], [1]]


RECORDS = """
import dataclasses, typing
class Pair(typing.NamedTuple):
    a: int
@dataclasses.dataclass
class Config:
    pair: Pair
CONFIG, NONE = Config(Pair(1)), Pair(0)
def rule(): return 1
def read(given=NONE): return CONFIG.pair.a, given is NONE, rule()
"""


def test_a_parcel_brings_dataclasses_and_refuses_a_replaced_function(tmp_path):
    write(tmp_path, {"rules.py": RECORDS})
    rules = loaded("rules.py")
    with patch.object(rules.CONFIG, "pair", rules.Pair(2)):
        changed = parcel_of(rules.read)
    with patch.object(rules, "rule", lambda: 2):
        replaced = parcel_of(rules.read)
    assert changed() == (2, True, 1)
    with pytest.raises(q.ScriptError, match=r"rules\.rule was replaced"):
        replaced()


@pytest.mark.slow
def test_a_machine_is_destroyed_after_its_module_was_cleared():
    kept = "os.cluster, os.module = q.Cluster(machine=q.StateMachine), "
    kept += "sys.modules['quorate._user.machines.machine']"
    assert python("-c", "import os, sys, quorate as q; " + kept).stderr == ""


def test_a_run_file_has_no_password(tmp_path):
    config = "CONFIG = {'eager': False, 'db': [{'Password': 'hunter2'}]}\nURL = 'redis://me:hunter2@db'"
    write(tmp_path, {"chooser.py": config + CHOOSER.replace("EAGER", "URL and CONFIG['eager']")})
    kind, module = class_of("chooser.py"), sys.modules["chooser"]
    with patch.dict(module.CONFIG, eager=True):
        run = failing_run(kind)
    with pytest.warns(UserWarning, match="saved values: CONFIG") as caught:
        assert q.replay(run).hash == run["hash"]
    assert "hunter2" not in f"{run} {caught[0].message}"
    del module.CONFIG["db"]
    with pytest.warns(UserWarning, match="present values: CONFIG"), pytest.raises(q.FailedError):
        q.replay(run)


@pytest.mark.parametrize(
    ("value", "saved"),
    [
        ("Bearer sk_live_4eC39HqLyjWDarjt", False),
        ("majority2of3", True),
        (b"\0 9f86d081884c7d65", False),
        ("read-your-writes n12 sha256", True),
        ("cafétéria \N{GRINNING FACE}", True),
    ],
)
def test_a_run_file_has_no_key_under_an_ordinary_name(tmp_path, value, saved):
    write(tmp_path, {"chooser.py": f"STRIPE = {value!a}" + CHOOSER.replace("EAGER", "STRIPE")})
    run = failing_run(class_of("chooser.py"))
    assert run["code"]["settings"]["chooser:STRIPE"] == (ascii(value) if saved else "hidden")
    assert q.replay(run).hash == run["hash"]


def test_a_replay_names_a_hidden_setting_that_it_cannot_restore(tmp_path):
    write(tmp_path, {"chooser.py": "MODE = ''" + CHOOSER.replace("EAGER", "MODE")})
    kind = class_of("chooser.py")
    with patch.object(sys.modules["chooser"], "MODE", "9f86d081884c7d65"):
        run = failing_run(kind)
    with pytest.warns(UserWarning, match="present values: MODE was hidden"), pytest.raises(q.FailedError):
        q.replay(run)


@pytest.mark.slow
def test_twice_gets_a_setting_that_looks_like_a_password(tmp_path):
    head = "EAGER, PASSWORD = True, 'a'"
    write(tmp_path, {"chooser.py": head + CHOOSER.replace("(1, value)", "(1, PASSWORD > 'a' and hash('x'))")})
    kind = class_of("chooser.py")
    assert q.twice(kind, spec={"events": 100}).same
    sys.modules["chooser"].PASSWORD = "b"
    assert not q.twice(kind, spec={"events": 100}).same


@pytest.mark.slow
@pytest.mark.parametrize("eager", [True, False])
def test_twice_gets_the_settings_but_not_what_each_import_computes(tmp_path, eager):
    head = f"import os\nEAGER, SALT = {not eager}, os.urandom(8).hex()"
    write(tmp_path, {"chooser.py": head + CHOOSER.replace("(1, value)", "(1, SALT)")})
    kind = class_of("chooser.py")
    sys.modules["chooser"].EAGER = eager
    assert q.twice(kind, spec={"events": 100}).same != eager


@pytest.mark.slow
def test_a_live_node_has_the_settings_of_the_script(tmp_path):
    says = CHOOSER.replace("reply(ticket)", "reply(ticket, f'{rules.QUORUM} {rules.limits.n} {rules.f()}')")
    rules = "class Limits: pass\nlimits = Limits()\nQUORUM = limits.n = 3\ndef f(): return 3"
    write(tmp_path, {"rules.py": rules, "chooser.py": "import rules\nEAGER = False" + says})
    live = partial(q.Cluster, class_of("chooser.py"), nodes=1, runtime="live", transport="ipc")
    sys.modules["rules"].QUORUM = sys.modules["rules"].limits.n = 2
    with live() as c:
        assert c.propose("x", node=1).answer == b"2 2 3"
    sys.modules["rules"].f = lambda: 2
    with pytest.raises(q.QuorateError, match=r"rules\.f was replaced"):
        live()


@pytest.mark.slow
def test_a_replay_keeps_the_other_runs_of_a_script_that_clears_them(tmp_path):
    rest = "shutil.rmtree('runs', True)\nq.campaign(Chooser, N, events=100 * N, save='runs')"
    write(tmp_path, {"chooser.py": "import shutil, sys\nN = len(sys.argv)\n" + RULES + CHOOSER + rest})
    python("chooser.py", "two", "three")
    saved = {file: file.read_bytes() for file in Path("runs").iterdir()}
    q.replay("runs/Chooser-2.run.json").close()
    assert len(saved) == 3 and {file: file.read_bytes() for file in Path("runs").iterdir()} == saved


def test_a_local_function_travels_without_its_module():
    assert not parcel_of(lambda: RULES).sources
