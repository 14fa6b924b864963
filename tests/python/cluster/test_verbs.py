"""The verbs of plans: one table in C, which Python, Lua, editors and the page of plans follow."""
# ruff: noqa: E501 - a row of a table is a line

import importlib.util
import inspect
import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
import quorate as q
from checkout import BUILD, ROOT


def module(path: Path):
    spec = importlib.util.spec_from_file_location(path.stem, path)
    made = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(made)
    return made


def in_lua(program: str, modules: Path = BUILD / "lua") -> str:
    """Arguments by position, by name, by a method's name in a plan, and as a plan's original fields are
    equivalent.
    """
    if not shutil.which("lua5.4") or not (BUILD / "lua/quorate/core.so").exists():
        pytest.skip("no lua5.4, or the Lua module is not built")
    path = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{modules}/?.so;;"}
    run = subprocess.run(
        ["lua5.4", "-"], input=program, env={**os.environ, **path}, capture_output=True, text=True
    )
    assert run.returncode == 0, run.stderr
    return run.stdout


def test_editors_and_the_page_know_every_verb():
    """The generated files match the core. If not, run python bindings/verbs.py."""
    for path, text in module(ROOT / "bindings/verbs.py").stubs().items():
        assert path.read_text(encoding="utf-8") == text, f"{path} is old: python bindings/verbs.py"


def test_the_page_has_an_example_of_each_verb():
    """The page has one example per verb, in the order of the table, and the core accepts each."""
    page = (ROOT / "docs/reference/faults.md").read_text(encoding="utf-8")
    examples = [json.loads(text) for text in re.findall(r'^\| `(\{"do".*?\})` \|', page, re.MULTILINE)]
    assert [e["do"] for e in examples] == [v["verb"] for v in q.verbs()]
    for example in examples:
        assert len(q.Plan([{"at": 1, **example}])) == 1


def test_methods_say_what_they_take():
    """Signatures and docstrings, as released programs and help() have them."""
    assert str(inspect.signature(q.Cluster.crash)).startswith("(self, node, disk='unsynced', effect=None, *")
    assert str(inspect.signature(q.Cluster.lie)).startswith("(self, node, probability, *, to='any'")
    assert list(inspect.signature(q.Cluster.loss).parameters)[:4] == ["self", "probability", "link", "both"]
    assert "wiped (nothing)" in q.Cluster.crash.__doc__ and "the sender" in q.Cluster.loss.__doc__
    for verb in q.verbs():
        assert verb["help"].endswith(".") and (verb["method"] is None or hasattr(q.Cluster, verb["method"]))


def test_every_way_to_say_it_is_the_same():
    """By place, by name, as a method's name in a plan, and as the fields that plans always had."""

    def plan(verb, **fields):
        return q.Plan().at(1, verb, **fields)

    assert plan("isolate", node=2) == plan("partition", shape="one", node=2)
    assert plan("partition", groups="halves") == plan("partition", shape="halves")
    assert plan("fill_disk", node=2) == plan("fill", node=2)
    assert plan("free") == plan("free", node="all")
    assert plan("loss", link=(1, 2), probability=1) == plan("loss", from_=1, to=2, probability=1)
    assert plan("lie", node=2, probability=1) == plan("lie", from_=2, probability=1)
    with q.Cluster("raft", nodes=5) as a, q.Cluster("raft", nodes=5) as b:
        a.crash(3, "wiped")
        a.reorder(0.1, 0.02, (1, 2), both=True)
        a.partition(iter([{1, 2}, [], range(3, 6)]))
        b.crash(node=3, disk="wiped")
        b.reorder(probability=0.1, spread="20ms", from_=1, to=2, both=True)
        b.partition([[1, 2], [3, 4, 5]])
        a.run(1)
        b.run(1)
        assert a.hash == b.hash


# A call in Python, the same in Lua, and what both say.
REFUSED = [
    ('c.crash(1, disk="wipd")', 'c:crash(1, { disk = "wipd" })', "'disk' 'wipd' is not known; did you mean 'wiped'?"),
    ("c.crash(1, dsk=1)", "c:crash(1, { dsk = 1 })", "field 'dsk' is not known; did you mean 'disk'?"),
    ('c.crash("leadr")', 'c:crash "leadr"', "'node' 'leadr' is not known; did you mean 'leader'?"),
    ("c.crash(c.leader)", "c:crash(c.leader)", "'crash' needs 'node'; `leader` has no value while there is no leader"),
    ("c.crash()", "c:crash()", "'crash' needs 'node'"),
    ("c.heal(1)", "c:heal(1)", "'heal' takes at most 0 values without a name, not 1"),
    ("c.crash(1, node=2)", "c:crash(1, { node = 2 })", "'node' is given twice"),
    ('c.partition("halfs")', 'c:partition "halfs"', "did you mean 'halves'?"),
    ("c.loss(0.1, link=(1, 2), to=3)", "c:loss(0.1, { link = { 1, 2 }, to = 3 })", "it has both 'link' and 'to'"),
    ("c.crsh(1)", "c:crsh(1)", "a cluster has no 'crsh'; did you mean 'crash'?"),
    ('q.Plan().at(1, "crsh", node=1)', 'q.plan():at(1, "crsh", { node = 1 })', "did you mean 'crash'?"),
    ('q.Plan().at(1, "loss", prob=1)', 'q.plan():at(1, "loss", { prob = 1 })', "field 'prob' is not known"),
]  # fmt: skip


def test_refusals_are_the_same_in_lua():
    """The messages come from C, and suggest the nearest name."""
    calls = "\n".join(f"says(function() return {lua} end)" for _, lua, _ in REFUSED)
    said = in_lua(f"""
        local q = require "quorate"
        local c = q.cluster {{ nodes = 5 }}
        local function says(call)
           local done, message = pcall(call)
           assert(not done)
           print((message:gsub("^[^ ]*:%d+: ", "")))
        end
        {calls}
    """).splitlines()
    with q.Cluster("raft", nodes=5) as c:
        for (call, _, words), lua in zip(REFUSED, said, strict=True):
            with pytest.raises((q.UsageError, AttributeError)) as caught:
                eval(call, {"c": c, "q": q})
            assert words in str(caught.value) and str(caught.value) == lua


# A verb and an option that the core does not have, each one row of a table.
ROWS = {
    "core/src/fault/verbs.c": (
        "static const struct verb verbs[] = {",
        """{FAULT_CRASH, FAULT_RESTART, 0, "scram", "scram", "Kills a node, and keeps its disk.",
            {NEEDS(NODE), TAKES(DISK, "\\"kept\\""), NAMED(EFFECT, NULL)}},""",
    ),
    "core/src/runtime/options.c": (
        "static const struct option_spec specs[] = {",
        """{"known_sessions", OPTION_INTEGER, AT(sessions), 1, 1e6, "1024", NULL, "as sessions"},""",
    ),
}


def python_binding(folder: Path) -> str:
    """Its object files."""
    source, build = folder / "_quorate.c", ROOT / "bindings/python"
    header = ROOT / "core/include/quorate.h"
    module(build / "build_ffi.py").main(str(header), str(build / "callbacks.cdef"), str(source))
    include = [f"-I{header.parent}", f"-I{ROOT}/core/src", f"-I{sysconfig.get_path('include')}"]
    sources = [source, *build.glob("*.c")]
    subprocess.run(["cc", "-w", "-fPIC", *include, f"-I{build}", "-c", *sources], cwd=folder, check=True)
    return " ".join(f"{folder}/{one.stem}.o" for one in sources)


@pytest.fixture(scope="module")
def more(tmp_path_factory) -> Path:
    """A folder with both extensions, built from a core that has these rows. All else is taken from the
    build.
    """
    ninja = shutil.which("ninja") or str(Path(sys.executable).parent / "ninja")
    steps = subprocess.run(
        [ninja, "-C", BUILD, "-t", "commands", "lua/quorate/core.so"], capture_output=True, text=True
    ).stdout.splitlines()
    if not steps or not (BUILD / "lua/quorate/core.so").exists():
        pytest.skip("the Lua module is not built")

    def run(command: str) -> None:
        subprocess.run(command, shell=True, cwd=BUILD, check=True)

    folder = tmp_path_factory.mktemp("more")
    (folder / "quorate").mkdir()
    link = steps[-1].replace("lua/quorate/core.so", f"{folder}/quorate/core.so")
    link = re.sub(r"-Wl,--dependency-file=\S+", "", link)  # a newer linker would write into the build
    for name, (table, row) in ROWS.items():
        text, changed = (ROOT / name).read_text(encoding="utf-8"), folder / Path(name).name
        assert text.count(table) == 1, f"{name} has another table"
        changed.write_text(text.replace(table, table + row), encoding="utf-8")
        united, copy = f"united/{Path(name).parent}/all.c", changed.with_suffix(".all.c")
        copy.write_text((BUILD / united).read_text().replace(name.removeprefix("core/src/"), str(changed)))
        [step] = [one for one in steps if one.rstrip("'\"").endswith(united)]
        made = f"CMakeFiles/quorate_objects.dir/{united}.o"
        run(step.rpartition(" -c ")[0].replace(made, f"{changed}.o") + f" -O0 -c {copy}")
        link = link.replace(made, f"{changed}.o")
    run(link)
    own = re.compile(r"\S*quorate_lua\.dir\S*\.o ")
    link = own.sub(
        "",
        link.replace("/quorate/core.so", "/quorate/_quorate.so").replace("bindings/lua", "bindings/python"),
    )
    run(link.replace(" -o ", f" {python_binding(folder)} -o ", 1))
    return folder


@pytest.mark.slow
@pytest.mark.linux("it compiles with the commands of build/dev")
def test_a_new_verb_and_option_work_from_python(more):
    """Added in C alone: as a method, in a plan, in the list, and as an option."""
    program = f"""
import importlib.util, sys
spec = importlib.util.spec_from_file_location("quorate._quorate", "{more}/quorate/_quorate.so")
sys.modules[spec.name] = importlib.util.module_from_spec(spec)
spec.loader.exec_module(sys.modules[spec.name])
import inspect
import quorate as q
with q.Cluster("raft", known_sessions=5) as c:
    c.wait_leader()
    c.scram(1, effect=0)
    c.apply(q.Plan().at(1, "scram", node=2))
    c.run(2)
    print([n.up for n in c.status().nodes], c.status().options["sessions"])
print(q.verbs()["scram"]["help"], inspect.signature(q.Cluster.scram))
"""
    run = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert run.returncode == 0, run.stderr
    assert run.stdout.splitlines() == [
        "[False, False, True] 5",
        "Kills a node, and keeps its disk. (self, node, disk='kept', *, effect=None)",
    ]


@pytest.mark.linux("it compiles with the commands of build/dev")
@pytest.mark.slow
def test_a_new_verb_and_option_work_from_lua(more):
    """The same from Lua."""
    said = in_lua(
        """
        local q = require "quorate"
        local c <close> = q.cluster { known_sessions = 5 }
        c:wait_leader()
        c:scram(1, { effect = 0 })
        c:apply(q.plan():at(1, "scram", { node = 2 }))
        c:run(2)
        for _, node in ipairs(c:status().nodes) do print(node.up) end
        print(c:status().options.sessions)
        """,
        more,
    )
    assert said.split() == ["false", "false", "true", "5"]
