"""A part of the Python package imports only the parts before it. Imports for types alone do not count."""

import ast
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))
from project import FILES, read, report

BINDING = "_quorate _system errors types _bridge plain _user _results _models _play _cluster"
BINDING += " _runs _deploy _bench playing adapter services"
TEACHING = "textbook museum"
APPLICATIONS = (
    "_marking _soak demo prove _pytest_item testing _pytest_marked strategies pytest_plugin aio cli __main__"
)
ORDER = [*BINDING.split(), *TEACHING.split(), *APPLICATIONS.split(), "_moved", "__init__"]
USER = ["calls", "objects", "sharing", "source", "machines", "protocols", "properties", "hosting"]  # in _user
TYPES = "python/quorate/types.py"  # generated; it only names types

# This list may only get shorter.
UPWARDS = {
    "_bridge/convert.py imports _user.protocols.byzantine",
    "_bridge/convert.py imports _user.properties.specification",
    "_bridge/convert.py imports _cluster.topology",
    "_bridge/convert.py imports _results.catalogue",
    "_results/history.py imports _cluster.event_loop",
    "_user/hosting/recall.py imports _marking.repeat",
    "_runs/grading.py imports _marking.marks",
}


def imported(node):
    """The modules that the code imports, also inside functions."""
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
    elif isinstance(node, ast.ImportFrom) and node.module == "quorate":
        yield from (f"quorate.{alias.name}" for alias in node.names if alias.name in ORDER)
    elif isinstance(node, ast.ImportFrom):
        yield node.module or ""
    elif isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING"):
        yield from imported(ast.Module(node.orelse, []))
    elif not isinstance(node, ast.expr):
        for child in ast.iter_child_nodes(node):
            yield from imported(child)


def floor(parts):
    inside = parts[0] == "_user" and parts[1] != "__init__"
    return ORDER.index(parts[0]), USER.index(parts[1]) if inside else 0


def upwards(path, text):
    here = floor(path.removesuffix(".py").split("/"))
    ours = [name.partition(".")[2] for name in imported(ast.parse(text)) if name.startswith("quorate.")]
    return {f"{path} imports {name}" for name in ours if floor(name.split(".")) > here}


def test_imports_follow_the_layers():
    found = set()
    for path in FILES:
        if path.startswith("python/quorate/") and path.endswith(".py") and path != TYPES:
            found |= upwards(path.removeprefix("python/quorate/"), read(path))
    report([*sorted(found - UPWARDS), *(f"remove the exception: {line}" for line in UPWARDS - found)])


def test_an_import_upwards_is_found():
    assert upwards("_runs/x.py", "def f():\n from quorate import cli") == {"_runs/x.py imports cli"}
    assert upwards("_user/objects/x.py", "from quorate._user.protocols.node import Node")
    assert not upwards("_user/protocols/x.py", "from quorate._user.objects import state")
    assert not upwards("_runs/x.py", "if TYPE_CHECKING:\n import quorate.cli\nimport quorate.errors")
