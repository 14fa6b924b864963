"""The sites of `make lite`. `make test-lite` runs these tests. They open only the offline site."""

from __future__ import annotations

import hashlib
import json
import os
import re
import runpy
import subprocess
import sys
from base64 import b64decode
from contextlib import closing
from pathlib import Path
from textwrap import dedent
from zipfile import ZipFile

import pytest
from checkout import ROOT
from lite import Lab, text_of

WORK = Path(os.environ["QUORATE_LITE"]).resolve()
LOCK = "pyodide/pyodide-lock.json"
README = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "README.md").read_text(encoding="utf-8"))
LESSONS = {
    path.name: [cell for cell in json.loads(path.read_bytes())["cells"] if cell["cell_type"] == "code"]
    for path in sorted(ROOT.glob("examples/course/*.ipynb"))
}
OF_THE_EXTENSION = ["bridge/test_plain.py", "user/test_actions.py", "user/test_state_bytes.py"]
OF_THE_EXTENSION += ["-k", "not deep_nesting"]  # Pyodide itself crashes when it frees 20,000 nested tuples
OUTPUT = ".jp-Cell.jp-mod-active:visible .jp-OutputArea"

CLASSES = """
import quorate as q

class Echo(q.Node):
    judged_by = ""
    def on_propose(self, value, ticket):
        self.reply(ticket, value)

class Vote(q.Node):  # forgets its vote in a crash
    def on_start(self):
        self.votes, self.decided = {}, False
    def on_propose(self, value, ticket):
        self.on_message(self.id, self.votes.get(self.id, value))
    def on_message(self, sender, value):
        if self.id not in self.votes:
            self.votes[self.id] = value
            self.send_all(value)
        self.votes[sender] = value
        if list(self.votes.values()).count(value) >= 2 and not self.decided:
            self.decided = True
            self.decide(1, value)
"""
AS_ON_LINUX = {
    "shrinking": README[-1] + "print(found.hash)",
    "protocols": """
        for name in "raft multi-paxos primary-backup chain-replication versions paxos benor ring 3pc".split():
            print(q.campaign(name, seeds=3, jobs=2).hash)""",
    "class": "print(q.campaign(Vote, seeds=4, events=300, jobs=2).hash)",
    "model checking": "print(q.explore('paxos', nodes=3, proposals=['a', 'b'], jobs=2).states)",
    "sweeps": """
        print(q.sweep("raft", over={"nodes": [3, 5]}, seeds=2, time=1, jobs=2).hash)
        for protocol in "raft", Echo:
            print(q.sweep(protocol, over={"nodes": [3, 5]}, seeds=2, time=1, jobs=2, measure=[bool]).hash)""",
    "grade": """
        import sys, warnings
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            print(q.grade(Vote, seeds=3).properties)
        assert any("no processes" in str(w.message) for w in caught) == (sys.platform == "emscripten")""",
    "wide numbers": """
        class Wide(Echo):
            def on_start(self):
                self.total = 0
                self.persist([2**63 - 1, -2**63])
                self.send_all([2**31, 2**32 * self.id, -2**40])
            def on_message(self, sender, numbers):
                self.total += sum(numbers)
        print(q.campaign(Wide, seeds=2, events=200).hash, q.explore(Wide, duplicates=0).states)""",
}
REFUSED = [
    "q.mark('submissions', 'exam.py')",
    "open('node.lua', 'w').close(); q.grade('node.lua')",
    "q.twice(Echo)",
    "q.Cluster('raft', runtime='live')",
    "q.Cluster('raft', runtime='live', transport='tcp')",
    "q.Cluster(Echo, runtime='live')",
    "q.Cluster(q.Program('./node'))",
    "q.Cluster(q.Server(command='./server', test='./test'))",
    "q.serve('cluster.json', 1)",
    "q.soak()",
    "q.connect('cluster.json')",
    "q.play().open()",
    "from concurrent.futures import ThreadPoolExecutor; q.campaign('raft', 2, executor=ThreadPoolExecutor())",
]


def imports(lesson: str) -> set[str]:
    code = "\n".join("".join(cell["source"]) for cell in LESSONS[lesson])
    return set(re.findall(r"(?m)^(?:import|from) (\w+)", code))


def on_linux(source: str) -> str:
    """As in a notebook, the classes are those of a __main__ without a file."""
    return subprocess.check_output([sys.executable, "-c", CLASSES + dedent(source)], text=True)


@pytest.fixture(scope="module")
def visit():
    with closing(Lab(WORK / "offline")) as lab:
        lab.enter()
        lab.open()
        yield lab


@pytest.fixture
def lab(visit):
    visit.reset()
    assert visit.run(CLASSES) == ""
    yield visit
    refused, visit.server.refused = visit.server.refused, []
    assert not refused


def test_a_request_to_another_host_is_blocked_and_noticed(lab):
    other = lab.url.replace("127.0.0.1", "localhost")  # our server, by another name
    assert "NetworkError" in lab.run(f"from pyodide.http import open_url; open_url({other!r})")
    assert set(lab.server.refused) == {other}
    lab.server.refused.clear()


def test_the_readme_gives_the_hash_of_linux_and_a_picture(lab):
    script = README[0] + "print(c.check().hash)\n"
    assert lab.run(script + "c.plot()") == on_linux(script)
    picture = lab.page.locator(f"{OUTPUT} img")
    assert picture.evaluate("image => image.decode().then(() => image.naturalWidth)") > 600
    assert b"crash n3" in b64decode(picture.get_attribute("src").partition(",")[2])


@pytest.mark.parametrize("name", AS_ON_LINUX)
def test_results_are_those_of_linux(lab, name):
    assert lab.run(AS_ON_LINUX[name]) == on_linux(AS_ON_LINUX[name])


def test_a_class_in_a_cell_gets_a_counterexample(lab):
    source = """
        found = q.explore(Vote, nodes=3, proposals=["a", "b"], crashes=1)
        print(found.properties["agreement"], found.confirmed, found.states)"""
    printed = lab.run(source)
    assert printed.startswith("violated True") and printed == on_linux(source)


def test_a_new_file_can_be_imported(lab):
    for name in "first", "second":
        lab.run(f"%%writefile {name}.py\nprint(__name__)")
        assert lab.run(f"import {name}") == f"{name}\n"


def test_a_file_is_graded_without_a_process(lab):
    lab.run("%%writefile echo.py\n" + CLASSES.partition("class Vote")[0])
    printed = lab.run("print(q.grade('echo.py', seeds=2).points > 0)")
    assert "True" in printed.splitlines() and "not tested with another order of sets" in printed


@pytest.mark.parametrize("body", ["pass", "time.sleep(0.01)"])
def test_an_endless_handler_is_stopped(lab, body):
    source = f"""
        import time
        class Endless(Echo):
            time_limit = 0.1
            def on_propose(self, value, ticket):
                while True: {body}
        with q.Cluster(Endless) as c:
            c.propose_later("x", node=1)
            c.run(0.01)
            print(c.status().nodes[0].why_down)"""
    assert "it took longer than time_limit" in lab.run(source)


def test_a_long_campaign_shows_progress(lab):
    lab.open("13-paxos.ipynb")
    lab.write("import quorate as q\nq.campaign('raft', seeds=900_000)")
    lab.page.evaluate("void jupyterapp.commands.execute('notebook:run-cell').catch(() => {})")
    line = lab.page.get_by_text("of 900000 seeds")
    line.filter(has_not_text=line.inner_text()).wait_for()
    lab.close_notebook()


@pytest.mark.parametrize("call", REFUSED)
def test_threads_and_processes_are_refused_in_words(lab, call):
    assert re.search(r"UnsupportedError.*a browser has no threads", lab.run(call))


def test_advice_about_a_missing_package_fits_a_browser(lab):
    assert "pandas, which this site does not have" in lab.run("q.Cluster('raft').history().to_pandas()")
    unloaded = """
        import sys, unittest.mock
        from quorate._bridge.extras import need
        with unittest.mock.patch.dict(sys.modules, jedi=None):
            need("jedi")"""
    assert "add `import jedi` to this cell" in lab.run(unloaded)


@pytest.mark.parametrize("name", [name for name in LESSONS if "matplotlib" not in imports(name)])
def test_a_lesson_prints_its_stored_outputs(lab, name):
    varies = runpy.run_path(str(ROOT / "examples/course/store_outputs.py"))["LEFT_OUT"]
    lab.reset(name)
    for cell, stored in zip(lab.run_all(), LESSONS[name], strict=True):
        assert varies.sub("", text_of(cell["outputs"])) == text_of(stored["outputs"])
        assert cell["execution_count"] and bool(cell["outputs"]) >= bool(stored["outputs"])


def test_the_tests_of_the_extension_pass_with_32_bits(lab):
    installed = Path(pytest.__file__).parents[1]
    with ZipFile(WORK / "tests.zip", "w") as archive:
        for pattern in (
            "py.py",
            "pytest/*.py",
            "_pytest/**/*.py",
            "pluggy/*.py",
            "iniconfig/*.py",
            "packaging/*.py",
        ):
            for file in installed.glob(pattern):
                archive.write(file, file.relative_to(installed))
        for file in [ROOT / "pyproject.toml", *ROOT.glob("tests/**/*.py")]:
            archive.write(file, file.relative_to(ROOT))
    source = f"""
        import os, sys, pyodide.http
        await (await pyodide.http.pyfetch("{lab.server.home}/tests.zip")).unpack_archive(extract_dir="/tmp/q")
        sys.path.append("/tmp/q")
        os.chdir("/tmp/q/tests/python")
        os.environ["QUORATE_QUICK"] = "1"
        import pytest, quorate
        print(pytest.main(["-q", "--color=no", "-pno:faulthandler", *{OF_THE_EXTENSION}]).name)"""
    lab.open()
    printed = lab.run(source)
    lab.close_notebook()
    print(printed)
    assert printed.endswith("\nOK\n")


def packages(directory: str) -> dict:
    return json.loads((WORK / directory / LOCK).read_bytes())["packages"]


def digests(site: str) -> dict[str, str]:
    files = filter(Path.is_file, (WORK / site).rglob("*"))
    return {str(one.relative_to(WORK / site)): hashlib.sha256(one.read_bytes()).hexdigest() for one in files}


def test_the_site_for_students_differs_only_in_its_lock_file():
    assert {name for name, _ in digests("course").items() ^ digests("offline").items()} == {LOCK}


def test_the_lock_file_for_students_adds_the_distribution_of_pyodide():
    course, offline, original = map(packages, ["course", "offline", "pyodide/node_modules"])
    (constants,) = WORK.glob("venv/lib/*/site-packages/jupyterlite_pyodide_kernel/constants.py")
    distribution = runpy.run_path(str(constants))["PYODIDE_CDN_URL"]  # the kernel's own default
    files = digests("course")
    assert {"matplotlib", "numpy", "pandas"} <= course.keys() - offline.keys()
    for name, entry in course.items():
        depends = {one.lower().replace("_", "-") for one in entry["depends"]}
        if name in offline:
            assert entry == offline[name] and depends <= offline.keys()
            assert files[f"pyodide/{entry['file_name']}"] == entry["sha256"]
        else:
            assert entry == original[name] | {"file_name": f"{distribution}/{original[name]['file_name']}"}
            assert depends & original.keys() <= course.keys()
