"""The runner of the previous release's tests leaves out only repeats, and excuses only listed failures."""

import importlib
import shutil

import pytest
from checkout import ROOT

pytestmark = pytest.mark.linux("the suite of the previous release runs only there")
with pytest.MonkeyPatch.context() as patch:
    patch.syspath_prepend(ROOT / "tests/released")
    suites = importlib.import_module("suites")


def release_with(tmp_path, files):
    (tests := tmp_path / "source/tests").mkdir(parents=True)
    for name, lines in files.items():
        (tests / name).write_text("\n".join(lines))
    return tests.parent


def test_the_list_is_well_formed():
    _, races = suites.expected((ROOT / "tests/released/expected.txt").read_text("utf-8"))
    for todays in races.values():
        name = todays.replace(".", ":").rpartition(":")[2]
        assert name in (ROOT / suites.file_of(todays)).read_text("utf-8")


def test_an_entry_has_a_place_or_todays_test():
    text = "text | why\n  f::a[x | y] | 3\nrace | why\n  f::b | tests/g::b\n"
    assert suites.expected(text) == ({"f::a[x | y]": "3"}, {"f::b": "tests/g::b"})


@pytest.mark.parametrize(
    "text",
    [
        "flaky | why",
        "text",
        "  f::a | 3",
        "text | why\n  f::a",
        f"text | why\n  f::a | {suites.NO_LINE}",
        "text | why\n  f::a | 3\nrace | why\n  f::a | tests/g::a",
        "race | why\n  f::a | 4",
        "text | why\n  f::a | tests/g::a",
    ],
)
def test_a_malformed_list_is_refused(text):
    with pytest.raises(SystemExit):
        suites.expected(text)


def test_an_entry_excuses_one_failure():
    names = ["f", "f::same", "f::moved", "f::passes", "f::skips", "f::cases", "unselected::a"]
    fine = {"f::same": "3", "f::skips": suites.SKIPPED, "f::good": suites.PASSED}
    wrong = {"f::moved": "4", "f::passes": suites.PASSED, "f::cases[1]": "3", "f::unlisted": "3"}
    absent = dict.fromkeys(["f", "f::cases"], suites.ABSENT)
    assert suites.surprises(fine | wrong, dict.fromkeys(names, "3"), ["f"]) == wrong | absent


@pytest.mark.slow
def test_the_places_of_failures_in_python(tmp_path):
    tests = [
        "import helper, pytest",
        "def test_good(): pass",
        "def test_skips(): pytest.skip()",
        "def test_helper(monkeypatch): monkeypatch.chdir('..'); helper.parse()",
        "def test_chain():",
        "    try: helper.parse()",
        "    except ValueError: assert False, 'see\\ntests/test_a.py:99: in f'",
        "@pytest.fixture",
        "def leaky(): yield; 1 / 0",
        "def test_twice(leaky): assert False",
    ]
    helper = ["import json", "def parse(): json.loads('')"]
    source = release_with(tmp_path, {"test_a.py": tests, "helper.py": helper, "test_b.py": ["import gone"]})
    assert suites.run_python(source, ["tests"], 2) == {
        "tests/test_a.py::test_good": suites.PASSED,
        "tests/test_a.py::test_skips": suites.SKIPPED,
        "tests/test_a.py::test_helper": "4 > helper.py:2 JSONDecodeError",
        "tests/test_a.py::test_chain": "7",
        "tests/test_a.py::test_twice": "10 and 9 ZeroDivisionError",
        "tests/test_b.py": "1 ModuleNotFoundError",
    }


@pytest.mark.skipif(not shutil.which("lua5.4"), reason="needs Lua")
def test_the_places_of_failures_in_lua(tmp_path):
    unit = [
        "local lu = require 'luaunit'",
        "local function helper() lu.assertTrue(false) end",
        "function test_bad() helper() end",
        "function test_good() end",
        "os.exit(lu.LuaUnit.run())",
    ]
    source = release_with(tmp_path, {"unit.lua": unit, "plain.lua": ["assert(true)", "assert(false)"]})
    outcomes = suites.run_lua_or_c(source, "tests/unit.lua")
    assert outcomes == {"tests/unit.lua::test_bad": "3 > 2", "tests/unit.lua::test_good": suites.PASSED}
    outcomes = suites.run_lua_or_c(source, "tests/unit.lua", ["tests/unit.lua::test_bad", "other::test_good"])
    assert outcomes == {"tests/unit.lua::test_good": suites.PASSED}
    assert suites.run_lua_or_c(source, "tests/plain.lua") == {"tests/plain.lua": "2"}


def test_a_listed_failure_in_c_does_not_hide_a_later_crash():
    output = "1..3\nnot ok 1 - bad\n# 1 != 2\n# tests/a.c:7: error: Failure!\nok 2 - good\n"
    outcomes = {"tests/a.c::bad": "7", "tests/a.c::good": suites.PASSED, "tests/a.c": suites.NO_LINE}
    assert suites.read_tap("tests/a.c", -6, output) == outcomes


@pytest.mark.slow
def test_only_the_chosen_functions_and_classes_run(tmp_path):
    lines = ["import pytest", "@pytest.mark.parametrize('x', ['a::b'])", "def test_a(x): pass"]
    lines += ["def test_a_b(): assert 0", "class TestC:", "    def test_d(self): pass"]
    source = release_with(tmp_path, {"test_x.py": lines})
    chosen = {"tests/test_x.py::test_a", "tests/test_x.py::TestC"}
    (source / "conftest.py").write_text(suites.CONFTEST.format(chosen=chosen))
    (source / "test_example.py").write_text("def test_e(): pass")
    assert list(suites.run_python(source, ["test_example.py", "tests"], 1)) == [
        "test_example.py::test_e",
        "tests/test_x.py::test_a[a::b]",
        "tests/test_x.py::TestC::test_d",
    ]


SUITE = {
    "tests/python/conftest.py": "def place(): return 'place 0'",
    "tests/python/support/help.py": "LIMIT = 'limit 0'\ndef near(): return LIMIT\ndef far(): return 'far 0'",
    "tests/python/support/nodes.py": "class Node: kind = 'node 0'",
    "tests/programs/probe.c": "probe 0",
    "tests/python/test_a.py": """
import pytest, help
from help import near
from quorate.module_0 import name
ROOT = Path(__file__).parents[2]
TABLE = {}
TABLE['row'] = 'row 0'
@pytest.fixture(autouse=True)
def always(): 'doc 0'; return 'always 0'
def named(): return 'named 0'
@pytest.mark.slow(but=['tier 0'])
def test_plain(): 'doc 0'; assert 'own 0'
def test_fixture(place): pass
@pytest.mark.usefixtures('named')
def test_named(): pass
def test_helper(): near()
def test_module(): help.far()
def test_table(): TABLE
def test_import(): name
def test_process(): start('nodes:Node')
def test_program(): ROOT / 'tests/programs'
def test_package(): f'{ROOT}/lua/?.lua'
""",
}
EVERY = "plain fixture named helper module table import process program package"


def chosen(old, *later):
    def suite(files):
        public = [name for name in files if "/test_" in name]
        return suites.Suite({name: text.encode() for name, text in files.items()}, public)

    return {test.partition("::test_")[2] for test in suites.tests_to_run(suite(old), map(suite, later))}


@pytest.mark.parametrize(
    ("edited", "expected"),
    {
        "doc 0": "",
        "tier 0": "",
        "own 0": "plain",
        "place 0": "fixture",
        "named 0": "named",
        "limit 0": "helper module",
        "far 0": "module",
        "row 0": "table",
        "module_0": "import",
        "node 0": "process",
        "probe 0": "program",
        "always 0": EVERY,
    }.items(),
)
def test_an_old_test_runs_if_anything_that_it_reaches_differs(edited, expected):
    later = {name: text.replace(edited, edited[:-1] + "1") for name, text in SUITE.items()}
    assert chosen(SUITE, later) == set(expected.split())
    assert chosen(SUITE, later, SUITE) == set()


def test_a_test_that_has_moved_runs_once_unless_it_reads_its_release():
    reads = ["ROOT / 'docs'", "open('examples/a.py')", "Path(__file__).with_name('hashes')", "PAGE"]
    text = "PAGE = ROOT / 'README.md'\ndef test_moved(): pass\n"
    text += "\n".join(f"def test_{i}(): {read}" for i, read in enumerate(reads))
    assert chosen({"tests/python/test_a.py": text}, {"tests/python/b/test_c.py": text}) == set("0123")
