"""A crash can follow each call that changes a file."""

from itertools import pairwise

import pytest
import quorate as q
from program_support import LONG, PROGRAMS, program, run, virtual

pytestmark = [virtual, pytest.mark.slow]
EXPOSED_BY = {
    "Truncate": "kill",
    "Unlink": "kill",
    "TwoFiles": "kill",
    "Length": "kill",
    "FileSync": "power",
    "DirectorySync": "power",
}


def campaign(store, version, nemesis, **fields):
    client = "python3 -S stores.py"
    server = q.Server(command=f"{client} {store} {version}", client=client, folder=str(PROGRAMS))
    return q.campaign(server, nodes=1, jobs=1, workload="g-set", nemesis=nemesis, **{"seeds": 10} | fields)


@pytest.mark.parametrize("store", EXPOSED_BY)
def test_each_classic_bug_is_found_and_no_correct_store_is_accused(store):
    """With QUORATE_LONG=1 and -s, it runs all seeds, and prints how many find the bug."""
    wrong = campaign(store, "wrong", EXPOSED_BY[store], fail_fast=not LONG)
    print(f"{store}: {len(wrong.violations)} of {wrong.seeds} seeds")
    assert wrong.violations
    for nemesis in ["kill", "power", "kill,power"] if LONG else [EXPOSED_BY[store]]:
        right = campaign(store, "right", nemesis, seeds=10 if LONG else 1)
        assert not (right.violations or right.stuck or right.unknown), right


def test_the_verdict_names_the_call_also_after_shrinking():
    found = campaign("Truncate", "wrong", "kill", fail_fast=True, time_limit=10).violations[0]
    with q.replay(q.shrink(found.run)) as c:
        for text in (str(found), c.check().workload["faults"][-1]["effect"]):
            assert "right after open(O_TRUNC) of set" in text


@pytest.mark.parametrize(
    ("effect", "call", "files"),
    [
        (1, "open(O_TRUNC) of a", {"a": ""}),
        (2, "write to a", {"a": "1\n"}),
        (3, "link to b", {"a": "1\n", "b": "1\n"}),
        (4, "unlink of a", {"b": "1\n"}),
        (5, "rename to c", {"c": "1\n"}),
    ],
)
def test_effect_counts_the_calls_that_change_files(effect, call, files, tmp_path):
    command = "cd {folder}; sleep 1; echo 1 > a; cat a; sync a; ln a b; rm a; mv b c; rm c; sleep 9"
    with q.Cluster(q.Server(command=command, ready="true"), nodes=1, logs=str(tmp_path)) as c:
        c.run(0.5)
        c.crash(1, effect=effect)
        c.run(2)
        assert f"right after {call}" in str(c.faults())
    assert {path.name: path.read_text() for path in tmp_path.rglob("[abc]")} == files


@pytest.mark.parametrize(("nemesis", "hit"), [("kill", 1), ("kill-all", 3)])
def test_how_many_nodes_are_down_at_a_time(nemesis, hit):
    command = "while sleep 0.1; do echo > {folder}/f; done"
    server = q.Server(command=command, ready="true", test="sleep 10")
    with q.Cluster(server, nodes=3, nemesis=nemesis, nemesis_interval=1, time_limit=10, recovery=0) as c:
        c.load()
        faults = c.check().workload["faults"]
    spans = [(fault["start"], fault["end"]) for fault in faults]
    assert {spans.count(span) for span in spans} == {hit}
    assert all(first[1] <= second[0] for first, second in pairwise(spans[::hit]))
    assert any("right after" in fault["effect"] for fault in faults)


def test_a_program_without_files_meets_the_same_kills_as_before():
    def verdict(revision):
        options = {"nemesis": "kill", "nemesis_interval": 0.5, "time_limit": 3, "files": "private"}
        result, _ = run(program("gossip_threads.py"), workload="broadcast", revision=revision, **options)
        return result.workload["faults"], result.caveats

    assert verdict(6) == verdict(5)


def test_a_node_may_be_named_all():
    server = q.Server(command="sleep 99", ready="true", test="sleep 3")
    with q.Cluster(server, nodes=2, node_names="all,other", nemesis="kill-all", time_limit=3) as c:
        c.load()
        assert {fault["says"] for fault in c.check().workload["faults"]} == {"crash all"}
