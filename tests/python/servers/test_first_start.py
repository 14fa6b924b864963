"""The nemesis `kill` also hits a server's first start."""

import json
import re
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from program_support import virtual
from quorate._runs.campaigns import campaign_spec, run_file
from verdict_support import finds_nothing

pytestmark = [virtual, pytest.mark.slow]
TEST = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; sleep 1"
# Both make four changes. The first takes its directory as proof of its file, so only the last change is safe.
CREATE = "mkdir -p db; echo 0 > db/new; mv db/new db/count"
FRAGILE = f"cd {{folder}}; [ -d db ] || {{ {CREATE}; }}; cat db/count; sleep 999"
ROBUST = FRAGILE.replace("-d db", "-e db/count")
POINTS = ["mkdir of db", "open(O_TRUNC) of db/new", "write to db/new", "rename to db/count"]
OPTIONS = {"nemesis": "kill", "nemesis_interval": 1, "time_limit": 1, "recovery": 0, "determinism": "skip"}


def server(command=FRAGILE, **fields):
    return q.Server(**{"command": command, "ready": "true", "test": TEST} | fields)


def campaign(definition, seeds=10, **options):
    return q.campaign(definition, seeds=seeds, jobs=1, **{"nodes": 1} | OPTIONS | options)


def checked(definition, seed=2, nodes=1, **options):
    fields = {"nodes": nodes, "options": OPTIONS | options}
    with q.replay(run_file(campaign_spec(definition, 1, fields), seed)) as c:
        return c.check()


def test_each_point_is_tried_and_only_the_unsafe_ones_fail():
    found = campaign(server(), 12)
    said = {
        str(one).partition("It had crashed right after ")[2].partition(" in its first")[0]
        for one in found.violations
    }
    assert said == set(POINTS[:3]) and not found.unknown
    assert all(one.seed % 2 == 0 for one in found.violations)


def test_a_correct_server_passes_and_the_points_count():
    found = campaign(server(ROBUST), 12)
    assert not (found.violations or found.stuck or found.unknown), found
    assert (found.crash_points["met"], found.crash_points["hit"]) == (4, 4)


@pytest.mark.parametrize("nemesis", ["kill", "kill-all"])
def test_a_pass_with_an_odd_seed_lists_the_points_that_it_has_not_tried(nemesis):
    result = checked(server(), seed=1, nemesis=nemesis)
    assert finds_nothing(result)
    assert set(result.workload["crash_points"]["all_missed"]) == {f"right after {point}" for point in POINTS}


def test_the_run_shrinks_to_that_kill_and_replays():
    small = q.shrink(campaign(server(), fail_fast=True).violations[0].run)
    assert ["first-start" in json.dumps(step) for step in small["plan"]["directives"]] == [True]
    with q.replay(small) as c:
        result = c.check()
    assert result.hash == small["hash"] and result.verdicts["no-exception"] == "violated"
    assert result.workload["faults"][0]["effect"] in {f"right after {point}" for point in POINTS}


@pytest.mark.parametrize(
    ("fields", "options"),
    [
        ({"init": "true"}, {}),
        ({"setup": f"cd {{folder}}; {CREATE}"}, {}),
        ({}, {"nemesis": "stop,pause"}),
    ],
    ids=["init", "setup", "nemesis"],
)
def test_what_spares_the_first_start(fields, options):
    found = campaign(server(**fields), 4, **options)
    assert not (found.violations or found.unknown or found.crash_points), found


def test_the_first_start_after_a_setup_is_hit():
    found = campaign(server(setup="cd {folder}; mkdir other; sync; touch other/file"), 12)
    assert len(found.violations) == len(campaign(server(), 12).violations) > 0


def test_a_server_that_can_never_start_is_not_accused():
    found = campaign(server(ROBUST.replace("sleep 999", "false")), 4)
    assert (len(found.violations), found.unknown) == (0, 4)


def test_a_server_that_hangs_after_the_kill_is_a_finding():
    hangs = server(FRAGILE.replace("cat db/count;", ""), ready="[ -e {folder}/db/count ]", start_timeout=2)
    text = str(campaign(hangs, fail_fast=True).violations[0])
    assert (
        "is not ready 2 s after a crash in the first start" in text and "It had crashed right after" in text
    )


def test_the_load_waits_and_each_start_has_the_whole_timeout():
    """The files appear after 50 s, in each of the three starts."""
    slow = server(f"sleep 50; {ROBUST}", ready="sleep 25; [ -e {folder}/db/count ]")
    result = checked(slow, nodes=3)
    first, *later = result.workload["faults"]
    assert finds_nothing(result) and "right after" in first["effect"] and first["start"] > 100
    assert later and all(fault["start"] > first["start"] + 50 for fault in later)
    assert result.workload["disks"]["cuts"] == 0


@pytest.mark.parametrize(
    ("nemesis", "hit"),
    [("kill", {"app", "db"}), ("kill-app", {"app"}), ("kill-all-db", {"db"}), ("kill-safe", set())],
)
def test_services_are_hit_by_name_and_spared_by_their_own_init(nemesis, hit):
    service = {"command": FRAGILE, "ready": "true"}
    services = {"db": service, "app": service | {"depends_on": ["db"]}, "safe": service | {"init": "true"}}
    found = campaign(q.Server(test=TEST, services=services), nodes=3, nemesis=nemesis)
    assert (
        set(re.findall(r"(\w+) has failed", " ".join(map(str, found.violations)))) == hit
        and not found.unknown
    )


def test_the_log_of_a_node_has_only_the_start_that_counts(tmp_path):
    with q.Cluster(server(f"echo begins; {ROBUST}"), nodes=1, seed=2, logs=str(tmp_path), **OPTIONS) as c:
        c.load()
    assert Path(tmp_path, "n0.log").read_text().split()[:3] == ["begins", "begins", "0"]
    assert "the first start begins again" in Path(tmp_path, "merged.log").read_text()


def test_a_plan_can_wait_for_it_and_says_if_it_never_came():
    plan = q.Plan().at(0, "crash", on="first-start", for_=0)
    assert len(campaign(server(), 4, plan=plan, nemesis="none").violations) == 3
    assert "first-start" in str(campaign(server(init="true"), 1, plan=plan, nemesis="none").idle)
    with q.Cluster("raft") as c, pytest.warns(match="raft never has that moment"):
        c.crash(on="first-start")


def test_lua_finds_it():
    done = run_lua(f"""
        local q = require "quorate"
        local server = assert(q.server {{ command = [=[{FRAGILE}]=], ready = "true", test = [=[{TEST}]=] }})
        local options = {{ nemesis = "kill", time_limit = 1, recovery = 0 }}
        print(assert(q.campaign {{ server, seeds = 4, nodes = 1, jobs = 1, options = options }}))
    """)
    assert "in its first start" in done.stdout, done
