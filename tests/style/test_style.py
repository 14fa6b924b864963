"""The layers of the design page hold for every file, and the checks themselves can fail."""

from __future__ import annotations

import ast
import re
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
import layers
import locale_free
import naming
from project import FILES, read, report

SOURCES = (".c", ".h", ".py", ".pyi", ".lua")

# Paths of one machine or one person do not belong into the project; written so that this line is not one.
MACHINE_PATHS = re.compile(r"(?<![\w.-])/(?:work|home|root)/[\w.]")


def core() -> dict[str, str]:
    """The core's sources by their path below core/src."""
    prefix = "core/src/"
    return {
        path.removeprefix(prefix): read(path)
        for path in FILES
        if path.startswith(prefix) and path.endswith((".c", ".h"))
    }


def test_includes_follow_the_layers() -> None:
    """Dependencies point one way, protocols are pure, ZeroMQ stays in folders named live."""
    sources = core()
    report(
        [fault for path, text in sources.items() for fault in layers.judge(path, text, sources.__contains__)]
    )


def test_a_folder_includes_only_those_above_it_in_the_map() -> None:
    drawn = read("docs/internals/design.md").partition("\ncore/src/\n")[2].partition("\ncore/")[0]
    order, sources = re.findall(r"(?m)^  (\w+)/", drawn), core()
    assert set(order) == {path.split("/")[0] for path in sources}
    for path, text in sources.items():
        used = {name.split("/")[0] for _, name, quoted in layers.includes(text) if quoted and "/" in name}
        assert used <= set(order[: order.index(path.split("/")[0]) + 1]), path


def test_protocols_are_named_where_they_are() -> None:
    """Other code learns about a protocol from its table, and does not name it."""
    sources = core()
    known = naming.protocols(read(naming.LIST), sources)
    assert next(iter(known)) == "raft" and known["two_phase"] == {"two_phase", "2pc"}
    files = [path for path in FILES if path.endswith(SOURCES)]
    report([fault for path in files for fault in naming.judge(path, read(path), known)])


def test_numbers_know_no_locale() -> None:
    """A half is "0.5", also in a program whose user writes "0,5"."""
    printers = [
        p for p in FILES if p.startswith(("core/", "bindings/", "lua/")) and p.endswith((".c", ".h", ".lua"))
    ]
    report([fault for path in printers for fault in locale_free.judge(path, read(path))])


def test_one_python_module_touches_cffi() -> None:
    """The extension is imported in one place, so that the rest is plain typed Python."""
    pattern = re.compile(r"^\s*(from|import)\s+(cffi|quorate\._quorate|\._quorate)\b|import _quorate\b", re.M)
    modules = [p for p in FILES if p.startswith("python/quorate/") and p.endswith(".py")]
    touching = [path for path in modules if pattern.search(read(path))]
    assert len(touching) <= 1, touching


def test_python_is_the_same_on_every_system() -> None:
    """Only _system/ asks for the system. Text files name their encoding, and written ones their line ends."""
    faults = []
    for path in FILES:
        if not re.fullmatch(r"python/quorate/(?!_system/|_soak/).*\.py", path):
            continue
        for node in ast.walk(ast.parse(read(path))):
            asks = isinstance(node, ast.Attribute) and node.attr in ("platform", "name")
            if asks and ast.unparse(node) in ("sys.platform", "os.name"):
                faults.append(f"{path}:{node.lineno}: move this into _system/")
            if not isinstance(node, ast.Call):
                continue
            name = getattr(node.func, "attr", getattr(node.func, "id", ""))
            text = ast.unparse(node) if name in ("write_text", "read_text", "open") else ""
            if "devnull" in text or "installed." in text:
                continue
            writes = name == "write_text" or (name == "open" and re.search(r"'[wa]'", text))
            if (writes and "newline=" not in text) or (
                (writes or name == "read_text") and "utf-8" not in text
            ):
                faults.append(f"{path}:{node.lineno}: name the encoding, and newline= for writing")
    report(faults)


def test_the_extension_is_the_same_with_the_headers_of_every_python() -> None:
    """In newer headers these macros take no reference, which the extension's limited API counts."""
    macro = re.compile(r"\bPy_RETURN_\w+")
    files = [path for path in FILES if path.startswith("bindings/python/")]
    report([f"{path}: {name}; use Py_NewRef" for path in files for name in macro.findall(read(path))])


def test_no_path_of_one_machine() -> None:
    """The project works from its repository alone."""
    report(
        [
            f"{path}:{number}: {line.strip()[:100]}"
            for path in FILES
            if any(f"/{top}/" in read(path) for top in ("work", "home", "root"))
            for number, line in enumerate(read(path).splitlines(), 1)
            if MACHINE_PATHS.search(line)
        ]
    )


def test_versions_agree() -> None:
    """The header, which CMake reads, and Python call the same thing by the same version."""
    header = re.findall(r"^#define QRT_VERSION_[A-Z]+ (\d+)$", read("core/include/quorate.h"), re.MULTILINE)
    python = re.search(r'^version = "([^"]+)"', read("pyproject.toml"), re.MULTILINE)
    assert python and ".".join(header) == python[1]


# --- The checks can fail ------------------------------------------------------------------------------------

SAMPLE = frozenset(
    {
        "base/heap.h",
        "check/check.h",
        "check/linear/linear.h",
        "cluster/cluster.h",
        "deploy/live/node.h",
        "machine/machine.h",
        "protocol/paxos/messages.h",
        "protocol/protocol.h",
        "protocol/raft/raft.h",
        "protocol/shared/log.h",
        "runtime/live/live.h",
        "runtime/live/net/socket.h",
        "runtime/runtime.h",
        "runtime/sim/sim.h",
        "record/trace/trace.h",
    }
)


@pytest.mark.parametrize(
    ("path", "include", "message"),
    [
        ("base/x.c", '"record/trace/trace.h"', "base must not include record/trace"),
        ("protocol/x.c", '"protocol/shared/log.h"', "protocol must not include protocol/shared"),
        ("protocol/x.c", '"protocol/raft/raft.h"', "protocol must not include protocol/raft"),
        ("protocol/bully/bully.c", '"protocol/raft/raft.h"', "protocol/bully must not include protocol/raft"),
        ("protocol/shared/log.c", '"protocol/raft/raft.h"', "protocol/shared must not include"),
        ("protocol/raft/raft.c", '"machine/machine.h"', "not include machine"),
        ("protocol/raft/raft.c", '"runtime/sim/sim.h"', "protocol/raft must not include runtime/sim"),
        ("protocol/raft/raft.c", "<stdio.h>", "a protocol has no"),
        ("protocol/raft/raft.c", "<time.h>", "a protocol has no"),
        ("protocol/raft/raft.c", "<sodium.h>", "a protocol has no"),
        ("runtime/x.c", '"runtime/live/live.h"', "runtime must not include runtime/live"),
        ("runtime/sim/x.c", '"runtime/live/live.h"', "runtime/sim must not include runtime/live"),
        ("runtime/live/x.c", '"runtime/sim/sim.h"', "runtime/live must not include runtime/sim"),
        ("runtime/live/net/x.c", '"runtime/live/live.h"', "net must not include runtime/live"),
        ("runtime/x.c", '"check/check.h"', "runtime must not include check"),
        ("runtime/x.c", '"cluster/cluster.h"', "runtime must not include cluster"),
        ("cluster/x.c", '"runtime/sim/sim.h"', "cluster must not include runtime/sim"),
        ("runtime/sim/sim.c", "<zmq.h>", "only a folder named live"),
        ("check/log.c", '"protocol/raft/raft.h"', "check must not include protocol/raft"),
        ("check/log.c", '"check/linear/linear.h"', "check must not include check/linear"),
        ("tools/bench/x.c", '"abi/cluster.h"', "bench must not include abi"),
        ("detect/phi.c", "<math.h>", "libm"),
        ("detect/phi.c", "<sys/socket.h>", "no clock"),
        ("tools/run/save.c", "<unistd.h>", "every system"),
        ("runtime/sim/sim.c", "<pthread.h>", "every system"),
        ("base/file.c", "<sys/stat.h>", "every system"),
        ("abi/handle.c", "<windows.h>", "every system"),
        ("guest/process/child.h", "<sys/types.h>", "every system"),
        ("record/capture/write.c", '"base/os/linux.h"', "Linux alone"),
        ("base/heap.c", '"heap.h"', "relative to core/src"),
        ("base/heap.c", '"../base/heap.h"', "relative to core/src"),
        ("base/heap.c", '"base/gone.h"', "no such file"),
        ("base/heap.c", "<quorate.h>", "in quotes"),
        ("misc/x.c", "<stdint.h>", "no such part"),
    ],
)
def test_layers_refuse(path: str, include: str, message: str) -> None:
    """Each broken rule is named, with its line."""
    faults = layers.judge(path, f"/* prose */\n#include {include}\n", SAMPLE.__contains__)
    assert len(faults) == 1 and message in faults[0]


@pytest.mark.parametrize(
    "code", ["qsort(a, n, 4, f);", 'fopen(p, "we");', "long n;", "n = strtoul(t, &end, 10);"]
)
def test_layers_refuse_what_differs_between_systems(code: str) -> None:
    """Standard C that behaves differently elsewhere is refused too, but not in comments or on Linux alone."""
    text = f"/* {code} */\nunsigned long long m = strtoull(t, &end, 10);\n{code}\n"
    faults = layers.judge("tools/run/save.c", text, SAMPLE.__contains__)
    assert len(faults) == 1 and "save.c:3:" in faults[0] and "differs between systems" in faults[0]
    assert not layers.judge("runtime/live/metrics.c", text, SAMPLE.__contains__)


def test_layers_refuse_impure_calls() -> None:
    """What a permitted header offers beyond pure functions is refused by name."""
    text = "#include <stdlib.h>\nint f(void) { return rand(); }\nint g(struct s *p) { return p->random(); }\n"
    faults = layers.judge("protocol/raft/raft.c", text, SAMPLE.__contains__)
    assert faults == ["core/src/protocol/raft/raft.c:2: calls rand, which no replay repeats"]


@pytest.mark.parametrize(
    ("path", "include"),
    [
        ("base/heap.c", '"quorate.h"'),
        ("protocol/raft/raft.c", '"protocol/protocol.h"'),
        ("protocol/raft/raft.c", '"protocol/shared/log.h"'),
        ("protocol/raft/log.c", '"protocol/raft/raft.h"'),
        ("protocol/list.h", '"protocol/paxos/messages.h"'),
        ("runtime/live/net/socket.c", "<zmq.h>"),
        ("deploy/live/node.c", "<zmq.h>"),
        ("base/os/windows.c", "<windows.h>"),
        ("store/posix/disk.c", "<unistd.h>"),
        ("runtime/live/x.c", '"runtime/live/net/socket.h"'),
        ("runtime/sim/sim.c", '"protocol/protocol.h"'),
        ("cluster/cluster.c", '"check/linear/linear.h"'),
        ("tools/run/run.c", '"cluster/cluster.h"'),
        ("deploy/live/client.c", '"runtime/live/live.h"'),
        ("tools/bench/sim.c", '"protocol/raft/raft.h"'),
        ("abi/cluster.c", '"cluster/cluster.h"'),
        ("abi/cluster.c", '"runtime/live/live.h"'),
    ],
)
def test_layers_permit(path: str, include: str) -> None:
    """What the design allows is not refused."""
    assert not layers.judge(path, f"#include {include}\n", SAMPLE.__contains__)


KNOWN = {"raft": {"raft"}, "two_phase": {"two_phase", "2pc"}}


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ("core/src/cluster/x.c", 'if (!strcmp(p->name, "raft")) return 3;'),
        ("core/src/check/x.c", "/* Raft's properties */"),
        ("core/src/protocol/raft/x.c", "/* as 2pc does it */"),
        ("core/src/protocol/shared/x.h", "/* for two_phase */"),
        ("python/quorate/x.py", 'slow = protocol == "2pc"'),
        ("lua/quorate/x.lua", "local slow = protocol == '2pc'"),
    ],
)
def test_names_of_protocols_are_found(path: str, line: str) -> None:
    """In code, and in the core in comments too."""
    faults = naming.judge(path, f"\n{line}\n", KNOWN)
    assert len(faults) == 1 and faults[0].startswith(f"{path}:2: names ")


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ("core/src/protocol/raft/x.c", '.name = "raft",'),
        ("core/src/protocol/list.h", "P(X, raft, RAFT)"),
        ("core/src/check/raft.c", '/* What Raft promises. */ .name = "raft",'),
        ("core/src/tools/bench/x.c", 'cluster_new("2pc")'),
        ("core/src/base/x.c", '{"a-mistake", "somebody/raft#9"}, draft, raft_'),
        ("python/quorate/x.py", 'def f(protocol="raft"): "As with 2pc."'),
        ("lua/quorate/x.lua", 'local p = given or "raft" -- not "2pc"'),
        ("tests/core/x.c", 'protocol_find("2pc")'),
    ],
)
def test_names_of_protocols_are_permitted(path: str, line: str) -> None:
    """Names are allowed in the protocol's folder, in a checker of the same name, in benchmarks and tests, and
    as the default.
    """
    assert not naming.judge(path, f"{line}\n", KNOWN)


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ("core/src/base/x.c", "v = strtod(text, &end);"),
        ("core/src/base/x.c", 'snprintf(text, sizeof text, "%.*g at %d", digits, v, 1);'),
        ("core/src/base/x.c", 'fprintf(stderr, "%d: " "a share of (%5.1f) %%", 1, v);'),
        ("core/src/base/x.c", 'sscanf(text, "%lf", &v);'),
        ("core/src/base/x.c", "root = json_loadb(text, size, 0, NULL);"),
        ("core/src/base/x.c", "same = isalnum((unsigned char)c);"),
        ("core/src/base/x.c", "vsnprintf(text, sizeof text, format, args);"),
        ("lua/quorate/x.lua", 'text = string.format("%d nodes, %.3g s", n, seconds)'),
    ],
)
def test_locales_are_found(path: str, line: str) -> None:
    """Each way to ask the locale is named, with its line."""
    faults = locale_free.judge(path, f"\n{line}\n")
    assert len(faults) == 1 and faults[0].startswith(f"{path}:2: ")


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ("core/src/base/x.c", 'snprintf(text, sizeof text, "%d %% full: %s", n, name);'),
        ("core/src/base/x.c", 'buffer_printf(out, "%g", v); /* as printf("%g") */'),
        ("core/src/base/x.c", "v = w.strtod(text);"),
        ("core/src/base/text.c", "v = strtod(text, &end);"),
        ("lua/quorate/x.lua", 'text = core.format("%.3g s", seconds) .. string.format("%d", n)'),
    ],
)
def test_what_asks_no_locale_is_permitted(path: str, line: str) -> None:
    """Whole numbers, texts and our own functions are not refused."""
    assert not locale_free.judge(path, line)


def test_machine_paths_are_found() -> None:
    """The search for machine-specific paths finds one."""
    assert MACHINE_PATHS.search("see /ho" + "me/someone/x") and not MACHINE_PATHS.search("src/net/home/x")
