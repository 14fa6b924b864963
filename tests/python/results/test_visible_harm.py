"""The events in the explanation of a bug of shards or versions contradict each other as they are printed."""

import re

import pytest
import quorate as q
from quorate._runs.campaigns import run_file


def explained(protocol, bug, seed, shrunk=False):
    run = run_file({"protocol": protocol, "bug": bug}, seed)
    with q.replay(q.shrink(run) if shrunk else run) as c:
        return str(c.check().explain(q.bugs(protocol)[bug]["property"]))


def find(pattern, text):
    found = re.search(pattern, text)
    assert found, text
    return found.groups()


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_half_of_a_transfer_accounts_for_the_wrong_total(protocol):
    text = explained(protocol, "move-ignores-locks", 1, shrunk=True)
    total, right, balances = find(r"add up to (\d+), not (\d+): operation \d+ read the balances (.*)", text)
    assert sum(map(int, balances.split(" + "))) == int(total)
    extra = int(total) - int(right)
    seen, a, b, missed, c, d, read = find(
        r"begins a transfer: (\w+) from (\S+) to (\S+), (\w+) from (\S+) to (\S+)\n"
        r".*, in shard \d  <- the bug takes effect\n"
        r".* reads half of the transfer: ([^;\n]*)",
        text,
    )
    assert int(b) - int(a) == extra == int(c) - int(d)
    assert read == f"the {extra:+} in {seen}, but not the {-extra:+} in {missed}"
    assert {b, c} <= set(balances.split(" + ")) or "later transfer" in text
    assert "\nthe bug: a slot moves without the locks" in text


def test_a_half_is_found_without_an_injected_bug():
    with q.Cluster("raft", nodes=3, shards=2, seed=2) as c:
        c.wait_leader()
        client = c.client()
        client.put("account1of2", "100 a"), client.put("account2of2", "100 b")
        c.load(transactions="bank", keys=2, operations=6, clients=1)
        client.put("account2of2", "100 b")  # loses one half of each transfer so far
        c.load(transactions="bank", keys=2, operations=30, clients=1)
        text = str(c.check().explain("bank-total"))
    find(r"in account1of2, but not the \S+ in account2of2\n", text)
    assert "the bug:" not in text


def test_no_transfer_is_blamed_for_a_put():
    with q.Cluster("raft", nodes=3, shards=2, seed=1) as c:
        c.wait_leader()
        c.client().put("account1of2", "500")
        c.load(transactions="bank", keys=2, operations=30)
        text = str(c.check().explain("bank-total"))
    assert "add up to 600, not 200" in text and "transfer" not in text


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "seed"), [("raft", 3), ("multi-paxos", 2)])
def test_a_cycle_shows_two_orders_of_overlapping_transactions(protocol, seed):
    text = explained(protocol, "reads-take-no-locks", seed, shrunk=True)
    find(r"T1 must come before T2: .*\n  T2 must come before T1: ", text)
    assert "did not see" in text and "the earlier value" not in text and len(text.splitlines()) <= 10
    spans = [find(rf"(\S+) s  client \d+ has committed T{i} .* began at (\S+) s", text) for i in (1, 2)]
    assert max(float(begin) for _, begin in spans) < min(float(end) for end, _ in spans)


def test_a_cycle_includes_the_reader_that_saw_half():
    transactions = [
        "[[:r :x nil] [:w :x 1] [:r :y nil] [:w :y 1]]",
        "[[:r :x 1] [:w :x 2] [:r :y 1] [:w :y 2]]",
        "[[:r :x 1] [:r :y 2]]",
    ]
    lines = [f"{{:process 0 :type :{t} :f :txn :value {v}}}" for v in transactions for t in ("invoke", "ok")]
    with q.History.parse("\n".join(lines)) as history:
        text = history.check("rw-register", isolation="serializable").explanation
    assert "T2 read key :y = 2, which T1 had written\n  T2 did not see key :x = 2, which T1 wrote" in text


@pytest.mark.parametrize("seed", [13, 15])
def test_the_stale_read_itself_is_marked(seed):
    """Leaving out an unrelated read, seconds before the write, also removes these violations."""
    write, _, answer = find(
        r"makes the write (\w+),.*\n"
        r"( +\S+ s  n\d) .*<- the bug takes effect\n"
        r"\2 answers a read with (.*); its client has already seen the write \1\n",
        explained("versions", "read-ignores-context", seed),
    )
    assert write not in answer


@pytest.mark.slow
def test_a_stale_read_returns_a_replaced_write():
    find(
        r"makes the write (\w+),.*\n"
        r".* makes the write (\w+),.*; this replaces the write \1\n"
        r".*<- the bug takes effect\n"
        r".* answers a read with the write \1; its client has already seen the write \2\n",
        explained("versions", "read-ignores-context", 3, shrunk=True),
    )


@pytest.mark.slow
def test_the_old_shard_misses_a_write():
    find(
        r' s  append\(("\w+"), .*\n'
        r".*, in shard \d  <- the bug takes effect\n"
        r".* get\(\1\) by client \d+ found nothing .*\n"
        r"the bug: a shard serves a slot that it has given away",
        explained("raft", "old-shard-keeps-serving", 1),
    )


@pytest.mark.slow
def test_the_lengths_show_an_append_that_ran_twice():
    before, after, added = find(
        r"; the length is (\d+)\n"
        r".*, in shard \d  <- the bug takes effect\n"
        r'.* returned "(\d+)" .*; it adds (\d+) bytes, and returns the new length\n',
        explained("raft", "move-forgets-sessions", 100),
    )
    assert int(after) == int(before) + 2 * int(added)
