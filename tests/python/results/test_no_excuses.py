"""A fault may explain why nothing was judged, but the verdict is then not ok."""

import json

import pytest
import quorate as q
from narrow_models import InMemory
from quorate.cli import main


def test_a_fault_does_not_excuse_a_cas_that_never_works():
    class NoCas(InMemory):
        def on_request(self, request):
            if request["type"] == "cas":
                self.fail(request, "abort")
            else:
                super().on_request(request)

    with q.Cluster(NoCas, nodes=1, seed=1) as c:
        c.apply(q.Plan([{"at": 1, "for": 0.001, "do": "pause", "node": 1}]))
        c.load()
        result = c.check()
    assert result.verdict == "unknown" and "no cas succeeded" in str(result)


def test_keys_that_are_lost_after_the_last_request_are_found():
    with q.Cluster(InMemory, nodes=1, seed=1) as c:
        c.run(4.999)
        c.crash(1)
        c.restart(1)
        c.load()
        assert c.check().verdicts["linearizability"] == "violated"


@pytest.mark.parametrize("model", ["g-set", "set", "set-full"])
@pytest.mark.parametrize("finals, code", [([], 0), (["fail", "ok"], 0), (["fail", "info"], 3)])
def test_a_set_needs_an_answer_to_one_of_its_final_reads(model, finals, code, tmp_path, capsys):
    steps = [("add", "ok", 1, False), ("read", "ok", [1], False)]
    steps += [("read", end, [1] if end == "ok" else None, True) for end in finals]
    history = [
        {"process": 1, "type": kind, "f": f, "value": shown, "final?": final}
        for f, end, value, final in steps
        for kind, shown in (("invoke", value if f == "add" else None), (end, value))
    ]
    (tmp_path / "history.json").write_text(json.dumps(history))
    assert main(["check", "--model", model, str(tmp_path / "history.json")]) == code
    assert ("no final read was answered" in capsys.readouterr().out) == bool(code)
