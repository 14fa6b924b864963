"""The view of a run of servers: connections, faults and log lines on one time axis."""

import shutil
from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from browser import Browser
from program_support import PROGRAMS, virtual

pytestmark = virtual
MARKUP = "<b>bold</b></script>, " + "and more, " * 50 + "the end"
SERVER = 'command = "sh start.sh {folder}"\nclient = "python3 tcp_store.py client"\nready = 7000\n'


@pytest.mark.slow
def test_connections_faults_and_log_lines(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copy(PROGRAMS / "tcp_store.py", tmp_path)
    lines = f"""echo '{MARKUP}'\necho '{{"ts": 1, "msg": "opens its files"}}'\n"""
    Path("start.sh").write_text(f"{lines}exec python3 -S tcp_store.py $1\n")
    Path("store.toml").write_text(SERVER)
    with q.Cluster(q.Server("store.toml"), workload="lin-kv", nodes=1, concurrency=1, time_limit=1) as c:
        c.load()
        c.crash(1)
        c.run(0.1)
        c.trace.save(page := tmp_path / "run.html")
        assert "<b>" not in c.trace.svg()
    with closing(Browser()) as browser:
        browser.open(page)
        labels = browser.page.locator(".diagram text")
        said = "\n".join(labels.all_text_contents())
        places = [said.index(text) for text in ("<b>bold", "\nopens its files\n", "crashes")]
        assert places == sorted(places) and "connect :7000" in said and "bytes" not in said
        box = labels.filter(has_text="<b>bold").bounding_box()
        browser.page.mouse.click(box["x"] + 5, box["y"] + box["height"] / 2)
        assert MARKUP in browser.page.inner_text(".side") and not browser.page.locator(".side b").count()
        browser.page.click(".chips button:has-text('clients')")
        assert labels.filter(has_text="bytes").count() and browser.errors == []
