"""What tests of shards share."""

import quorate as q


def place(c, key, shard):
    """Starts to move a key's slot to a shard. As a directive of a plan, that is harmless if it is there."""
    c.apply(q.Plan().at(0, "move", slot=key, to=shard))


def unfinished(c):
    """Locked keys and open transactions, in the shards that are up."""
    return sum((shard["locked"] or 0) + (shard["open"] or 0) for shard in c.balance().shards)
