"""What the code of a machine's commands may write, as far as its names and its source show."""

from __future__ import annotations

import ast
import linecache
import re
from collections.abc import Iterable, Set
from contextlib import suppress
from functools import cache, cached_property
from types import FunctionType
from typing import Any
from zlib import crc32

from quorate._user.machines.inventory import Kind
from quorate._user.objects.contents import contents
from quorate._user.objects.state import CONTAINERS, HOLDERS, attributes
from quorate._user.sharing.shared_code import mentions, source_of
from quorate._user.sharing.shared_watch import SharedWatch, is_cache

_PATH = r"\b{0}\b(\[[^=\n]*\]|\.\w+|\([^()\n]*\)(?=[.\[]))"
_MUTATORS = r"add|append\w*|clear|discard|extend\w*|insert|pop\w*|remove|setdefault|sort|update"
# x[key] = 1, x.total += 1, x[key].append(1), del self.x[key]
_WRITES = rf"{_PATH}+\s*[-+*/|&]?=[^=]|{_PATH}*\.({_MUTATORS})\(|\b(del |heapp\w+\()[\w.]*\b{{0}}\b"
# x.deposit(1), alias = self.x, helper(self.x)
_ESCAPES = rf"{_PATH}*\.(?!(get|items|keys|values)\()\w+\(|[=(,]\s*\w+\.{{0}}\s*[,)\n]"
# The start of a statement that reads nothing from x: global x, x = now(), M.x += 1, x.put(event)
_FED = r"(?m)(^|;|\):)\s*(\w+\.)?{0}(?=[.\[]| ?[-+]?=[^=])"
_DECLARES = r"\b(global|nonlocal) [\w, ]+"
_FEEDS = rf"{_FED}|{_DECLARES}|file=(\w+\.)?{{0}}\b"
# state["x"] += 1
_ASSIGNS = r"""["']{0}["']\]\s*[-+*/|&]?=[^=]"""
# x["total"], x.get(key)
_BY_LITERAL = r"""\b{0}(\[["'][^"'\n]*["']\]|\.get\()"""
# self.x = [], x.clear()
_RESETS = (
    r"""(?m)\b{0}( *= *(\d+|None|True|False|''|""|\[\]|\{{\}}|(set|dict|list)\(\))|\.clear\(\)) *(;|$)"""
)
# alias = x(), for alias in self.x.values()
_ALIASES = r"(\w+)(?: ?:?= ?| in )(?:\w+\.)?{0}\b"
# vars(self), pickle.dumps(self), super().snapshot()
_ANY_FIELD = r"\bself\.__(dict|[gs]etstate)__|(?<!type)[(,]\s*self\s*[,)]|super\(\)\.(snapshot|restore)"
_ASSIGNS_FIELDS = {"vars", "__dict__", "__setattr__"}
_STRING = "|".join(rf"{end}(?:[^\\]|\\[\s\S])*?{end}" for end in ('"""', "'''", '"', "'"))
_COMMENT = re.compile(rf"({_STRING})|#.*")
_DOCSTRING = re.compile(rf"(?m)(?:\A|(?<=:\n)) *r?(?=(?P<text>{_STRING}))(?P=text)$\n?")


def _without_comments(lines: Iterable[str]) -> str:
    """Also without docstrings and empty lines."""
    text = "".join(lines)
    text = _COMMENT.sub(r"\1", text) if "#" in text else text
    return _DOCSTRING.sub("", "".join(f"{one.rstrip()}\n" for one in text.splitlines() if one.strip()))


def _source_of(functions: Iterable[FunctionType]) -> str:
    return "".join(_without_comments(source_of(one.__code__)) for one in functions)


@cache
def _assignments_in(file: str) -> list[tuple[int, set[str]]]:
    """For each block of statements: its first line, and the names that it assigns outside inner blocks."""
    with suppress(SyntaxError):
        tree = ast.parse("".join(linecache.getlines(file)))
        blocks = [getattr(node, part, None) for node in ast.walk(tree) for part in ("body", "orelse")]
        return [(block[0].lineno, _assigned_in(block)) for block in blocks if block and type(block) is list]
    return []


def _assigned_in(block: list[ast.stmt]) -> set[str]:
    targets = [target for one in block if isinstance(one, ast.Assign) for target in one.targets]
    return {ast.unparse(one).rpartition(".")[2] for some in targets for one in getattr(some, "elts", [some])}


class Calls:
    """What some of the user's functions seem to do."""

    def __init__(self, shared: SharedWatch, functions: set[FunctionType]) -> None:
        self.shared, self.functions = shared, functions
        seen = [mentions(one.__code__) for one in functions]
        self.words = {word for one in seen for word in one.words}
        cells = {name for one in functions for name in one.__code__.co_freevars}
        self.words |= cells
        self.globals = {name for one in seen for name in one.globals}
        self.globals |= self.words if "globals" in self.words else set()
        self.assigned = {key for one in seen for key in one.assigned}
        self.imported = {name for one in seen for name, _ in one.imports if not shared.is_own(name)}
        self._source = _source_of(functions)
        followed = "|".join([r"def \w+", *cells])  # a decorator calls the method in its cell
        bodies = re.sub(rf"\b({followed})\(\s*self", "", self._source)
        self.reach_any_field = not bodies or bool(re.search(_ANY_FIELD, bodies))
        self._shown: dict[tuple[str, str], bool] = {}

    @staticmethod
    def of(shared: SharedWatch, method: str) -> Calls:
        """A method, and the functions that it reaches by their names."""
        words, found = {method}, set[FunctionType]()
        while True:
            values = [
                value
                for holder, variables in shared.holders.values()
                for (_, name), value in variables.items()
                if (holder in found if type(holder) is FunctionType else name in words)
            ]
            inside = [one for value in values for one in shared.data.get(id(value), ([], []))[1]]
            if not (new := {one for one in inside if type(one) is FunctionType} - found):
                break
            found |= new
            words.update(word for one in new for word in mentions(one.__code__).words if word != "__init__")
        calls = Calls(shared, found.intersection(shared.functions()))
        if calls.reach_any_field:  # as by getattr, with a list of names
            lists = [one for one in inside if type(one) in CONTAINERS]
            calls.words.update(name for one in lists for name in one if type(name) is str)
        return calls

    def _shows(self, pattern: str, name: str) -> bool:
        if not self._source:
            return name in self.words
        if (pattern, name) not in self._shown:
            found = name in self._source and re.search(pattern.format(re.escape(name)), self._source)
            self._shown[pattern, name] = bool(found)
        return self._shown[pattern, name]

    def assign(self, name: str) -> bool:
        """Whether they assign a variable, an attribute or an item of that name."""
        places = {(where, name) for where in ("attribute", "global", "cell")}
        return bool(places & self.assigned) or self._shows(_ASSIGNS, name)

    def change(self, name: str) -> bool:
        """Whether they evidently change that object in place."""
        return self._shows(_WRITES, name)

    def may_change(self, name: str) -> bool:
        """The same, or they pass it on, or call one of its methods."""
        return self.change(name) or self._shows(_ESCAPES, name)

    def write(self, name: str) -> bool:
        return self.assign(name) or self.change(name)

    def feed(self, name: str) -> bool:
        """Whether they call one of its methods only for the effect."""
        return self._shows(_FED, name)

    def only_reset(self, name: str) -> bool:
        """Whether they do no more than give it a constant value."""
        rest, count = re.subn(f"{_RESETS.format(re.escape(name))}|{_DECLARES}", "", self._source)
        return count > 0 and name in self._source and not re.search(rf"\b{re.escape(name)}\b", rest)

    def assign_only_with(self, name: str, others: Set[str]) -> bool:
        """Whether each block of statements that assigns that variable also assigns one of the others."""
        blocks = [
            names
            for code in (one.__code__ for one in self.functions)
            for first, names in _assignments_in(code.co_filename)
            if name in names and 0 <= first - code.co_firstlineno < len(source_of(code))
        ]
        return bool(blocks) and all(names & others for names in blocks)

    def change_alias(self, name: str) -> bool:
        """Whether they change it through a local variable, or through a parameter of their own."""
        for one in self.functions:
            code, alone = one.__code__, Calls(self.shared, {one})
            is_passed = self._shows(rf"\b{re.escape(one.__name__)}\([^()\n]*\b{{0}}\b", name)
            aliases = [name, *({*code.co_varnames[: code.co_argcount]} - {"self"} if is_passed else ())]
            for alias in aliases:
                aliases += {*re.findall(_ALIASES.format(re.escape(alias)), alone._source)} - {*aliases}
            if any(map(alone.change, aliases)):
                return True
        return False


class Commands(Calls):
    """The functions that `apply` and `migrate` may call. `held`: the objects in the machine's fields."""

    def __init__(self, shared: SharedWatch, machine: Any, held: Iterable[Any]) -> None:
        in_data = [one for _, met in shared.data.values() for one in met[1:]]
        unnamed = {one for one in (*held, *in_data) if type(one) is FunctionType}
        named = [
            (where, name, one)
            for holder, variables in shared.holders.values()
            for (where, name), one in variables.items()
            if type(one) is FunctionType and not (name == "__init__" and holder in type(machine).__mro__)
        ]
        unnamed |= {one for where, name, one in named if where == "cell" or name.startswith("__")}
        self.words = {"apply", "migrate"}
        self.functions = set()
        new = {one for one in unnamed if one.__name__ != "query"}
        while True:
            any_name = "getattr" in self.words
            new |= {one for _, name, one in named if name in self.words or (any_name and name != "query")}
            new = {one for one in new - self.functions if shared.is_own(one.__globals__.get("__name__"))}
            if not new:
                break
            self.functions |= new
            self.words.update(word for one in new for word in mentions(one.__code__).words)
        super().__init__(shared, self.functions)
        self._all_source = _source_of(shared.functions())
        self.bypass_setattr = any(word in self._source for word in _ASSIGNS_FIELDS)
        self.has_source = bool(self._source)
        self.queries = Calls.of(shared, "query")
        self.later = Calls(shared, {one for one in self.functions if not one.__name__.endswith("init__")})
        files = sorted({one.__code__.co_filename for one in shared.functions()})
        self._files = [linecache.getlines(file) for file in files]
        self.source_hash = crc32(ascii(self._files).encode())

        members = [item for _, variables in shared.holders.values() for item in variables.items()]
        self.cached = {name for (_, name), one in members if isinstance(one, cached_property)}
        used = self.words | self.queries.words
        self.caches = {name: one for (_, name), one in members if is_cache(one) and name in used}
        self._first_fields = {name: id(one) for name, one in attributes(machine).items()}
        self._alias_changed = cache(self.later.change_alias)
        self.only_feed = cache(self._only_feed)

    @cached_property
    def code_hash(self) -> int:
        """Unlike `source_hash`, no comment changes it."""
        return crc32(ascii([*map(_without_comments, self._files)]).encode())

    def assign_in(self, holder: Any, name: str) -> bool:
        """Whether they assign an attribute of this class, module or function, and not of some object."""
        owner = re.escape(holder.__name__.rpartition(".")[2])
        pattern = rf"({owner}|cls|type\(self\)|__class__)\.{{0}}\s*[-+*/|&]?=[^=]"
        return ("outside self", name) in self.assigned and self._shows(pattern, name)

    def _only_feed(self, name: str) -> bool:
        """Whether no method of the machine reads that variable, as with a metric."""
        rest, count = re.subn(_FEEDS.format(re.escape(name)), "", self._all_source)
        return count > 0 and not re.search(rf"\b{re.escape(name)}\b", rest)

    def name_parts(self, name: str, value: Any) -> bool:
        """Whether their source names each key or attribute of that variable which they may write."""
        if not isinstance(value, dict):
            return self.has_source and not (self.bypass_setattr or "setattr" in self.words)
        rest, count = re.subn(_BY_LITERAL.format(re.escape(name)), "", re.sub(_DECLARES, "", self._source))
        return count > 0 and not re.search(rf"\b{re.escape(name)}\b", rest)

    def change_objects(self, name: str, objects: Iterable[Any]) -> bool:
        """Whether they change one of the objects in that value, by its name or by that of an attribute."""
        samples = {type(one): one for one in objects if not isinstance(one, HOLDERS)}
        own = [one for kind, one in samples.items() if self.shared.is_own(kind.__module__)]
        return self._alias_changed(name) or any(
            self.later.write(key) for one in own for key in attributes(one)
        )

    def cache_losses(self, caches: dict[str, Any]) -> dict[str, str]:
        """Kinds of the inventory. A result that can change may be the machine's data, as in a singleton."""
        found = {}
        for name, one in caches.items():
            if self.shared.differs(id(one)):
                first = set(map(id, self.shared.data[id(one)][1]))
                names = [name, *(field for field, held in self._first_fields.items() if held in first)]
                results = contents(one)[1]
                for alias in self.words.intersection(names):
                    if self.change_objects(alias, results):
                        found[f"the cache of {name}"] = Kind.OMITTED
                    found.setdefault(f"the cache of {name}", Kind.UNSURE)
        return found
