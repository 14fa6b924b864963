"""A connection learns from a refused write that its lock is lost."""

from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from live_support import ByHand


def test_a_lock_is_not_held_after_a_write_was_fenced(tmp_path: Path):
    with closing(ByHand(tmp_path, 1)) as hand, hand.connect() as r, hand.connect() as other:
        lost, kept = r.lock("lost", ttl=100_000), r.lock("kept", ttl=100_000)
        q.Lock(other.client(), "lost", lost.token).release()
        assert lost.held
        with pytest.raises(q.FencedError):
            r.put("a", "1", token=lost.token)
        assert kept.held and not lost.held
