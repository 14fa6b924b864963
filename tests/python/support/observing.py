"""Reads the logs and the metrics of live nodes."""

import re
import urllib.error
import urllib.request

from live_support import PATIENCE
from prometheus_client.parser import text_string_to_metric_families

LINE = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z (error|warn|info|debug) (n\d+|cluster) \S.*")


def lines(text: str) -> list[str]:
    """What the log says, without its times; every line has the form that the page promises."""
    found = text.splitlines()
    assert all(LINE.fullmatch(line) for line in found), text
    return [line.split(" ", 1)[1] for line in found]


def page(port: int) -> str:
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=PATIENCE) as answer:
        assert answer.headers["Content-Type"].startswith("text/plain; version=0.0.4")
        return answer.read().decode()


def samples(port: int) -> dict[tuple[str, str], float]:
    """By name and node (or reason), as Prometheus's own parser reads them."""
    found = {}
    for family in text_string_to_metric_families(page(port)):
        assert family.documentation.endswith(".") and family.type in ("gauge", "counter")
        for sample in family.samples:
            found[sample.name, sample.labels.get("reason", sample.labels.get("node", ""))] = sample.value
    return found
