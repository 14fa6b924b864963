"""bindings/lua/generate.lua: a new function of quorate.h can be called from Lua without a change there."""

import os
import re
import shutil
import subprocess

import pytest
from checkout import BUILD, ROOT

HEADER = (ROOT / "core/include/quorate.h").read_text(encoding="utf-8")
END = "/* qrt:declarations end */"

NEW = """
typedef enum qrt_size { QRT_SIZE_SMALL = 1, QRT_SIZE_VERY_LARGE = 2 } qrt_size;
typedef struct qrt_sum { double mean; uint64_t count; int64_t spent_ns; char text[16]; } qrt_sum;
/* Twice the number; QRT_ETIMEOUT: it is 13. */
QRT_API qrt_status qrt_double(int64_t number, int64_t *twice);
QRT_API qrt_status qrt_add_up(const double *numbers, size_t count, const char *name, qrt_sum *out);
QRT_API qrt_status qrt_cluster_echo(qrt_cluster *c, uint16_t node, const uint8_t *data, size_t size,
                                    const uint8_t **again, size_t *length);
"""
CODE = """
#include <stdio.h>
#include "quorate.h"
qrt_status qrt_double(int64_t number, int64_t *twice) {
    *twice = 2 * number;
    return number == 13 ? QRT_ETIMEOUT : QRT_OK;
}
qrt_status qrt_add_up(const double *numbers, size_t count, const char *name, qrt_sum *out) {
    for (size_t i = 0; i < count; i++) out->mean += numbers[i] / (double)count;
    out->count = count;
    out->spent_ns = 1500000000;
    snprintf(out->text, sizeof out->text, "%s", name ? name : "nobody");
    return QRT_OK;
}
qrt_status qrt_cluster_echo(qrt_cluster *c, uint16_t node, const uint8_t *data, size_t size,
                            const uint8_t **again, size_t *length) {
    (void)c;
    *again = data + node;
    *length = size - node;
    return QRT_OK;
}
"""
SCRIPT = """
local q, core = require "quorate", require "quorate.core"
assert(core.double(21) == 42 and core.double(3.0) == 6)
assert(select("#", core.double(13)) == 3 and select(3, core.double(13)) == "timeout")
local sum = core.add_up({ 1, 2, 6 }, nil)
assert(sum.mean == 3 and sum.count == 3 and sum.spent == 1.5 and sum.text == "nobody")
assert(core.size["very-large"] == 2)
local c <close> = q.cluster { nodes = 3 }
assert(c:_echo(1, "a\\0b") == "\\0b")
print(select(2, pcall(core.double, "x")))
print(select(2, pcall(core.add_up, 5)))
print(select(2, pcall(c._echo, c, 0, "x")))
"""


def generate(tmp_path, new):
    """Runs the generator on a header with more in it."""
    lua = shutil.which("lua5.4") or pytest.skip("there is no lua5.4 here")
    header = tmp_path / "quorate.h"
    header.write_text(HEADER.replace(END, new + END), encoding="utf-8")
    command = [lua, ROOT / "bindings/lua/generate.lua", header, tmp_path / "wrappers.c"]
    return subprocess.run(command, capture_output=True, text=True)


@pytest.mark.slow
def test_a_new_function_can_be_called(tmp_path):
    """Numbers, lists, texts, bytes, structs, enums and methods, given back or refused as any others."""
    if not (listed := BUILD / "core-objects.txt").exists():
        pytest.skip("the core's objects are not in " + str(BUILD))
    objects = listed.read_text(encoding="utf-8").splitlines()
    made = generate(tmp_path, NEW)
    assert made.returncode == 0, made.stderr
    (tmp_path / "new.c").write_text(CODE)
    (tmp_path / "script.lua").write_text(SCRIPT)
    (tmp_path / "quorate").mkdir()
    names = ["lua5.4", "jansson", "libsodium", "zlib", "libzmq"]
    flags = subprocess.check_output(["pkg-config", "--cflags", "--libs", *names], text=True).split()
    own = [str(path) for path in (ROOT / "bindings/lua").glob("*.c")]
    command = ["gcc", "-std=gnu23", "-w", "-shared", "-fPIC", "-o", tmp_path / "quorate/core.so"]
    folders = ["-I", tmp_path, "-I", ROOT / "bindings/lua", "-I", ROOT / "core/src"]
    made = [tmp_path / "new.c", tmp_path / "wrappers.c"]
    subprocess.run([*command, *folders, *made, *own, *objects, *flags, "-lm"], check=True)
    paths = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua", "LUA_CPATH": f"{tmp_path}/?.so"}
    environment = os.environ | paths
    ran = subprocess.run(
        ["lua5.4", "script.lua"], cwd=tmp_path, env=environment, capture_output=True, text=True
    )
    assert ran.returncode == 0, ran.stderr
    number, numbers, node = ran.stdout.splitlines()
    assert number.endswith("a number is a whole number, not 'x'")
    assert numbers.endswith("numbers are a table, not a number")
    assert node.endswith("there is no node 0; ids count from 1")


def test_what_is_wrapped_by_hand_is():
    """Each function that the generator leaves to C files is called there, and exists."""
    listed = (ROOT / "bindings/lua/generate.lua").read_text(encoding="utf-8").split("local BY_HAND")[1]
    names = set(re.findall(r"\bqrt_\w+", listed.split("]]")[0]))
    files = "".join(path.read_text(encoding="utf-8") for path in (ROOT / "bindings/lua").glob("*.c"))
    assert len(names) > 10
    assert [name for name in sorted(names) if not re.search(rf"\b{name}\b", files)] == []
    assert [name for name in sorted(names) if f"{name}(" not in HEADER] == []


def test_what_it_cannot_wrap_ends_the_build(tmp_path):
    """The error names the function, and says what to do."""
    made = generate(tmp_path, "QRT_API void qrt_watch(void **places);\n")
    assert made.returncode != 0
    assert "qrt_watch" in made.stderr and "places" in made.stderr and "BY_HAND" in made.stderr
    made = generate(tmp_path, "QRT_API qrt_status qrt_sum(const double *all, size_t count, double *sums);\n")
    assert "qrt_sum" in made.stderr and "LENGTHS" in made.stderr
