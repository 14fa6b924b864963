"""The results of a campaign."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.ffi import ffi
from quorate._results.display import Report
from quorate._bridge.extras import need

if TYPE_CHECKING:
    import numpy
    import pandas

Run = dict[str, Any]  # a failing run's file: versions, options, profile, workload, plan, seed, hash

_FIELDS = {
    "seed": "<u8",
    "hash": "<u8",
    "events": "<u8",
    "faults": "<u8",
    "violated": "<u8",
    "seconds": "<f8",
    "nodes": "<u2",
    "clients": "<u2",
    "verdict": "u1",
}


@dataclass(frozen=True)
class Violation(Report, kind="violation"):
    """A seed that violated properties: which ones, when, and the run as data. If the plan went beyond the
    protocol's fault model, `assumption` has the first assumption that it broke: assumes, broken_by (a verb)
    and time (s). `file` is the run file, if the campaign has saved one."""

    seed: int
    properties: tuple[str, ...]
    time: float | None
    run: Run = field(repr=False)
    assumption: Mapping[str, Any] | None = None
    file: str | None = None

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Violation:
        """From one of the violations of ``qrt_campaign_report``."""
        return super().from_report({**report, "properties": tuple(report["properties"])})

    def _data(self) -> Mapping[str, Any]:
        return {**vars(self), "run": None}

    def save(self, path: str | Path) -> Path:
        """Writes the run to a file for ``quorate replay``."""
        path = Path(path)
        path.write_text(json.dumps(self.run, indent=1) + "\n", encoding="utf-8")
        return path


@dataclass(frozen=True, repr=False)
class CampaignResult(Report, kind="campaign"):
    """The result of a campaign. `properties` counts violations by name. `sometimes` counts the seeds that met
    each condition; a condition with 0 was never exercised. `unknown` counts the seeds whose check reached its
    limit of time or memory. `hash` covers all trace hashes, in the order of the seeds, and does not depend on
    `jobs`. `version` and `commit` are those of Quorate."""

    seeds: int
    violations: tuple[Violation, ...]
    stuck: tuple[Any, ...]
    unknown: int
    properties: Mapping[str, int]
    sometimes: Mapping[str, int]
    events: int
    seconds: float
    hash: str
    report: Mapping[str, Any] = field(repr=False)
    _rows: memoryview = field(repr=False, compare=False)
    version: str = ""
    commit: str = field(default="", compare=False)

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> CampaignResult:
        """From the JSON of ``qrt_campaign_report``, with its `report` and `_rows`."""
        found = tuple(map(Violation.from_report, report["violations"]))
        return super().from_report({**report, "violations": found, "stuck": tuple(report["stuck"])})

    def _data(self) -> Mapping[str, Any]:
        """Without the runs, of which there may be thousands."""
        stuck = [{**entry, "run": None} for entry in self.stuck]
        failed = {"violations": [v._data() for v in self.violations], "stuck": stuck}
        return {**vars(self), **failed, "report": None, "_rows": None}

    @property
    def ok(self) -> bool:
        """No violation, and progress after healing on every seed."""
        return not self.violations and not self.stuck

    @property
    def rows(self) -> numpy.ndarray[Any, Any]:
        """One row for each seed, as a read-only structured array of shape ``(seeds,)`` over the campaign's
        own memory: seed, hash, events, faults, violated (one bit for each property), seconds, nodes, clients,
        verdict (0 ok, 1 violated, 2 unknown, 3 stuck)."""
        need("numpy")
        import numpy

        offsets = [ffi.offsetof("qrt_campaign_row", name) for name in _FIELDS]
        size = ffi.sizeof("qrt_campaign_row")
        dtype = numpy.dtype(
            {"names": list(_FIELDS), "formats": list(_FIELDS.values()), "offsets": offsets, "itemsize": size}
        )
        return numpy.frombuffer(self._rows, dtype=dtype)

    def to_pandas(self) -> pandas.DataFrame:
        """The rows as a DataFrame with the seed as its index, the verdict in words and, as `violates`, the
        names of the properties that the seed violates.
        """
        need("pandas")
        import numpy
        import pandas

        rows = self.rows
        frame: pandas.DataFrame = pandas.DataFrame({name: rows[name] for name in _FIELDS}).set_index("seed")
        codes: Any = rows["verdict"].astype("int8")
        categorical: Any = pandas.Categorical
        frame["verdict"] = categorical.from_codes(codes, ["ok", "violated", "unknown", "stuck"])
        sets, which = numpy.unique(rows["violated"], return_inverse=True)
        names = [
            ", ".join(p for i, p in enumerate(self.properties) if bits >> i & 1) for bits in sets.tolist()
        ]
        frame["violates"] = categorical.from_codes(which, names)
        return frame

    def __repr__(self) -> str:
        bad = f"{len(self.violations)} violated, {len(self.stuck)} stuck, {self.unknown} unknown"
        return f"<CampaignResult of {self.seeds} seeds: {bad}; hash {self.hash}>"
