"""The public names of private modules work in imports, in pickles and in reprs."""

from __future__ import annotations

import base64
import importlib
import inspect
import json
import pickle
import subprocess
import sys
import typing
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from quorate._moved import MOVED
from quorate._user.sharing.places import places_of
from quorate.cli import main, parser
from quorate.cli.families import COMMANDS, FAMILIES

PICKLES = json.loads((ROOT / "tests/data/pickles-0.3.0.json").read_text(encoding="utf-8"))
PACKAGE = Path(q.__file__).parent


def python(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, "-W", "error", *words], capture_output=True, text=True)


def test_each_public_name_imports_its_private_module() -> None:
    """A row for a file that exists would never be used."""
    for public, private in MOVED.items():
        assert importlib.import_module(f"quorate.{public}") is importlib.import_module(f"quorate.{private}")
        assert not (PACKAGE / f"{public}.py").exists()


def test_public_names_work_in_a_fresh_interpreter() -> None:
    """In each form, before the private module is loaded."""
    code = """
import quorate
assert quorate.cluster.Cluster is quorate.Cluster
from quorate.remote import node_command
from quorate import ring
assert ring.HashRing is quorate.HashRing
from quorate.plan import *
assert Plan is quorate.Plan
import quorate.accidents, quorate._soak.operator
assert quorate.accidents is quorate._soak.operator
"""
    done = python("-c", code)
    assert done.returncode == 0, done.stderr


def test_what_never_existed_does_not_import() -> None:
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("quorate.clusters")


@pytest.mark.parametrize("name", PICKLES)
def test_released_pickles_load(name: str) -> None:
    loaded = pickle.loads(base64.b64decode(PICKLES[name]))
    assert type(loaded) is getattr(q, {"Ill": "RepairRequest"}.get(name, name), type(q.protocols()))
    again = pickle.dumps(loaded)
    assert b"quorate._" not in again and str(pickle.loads(again)) == str(loaded) != ""


@pytest.mark.slow
def test_released_pickles_load_in_a_fresh_interpreter() -> None:
    code = "import base64, pickle, sys; print(pickle.loads(base64.b64decode(sys.argv[1])).seed)"
    assert python("-c", code, PICKLES["Violation"]).stdout == "1\n"


def test_public_names_show_no_private_module() -> None:
    """The module that a public name shows does have that name, so that `pickle`, `inspect` and `typing` find
    it.
    """
    for name in set(q.__all__) - {"aio"}:
        thing = getattr(q, name)
        if inspect.isfunction(thing) or (inspect.isclass(thing) and not typing.get_origin(thing)):
            assert "._" not in thing.__module__, name
            assert pickle.loads(pickle.dumps(thing)) is thing
    assert repr(q.Cluster) == "<class 'quorate.cluster.Cluster'>"
    assert typing.get_type_hints(q.Workload)["clients"] is int
    assert inspect.getsource(q.HashRing).startswith("class HashRing")


def test_the_top_of_the_package_is_small() -> None:
    assert len(list(PACKAGE.glob("*.py"))) <= 20


def test_the_help_lists_every_command_under_its_heading(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help"]) == 0
    blocks = {block.splitlines()[0]: block for block in capsys.readouterr().out.split("\n\n")}
    for heading, commands in FAMILIES.values():
        lines = blocks[f"{heading}:"].splitlines()[1:]
        assert [line.split()[0] for line in lines if line[2] != " "] == list(commands)
    assert len(COMMANDS) == sum(len(commands) for _, commands in FAMILIES.values())
    assert callable(parser().parse_args(["version"]).function)


def test_the_places_of_a_class_can_be_read_and_set() -> None:
    seen: list[int] = []

    class Counts(q.Node):
        total = 0

        def on_start(self) -> None:
            seen.append(Counts.total)

    places = {place.name: place for place in places_of(Counts)}
    places["Counts.total"].set(3)
    assert (Counts.total, places["seen"].words()) == (3, "the variable seen")
    assert places["seen"].get() is seen
