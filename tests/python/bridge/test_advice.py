"""Messages that say what to do are right: each piece of advice is followed literally, and then it works."""

import re
import subprocess
import sys

import pytest
import quorate as q
from checkout import ROOT

OPTION = re.compile(r'(?:use|with|set|pass|needs?|at least) ([a-z_]+)=("?)([\w.-]+)\2')


WORDS = {"true": True, "True": True, "false": False, "False": False}


class Echo(q.Node):
    def on_propose(self, value, ticket):
        self.reply(ticket, value)


def value(text: str) -> object:
    """The value as a user would type it in Python."""
    return WORDS.get(text, int(text) if text.isdigit() else text)


def refused(call, options: dict) -> str:
    with pytest.raises(q.QuorateError) as error:
        call(**options)
    return str(error.value)


def cluster(then=lambda c: None):
    """A call that makes a cluster with the options, and does something with it."""

    def call(**options):
        try:
            with q.Cluster(**options) as c:
                return then(c)
        except q.UnsupportedError as error:
            if "built without" in str(error):
                pytest.skip(str(error))
            raise

    return call


ELSEWHERE = {"runtime": "live", "nodes": 1}
CASES = {
    "members": (cluster(lambda c: (c.wait_leader(), c.add())), {}),
    "members by quorum": (cluster(), {"spares": 1, "quorum": "grid"}),
    "a chain of one": (cluster(), {"protocol": "chain-replication", "nodes": 1}),
    "replacements": (cluster(), {"repair": "replace"}),
    "limits": (cluster(), {"detector_limits": "processor=0.9"}),
    "diagnosis": (cluster(lambda c: c.diagnose()), {}),
    "fork": (cluster(lambda c: c.fork().close()), ELSEWHERE),
    "log": (cluster(), {"log": "error", "nodes": 1}),
    "lost disks": (q.campaign, {"protocol": "2pc", "seeds": 1, "damage": True}),
    "an endless load": (lambda **how: q.Cluster().load(operations=0, **how), {}),
}


LIVE = dict.fromkeys(("fork", "log"), pytest.mark.linux("a live cluster"))


@pytest.mark.parametrize("name", [pytest.param(name, marks=LIVE.get(name, ())) for name in CASES])
def test_recommended_options_are_accepted(name):
    call, options = CASES[name]
    for _ in range(3):  # one piece of advice may lead to another
        message = refused(call, options)
        advice = {found[1]: value(found[3]) for found in OPTION.finditer(message)}
        assert advice, message
        options = {**options, **advice}
        try:
            call(**options)
        except q.QuorateError:
            continue
        return
    call(**options)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("call", "wrong"),
    [
        (lambda name: q.Cluster(name), "rafft"),
        (lambda name: q.Cluster(**{name: 3}), "nodess"),
        (lambda name: q.Cluster("raft", bug=name), "vote-before-sink"),
        (lambda name: q.Detector(name), "fi"),
        (lambda name: getattr(q.Cluster(), name), "wait_leder"),
        (lambda name: q.Plan([{"do": name, "node": 1, "at": 1}]), "crush"),
        (lambda name: q.grade(Echo, seeds=1, points={name: 1}), "progres"),
    ],
    ids=["protocol", "option", "bug", "detector", "method", "verb", "property"],
)
def test_what_you_did_mean_exists(call, wrong):
    with pytest.raises((q.QuorateError, AttributeError, ValueError)) as error:
        call(wrong)
    meant = re.search(r"did you mean '([^']+)'", str(error.value))
    assert meant, error.value
    call(meant[1])


def printed(command: str) -> str:
    words = [sys.executable, "-m", "quorate", command]
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


def named_commands() -> set[str]:
    """`quorate COMMAND` in the messages and pages of the whole project."""
    files = [*ROOT.glob("core/**/*.[ch]"), *ROOT.glob("python/**/*.py"), *ROOT.glob("docs/*/*.md")]
    return {found for file in files for found in re.findall(r"`quorate ([a-z]+)", file.read_text("utf-8"))}


@pytest.mark.slow
def test_named_commands_exist():
    commands = set(re.findall(r"^ +([a-z]+)", printed("help"), re.MULTILINE))
    assert named_commands() - commands == set()


@pytest.mark.slow
@pytest.mark.parametrize("command", ["protocols", "options", "bugs", "help"])
def test_commands_that_list_something_do(command):
    """Messages say: `quorate bugs` lists them all."""
    assert len(printed(command).splitlines()) > 10
