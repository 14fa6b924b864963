"""What every Python test needs of its process."""

import signal
import sys

import pytest

# Shells start background jobs with SIGINT ignored, and children inherit that: no Ctrl-C would reach them.
if signal.getsignal(signal.SIGINT) == signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)


@pytest.fixture(autouse=True, scope="module")
def plain_plots():
    """The manual's programs choose a style, which must not reach the pictures of later tests."""
    yield
    if matplotlib := sys.modules.get("matplotlib"):
        matplotlib.rcdefaults()


@pytest.fixture
def pytester(pytester, monkeypatch):
    """Forgets only the inner suite's modules. A second import of ours would define each class twice."""

    def restore(_):
        for name, module in list(sys.modules.items()):
            if str(getattr(module, "__dict__", {}).get("__file__")).startswith(str(pytester.path)):
                del sys.modules[name]

    monkeypatch.setattr("_pytest.pytester.SysModulesSnapshot.restore", restore)
    return pytester


@pytest.fixture
def recording(monkeypatch):
    """Lets a specification's functions keep data, such as the states that a search shows them."""
    monkeypatch.setattr("quorate._user.sharing.shared_watch.Memory.refuse_change", lambda _: None)
