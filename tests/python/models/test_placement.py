"""Placement and quorum rules from Python: the published vectors, arrays, errors in words."""

import array
import hashlib
import random
import zlib

import pytest
import quorate as q
from checkout import data

np = pytest.importorskip("numpy")
KETAMA = {f"10.0.1.{i + 1}": w for i, w in enumerate([600, 300, 200, 350, 1000, 800, 950, 100])}


def vectors(name: str) -> list[list[str]]:
    """Rows of a table of published vectors, or a skip."""
    return [line.split("\t") for line in data(f"hashing/{name}").read_text().splitlines()[1:] if line]


def test_libmemcached_vectors():
    with q.HashRing(KETAMA, dialect="libmemcached") as ring:
        rows = vectors("libmemcached-ketama.tsv")
        assert [ring.lookup(row[0]) for row in rows] == [row[3] for row in rows]
        slots = ring.lookup_many([row[0] for row in rows])
        assert [ring.slots[i] for i in slots] == [row[3] for row in rows]


CLIENTS = [  # which of four servers has each key below, by libmemcached 1.1.4 and spymemcached 2.12.3
    ("libmemcached-ketama", "one-at-a-time", "02101132101221221033322100313311"),
    ("libmemcached", "one-at-a-time", "11122300010110222003111100230123"),
    ("libmemcached-ketama", "md5", "00233310313203313020203023333332"),
    ("libmemcached", "md5", "01233332323200131211103023021132"),
    ("libmemcached-ketama", "crc", "22223331330000000002000000003321"),
    ("libmemcached", "crc", "22222222222222222222222222222222"),
    ("libmemcached-ketama", "fnv1-64", "11111111113333333333333333331211"),
    ("libmemcached", "fnv1-64", "22222222222222222222222222223032"),
    ("libmemcached-ketama", "fnv1a-64", "00000000001111111111111111110311"),
    ("libmemcached", "fnv1a-64", "22222222220000000000000000003322"),
    ("libmemcached-ketama", "fnv1-32", "11111111111111111111111111111311"),
    ("libmemcached", "fnv1-32", "00000000003333333333000000002332"),
    ("libmemcached-ketama", "fnv1a-32", "00000000221113113311221231133032"),
    ("libmemcached", "fnv1a-32", "31311133231320102022021320100132"),
    ("spymemcached", "md5", "01112101102203003030311010133122"),
    ("spymemcached", "crc", "11111111003333012220333330330012"),
    ("spymemcached", "fnv1-64", "00000000002222222222222222223332"),
    ("spymemcached", "fnv1a-64", "33333333331111111111111111113033"),
    ("spymemcached", "fnv1-32", "33333333333333333333222222220333"),
    ("spymemcached", "fnv1a-32", "33333333331110111111111111113303"),
    ("spymemcached", "java", "33333333331111111111111111112000"),
]


@pytest.mark.parametrize(("dialect", "key_hash", "found"), CLIENTS)
def test_memcacheds_clients(dialect: str, key_hash: str, found: str):
    """Also for keys beyond ASCII, which C hashes as signed bytes and Java as units of UTF-16."""
    named = "cache3/" if dialect == "spymemcached" else ""  # Java prints both, where it was given a name
    servers = ["10.0.1.1:11211", "10.0.1.2:11212", f"{named}10.0.1.3:11211", "10.0.1.4:11211"]
    keys = [*(f"user:{i}" for i in range(28)), "schlüssel→é", "😀:1", "ключ", "a"]
    ring = q.HashRing(servers, dialect=dialect, hash=key_hash)
    assert "".join(str(i) for i in ring.lookup_many(keys)) == found


@pytest.mark.parametrize(
    ("weights", "found"),
    [([1, 1, 1], "22221010012002121201211110121012"), ([1, 3], "01111010011111111011111110111110")],
)
def test_nginx(weights: list[int], found: str):
    """What a real nginx answered: `hash $arg_key consistent`, servers with these weights."""
    ring = q.HashRing({f"127.0.0.1:{18101 + i}": w for i, w in enumerate(weights)}, dialect="nginx")
    assert "".join(str(i) for i in ring.lookup_many([f"user:{i}" for i in range(32)])) == found


def test_nginx_takes_the_port_off_the_name():
    """As its source: the port is the digits after the last colon, and a path has none."""
    names = {"10.0.0.1": b"10.0.0.1\0", "[::1]:80": b"[::1]\x0080", "unix:/run/a:1": b"/run/a:1\0"}
    points = []
    for name, hashed in names.items():
        point = 0
        for _ in range(160):
            point = zlib.crc32(hashed + point.to_bytes(4, "little"))
            points.append((point, name))
    points.sort()
    ring = q.HashRing(list(names), dialect="nginx")
    for k in range(300):
        after = [name for point, name in points if point >= zlib.crc32(b"key%d" % k)]
        assert ring.lookup(f"key{k}") == (after or [points[0][1]])[0]


def test_libketama_as_its_own_test_prints_it():
    ring = q.HashRing({f"{name}:11211": w for name, w in KETAMA.items()}, dialect="libketama")
    names = np.array(ring.slots)[ring.lookup_many(np.arange(20000))]
    spelled = np.array(ring.slots)[ring.lookup_many([str(k) for k in range(20000)])]
    assert (names == spelled).all()  # a number is its digits in the MD5 dialects


def test_md5_index_example_and_definition():
    ring = q.HashRing(["node1", "node2", "node3"], dialect="md5-index")
    assert ring.lookup("example") == "node2"

    def md5(text: str) -> int:
        return int(hashlib.md5(text.encode()).hexdigest(), 16)

    points = sorted((md5(f"{node}{i}"), node) for node in ring for i in range(100))
    for k in range(300):
        key = f"key{k}"
        after = [node for position, node in points if position >= md5(key)]
        assert ring.lookup(key) == (after or [points[0][1]])[0]


def test_jump_vectors():
    for key, buckets, bucket in vectors("jump.tsv"):
        assert q.jump(int(key), int(buckets)) == int(bucket)
    grown = q.jump_many(np.arange(1000, dtype="uint64"), 11)
    before = q.jump_many(range(1000), 10)
    assert set(grown[grown != before]) == {10}


def test_lookup_many_takes_any_array():
    ring = q.HashRing([f"n{i}" for i in range(7)])
    keys = [0, 1, -5, 2**63]
    want = [ring.lookup(k) for k in keys]
    for given in (
        keys,
        array.array("Q", [k % 2**64 for k in keys]),
        np.array([k % 2**64 for k in keys], "uint64"),
    ):
        assert [ring.slots[i] for i in ring.lookup_many(given)] == want
    small = np.array([0, 1, -5], "int32")
    assert [ring.slots[i] for i in ring.lookup_many(small)] == want[:3]
    assert [ring.slots[i] for i in ring.lookup_many(small.astype("int64")[::-1])] == want[2::-1]
    assert len(ring.lookup_many([])) == 0
    assert not ring.lookup_many(np.arange(3)).flags.writeable


def test_moves_are_minimal_and_order_does_not_matter():
    before = q.HashRing([f"n{i}" for i in range(9)])
    after = before.copy()
    after.add("new")
    moves = q.moves(before, after)
    assert {m.target for m in moves} == {"new"}
    assert sum(m.share for m in moves) == pytest.approx(after.balance().shares["new"])
    turned = q.HashRing(reversed([*before, "new"]))
    assert turned.fingerprint == after.fingerprint
    after.remove("new")
    assert after.fingerprint == before.fingerprint and before.moves(after) == ()
    mistaken = {
        q.HashRing(list(order), bits=12, bug="ring-order-dependent").fingerprint
        for order in ("abcdef", "fedcba")
    }
    assert len(mistaken) == 2


def test_replicas_weights_and_picture():
    ring = q.HashRing({"a": 1, "b": 2, "c": 1}, zones={"a": "x", "b": "x", "c": "y"})
    assert {frozenset(ring.replicas(f"k{i}", 2)) for i in range(50)} <= {frozenset("ac"), frozenset("bc")}
    assert ring.balance().shares["b"] > 0.35
    assert ring._repr_svg_().startswith("<svg")


@pytest.mark.parametrize(
    ("call", "error", "words"),
    [
        (lambda: q.HashRing(["a", "a"]), q.ArgumentError, "named twice"),
        (lambda: q.HashRing([""]), q.ArgumentError, "must not be empty"),
        (lambda: q.HashRing({"a": 0}), q.RangeError, "positive"),
        (lambda: q.HashRing({"a": float("nan")}), q.RangeError, "positive"),
        (lambda: q.HashRing([]).lookup("k"), q.ArgumentError, "no nodes"),
        (lambda: q.HashRing(["a"]).replicas("k", 2), q.RangeError, "need 2 nodes"),
        (lambda: q.HashRing(["a"]).remove("b"), q.NotFoundError, "not on the ring"),
        (lambda: q.HashRing(["a"], vnods=3), q.OptionError, "vnodes"),
        (lambda: q.HashRing(["a"], hash="md5"), q.ArgumentError, "has only one hash"),
        (lambda: q.HashRing({"a": 2}, dialect="libmemcached-ketama"), q.ArgumentError, "hash=one-at-a-time"),
        (lambda: q.jump(1, 0), q.RangeError, "bucket"),
        (lambda: q.maglev(["a"], 6), q.ArgumentError, "prime"),
        (lambda: q.quorum("flexible:2,3", 5), q.ArgumentError, "2 \\+ 3 is not more than 5"),
        (lambda: q.quorum("majority", 0), q.RangeError, "not of 0"),
    ],
)
def test_bad_input_is_refused_in_words(call, error, words):
    with pytest.raises(error, match=words):
        call()


def test_quorum():
    rule = q.quorum("two-thirds", 7)
    assert (rule.size, rule.crashes, rule.liars) == (5, 2, 2)
    assert str(rule) == "any 5 of 7 nodes: tolerates 2 crashes and 2 Byzantine nodes"
    grid = q.quorum("grid:2x3", 6)
    assert grid.met([1, 2, 3], phase="read") and not grid.met([1, 2, 3]) and grid.met([1, 2, 3, 4])
    with pytest.raises(q.ArgumentError, match="share a voter"):
        q.quorum("flexible:2,4", 5, reads_meet=True)


def byzantine_by_definition(weights: list[int], threshold: int) -> int:
    """The most nodes, whichever they are, that leave a quorum and fill no overlap of two quorums."""
    sets = range(2 ** len(weights))
    quorums = {s for s in sets if sum(w for i, w in enumerate(weights) if s >> i & 1) >= threshold}
    overlap = min((a & b).bit_count() for a in quorums for b in quorums)
    blocking = min(s.bit_count() for s in sets if sets[-1] & ~s not in quorums)
    return min(overlap, blocking) - 1


def test_weights_tolerate_what_the_definition_says():
    assert q.quorum("weighted:2,2,2,2", 4).liars == q.quorum("weighted:1,1,1,1", 4).liars == 1
    r, found = random.Random(1), set()
    for _ in range(300):
        least = r.choice([1, 2, 5, 60, 64, 1000])
        weights = [r.randint(least, least + r.choice([0, 1, least])) for _ in range(r.randint(1, 8))]
        threshold = r.randint(sum(weights) // 2 + 1, sum(weights) * 3 // 4 + 1)
        rule = q.quorum(f"weighted:{','.join(map(str, weights))}/{threshold}", len(weights))
        assert rule.liars == byzantine_by_definition(weights, threshold), rule.rule
        found.add(rule.liars)
    assert found == {0, 1, 2}


def test_maglev_and_rendezvous():
    table = q.maglev(["a", "b", "c"], 101)
    assert sorted(np.bincount(table)) == [33, 34, 34]
    keys = np.arange(5000)
    all_four, three = q.rendezvous_many(["a", "b", "c", "d"], keys), q.rendezvous_many(["a", "b", "c"], keys)
    assert (all_four[all_four != 3] == three[all_four != 3]).all()


def test_options_are_listed():
    """Rings and detectors list their options, as clusters do. An unknown kind suggests the nearest one."""
    assert q.ring_options()["vnodes"]["type"] == "integer"
    assert "phi" in q.detector_kinds()
    assert q.detector_options("phi")["threshold"]["help"]
    with pytest.raises(q.NotFoundError, match="did you mean 'phi'"):
        q.detector_options("phy")


def test_fractions_are_no_keys():
    """In an array they would be truncated, and a NaN would become an arbitrary number."""
    for call in (lambda keys: q.jump_many(keys, 5), lambda keys: q.HashRing(["a", "b"]).lookup_many(keys)):
        with pytest.raises(q.WrongTypeError, match="array of whole numbers is needed, not one of float64"):
            call(np.array([1.5, float("nan")]))


def test_maglev_obeys_weights():
    """A backend's share of the table is its share of the weights."""
    import numpy as np

    shares = np.bincount(q.maglev({"a": 1, "b": 2, "c": 5}, 10007)) / 10007
    assert np.allclose(shares, [1 / 8, 2 / 8, 5 / 8], atol=0.01)
    assert list(q.maglev({"a": 3, "b": 3}, 101)) == list(q.maglev(["a", "b"], 101))
    with pytest.raises(q.RangeError, match="its weight must be above 0"):
        q.maglev({"a": 1, "b": 0})


SIMILAR = {
    "3 bytes": (["db1", "db2", "db3"], 160),
    "nodes": ([f"n{i}" for i in range(1, 31)], 160),
    "7 bytes": ([f"web{i}:80" for i in range(1, 10)], 160),
    "8 bytes": ([f"srv{i}.eu" for i in range(10, 50)], 160),
    "many points": (["n1", "n10"], 1000),
}


@pytest.mark.parametrize(("names", "vnodes"), SIMILAR.values(), ids=SIMILAR)
def test_similar_names_get_a_warning_and_a_dialect_that_spreads_them(names, vnodes, recwarn):
    ring = q.HashRing(names, vnodes=vnodes).copy()
    assert len({point["position"] for point in ring.points()}) == len(names) * vnodes and not recwarn
    assert ring.balance().sigma_over_mu < 2 / vnodes**0.5
    fewer = q.HashRing(names[:-1], vnodes=vnodes)
    moves = q.moves(fewer, ring)
    assert {move.target for move in moves} == {names[-1]}
    assert sum(move.share for move in moves) == pytest.approx(1 / len(names), rel=0.3)
    old = q.HashRing(vnodes=vnodes, dialect="xxh3")
    for name in names:
        old.add(name)
    assert len(recwarn) == 1 and 'Use dialect="xxh3-twice"' in str(recwarn[0].message)
    keys = [f"key{i}" for i in range(200)]
    moved = {(old.lookup(key), ring.lookup(key)) for key in keys if old.lookup(key) != ring.lookup(key)}
    assert moved and moved <= {(move.source, move.target) for move in q.moves(old, ring)}


@pytest.mark.slow
def test_no_two_names_share_points_when_they_are_hashed_twice():
    for size in range(2, 18):
        for at in range(size - 1):
            names = [f"{'x' * at}{i:02}".ljust(size, "y") for i in range(25)]
            points = q.HashRing(names, vnodes=16, dialect="xxh3-twice").points()
            assert len({point["position"] for point in points}) == 25 * 16, names


def test_the_dialect_xxh3_keeps_stored_keys_in_place(recwarn):
    ring = q.HashRing([f"n{i}" for i in range(1, 11)], dialect="xxh3")
    assert ring.fingerprint == 0xC9B41B2E202F35D9 and not recwarn
    assert q.HashRing(["db1", "db2", "db3"], dialect="xxh3").fingerprint == 0xF9DFFBCD2B5E611C


def test_jump_says_that_its_keys_are_integers():
    with pytest.raises(q.WrongTypeError, match="keys must be integers: hash a text first"):
        q.jump("k", 10)


def test_keys_may_come_from_pandas_or_a_dict():
    column = pytest.importorskip("pandas").Series(range(20))
    ring = q.HashRing(["a", "b", "c"])
    for keys in (column, dict.fromkeys(range(20)).keys(), list(column.to_numpy())):
        assert list(ring.lookup_many(keys)) == list(ring.lookup_many(range(20)))
    assert ring.lookup(column[7]) == ring.lookup(7)
    for call in (ring.lookup, lambda key: ring.lookup_many([key]), lambda key: q.jump(key, 3)):
        with pytest.raises(q.RangeError, match="at most 64 bits"):
            call(1 << 64)


def test_hints_fit_a_hash_ring():
    with pytest.raises(q.WrongTypeError, match=r"q\.HashRing\("):
        q.HashRing([1, 2])
    with pytest.raises(q.OptionError, match="'vnodes'"):
        q.HashRing(["a"], replicas=3)


@pytest.mark.parametrize("dialect", [None, "xxh3-twice", "md5-index", "libketama", "nginx"])
def test_the_first_replica_of_a_number_is_its_node(dialect):
    ring = q.HashRing(["a", "b", "c"], dialect=dialect)
    assert [ring.replicas(key, 2)[0] for key in range(50)] == [ring.lookup(key) for key in range(50)]


def test_strings_of_digits_stay_strings_in_any_column():
    keys = [str(number) for number in range(1000, 1020)]

    class Column:  # as of polars, whose dtype is not NumPy's
        __getitem__ = keys.__getitem__

        def __array__(self, *_, **__):
            return np.array(keys, dtype=object)

    ring = q.HashRing(list("abcde"))
    for column in (Column(), np.array(keys)):
        assert [ring.slots[i] for i in ring.lookup_many(column)] == [ring.lookup(key) for key in keys]
        assert list(q.jump_many(column, 5)) == [q.jump(int(key), 5) for key in keys]  # it has only integers
    with pytest.raises(q.WrongTypeError, match="keys must be integers"):
        q.jump_many(np.array(["17", "ann"]), 5)
