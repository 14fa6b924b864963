"""What tests of shards share."""

import itertools

import quorate as q
from quorate._bridge.ffi import lib


def place(c, key, shard):
    """Starts to move a key's slot to a shard. As a directive of a plan, that is harmless if it is there."""
    c.apply(q.Plan().at(0, "move", slot=key, to=shard))


def unfinished(c):
    """Locked keys and open transactions, in the shards that are up."""
    return sum((shard["locked"] or 0) + (shard["open"] or 0) for shard in c.balance().shards)


def keys_of(slot, count):
    """So many keys of one slot."""
    names = (f"k{i}".encode() for i in itertools.count())
    found = (name.decode() for name in names if lib.qrt_hash(name, len(name)) % 1024 == slot)
    return list(itertools.islice(found, count))
