"""Which Python tests of a release add something to the suites after it, and to the working tree's.

A test adds something if its code differs from that of every later test, or if it reads files of its release,
such as pages, examples or stored hashes. Its code includes every helper, fixture, constant and import that it
can reach, and all of tests/programs if it names that directory. In doubt, a name counts as reached.
"""

from __future__ import annotations

import ast
import functools
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import PurePosixPath

Use = tuple[str, str]  # a module's name, or "" for the file itself; and a name in it, or ALL
ALL, ALWAYS = "*", "what each test of the file depends on"
TIERS = re.compile(r"pytest\.mark\.(slow|linux)\b")  # the gate runs such tests anyway
PROGRAMS = "tests/programs"
# Those programs are compared. The other paths lead to the checkout's packages and build in every release.
COMPARED = re.compile(rf"ROOT( / f?'|\}}/)(lua|python|build|{PROGRAMS})\b|^ROOT = .*")
READS = re.compile(r"\b(ROOT|rootpath|rootdir)\b|(?<![.'])__file__|(?<![\w/.-])(docs|examples|bench|tests)/")


@dataclass
class Definition:
    code: list[str] = field(default_factory=list)
    uses: set[Use] = field(default_factory=set)
    reads: bool = False  # files of its release


def strip(tree: ast.AST) -> None:
    """Removes docstrings and the markers of tiers."""
    for node in ast.walk(tree):
        if isinstance(node, (ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
            if ast.get_docstring(node) is not None:
                del node.body[0]
            if not isinstance(node, ast.Module):
                node.decorator_list = [d for d in node.decorator_list if not TIERS.match(ast.unparse(d))]


def uses_of(statement: ast.stmt) -> Iterator[Use]:
    for node in ast.walk(statement):
        if isinstance(node, ast.Name):
            yield "", node.id
        elif isinstance(node, ast.arg):  # a fixture
            yield from [("", node.arg), ("conftest", node.arg)]
        elif isinstance(node, (ast.Import, ast.ImportFrom)):
            yield from (use for _, _, uses in imports_of(node) for use in uses)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield "", node.value  # as in usefixtures
            for imported, named in re.findall(r"\b(?:from|import) (\w+)|(\w+)(?:\.py\b|:\w)", node.value):
                yield imported or named, ALL  # by another process, or as "module:Class"


def imports_of(node: ast.Import | ast.ImportFrom) -> Iterator[tuple[str, str, set[Use]]]:
    """For each name that it binds: where that comes from, and what it may use."""
    module = (node.module or "") if isinstance(node, ast.ImportFrom) else ""
    for alias in node.names:
        uses = {(module.rpartition(".")[2], alias.name)} if module else {(alias.name, ALL)}
        yield (alias.asname or alias.name).partition(".")[0], f"{module} {alias.name}", uses


def names_of(statement: ast.stmt) -> list[str]:
    """The names that a statement of a module defines or changes."""
    if isinstance(statement, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
        automatic = any("autouse" in ast.unparse(decorator) for decorator in statement.decorator_list)
        return [ALWAYS if automatic else statement.name]
    if isinstance(statement, (ast.Assign, ast.AnnAssign, ast.AugAssign)):
        targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
        parts = [part for target in targets for part in ast.walk(target)]
        if not any(isinstance(part, ast.Attribute) for part in parts):
            return [part.id.replace("pytestmark", ALWAYS) for part in parts if isinstance(part, ast.Name)]
    return [ALWAYS]


@functools.cache
def definitions(text: bytes) -> dict[str, Definition]:
    found: dict[str, Definition] = defaultdict(Definition)
    strip(tree := ast.parse(text))
    for statement in tree.body:
        if isinstance(statement, (ast.Import, ast.ImportFrom)):
            for name, origin, uses in imports_of(statement):
                found[name].code += [origin] * origin.lstrip().startswith("quorate")
                found[name].uses |= uses
            continue
        code = ast.unparse(statement)
        if code.startswith("pytestmark") and TIERS.match(code.partition("= ")[2]):
            continue
        for name in names_of(statement):
            found[name].code += [code] * (name != "ROOT")  # it is the same place, wherever it is defined
            found[name].uses.update(uses_of(statement) if name != "ROOT" else [])
            found[name].reads |= bool(READS.search(COMPARED.sub("", code)))
    return dict(found)


class Suite:
    """The tests of one release. `public` has the files whose tests run."""

    def __init__(self, contents: Mapping[str, bytes], public: Iterable[str]) -> None:
        python = [path for path in contents if path.endswith(".py") and not path.startswith(PROGRAMS)]
        self.files = {path: definitions(contents[path]) for path in python}
        self.programs = {item for item in contents.items() if item[0].startswith(PROGRAMS)}
        self.modules: dict[str, list[str]] = defaultdict(list)
        for path in python:
            self.modules[PurePosixPath(path).stem].append(path)
        names = [(path, name) for path in public for name in self.files[path]]
        self.tests = {
            f"{path}::{name}": self.reached(path, name)
            for path, name in names
            if name.startswith(("test", "Test"))
        }

    def reached(self, path: str, test: str) -> list[Definition]:
        seen: dict[tuple[str, str], Definition] = {}
        todo = [(path, test)]
        while todo:
            file, name = place = todo.pop()
            if name == ALL:
                todo += [(file, each) for each in self.files[file]]
            elif name in self.files[file] and place not in seen:
                seen[place] = self.files[file][name]
                todo.append((file, ALWAYS))
                for module, used in seen[place].uses:
                    todo += [(other, used) for other in (self.modules.get(module, []) if module else [file])]
        return list(seen.values())


def code_of(reached: list[Definition]) -> frozenset[str]:
    return frozenset(code for definition in reached for code in definition.code)


def tests_to_run(suite: Suite, later: Iterable[Suite]) -> set[str]:
    """Each as "FILE::FUNCTION" or "FILE::CLASS"."""
    known: dict[frozenset[str], bool] = defaultdict(bool)  # for each later test: with the same programs?
    for other in later:
        same_programs = suite.programs <= other.programs
        for reached in other.tests.values():
            known[code_of(reached)] |= same_programs

    def adds(reached: list[Definition]) -> bool:
        code = code_of(reached)
        if code not in known or any(definition.reads for definition in reached):
            return True
        return not known[code] and any(PROGRAMS in text for text in code)

    return {test for test, reached in suite.tests.items() if adds(reached)}
