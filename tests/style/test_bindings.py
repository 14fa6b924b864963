"""The bindings reach the core's state and rules only through quorate.h, as a third binding would have to."""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))
from project import FILES, read, report

# They keep no state of a run, and decide nothing: another binding would take them from its own language.
HELPERS = {
    f"base/{name}.h"
    for name in ("array", "hash", "lookup", "memory", "order", "os/os", "random", "text", "unicode")
}
BINDINGS = ("bindings/lua/", "bindings/python/", "bindings/play/")
PORT = "bindings/play/wasi/os.c"  # the core's own calls of the operating system, for WebAssembly


def test_bindings_include_only_stateless_helpers_of_the_core():
    included = {
        (path, header)
        for path in FILES
        if path.startswith(BINDINGS) and path != PORT
        for header in re.findall(r'#include ["<](?:\.\./)*(?:core/src/)?(\S+)[">]', read(path))
        if f"core/src/{header}" in FILES
    }
    report([f"{path} includes {header}" for path, header in sorted(included) if header not in HELPERS])
    assert {header for _, header in included} == HELPERS
