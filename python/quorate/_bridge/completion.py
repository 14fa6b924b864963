"""Completion in IPython and Jupyter for what their own completer cannot see: options, fields and the names
in strings. It reads the core's tables, so it knows the options of the protocol in the call.
"""

from __future__ import annotations

import re
import sys
from typing import Any

import quorate

_WITH_OPTIONS = ("Cluster", "campaign", "sweep", "curve", "compare", "play", "soak", "explore")
_OF_PLANS = ("at", "after", "every", "during")
_TOKEN = re.compile(r""""[^"\n]*"?|'[^'\n]*'?|#.*|[\w.]*\(|[\[{)\]}]""")


def register() -> None:
    """Adds the completer to the running IPython shell, if there is one."""
    get_shell = getattr(sys.modules["IPython"], "get_ipython", None)
    matchers = getattr(getattr(get_shell and get_shell(), "Completer", None), "custom_matchers", None)
    if matchers is not None and hasattr(sys.modules.get("IPython.core.completer"), "SimpleCompletion"):
        matchers.append(match)


def match(context: Any) -> dict[str, Any]:
    """A matcher of IPython's completer."""
    lines = context.full_text.split("\n")[: context.cursor_line + 1]
    lines[-1] = lines[-1][: context.cursor_position]
    shell = sys.modules["IPython"].get_ipython()
    begun, words = completions("\n".join(lines), shell.user_ns)
    completion = sys.modules["IPython.core.completer"].SimpleCompletion
    found = [completion(word, type="param" if word.endswith("=") else "text") for word in words]
    in_text = bool(words) and not words[0].endswith("=")  # then file names are no candidates
    return {"completions": found, "matched_fragment": begun, "suppress": in_text}


match.matcher_api_version = 2  # type: ignore[attr-defined]


def completions(code: str, names: dict[str, Any]) -> tuple[str, list[str]]:
    """The begun word at the end of the code, and its completions. `names` are the user's variables."""
    opened: list[re.Match[str]] = []
    text = ""
    for token in _TOKEN.finditer(code):
        text = token[0] if token.end() == len(code) and re.fullmatch(r"""["'][\w-]*""", token[0]) else ""
        if token[0][0] not in "\"'#":
            opened = opened[:-1] if token[0] in ")]}" else [*opened, token]
    calls = [token for token in opened if token[0].endswith("(")]
    if not calls:
        return "", []
    owner, _, call = calls[-1][0][:-1].rpartition(".")
    arguments = code[calls[-1].end() : len(code) - len(text)]
    keywords, values = _offered(names.get(owner or call), call, arguments)
    if text:
        return text[1:], [word for word in values if word.startswith(text[1:])]
    begun = re.search(r"(?:^|,)\s*(\w*)$", arguments)
    if not begun or calls[-1] is not opened[-1]:
        return "", []
    return begun[1], [f"{word}=" for word in dict.fromkeys(keywords) if word.startswith(begun[1])]


def _offered(owner: Any, call: str, arguments: str) -> tuple[list[str], list[str]]:
    """The keywords of a call, and the texts that may follow these arguments."""
    texts = re.findall(r"""["']([\w-]+)["']""", arguments)
    keyword = re.search(r"(\w+)\s*=\s*\[?$", arguments)
    rows: list[dict[str, Any]] = []
    more: list[str] = []  # keywords without a row
    first: list[str] = []  # texts without a keyword
    if call in _WITH_OPTIONS and (owner is quorate or owner is getattr(quorate, call)):
        first = [protocol["name"] for protocol in quorate.protocols()]
        chosen = [text for text in texts if text in first] or first[:1]
        rows = [option for protocol in chosen for option in quorate.options(protocol)]
        rows.append({"name": "protocol", "choices": "|".join(first)})
        rows.append({"name": "bug", "choices": "|".join(bug["name"] for bug in quorate.bugs(chosen[0]))})
    elif call in _OF_PLANS and (owner is None or isinstance(owner, quorate.Plan)):
        first = [verb["verb"] for verb in quorate.verbs()]
        rows = [field for text in texts if text in first for field in quorate.verbs()[text]["fields"]]
        more = ["for_"] if rows else []
    elif isinstance(owner, quorate.Cluster) and call == "load":
        more = list(quorate.Workload.__dataclass_fields__)
    elif isinstance(owner, quorate.Cluster) and any(verb["method"] == call for verb in quorate.verbs()):
        rows, more = quorate.verbs()[call]["fields"], [*_OF_PLANS, "for_"]
        first = rows[0]["choices"].split("|") if rows else []
    if keyword:
        first = [word for row in rows if row["name"] == keyword[1] for word in row["choices"].split("|")]
    keywords = ["from_" if row["name"] == "from" else row["name"] for row in rows]
    return keywords + more, [word for word in first if word]
