"""No code decides by searching a sentence that Quorate wrote. So any wording can change."""

import ast
import re
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
from project import FILES, read, report

EXCEPTION = ("core/src/deploy/live/view.c", "read_words_of_0_12")  # the status of a peer of 0.12.0

# These read the text of others, or a format of ours that is no prose.
OTHER_TEXT = {
    "core/src/guest/": "Linux's /proc, and the logs of servers",
    "core/src/runtime/live/metrics.c": "HTTP",
    "core/src/protocol/script/durable.c": "the keys of stored records",
    "core/src/record/history/": "the formats of histories",
    "core/src/machine/inventory.c": "the end of a snapshot",
    "core/src/machine/snapshot_hash.h": "the end of a snapshot",
    "core/src/node/addresses.c": "the name of a machine in a log",
    "core/src/option/option.c": "a binding's mark of a value that is no text",
    "bindings/lua/generate.lua": "the header",
    "core/src/tools/shrink/steps.c": "the operations in a plan",
    "core/src/tools/sweep/sweep_file.c": "the verdicts in a saved sweep",
    "core/src/tools/sweep/sweep_report.c": "the verdicts in a saved sweep",
    "core/src/user/rules.c": "the names of marks in a trace",
    "python/quorate/_bridge/arguments.py": "Python's own errors",
    "python/quorate/_marking/mistakes.py": "Python's own errors",
    "python/quorate/_soak/": "it tests what the messages tell an operator",
    "python/quorate/_user/machines/names.py": "the names of constants in snapshots",
    "lua/quorate/slips.lua": "Lua's own errors",
    "lua/quorate/snapshot.lua": "the names of constants in snapshots",
    "lua/quorate/state.lua": "the path of a variable",
    "lua/quorate/steer.lua": "Lua's own errors",
}

PHRASE = re.compile(r"[A-Za-z]{2} | [A-Za-z]{2}")
STRING = r'"(?:[^"\\\n]|\\.)*"'
C_SEARCHES = "strstr|mem_find|strncmp|memcmp|sscanf|text_skip|text_begins_caseless"
C_SEARCH = re.compile(rf"\b(?:{C_SEARCHES})\(((?:{STRING}|[^;])*)")
C_NAMED = re.compile(rf"(?:#define (\w+)[\s\\]+|\bchar (\w+)\[\] =\s+)({STRING})")
LUA_SEARCH = re.compile(rf":(?:find|match|gmatch|gsub) ?\(?({STRING})")
PYTHON_SEARCHES = {"startswith", "endswith", "find", "index", "partition", "rpartition", "removeprefix"}
PYTHON_SEARCHES |= {"removesuffix", "search", "match", "fullmatch", "findall"}


def arguments(text):
    """The text up to the parenthesis that closes a call."""
    depth = 0
    for token in re.finditer(rf"{STRING}|'.'|[()]", text):
        depth += {"(": 1, ")": -1}.get(token[0], 0)
        if depth < 0:
            return text[: token.start()]
    return text


def constants(*texts):
    return {macro or array: value for text in texts for macro, array, value in C_NAMED.findall(text)}


def sought_in_c(text, named):
    for call in C_SEARCH.finditer(text):
        for token in re.findall(rf"{STRING}|\w+", arguments(call[1])):
            if (value := named.get(token, token)).startswith('"'):
                yield value


def sought_in_python(text):
    for node in ast.walk(ast.parse(text)):
        match node:
            case ast.Compare(left=ast.Constant(str(value)), ops=[ast.In() | ast.NotIn()]):
                yield value
            case ast.Call(func=ast.Attribute(attr=name), args=[ast.Constant(str(value)), *_]):
                yield from [value] * (name in PYTHON_SEARCHES and not re.search(r"[\\^[]", value))


def phrases(path, text, named=()):
    """The phrases that a file searches for."""
    if path.endswith((".c", ".h")):
        sought = sought_in_c(text, dict(named) | constants(text))
    else:
        sought = sought_in_python(text) if path.endswith(".py") else LUA_SEARCH.findall(text)
    return [one for one in sought if PHRASE.search(one)]


def test_no_code_searches_for_a_phrase():
    product = ("core/", "bindings/", "python/", "lua/")
    texts = {p: read(p) for p in FILES if p.startswith(product) and p.endswith((".c", ".h", ".py", ".lua"))}
    path, function = EXCEPTION
    texts[path], count = re.subn(rf"(?ms)^static void {function}\(.*?^}}", "", texts[path])
    assert count == 1, "remove the exception"
    named = constants(*(text for path, text in texts.items() if path.endswith(".h")))
    named = {name: value for name, value in named.items() if name.isupper()}  # the others are local
    found = {path: sought for path, text in texts.items() if (sought := phrases(path, text, named))}
    wrong = [path for path in found if not path.startswith(tuple(OTHER_TEXT))]
    unused = [one for one in OTHER_TEXT if not any(path.startswith(one) for path in found)]
    report(
        [f"{path} searches for {found[path]}: keep that fact as a value" for path in wrong]
        + [f"remove {one} from OTHER_TEXT" for one in unused]
    )


@pytest.mark.parametrize(
    ("path", "code", "searches"),
    [
        ("a.c", 'return v->up && strstr(v->differs, " differs from n");', True),
        ("a.c", '#define SPOILED "start it again"\nif (strstr(why, SPOILED)) stop();', True),
        ("a.c", 'if (sscanf(e->text, "line %zu, column %zu", &line, &column)) move();', True),
        ("a.c", 'if (strstr(endpoint, "://")) say("it is no path");', False),
        ("a.py", 'if "does nothing" in str(doubt): pass', True),
        ("a.py", 'closed = message.endswith(" is closed")', True),
        ("a.py", 'if "seed" in report: print("it has a seed")', False),
        ("a.lua", 'if message:find "is closed" then return end', True),
        ("a.lua", 'if name:find "^on_" then return end', False),
    ],
)
def test_the_rule_tells_phrases_from_names(path, code, searches):
    assert bool(phrases(path, code)) == searches
