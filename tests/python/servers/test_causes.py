"""A campaign of servers groups its seeds by cause."""

import json
import shlex
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from textwrap import indent

import pytest
import quorate as q
from lua_support import run_lua
from program_support import virtual
from quorate.cli import main

pytestmark = virtual
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # the server refuses it
PYTHON = 'Traceback (most recent call last):\n  File "a.py", line 1, in f\n  File "b.py", line %s, in g\n%s\n'
# The seed decides the process id. Each seed logs a KeyError, and some exit with an error in line 1 or 2.
FLAKY = f"""
printf '{PYTHON}' 9 "KeyError: $$"; sleep 2
[ $(($$ % 3)) != 0 ] || sleep 99
printf '{PYTHON}' $(($$ % 3)) "OSError: $$"; exit 1
"""
GROUP = (
    '  + Exception Group Traceback (most recent call last):\n  |   File "a.py", line 1, in f\n'
    "  | ExceptionGroup: 7\n  +-+---------------- 1 ----------------\n"
    + indent(PYTHON % (3, "OSError: 7"), "    | ")
    + "    +------------------------------------\n"
)
JAVA = 'Exception in thread "T-7" java.io.IOException: 7\n\tat A.f(A.java:1)\n\tat A.g(A.java:2)\n'
NODE = "TypeError [ERR_X]: 7\n    at f (/a.js:3:9)\n    at /a.js:5:1\n"
GO = "panic: 7\n\ngoroutine 7 [running]:\npanic()\n\t/go/src/runtime/panic.go:9 +0x1\nf()\n\t/a.go:3 +0x1\n"


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def campaign(command, test="sleep 3", seeds=1, **options):
    server = q.Server(command=command, ready="true", test=CALL + test)
    return q.campaign(server, seeds=seeds, nodes=1, recovery=0, determinism="skip", **options)


def causes(result):
    return sorted((one["property"], one["type"], one["place"]) for one in result.causes)


def test_places_split_groups_and_values_do_not():
    result = campaign(FLAKY, seeds=range(7, 13))
    exits = [("no-exception", "OSError", f"b.py:{line}") for line in (1, 2)]
    assert causes(result) == [("", "KeyError", "b.py:9"), *exits]
    first, second, logged = result.causes
    assert sorted(first["seeds"] + second["seeds"]) == [one.seed for one in result.violations]
    assert logged["count"] == 6 and logged["passed"] == 6 - len(result.violations) > 0
    assert "OSError at b.py:2" in str(result) and f"n0 | {logged['text']}" in str(result)
    with q.replay(second["run"]) as c:
        assert c.check()["no-exception"].text == second["text"]


def test_each_language_has_a_type_and_a_place():
    Path("stacks").write_text(JAVA + NODE + GO + "thread 'pool-7' panicked at a.rs:1:2:\n")
    assert causes(campaign("cat stacks; sleep 2; false")) == [
        ("", "TypeError", "/a.js:3"),
        ("", "java.io.IOException", "A.java:1"),
        ("", "panic", "/a.go:3"),
        ("", "panic", "a.rs:1"),
        ("no-exception", "", ""),  # it has survived them
    ]


@pytest.mark.slow(but=["pytest"])
@pytest.mark.parametrize(
    ("output", "kind", "place"),
    [
        (
            "___ test_a ___\nt.py:9: in test_a\nE   assert 1 == 7\nt.py:4: in f\n",
            "AssertionError",
            "t.py:4 in test_a",
        ),
        (PYTHON % (2, "app.Lost: key 7"), "app.Lost", "b.py:2"),
        (GROUP, "OSError", "b.py:3"),
        (JAVA, "java.io.IOException", "A.java:1"),
        ("--- FAIL: TestA (0.00s)\n    a_test.go:12: got 7\nFAIL\n", "", "a_test.go:12"),
        ("lost key 7\n", "lost key", ""),
    ],
    ids=["pytest", "python", "group", "java", "go", "plain"],
)
def test_a_failed_test_has_the_place_of_its_assertion(output, kind, place):
    Path("output").write_text(output)
    assert causes(campaign("sleep 99", "cat output; false")) == [("test", kind, place)]


@pytest.mark.slow
def test_each_failed_test_of_pytest_is_a_group():
    section = "___ test_{0} ___\nE   assert {0}\nt.py:4: AssertionError\n"
    Path("output").write_text("".join(map(section.format, ["a[1]", "a[2]", "b"])))
    a, b = campaign("sleep 99", "cat output; false").causes
    assert (a["place"], a["count"], b["place"]) == ("t.py:4 in test_a", 1, "t.py:4 in test_b")
    assert a["text"] == "in test_a: assert a[1]" and b["text"].endswith("assert b")


@pytest.mark.slow
def test_a_chain_has_its_last_exception_and_a_group_has_its_members():
    link = "\nDuring handling of the above exception, another exception occurred:\n\n"
    alone, chained = PYTHON % (1, "KeyError"), PYTHON % (2, "ValueError: two\nlines")
    Path("stacks").write_text(alone + link.join([alone, chained, GROUP]))
    found = causes(campaign("sleep 2; cat stacks; false"))
    assert found == [("", "KeyError", "b.py:1"), ("no-exception", "OSError", "b.py:3")]


@pytest.mark.slow
@pytest.mark.parametrize("package", ["", "site-packages/"])
def test_the_place_is_outside_the_standard_library(package):
    file = f"/usr/lib/python3.11/{package}b.py"
    Path("stack").write_text(PYTHON.replace("b.py", file) % (2, "OSError"))
    for commands in [("cat stack; sleep 99", "true"), ("sleep 99", "cat stack; false")]:
        assert causes(campaign(*commands))[0][2] == (f"{file}:2" if package else "a.py:1")


@pytest.mark.slow
def test_a_long_test_may_be_endless_and_has_a_replay_command(capsys):
    test = json.dumps(CALL + "while sleep 2; do echo on; done")
    Path("endless.toml").write_text(f'command = "sleep 999"\nready = "true"\ntest = {test}\n')
    main(["test", "--server=endless.toml", "--node-count=1", "--time-limit=1"])
    said = " ".join(capsys.readouterr().out.split())
    assert "endless loop" in said and "replay it: " in said and "shrink it: " not in said


@pytest.mark.slow
def test_an_exit_with_its_own_message_is_not_blamed_on_a_handled_exception():
    found = causes(campaign(f"sleep 2; printf '{PYTHON}' 9 KeyError; sleep 0.5; echo no license: $$; false"))
    assert found == [("", "KeyError", "b.py:9"), ("no-exception", "no license", "")]


@pytest.mark.slow
def test_jobs_and_workers_change_no_group():
    with ThreadPoolExecutor(2) as workers:
        ways = [{"jobs": 1}, {"jobs": 3}, {"executor": workers}]
        one, *others = (campaign(FLAKY, seeds=12, **way).causes for way in ways)
    assert len(one) == 3 and others == [one, one]


@pytest.mark.slow
def test_the_command_and_lua_show_a_trace_of_passing_seeds(capsys):
    fields = {"command": FLAKY, "ready": "true", "test": CALL}
    Path("app.toml").write_text("".join(f"{name} = {json.dumps(text)}\n" for name, text in fields.items()))
    flags = ["--server=app.toml", "--seeds=2", "--node-count=1", "--option=recovery=0", "--save=my runs"]
    assert main(["test", *flags]) == 3  # no server answers, so nothing is checked
    said = capsys.readouterr().out
    lua = run_lua("""
        local q = require "quorate"
        local result = q.campaign { q.server "app.toml", seeds = 2, nodes = 1, options = { recovery = 0 } }
        print(result, assert(q.replay(result.causes[1].run)))
    """)
    heading = "also seen in 2 seeds (1, 2), of which 2 passed: KeyError at b.py:9"
    assert heading in said and heading in lua.stdout, lua.stderr
    assert main(shlex.split(said.partition("with all logs: quorate ")[2].splitlines()[0])) == 3
    (log,) = Path("my runs").glob("app*-1/n0.log")  # a later server of one name gets a number
    assert "KeyError" in log.read_text()


@pytest.mark.slow
def test_a_note_on_what_quorate_lacks_is_no_evidence():
    probe = "python3 -S -c 'import socket; socket.socket(socket.AF_INET6)' 2>/dev/null || :"
    server = q.Server(command=f"echo serves; {probe}; sleep 99", ready="true", client="cat >/dev/null")
    found = q.campaign(server, 1, nodes=1, workload="lin-kv", time_limit=1, recovery=0, determinism="skip")
    assert [line for cause in found.causes for line in cause["log"]][:1] == ["n0 | serves"]
    assert "IPv6" not in str(found.causes)
