"""The script that runs the tests of earlier releases excuses only the listed failures."""

import runpy
import shutil
from types import SimpleNamespace

import pytest
from checkout import ROOT

pytestmark = pytest.mark.linux("the suites of earlier releases run only there")
suites = SimpleNamespace(**runpy.run_path(str(ROOT / "tests/released/suites.py")))
OLDER, NEWER, *_ = suites.RELEASES


def release_with(tmp_path, files):
    (tests := tmp_path / "source/tests").mkdir(parents=True)
    for name, lines in files.items():
        (tests / name).write_text("\n".join(lines))
    return tests.parent


@pytest.mark.parametrize("release", suites.RELEASES)
def test_the_list_is_well_formed(release):
    assert suites.expected((ROOT / "tests/released/expected.txt").read_text("utf-8"), release)[0]


def test_an_entry_applies_to_its_releases():
    text = f"text | why\n  {OLDER} {NEWER} | f::a[x | y] | 3\nrace | why\n  {NEWER} | f::b | 4 > g.py:5\n"
    text += f"varying text | why\n  {OLDER} | f::c | 6\n"
    assert suites.expected(text, OLDER) == ({"f::a[x | y]": "3"}, {}, {"f::c": "6"})
    assert suites.expected(text, NEWER) == ({"f::a[x | y]": "3"}, {"f::b": "4 > g.py:5"}, {})


@pytest.mark.parametrize(
    "text",
    [
        "flaky | why",
        "text",
        f"  {OLDER} | f::a | 3",
        "text | why\n  0.0.1 | f::a | 3",
        f"text | why\n  {OLDER} | f::a",
        f"text | why\n  {OLDER} | f::a | {suites.NO_LINE}",
        f"text | why\n  {OLDER} | f::a | 3\nrace | why\n  {OLDER} | f::a | 4",
    ],
)
def test_a_malformed_list_is_refused(text):
    with pytest.raises(SystemExit):
        suites.expected(text, OLDER)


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
    assert suites.run_lua_or_c(source, "tests/plain.lua") == {"tests/plain.lua": "2"}


def test_a_listed_failure_in_c_does_not_hide_a_later_crash():
    output = "1..3\nnot ok 1 - bad\n# 1 != 2\n# tests/a.c:7: error: Failure!\nok 2 - good\n"
    outcomes = {"tests/a.c::bad": "7", "tests/a.c::good": suites.PASSED, "tests/a.c": suites.NO_LINE}
    assert suites.read_tap("tests/a.c", -6, output) == outcomes


@pytest.mark.slow
def test_a_test_with_a_race_must_pass_one_of_its_tries(tmp_path):
    lines = ["def test_broken(): assert 0", "def test_race(): pass", "def test_moved(): pass"]
    broken, race, moved = tests = [f"tests/test_a.py::test_{name}" for name in ("broken", "race", "moved")]
    outcomes = {broken: "1", race: "1", moved: "3"}
    suites.try_again(release_with(tmp_path, {"test_a.py": lines}), outcomes, dict.fromkeys(tests, "1"))
    assert suites.surprises(outcomes, {}, tests) == {broken: "1", moved: "3"}
