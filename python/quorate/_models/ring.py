"""Placement without a cluster: which node has a key.

>>> import quorate as q
>>> ring = q.Ring(["node1", "node2", "node3"], dialect="md5-index")
>>> ring.lookup("example")
'node2'
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from numbers import Integral
from operator import index
from typing import TYPE_CHECKING, Any, ClassVar

from quorate._bridge.arrays import InputArray, OutputArray, StringArray
from quorate._bridge.convert import option_array, several
from quorate._bridge.ffi import Handle, c_text, check, encode, error_of, ffi, lib, text_at, warn
from quorate._results.catalogue import Table
from quorate._results.display import Result, counted, html_table
from quorate.errors import WrongTypeError

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

    from quorate.types import RingOptions

_CIRCLE = 2.0**64
_NUMBER_MASK = 2**64 - 1
# Looked up once, because finding a key's node takes only as long as ten name lookups.
_slot = lib.qrt_ring_slot


@dataclass(frozen=True)
class Balance(Result):
    """How evenly a ring spreads keys, computed exactly from its arcs.

    A node's load is its share divided by its fair share. `sigma_over_mu` is the standard deviation of the
    loads divided by their mean. `least` and `most` are the extreme loads. `shares` has every node's share of
    the circle.
    """

    sigma_over_mu: float
    least: float
    most: float
    shares: Mapping[str, float]

    def _repr_html_(self) -> str:
        caption = f"loads from {self.least:.3g} to {self.most:.3g}, sigma/mu {self.sigma_over_mu:.3g}"
        rows = [(name, f"{share:.2%}") for name, share in self.shares.items()]
        return html_table(rows, ("node", "share"), caption)


@dataclass(frozen=True)
class Move(Result):
    """Keys at positions `first` to `last` (of 2**64, both inclusive) leave `source` for `target`."""

    first: int
    last: int
    source: str
    target: str

    @property
    def share(self) -> float:
        """The share of the circle that moves."""
        return (self.last - self.first + 1) / _CIRCLE


class Ring(Result):
    """The ring of earlier releases: a :class:`HashRing` whose default dialect is "xxh3".

    Use :class:`HashRing` for a new ring. In this class's default dialect, short and similar names such as db1
    and db2 share points; the ring then warns.
    """

    _defaults: ClassVar[Mapping[str, object]] = {}  # options that replace those of the core

    def __init__(
        self,
        nodes: Iterable[str] | Mapping[str, float] = (),
        *,
        zones: Mapping[str, str] | None = None,
        **options: Unpack[RingOptions],
    ) -> None:
        chosen = {name: value for name, value in options.items() if value is not None}
        self._options = {**self._defaults, **chosen}
        self._zones: dict[str, str] = {}
        given = option_array(self._options)
        self._adopt(Handle.make("ring", lib.qrt_ring_free, lib.qrt_ring_new, given, len(given)))
        self.add_many(nodes, zones=zones)

    def _adopt(self, handle: Handle) -> None:
        self._handle, self._pointer = handle, handle.pointer
        # A cache of the names by slot; refilled when a slot is missing.
        self._names: tuple[str | None, ...] = ()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exc: object) -> None:
        self.close()

    def close(self) -> None:
        """Frees the ring. You can call it again."""
        self._handle.close()

    def add(self, node: str, weight: float = 1.0, zone: str = "") -> None:
        """Adds one node. Keys move to it from the other nodes, but not between those."""
        self.add_many({node: weight}, zones={node: zone})

    def add_many(
        self, nodes: Iterable[str] | Mapping[str, float], *, zones: Mapping[str, str] | None = None
    ) -> None:
        """Adds all of the nodes; if one is refused, adds no node."""
        names = several("a ring takes a list of nodes' names", nodes)
        weights = InputArray(
            [float(nodes[n]) for n in names] if isinstance(nodes, Mapping) else [1.0] * len(names), "d"
        )
        texts, zone_texts = StringArray(names), StringArray((zones or {}).get(n, "") for n in names)
        self._handle.call(lib.qrt_ring_add, texts.pointer, weights.pointer, zone_texts.pointer, len(names))
        warn()
        self._zones.update({name: zones[name] for name in names if zones and zones.get(name)})
        self._names = ()

    def remove(self, node: str) -> None:
        """Removes a node. Its keys move to other nodes; all other keys stay. Raises NotFoundError."""
        self._handle.call(lib.qrt_ring_remove, c_text(node))
        self._zones.pop(node, None)
        self._names = ()

    @property
    def slots(self) -> tuple[str | None, ...]:
        """Names by slot: `lookup_many` returns slots. A node keeps its slot until it is removed."""
        with self._handle.held() as pointer:
            names = (lib.qrt_ring_node(pointer, i) for i in range(lib.qrt_ring_slots(pointer)))
            return tuple(None if name == ffi.NULL else text_at(name) for name in names)

    @property
    def nodes(self) -> dict[str, float]:
        """Names and weights, in order of name."""
        with self._handle.held() as pointer:
            slots = range(lib.qrt_ring_slots(pointer))
            names = {i: lib.qrt_ring_node(pointer, i) for i in slots}
            found = {
                text_at(n): float(lib.qrt_ring_weight(pointer, i)) for i, n in names.items() if n != ffi.NULL
            }
        return dict(sorted(found.items()))

    def __len__(self) -> int:
        return len(self.nodes)

    def __iter__(self) -> Iterator[str]:
        return iter(self.nodes)

    def __contains__(self, node: object) -> bool:
        return node in self.nodes

    def _name(self, slot: int) -> str:
        if slot >= len(self._names):
            self._names = self.slots
        return str(self._names[slot])

    def lookup(self, key: str | bytes | int) -> str:
        """The node of a key. MD5 dialects hash a number's digits, others its 8 bytes."""
        if isinstance(key, int) or (type(key) is not str and isinstance(key, Integral)):
            slot = ffi.new("uint32_t *")
            self._handle.call(lib.qrt_ring_lookup_many, ffi.new("uint64_t *", _number(key)), 1, slot)
            return self._name(slot[0])
        data = key.encode() if type(key) is str and key.isascii() else encode(key)
        found = _slot(self._pointer, data, len(data))
        if found < 0:
            raise error_of(found, self._pointer)
        names = self._names
        return names[found] if found < len(names) else self._name(found)

    def lookup_many(self, keys: Any) -> Any:
        """The slots of many keys, an array of uint32: ``ring.slots[i]`` is the name.

        `keys`: integers (NumPy's, array.array, a list), or a sequence of text or bytes.
        """
        if not hasattr(keys, "__getitem__") or isinstance(keys, Mapping):
            keys = list(keys)
        if _are_texts(keys):
            return self._lookup_texts(keys)
        given = _numbers(keys)
        made = OutputArray("I", given.count)
        self._handle.call(lib.qrt_ring_lookup_many, given.pointer, given.count, made.pointer)
        return made.result()

    def _lookup_texts(self, keys: Sequence[str | bytes]) -> Any:
        parts = [encode(key) for key in keys]
        offsets = [0]
        for part in parts:
            offsets.append(offsets[-1] + len(part))
        given, made = InputArray(offsets, "q"), OutputArray("I", len(parts))
        self._handle.call(lib.qrt_ring_lookup_texts, b"".join(parts), given.pointer, len(parts), made.pointer)
        return made.result()

    def _hashed(self, key: str | bytes | int) -> bytes:
        """The bytes that :meth:`lookup` hashes for a key."""
        if not isinstance(key, int | Integral):
            return encode(key)
        binary = str(self._options.get("dialect", "xxh3")).startswith("xxh3")
        return _number(key).to_bytes(8, "little") if binary else b"%d" % _number(key)

    def replicas(self, key: str | bytes | int, count: int) -> list[str]:
        """The first `count` distinct nodes after a key on the circle, in distinct zones if possible."""
        data, slots = self._hashed(key), ffi.new("uint32_t[]", max(1, min(count, 64)))
        self._handle.call(lib.qrt_ring_replicas, data, len(data), max(count, 0), slots)
        return [self._name(slots[i]) for i in range(count)]

    def _rows(self, fields: tuple[str, ...], function: Any, *args: Any) -> Table:
        points, count = ffi.new("const qrt_ring_point **"), ffi.new("size_t *")
        with self._handle.held():
            names = self.slots
            self._handle.call(function, *args, points, count)
            found = [points[0][i] for i in range(count[0])]
            rows = [{"node": names[p.slot], "position": p.position, "distance": p.distance} for p in found]
        return Table([{name: row[name] for name in fields} for row in rows], fields)

    def points(self) -> Table:
        """The virtual nodes: rows of position and node, ascending. The circle has length 1."""
        return self._rows(("position", "node"), lib.qrt_ring_points)

    def position(self, key: str | bytes | int) -> float:
        """The position of a key on the circle, from 0 to 1."""
        data, place = self._hashed(key), ffi.new("double *")
        self._rows((), lib.qrt_ring_distances, data, len(data), place)
        return float(place[0])

    def distances(self, key: str | bytes | int) -> Table:
        """The distance from a key to each node, by the ring's rule.

        Each row has node, distance, and the position of the virtual node that it is measured to. The key's
        own node comes first.
        """
        data = self._hashed(key)
        fields = ("node", "distance", "position")
        return self._rows(fields, lib.qrt_ring_distances, data, len(data), ffi.NULL)

    def balance(self) -> Balance:
        """Measures how evenly the ring spreads keys over its nodes."""
        slots = self.slots
        shares, place = ffi.new("double[]", max(1, len(slots))), ffi.new("qrt_ring_balance *")
        self._handle.call(lib.qrt_ring_measure, shares, place)
        named = {name: shares[i] for i, name in enumerate(slots) if name is not None}
        return Balance(place.sigma_over_mu, place.least, place.most, dict(sorted(named.items())))

    def moves(self, after: Ring) -> tuple[Move, ...]:
        """The keys whose node differs between this ring and another: see :func:`moves`."""
        return moves(self, after)

    def copy(self) -> Self:
        """An independent ring with the same nodes and options."""
        twin = object.__new__(type(self))
        place = ffi.new("qrt_ring **")
        self._handle.call(lib.qrt_ring_clone, place)
        twin._adopt(Handle(place, lib.qrt_ring_free))
        twin._options, twin._zones = self._options, dict(self._zones)
        return twin

    def _fields(self) -> Any:
        return {"nodes": self.nodes, "zones": self._zones, "options": self._options, "slots": self.slots}

    def __getstate__(self) -> Any:
        return self._fields()

    def __setstate__(self, state: Mapping[str, Any]) -> None:
        """Adds the nodes in the order of their slots. A stand-in keeps each free slot until all are there."""
        weights = state["nodes"]
        names = [f"\1free slot {i}" if name is None else name for i, name in enumerate(state["slots"])]
        nodes = {name: weights.get(name, 1.0) for name in names}
        Ring.__init__(self, nodes, zones=state["zones"], **state["options"])
        for name in names:
            if name not in weights:
                self.remove(name)

    @property
    def fingerprint(self) -> int:
        """A 64-bit hash that is equal for rings that place every key alike, in whatever order their nodes
        were added.
        """
        place = ffi.new("uint64_t *")
        self._handle.call(lib.qrt_ring_fingerprint, place)
        return int(place[0])

    def svg(self) -> str:
        """A picture as SVG: the circle in the colours of its nodes, and their shares."""
        return self._handle.text(lib.qrt_ring_svg)

    def _repr_svg_(self) -> str | None:
        return self.svg() if len(self) else None

    def __repr__(self) -> str:
        return f"{type(self).__name__}({'closed' if self._handle.closed else counted(len(self), 'node')})"


class HashRing(Ring):
    """Consistent hashing with virtual nodes (Karger and others, 1997).

    `nodes` are names, or names with weights. Options: dialect ("xxh3", "xxh3-twice", "md5-index",
    "libmemcached", "libmemcached-unweighted", "libmemcached-ketama", "libketama", "spymemcached", "nginx"),
    hash (of keys, as memcached's clients are set to), rule ("clockwise", "nearest"), vnodes (points of a node
    of weight 1), bits (precision of a position), bug ("ring-order-dependent").

    The default dialect is "xxh3-twice", which spreads keys evenly, whatever the names of the nodes.

    Raises ArgumentError for a name that is empty or already in the ring, RangeError for a weight that is not
    positive.
    """

    _defaults: ClassVar[Mapping[str, object]] = {"dialect": "xxh3-twice"}


def _are_texts(keys: Any) -> bool:
    kind = getattr(getattr(keys, "dtype", None), "kind", None)
    if kind is not None:
        return kind in "USO"
    return isinstance(keys, list | tuple) and len(keys) > 0 and isinstance(keys[0], str | bytes)


def _number(key: Any) -> int:
    number = index(key)
    if not -(2**63) <= number <= _NUMBER_MASK:
        warn("only the low 64 bits of an integer key count: give a longer key as text")
    return number & _NUMBER_MASK


def _numbers(keys: Any) -> InputArray:
    """Converts integer keys for C. A negative key becomes its two's complement, as with NumPy's int64."""
    if hasattr(keys, "to_numpy"):  # a column of pandas
        keys = keys.to_numpy()
    if getattr(getattr(keys, "dtype", None), "kind", None) == "i":
        keys = keys.astype("int64").view("uint64")
    if isinstance(keys, list | tuple) and any(isinstance(key, str | bytes) for key in keys):
        raise WrongTypeError("keys must be integers: hash a text first, as with zlib.crc32(text.encode())")
    return InputArray([_number(k) for k in keys] if isinstance(keys, list | tuple | range) else keys, "Q")


def moves(before: Ring, after: Ring) -> tuple[Move, ...]:
    """Lists the arcs whose node differs between two rings, ascending by position. Raises ArgumentError if the
    rings hash keys differently.
    """
    if before is after:
        return ()
    place, count = ffi.new("const qrt_ring_move **"), ffi.new("size_t *")
    before_names, after_names = before.slots, after.slots
    with before._handle.held() as one, after._handle.held() as two:
        status = lib.qrt_ring_moves(one, two, place, count)
        if status < 0:
            raise error_of(status, two)
        rows = [place[0][i] for i in range(count[0])]
        names = ((before_names[getattr(r, "from")], after_names[r.to]) for r in rows)  # `from` is a keyword
        return tuple(Move(r.first, r.last, str(a), str(b)) for r, (a, b) in zip(rows, names, strict=True))


def jump(key: int, buckets: int) -> int:
    """Jump hash (Lamping and Veach, 2014): the bucket of an integer key, from 0. A new bucket only takes keys
    from others."""
    return int(jump_many([key], buckets)[0])


def jump_many(keys: Any, buckets: int) -> Any:
    """Like :func:`jump` for many keys. Returns an array of uint32."""
    given = _numbers(keys)
    made = OutputArray("I", given.count)
    check(lib.qrt_jump_many(given.pointer, given.count, max(0, buckets), made.pointer))
    return made.result()


def maglev(names: Sequence[str] | Mapping[str, float], size: int = 65537) -> Any:
    """Builds Maglev's lookup table (Eisenbud and others, 2016).

    The entry at hash(key) mod `size` is the index of the key's name. `names` may map names to weights. `size`
    must be a prime.
    """
    texts, made = StringArray(several("maglev takes a list of names", names)), OutputArray("I", max(0, size))
    weights = _weights(names)
    check(lib.qrt_maglev_weighted(texts.pointer, weights.pointer, texts.count, made.pointer, max(0, size)))
    return made.result()


def _weights(nodes: Sequence[str] | Mapping[str, float]) -> InputArray:
    return InputArray(
        list(map(float, nodes.values())) if isinstance(nodes, Mapping) else [1.0] * len(nodes), "d"
    )


def rendezvous_many(nodes: Sequence[str] | Mapping[str, float], keys: Any) -> Any:
    """Rendezvous hashing: the index, in the order of `nodes`, of the node for each integer key."""
    texts = StringArray(several("rendezvous hashing takes a list of nodes' names", nodes))
    weights, given = _weights(nodes), _numbers(keys)
    made = OutputArray("I", given.count)
    check(
        lib.qrt_rendezvous_many(
            texts.pointer, weights.pointer, texts.count, given.pointer, given.count, made.pointer
        )
    )
    return made.result()
