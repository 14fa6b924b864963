"""Plays the scripted scenarios of an exam. Each is recorded as a run, which can be shrunk and repeated.

If the exam lists several values for an option, a scenario's runs take them in turn.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from quorate._bridge.ffi import encode, lib, to_ns
from quorate._cluster.cluster import Cluster
from quorate._cluster.plan import Plan, typed_directive
from quorate._marking.exam import Exam
from quorate._marking.mistakes import Blame
from quorate._runs.seed_run import name_of, violation
from quorate._user.properties.returns import answer_of


class Recording(Cluster):
    """A cluster that writes its faults and proposals down as a plan."""

    _prints_raised = _refuses_slips = False
    directives: Sequence[dict[str, Any]] = ()
    family: list[Recording]  # the scenario's cluster and its forks, while they are open

    def _record(self, directives: Iterable[dict[str, Any]]) -> None:
        now = self._now_ns() + 1  # after the events of this moment
        self.directives = [
            *self.directives,
            *(_shifted(one, now, i == 0) for i, one in enumerate(directives)),
        ]

    def _record_proposals(self, values: Iterable[Any], node: Any) -> None:
        to = self._proposer(node) or self.leader or 1
        texts = (encode(one if isinstance(one, str | bytes) else str(one)) for one in values)
        self._record({"do": "propose", "node": to, "value": one.decode("utf-8", "replace")} for one in texts)

    def _fault(self, verb: str, /, *given: Any, **fields: Any) -> None:
        written = json.loads(typed_directive(verb, fields, given, self._pointer))
        super()._fault(verb, *given, **fields)
        self._record(written if isinstance(written, list) else [written])

    def apply(self, plan: Plan | str) -> None:
        super().apply(plan)
        self._record(Plan.from_json(plan) if isinstance(plan, str) else plan)

    def propose_later(self, value: Any, node: Any = None) -> Any:
        pending = super().propose_later(value, node)
        self._record_proposals([value], node)
        return pending

    def _start_proposals(self, values: Iterable[Any], node: Any) -> Any:
        values = list(values) if isinstance(values, Iterator) else values
        pending = super()._start_proposals(values, node)
        self._record_proposals(values, node)
        return pending

    def fork(self) -> Cluster:
        other = super().fork()
        assert isinstance(other, Recording)
        other.directives, other.family = self.directives, self.family
        self.family.append(other)
        return other

    def rollback(self, to: Cluster) -> None:
        super().rollback(to)
        assert isinstance(to, Recording)
        self.directives = to.directives

    def close(self) -> None:
        """The feedback may show the scenario's cluster, or a fork with a violation. So these stay open."""
        if self in self.family[1:] and not self.violated():
            self.family.remove(self)
            super().close()

    def violated(self) -> dict[str, str]:
        """The violated properties with their texts, the likely cause first."""
        result = self.check()
        found = {"no-exception": result.why_raised.partition("\n")[0]} if result.raised else {}
        return found | {name: result[name].text for name, one in result.verdicts.items() if one == "violated"}


def _shifted(directive: dict[str, Any], now: int, first: bool) -> dict[str, Any]:
    """A directive whose times count from `now`, with times that count from the start of the run."""
    found = {name: value for name, value in directive.items() if name != "id"}
    if "during" in found:
        found["during"] = [f"{now + to_ns(time)}ns" for time in found["during"]]
    elif "every" in found:
        found.setdefault("start", 0 if isinstance(found["every"], dict) else found["every"])
    elif first or "after" not in found:
        found.setdefault("at", found.pop("after", 0))
    return found | {
        name: f"{now + to_ns(found[name])}ns" for name in ("at", "start", "until") if name in found
    }


@dataclass
class Played:
    """A scenario's `result` for the core. If it has failed, also its `cluster` and its `run`."""

    script: Callable[..., Any]
    result: dict[str, Any]
    cluster: Cluster | None = None
    run: dict[str, Any] | None = None


def play_all(kind: Any, exam: Exam, tell: Callable[[], None], blame: Blame) -> Iterator[Played]:
    """Plays each scenario, up to its first seed that fails. Calls `tell` before each run."""
    return (_play(script, kind, exam, tell, blame) for script in exam.scenarios)


def _play(script: Any, kind: Any, exam: Exam, tell: Callable[[], None], blame: Blame) -> Played:
    wanted = getattr(script, "scenario", {"nodes": None, "seeds": 1})
    name, nodes = name_of(script), wanted["nodes"] or exam.nodes or 3
    drawn = exam.drawn(kind).get("options", {})
    if isinstance(kind, str):  # a class has it as an attribute
        drawn["workload"] = exam.workload
    for seed in range(1, wanted["seeds"] + 1):
        tell()
        options = {
            key: one[(seed - 1) % len(one)] if isinstance(one, list) else one for key, one in drawn.items()
        }
        options |= {"nodes": str(nodes), "seed": str(seed)}
        try:
            cluster = Recording(kind, **options)
        except Exception as error:
            return Played(script, {"name": name, "runs": seed, "violated": {"no-exception": str(error)}})
        cluster.family = [cluster]
        own = _failure(script, cluster, blame)
        judged = ((one, found) for one in cluster.family if (found := one.violated()))
        shown, violated = next(judged, (cluster, {}))
        if violated or own:
            result = {"name": name, "runs": seed, "violated": violated | own}
            return Played(script, result, shown, _as_run(shown, options))
        for one in cluster.family:
            Cluster.close(one)
    return Played(script, {"name": name, "runs": wanted["seeds"], "violated": {}})


def _failure(script: Any, cluster: Cluster, blame: Blame) -> dict[str, str]:
    """Plays a scenario. If its function fails, returns its name with the reason."""
    try:
        own = violation(name_of(script), *answer_of(script, cluster, lib.QRT_RETURNED_NOTHING))
    except MemoryError:
        raise
    except Exception as error:  # the text has no line of the exam, which may be secret
        blame(script, error)
        own = f"{type(error).__name__}: {error}"
    if cluster._user_code and isinstance(cluster._user_code.last_error, MemoryError):
        raise cluster._user_code.last_error
    return {name_of(script): str(own)} if own else {}


def _as_run(cluster: Recording, options: dict[str, str]) -> dict[str, Any]:
    end = f"{cluster._now_ns() + 1_000_000}ns"
    return {
        "format": 1,
        "protocol": "script",
        "events_min": 0,
        "options": options,
        "workload": {"clients": 0},
        "plan": {"directives": [*cluster.directives, {"at": end, "do": "heal"}]},
        "until": end,
    }
