"""Removes the padding of numbers from the code of a WebAssembly module.

The linker writes each function's index in five bytes. Its flag --compress-relocations would shorten them, but
zig refuses that flag. Branches name blocks and not offsets, so nothing else must move.
"""

from __future__ import annotations

from io import BytesIO

CODE_SECTION, BR_TABLE, PREFIX = 10, 0x0E, 0xFC
# The operands of each instruction: u and s are numbers without and with a sign, and b is a byte.
OPERANDS = {
    **dict.fromkeys([0x00, 0x01, 0x05, 0x0B, 0x0F, 0x1A, 0x1B, *range(0x45, 0xC5)], ""),
    **dict.fromkeys([0x02, 0x03, 0x04, 0x41, 0x42], "s"),
    **dict.fromkeys([0x0C, 0x0D, 0x10, *range(0x20, 0x25), 0x3F, 0x40], "u"),
    **dict.fromkeys([0x11, *range(0x28, 0x3F)], "uu"),
    0x43: "b" * 4,
    0x44: "b" * 8,
}
PREFIXED = {**dict.fromkeys(range(8), ""), 10: "uu", 11: "u"}


def read(data: BytesIO, signed: bool = False) -> int:
    """A number in LEB128."""
    value, bits, byte = 0, 0, 0x80
    while byte & 0x80:
        byte = data.read(1)[0]
        value, bits = value | (byte & 0x7F) << bits, bits + 7
    return value - (1 << bits) if signed and byte & 0x40 else value


def shortest(value: int, signed: bool = False) -> bytes:
    """Its shortest form."""
    if -64 <= value < (64 if signed else 128):
        return bytes([value & 0x7F])
    return bytes([value & 0x7F | 0x80]) + shortest(value >> 7, signed)


def operands(data: BytesIO, kinds: str) -> bytes:
    """Copies operands of these kinds."""
    return b"".join(data.read(1) if k == "b" else shortest(read(data, k == "s"), k == "s") for k in kinds)


def function(body: bytes) -> bytes:
    """A function with its size. One with an instruction that the tables lack stays as it is."""
    data = BytesIO(body)
    count = read(data)
    out = bytearray(shortest(count) + operands(data, "ub" * count))  # its local variables
    while opcode := data.read(1):
        out += opcode
        kinds = OPERANDS.get(opcode[0])
        if opcode[0] in (BR_TABLE, PREFIX):
            out += shortest(number := read(data))
            kinds = "u" * (number + 1) if opcode[0] == BR_TABLE else PREFIXED.get(number)
        if kinds is None:
            return shortest(len(body)) + body
        out += operands(data, kinds)
    return shortest(len(out)) + out


def unpadded(module: bytes) -> bytes:
    """The same module, which must have no debug information."""
    data = BytesIO(module)
    out = data.read(8)  # the magic number and the version
    while kind := data.read(1):
        section = data.read(read(data))
        if kind[0] == CODE_SECTION:
            count = read(code := BytesIO(section))
            section = shortest(count) + b"".join(function(code.read(read(code))) for _ in range(count))
        out += kind + shortest(len(section)) + section
    return out


def end_of_code(module: bytes) -> int:
    """The offset after the section of functions."""
    data = BytesIO(module)
    data.seek(8)
    kind = 0
    while kind != CODE_SECTION:
        kind = data.read(1)[0]
        data.read(read(data))
    return data.tell()
