"""Which folders of the core may include which: a table, and a function that judges one file.

A file is judged by the longest folder of the table that its path begins with. No folder includes one below it
in the table. The exception is ``protocol/list.h``, which names every protocol.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import PurePosixPath

PROTOCOL = "protocol/NAME"  # the row of every folder protocol/raft, protocol/paxos, ...

# For each folder of core/src, the folders it may include beside itself; "and x:" adds x and its row.
# Whoever comes after the folders of GROUND may include all of them.
GROUND = {"base", "option", "user"}
TABLE: dict[str, str] = {
    "base": "",
    "option": "base",
    "user": "base",
    "fault": "base",
    "machine": "base",
    "store": "base",
    "detect": "base",
    "placement": "base",
    "protocol": "base",
    "protocol/shared": "base protocol",
    PROTOCOL: "base protocol protocol/shared",
    "protocol/versions": "and protocol/shared: machine placement",
    "record/trace": "base protocol",
    "record/history": "base",
    "record/capture": "base store record/trace record/history",
    "guest/tcp": "base",
    "guest/disk": "base guest/process",
    "guest/process": "base guest/tcp guest/disk",
    "guest/ptrace": "base guest/tcp guest/disk guest/process",
    "guest/server": "and guest/process: protocol protocol/program",
    "node/shard": "base machine placement protocol record/history",
    "node": "base machine store detect protocol record/trace record/capture"
    " node/shard",
    "client": "base machine protocol record/history node/shard",
    "check": "base record/trace",
    "check/linear": "base record/history check",
    "check/transactions": "base record/history check",
    "check/workloads": "and check/linear: check/transactions",
    "check/histories": "and check/workloads: machine",
    "report": "base",
    "report/text": "base report fault protocol record/trace check",
    "report/plot": "base report fault placement protocol record/trace record/history report/text",
    "report/explain": "and check/linear: report protocol record/trace",
    "report/steps": "and report/explain: machine protocol/script protocol/shared",
    "report/view": "and report/steps: fault node/shard check/transactions",
    "runtime": "and node: fault placement record/history client",
    "runtime/sim": "and runtime: guest/process guest/server protocol/program",
    "runtime/live/net": "base protocol runtime",
    "runtime/live": "and runtime: runtime/live/net",
    "runtime/live/process": "and runtime/live:",
    "cluster": "and runtime: and check/histories: report/explain report/plot protocol/shared protocol/program"
    " report/steps guest/disk guest/process guest/server",
    "play": "and cluster: runtime/sim report/view",
    "deploy": "and cluster:",
    "deploy/live": "and deploy: and runtime/live:",
    "tools/run": "and cluster:",
    "tools/draw": "and tools/run:",
    "tools/shrink": "and tools/draw: runtime/sim",
    "tools/grade": "and tools/run:",
    "tools/campaign": "and tools/shrink: tools/grade",
    "tools/sweep": "and tools/campaign:",
    "tools/availability": "and tools/sweep: report/text",
    "tools/explore": "and tools/campaign: protocol/script report/text",
    "tools/capture": "and cluster: protocol/script report/text report/view",
    "tools/bench": "all",
    "abi": "all",
}


def _allowed(folder: str) -> frozenset[str]:
    """The folders that one of the table may include, itself among them."""
    row = TABLE[folder]
    if row == "all":
        return frozenset(TABLE) - {"abi"} | {folder}
    found = {folder, *re.sub(r"and \S+:", "", row).split()}
    if folder not in GROUND:
        found |= GROUND
    for other in re.findall(r"and (\S+):", row):
        found |= _allowed(other)
    return frozenset(found)


ALLOWED = {folder: _allowed(folder) for folder in TABLE}

# Every protocol is named in one place, which therefore includes them.
LIST = "protocol/list.h"

# The public header belongs to no layer: base gives its status codes and enums to all others.
PUBLIC = "quorate.h"

# A protocol is a pure function. It may include only standard C headers, and may not call those of their
# functions that reach outside the process.
LANGUAGE = ("inttypes", "limits", "stdalign", "stdarg", "stdbool", "stddef", "stdint", "stdlib", "string")
PURE_HEADERS = frozenset(f"{name}.h" for name in LANGUAGE)
IMPURE_CALL = re.compile(r"(?<![\w.>])(s?rand|random|getenv|secure_getenv|setenv|system|exit)\s*\(")
# Headers for clocks, sockets, files and threads. Other pure folders may not include them either, though they
# may format text or allocate memory.
IMPURE = re.compile(
    r"(time|unistd|poll|fcntl|pthread|threads|netdb|signal|dirent|zmq|zmq_utils|sodium)\.h$"
    r"|(sys|arpa|netinet|net|sodium)/"
)
PURE_FOLDERS = re.compile(
    r"(detect|machine|protocol|record/(trace|history)|node/shard|check|report/explain)/"
)

# The simulator, live clusters of threads and the client run on Linux, macOS and Windows. They may include the
# headers of standard C that reach no system, and those of our libraries. cmake/QuorateSources.cmake names the
# other files too.
LINUX_ONLY = re.compile(
    r"(abi|tools/bench)/live/|deploy/(?!(cluster|file|keys|roster|live/(client|peers|view))\.c)"
    r"|runtime/live/(process/|(folder_settings|log_rotation|metrics|net/(auth|epoll|guard|ports))\.c)"
    r"|store/posix/|guest/(ptrace/|process/(?!child\.h)|disk/(?!disk\.h))"
)
SYSTEM = "base/os/"
LIBRARIES = ("jansson", "sodium", "xxhash", "zlib")
PORTABLE_HEADERS = PURE_HEADERS | {
    f"{name}.h" for name in ("ctype", "errno", "float", "stdatomic", "stdio", *LIBRARIES)
}
# What those headers offer, and differs from system to system; with what to use instead.
UNPORTABLE = {
    r"qsort(_r)?\s*\(": "sort_stable of base/order.h",
    r"memmem\s*\(": "mem_find",
    r"(fopen|freopen|remove|rename|tmpfile|realpath|aligned_alloc)\s*\(": "base/os/os.h",
    r"(strtou?l|atol)\s*\(|(?<!long )long(?! long)\b|U?LONG_M(AX|IN)\b": "long long, which has 64 bits",
}
PROSE = re.compile(r"""/\*.*?\*/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'""", re.DOTALL)

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*(?:"([^"]+)"|<([^>]+)>)', re.MULTILINE)


def includes(text: str) -> list[tuple[int, str, bool]]:
    """Every include of a file as (line, path, whether it is quoted)."""
    return [
        (text.count("\n", 0, match.start()) + 1, match[1] or match[2], match[1] is not None)
        for match in INCLUDE.finditer(text)
    ]


def folder_of(path: str) -> str | None:
    """The folder that judges a file, given by its path below core/src; a protocol's own is protocol/raft."""
    parts = PurePosixPath(path).parts[:-1]
    for length in range(len(parts), 0, -1):
        folder = "/".join(parts[:length])
        if folder in TABLE or (length == 2 and parts[0] == "protocol"):
            return folder
    return None


def is_portable(path: str) -> bool:
    """Whether a file must compile on every system as it is."""
    return not (LINUX_ONLY.match(path) or path.startswith(SYSTEM))


def judge_quoted(path: str, target: str) -> str | None:
    """What is wrong with an include of one of our own headers."""
    if target == PUBLIC:
        return None
    if target.startswith(".") or "/" not in target:
        return "is not written relative to core/src"
    everywhere = target == f"{SYSTEM}os.h" or (target == f"{SYSTEM}live/system.h" and "/live/" in path)
    if target.startswith(SYSTEM) and not everywhere and is_portable(path):
        return "only folders that run on Linux alone may include that"
    here, there = folder_of(path), folder_of(target)
    assert here
    if here == there or path == LIST:
        return None
    row = here if here in TABLE else PROTOCOL
    permitted = ALLOWED[row]
    if there in permitted or (
        PROTOCOL in permitted and there and there.startswith("protocol/") and row != PROTOCOL
    ):
        return None
    return f"{here} must not include {there or 'that'}"


def judge_system(path: str, target: str) -> str | None:
    """What is wrong with an include of a header that is not ours."""
    folder = PurePosixPath(path).parts[0]
    if target == PUBLIC:
        return "the public header is ours: include it in quotes"
    if target in ("zmq.h", "zmq_utils.h") and "live" not in PurePosixPath(path).parts[:-1]:
        return "only a folder named live may include ZeroMQ"
    if target in ("math.h", "tgmath.h", "complex.h"):
        return "libm differs from machine to machine; base/real.h has log, exp and pow"
    if folder == "protocol" and target not in PURE_HEADERS:
        return "a protocol has no clock, file, socket, thread or stdio"
    if (pure := PURE_FOLDERS.match(path)) and IMPURE.search(target):
        return f"{pure[1]} has no clock, socket, file or thread"
    if "/live/" in path and target in ("zmq.h", "time.h"):
        return None
    if is_portable(path) and target not in PORTABLE_HEADERS:
        return "the simulator runs on every system; base/os/os.h has what it needs of one"
    return None


def judge(path: str, text: str, exists: Callable[[str], bool]) -> list[str]:
    """Every broken rule of one file, given by its path below core/src, as 'path:line: message'."""
    if not folder_of(path):
        return [f"core/src/{path}:1: no such part of the core"]
    faults = []
    for line, target, quoted in includes(text):
        fault = judge_quoted(path, target) if quoted else judge_system(path, target)
        if quoted and not fault and target != PUBLIC and not exists(target):
            fault = "there is no such file below core/src"
        if fault:
            faults.append(f"core/src/{path}:{line}: {target}: {fault}")
    if PURE_FOLDERS.match(path):
        for match in IMPURE_CALL.finditer(text):
            line = text.count("\n", 0, match.start()) + 1
            faults.append(f"core/src/{path}:{line}: calls {match[1]}, which no replay repeats")
    code = PROSE.sub(lambda match: "\n" * match[0].count("\n"), text) if is_portable(path) else ""
    for pattern, instead in UNPORTABLE.items():
        for match in re.finditer(rf"(?<![\w.>])(?:{pattern})", code):
            line = code.count("\n", 0, match.start()) + 1
            faults.append(
                f"core/src/{path}:{line}: {match[0].rstrip('( ')} differs between systems; use {instead}"
            )
    return faults
