"""Leaves out the experiment of a script that has no ``__main__`` guard, when only its classes are needed.

The text decides, so no statement is stopped halfway, where it may just have emptied a file of results.
"""

from __future__ import annotations

import ast
from types import CodeType

from quorate._user.shared_code import mentions

_RUNS = ("Cluster", "campaign", "compare", "explore", "grade", "mark", "replay", "shrink", "sweep", "twice")
_DEFINITIONS = (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef, ast.Import, ast.ImportFrom)


def without_experiment(source: bytes, file: str) -> CodeType | None:
    """The script without the statements that start runs. After the first of them, only definitions stay, and
    assignments that use no result. None: it has no experiment, or the rest needs it, or opens a file.
    """
    tree = ast.parse(source, file)
    starters, lost, begun, changes = _starters(tree), {"open"}, False, False
    kept: list[ast.stmt] = []
    for statement in tree.body:
        guarded = isinstance(statement, ast.If) and "__name__" in _names(statement.test, ast.Load)
        defines = guarded or any(isinstance(one, _DEFINITIONS) for one in ast.walk(statement))
        assigns = isinstance(statement, ast.Assign | ast.AnnAssign | ast.AugAssign)
        follows = begun and (not assigns or _names(statement, ast.Load) & lost)
        if not defines and (follows or _calls(statement) & starters):
            begun, lost = True, lost | _names(statement, ast.Store)
            changes = changes or (not _calls(statement) & starters and _changes(statement, kept))
        else:
            kept.append(statement)
    if changes or not begun:
        return None
    code = compile(ast.Module(kept, []), file, "exec", dont_inherit=True)
    return code if lost.isdisjoint(mentions(code).globals) else None


def _changes(statement: ast.stmt, kept: list[ast.stmt]) -> bool:
    """Whether it may change a variable that a class or function reads, as ``LIMITS.update(...)`` does."""
    definitions = [one for one in kept if isinstance(one, _DEFINITIONS)]
    variables = {name for one in kept if one not in definitions for name in _names(one, ast.Store)}
    read = {name for one in definitions for name in _names(one, ast.Load)}
    parts = [one.value for one in ast.walk(statement) if isinstance(one, ast.Attribute | ast.Subscript)]
    return any(_names(one, ast.Load) & variables & read for one in parts)


def _starters(tree: ast.Module) -> set[str]:
    """The script's names for what starts a run, such as q.campaign, and its functions that call these."""
    found: set[str] = set()
    for one in tree.body:
        if isinstance(one, ast.Import):
            found |= {
                f"{a.asname or a.name}.{run}" for a in one.names if a.name == "quorate" for run in _RUNS
            }
        elif isinstance(one, ast.ImportFrom) and one.module == "quorate":
            found |= {a.asname or run for a in one.names for run in _RUNS if a.name in (run, "*")}
    calls = {one.name: _calls(one) for one in tree.body if isinstance(one, ast.FunctionDef)}
    while more := {name for name, called in calls.items() if called & found} - found:
        found |= more
    return found


def _calls(tree: ast.AST) -> set[str]:
    return {ast.unparse(one.func) for one in ast.walk(tree) if isinstance(one, ast.Call)}


def _names(tree: ast.AST, use: type) -> set[str]:
    return {one.id for one in ast.walk(tree) if isinstance(one, ast.Name) and isinstance(one.ctx, use)}
