"""Unusual programs that must keep working."""

import copy
import functools
import inspect
import json
import pickle
import subprocess
import sys

import pytest
import quorate as q


def test_failed_in_the_json_of_a_plot_counts_all_failures(tmp_path):
    with q.Cluster("raft", nodes=3, seed=1) as c:
        client = c.client()
        c.crash("all")
        for _ in range(2):
            with pytest.raises(q.FailedError):
                client.get("k")
        c.history().save(tmp_path / "history.json")
    words = [sys.executable, "-m", "quorate", "plot", "history.json", "--json"]
    plot = json.loads(subprocess.check_output(words, cwd=tmp_path))
    step = plot["times"][1] - plot["times"][0]
    assert round(sum(filter(None, plot["throughput"]["failed"])) * step) == 2
    assert len(plot["latency"]["failed"]["time"]) == 2


def test_the_parameters_of_a_mixture_act_as_memoryviews():
    mixture = q.GaussianMixture(2, 2, "diag")
    mixture.set([0.25, 0.75], [[1, 2], [3, 4]], [[1, 1], [1, 1]])
    with mixture.weights as weights, mixture.means as means, means[1:] as last:
        assert (weights[1:].tolist(), last.tolist(), last[0, 1]) == ([0.75], [[3, 4]], 4)
        assert last == ((3, 4),)


def test_a_slice_of_a_matrix_can_be_copied():
    mixture = q.GaussianMixture(2, 2, "diag")
    mixture.set([0.25, 0.75], [[1, 2], [3, 4]], [[1, 1], [1, 1]])
    assert pickle.loads(pickle.dumps(mixture.means[:1])) == copy.deepcopy(mixture.means[:1]) == ((1, 2),)


@pytest.mark.parametrize("given", [("raft",), {"protocol": q.Node}, {"nodes": 7}])
def test_the_signature_of_a_partial_cluster_can_be_printed(given):
    partial = (
        functools.partial(q.Cluster, **given)
        if isinstance(given, dict)
        else functools.partial(q.Cluster, *given)
    )
    signature = inspect.signature(partial)
    assert str(signature.parameters["nodes"]) in str(signature)


@pytest.mark.slow
def test_a_worker_has_a_standard_input():
    q.campaign("raft", 2, events=50, jobs=2, properties=[lambda run: sys.stdin.fileno() >= 0]).assert_ok()


@pytest.mark.slow
@pytest.mark.linux("only a forked worker sees a change to sys")
def test_a_worker_has_the_users_breakpoint_hook(monkeypatch):
    def stops(run):
        return breakpoint() == "mine"

    monkeypatch.delenv("PYTHONBREAKPOINT", raising=False)
    monkeypatch.setattr(sys, "breakpointhook", lambda: "mine")
    q.campaign("raft", 2, events=50, jobs=2, properties=[stops]).assert_ok()
