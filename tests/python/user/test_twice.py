"""`q.twice` without a seed tries several seeds, and several orders of a set."""

import subprocess
import sys

import pytest
import quorate as q

pytestmark = pytest.mark.slow

SHORT = {"events": 100}


def first_of(words, hash_seed):
    code = f"print(next(iter(set({words!r}))))"
    environment = {"PYTHONHASHSEED": str(hash_seed)}
    return subprocess.run(
        [sys.executable, "-Sc", code], env=environment, capture_output=True, check=True
    ).stdout


class Picks(q.Node):
    judged_by, words, least = "", (), 1

    def on_propose(self, value, ticket):
        if len(self.peers) >= self.least:
            self.send_all(next(iter(set(self.words))))
        self.reply(ticket)

    def on_message(self, sender, message):
        pass


def test_it_tries_more_orders_than_two(monkeypatch):
    pairs = (("yes", f"no{i}") for i in range(40))
    words = next(one for one in pairs if first_of(one, 1) == first_of(one, 2) != first_of(one, 3))
    monkeypatch.setattr(Picks, "words", words)
    assert q.twice(Picks, 1, spec=SHORT)
    found = q.twice(Picks, spec=SHORT)
    assert not found and found.hashes[0] != found.hashes[1] and found.lines[0] != found.lines[1]


def test_it_tries_more_seeds_than_one_and_names_the_seed(monkeypatch):
    monkeypatch.setattr(Picks, "words", ("one",))
    sizes = q.campaign(Picks, 5, **SHORT).rows["nodes"].tolist()
    assert max(sizes) > sizes[0] and q.twice(Picks, spec=SHORT)
    monkeypatch.setattr(Picks, "words", tuple("abcdefghijklmnop"))
    monkeypatch.setattr(Picks, "least", max(sizes) - 1)
    assert q.twice(Picks, 1, spec=SHORT)
    found = q.twice(Picks, spec=SHORT)
    assert not found and found.seed == 1 + sizes.index(max(sizes))
