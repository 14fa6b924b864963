"""Tries the laws on a script, and shrinks a script that breaks one."""

import contextlib
import os
import pickle
import signal
import traceback
import warnings
from dataclasses import replace
from unittest import mock

from .laws import LAWS
from .world import BrokenLawError, World

HANG_SECONDS = 60  # of CPU time


@contextlib.contextmanager
def conditions():
    """Generated scripts cause many warnings. A protocol that breaks its invariants ends the process."""
    with warnings.catch_warnings(), mock.patch.dict(os.environ, QUORATE_TEST_INVARIANTS="1"):
        warnings.simplefilter("ignore")
        yield


def broken(script, names=LAWS):
    """For each broken law, the kind of its failure and the details."""
    found, plain = {}, None
    for name in names:
        try:
            plain = plain or World(script.cluster).run(script.calls)
            LAWS[name](script, plain)
        except BrokenLawError as error:
            found[name] = error.args
        except Exception as error:
            found[name] = f"raises {type(error).__name__}", traceback.format_exc(-3)
        if plain is None:
            break
    return found


def broken_in_child(script, names=LAWS):
    """The same from another process, so that a crash or a hang is a failure too."""
    reader, writer = os.pipe()
    if not (child := os.fork()):
        try:
            signal.setitimer(signal.ITIMER_PROF, HANG_SECONDS)
            with open(writer, "wb") as pipe:
                pickle.dump(broken(script, names), pipe)
        finally:
            os._exit(0)
    os.close(writer)
    with open(reader, "rb") as pipe:
        data, status = pipe.read(), os.waitpid(child, 0)[1]
    if not status:
        return pickle.loads(data)
    death = {next(iter(names)): ("dies", signal.strsignal(os.WTERMSIG(status)))}
    singly = (broken_in_child(script, [name]) for name in names if len(names) > 1)
    return next(filter(None, singly), death)


def smaller(script):
    """The script without some of its calls, options or keywords; the largest cuts come first."""
    parts = {part: getattr(script, part) for part in ("detour", "after", "before")}
    for size in (16, 4, 1):
        for part, calls in parts.items():
            for i in reversed(range(0, len(calls), size)):
                yield replace(script, **{part: calls[:i] + calls[i + size :]})
    for option in script.cluster.named:
        yield replace(script, cluster=script.cluster.without(option))
    for part, calls in parts.items():
        for i, call in enumerate(calls):
            for word in sorted(call.named.keys() & {"at", "for_", "on", "disk", "node", "read", "link"}):
                yield replace(script, **{part: (*calls[:i], call.without(word), *calls[i + 1 :])})


def shrink(script, fails):
    while less := next(filter(fails, smaller(script)), None):
        script = less
    return script


def explained(seed, script, name, kind):
    """The shrunk script, in the form that found.txt takes."""
    test = broken_in_child if kind == "dies" else broken
    script = shrink(script, lambda less: test(less, [name]).get(name, [""])[0] == kind)
    details = test(script, [name]).get(name, ["", "it does not fail each time"])[1]
    return f"== {name}: {kind} (seed {seed})\n{script}\n\n{details}\n"
