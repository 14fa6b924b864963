"""Every function of quorate.h can be reached from Python, or there is a reason why not.

For Lua, bindings/lua/generate.lua ensures that: it wraps them all, and lists the exceptions itself.
"""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
HEADER = ROOT / "core/include/quorate.h"

BUILT_WITH = "for programs that meet a library of another age; a front end is built with its own"
SLICED = "a front end runs in slices, between which signals are handled"
REPORTED = "the report has it as text"
NOT_REACHED = {
    "Python": {
        "qrt_abi_version": BUILT_WITH,
        "qrt_ctx_mono": "qrt_ctx_now, in seconds",
        "qrt_ctx_watched": "bindings/python/steps.c calls it",
        "qrt_ctx_reject": "bindings/python/steps.c calls it",
        "qrt_campaign_seed_file": "only Lua has a public run_file",
        "qrt_maglev_fill": "of offsets and skips, which follow from names: qrt_maglev_weighted",
        "qrt_maglev_names": "qrt_maglev_weighted, with equal weights",
        "qrt_meter_run": "qrt_detector_measure, which also refuses doubtful input",
        "qrt_meter_finish": "qrt_detector_measure, likewise",
        "qrt_explore": "qrt_explore_script, with a watcher",
        "qrt_compare": "qrt_compare_machine, with no machine",
        "qrt_sweep_new": "qrt_sweep_new_script does the same",
        "qrt_availability_new": "qrt_availability_new_script does the same",
        "qrt_sweep_put": "qrt_sweep_add, with the rows of a whole part",
        "qrt_sweep_put_verdict": "qrt_sweep_add, likewise",
        "qrt_sweep_parameter": "Python keeps the values themselves, which need not be text",
        "qrt_cluster_node": "qrt_cluster_node_status, which is quicker",
        "qrt_trace_page": "qrt_trace_page_beside, with no other run",
        "qrt_trace_svg": "qrt_trace_picture, without times",
        "qrt_client_submit": "qrt_client_read, which submits writes as well",
        "qrt_client_submit_raw": "qrt_client_read_raw, likewise",
        "qrt_serve": "qrt_serve_signals, with no upgrade",
        "qrt_serve_upgrade": "qrt_serve_signals, with signals",
        "qrt_cluster_run_for": SLICED,
        "qrt_cluster_verdict": REPORTED,
        "qrt_history_check": "qrt_history_judge, with no isolation level",
        "qrt_history_verdict": REPORTED,
        "qrt_campaign_verdict": REPORTED,
        "qrt_replay_verdict": REPORTED,
        "qrt_verdict_name": REPORTED,
    },
}
SOURCES = {
    "Python": (r"\blib\.(qrt_\w+)", ROOT / "python/quorate", "*.py"),
}


def functions(header: str) -> set[str]:
    """What a header declares with QRT_API."""
    declared = re.findall(r"^QRT_API\b[^;]*?\b(qrt_\w+)\(", header, re.MULTILINE)
    assert len(declared) == len(set(declared))
    return set(declared)


def used(front_end: str) -> set[str]:
    """The functions that a front end's sources name."""
    pattern, folder, names = SOURCES[front_end]
    found = {
        name
        for path in sorted(folder.rglob(names))
        for name in re.findall(pattern, path.read_text(encoding="utf-8"))
    }
    return found & functions(HEADER.read_text(encoding="utf-8"))


def faults(declared: set[str], reached: set[str], excused: set[str]) -> list[str]:
    """What is wrong with the reach of a front end."""
    return [
        *(f"{name} cannot be reached; no reason is given" for name in sorted(declared - reached - excused)),
        *(f"{name} is reached: its excuse is old" for name in sorted(excused & reached)),
        *(f"{name} is excused and does not exist" for name in sorted(excused - declared)),
    ]


@pytest.mark.parametrize("front_end", sorted(SOURCES))
def test_every_function_is_reached_or_excused(front_end: str) -> None:
    """A function that only C can call is an oversight, unless a reason is listed."""
    declared = functions(HEADER.read_text(encoding="utf-8"))
    assert len(declared) > 150
    found = faults(declared, used(front_end), set(NOT_REACHED[front_end]))
    assert not found, "\n" + "\n".join(found)


def test_the_judge_can_say_no() -> None:
    """Missing, stale and invented entries are each reported."""
    header = "QRT_API int qrt_a(void);\nQRT_API const char *\nqrt_b(int x);\n"
    assert functions(header) == {"qrt_a", "qrt_b"}
    assert faults({"qrt_a", "qrt_b"}, {"qrt_a"}, {"qrt_b"}) == []
    found = faults({"qrt_a", "qrt_b"}, {"qrt_a"}, {"qrt_a", "qrt_c"})
    assert [line.split()[0] for line in found] == ["qrt_b", "qrt_a", "qrt_c"]
