"""Plain data in C gives the bytes, values and errors of the Python code that it replaced."""

import enum
import os
import random
import sys
import tracemalloc
from collections import UserDict

import plain_oracle
import pytest
import quorate as q
from quorate import plain

CASES = int(os.environ.get("QUORATE_ORACLE_CASES", "3000"))
EDGES = [sign * 2**bits + step for sign in (1, -1) for bits in (0, 8, 16, 32, 63) for step in (-2, -1, 0, 1)]
TEXTS = ["", "a", "b", "aa", "é", "\udcc3\udca9", "\udcff", "x" * 23, "x" * 24, "😀" * 70, "\0", "y" * 5000]
SCALARS = [None, True, False, 0.0, -0.0, 1.5, 1e300, b"", b"\xff" * 300, 23, 24, -24, -25, *EDGES, *TEXTS]
Colour = enum.Enum("Colour", "RED")
WRONG = [float("nan"), float("-inf"), 2**70, "\ud800", {1}, bytearray(1), Colour.RED, UserDict(), 1j]
WRONG += [{None: 1}, {True: 1}, {(1,): 1}, {b"k": 1}, {2**64: 1}, {"\ud800": 1}]

# RFC 8949, appendix A: all examples that are plain data, except floats of fewer than 64 bits.
PUBLISHED = {
    "00": 0, "17": 23, "1818": 24, "1864": 100, "1903e8": 1000, "1a000f4240": 1000000,
    "1b000000e8d4a51000": 1000000000000, "20": -1, "29": -10, "3863": -100, "3903e7": -1000,
    "fb3ff199999999999a": 1.1, "fb7e37e43c8800759c": 1.0e300, "fbc010666666666666": -4.1,
    "f4": False, "f5": True, "f6": None, "40": b"", "4401020304": b"\1\2\3\4", "60": "", "6161": "a",
    "6449455446": "IETF", "62225c": '"\\', "62c3bc": "\u00fc", "63e6b0b4": "\u6c34",
    "64f0908591": "\U00010151", "80": [], "83010203": [1, 2, 3], "8301820203820405": [1, [2, 3], [4, 5]],
    "98190102030405060708090a0b0c0d0e0f101112131415161718181819": list(range(1, 26)),
    "a0": {}, "a201020304": {3: 4, 1: 2}, "a26161016162820203": {"b": [2, 3], "a": 1},
    "826161a161626163": ["a", {"b": "c"}],
}  # fmt: skip


def drawn(r, depth=0):
    kind, count = r.randrange(8 if depth < 3 else 4), r.choice([0, 1, 2, 3, 30 if depth == 0 else 4])
    if kind < 4:
        return r.choice(WRONG if r.random() < 0.02 else SCALARS)
    if kind < 6:
        return r.choice([list, tuple])(drawn(r, depth + 1) for _ in range(count))
    return {r.choice([r.randrange(-300, 300), r.choice(TEXTS)]): drawn(r, depth + 1) for _ in range(count)}


def outcome(function, given):
    """As text, which tells True from 1 and -0.0 from 0.0, and shows the order of a dict."""
    try:
        return ascii(function(given))
    except (TypeError, ValueError) as error:
        return type(error), str(error)


def nested(depth, inner, wrap):
    for _ in range(depth):
        inner = wrap(inner)
    return inner


def test_the_examples_of_the_standard():
    for data, value in PUBLISHED.items():
        assert plain.encode(value).hex() == data
        assert plain.decode(bytes.fromhex(data)) == value


@pytest.mark.slow
def test_drawn_values_and_their_damaged_bytes():
    r, refused, accepted = random.Random(1), 0, 0
    for _ in range(CASES):
        value = drawn(r)
        assert outcome(plain.encode, value) == outcome(plain_oracle.encode, value)
        try:
            data = plain.encode(value)
        except TypeError:
            refused += 1
            continue
        at = r.randrange(min(len(data), 40))
        changed = data[:at] + bytes([r.randrange(256)]) + data[at + 1 :]
        for some in (data, data[:at], changed, r.randbytes(r.randrange(12))):
            assert outcome(plain.decode, some) == outcome(plain_oracle.decode, some), some.hex()
        accepted += isinstance(outcome(plain.decode, changed), str)
    assert refused > CASES / 20 and accepted > CASES / 50


@pytest.mark.parametrize("depth", [63, 64, 65, 66, 200, 2000])
def test_whatever_is_encoded_is_decoded(depth):
    for wrap in (lambda x: [x], lambda x: {"parent": x}):
        for inner in (1, "short", "long" * 10, b"", [], {}, None):
            value = nested(depth, inner, wrap)
            if depth + isinstance(inner, list | dict) <= 65:
                assert plain.decode(plain.encode(value)) == value
            else:
                with pytest.raises(TypeError, match="nested deeper than 64"):
                    plain.encode(value)


def test_a_deep_value_that_an_earlier_release_has_stored_is_read():
    value = plain.decode(b"\x81" * 501 + b"\x61x")
    for _ in range(501):
        (value,) = value
    assert value == "x"


@pytest.mark.parametrize("call", ["send", "send_all", "persist"])
def test_a_node_is_told_that_its_value_is_too_deep(call):
    class Deep(q.Node):
        def on_start(self):
            getattr(self, call)(*[1] * (call == "send"), nested(70, 1, lambda x: [x]))

    with pytest.raises(q.ScriptError, match="nested deeper than 64"):
        q.Cluster(Deep, nodes=2)


@pytest.mark.slow
def test_no_memory_and_no_reference_is_lost():
    text = "only here \udcff" + str(CASES)
    good = {n: [text, -n, 1.5, b"b" * 300, None] for n in range(40)}
    data = plain.encode(good)

    def work():
        for _ in range(100):
            plain.decode(plain.encode(good))
            outcome(plain.encode, {**good, "last": 1j})
            for wrong in (data[:-1], data + b"\0", b"\xa1\x81\x61a\x01"):
                outcome(plain.decode, wrong)

    work()
    references = sys.getrefcount(text)
    tracemalloc.start()
    work()
    kept, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert sys.getrefcount(text) == references and kept < 30_000
