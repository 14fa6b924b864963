"""In a notebook without matplotlib, `plot` shows the core's SVG."""

import sys
from types import SimpleNamespace

import pytest
import quorate as q


@pytest.fixture
def c(monkeypatch):
    monkeypatch.setitem(sys.modules, "matplotlib", None)
    with q.Cluster("raft", seed=7) as cluster:
        cluster.load(duration=1, think="50ms")
        yield cluster


@pytest.fixture
def shown(monkeypatch):
    pictures = []
    display = SimpleNamespace(display=lambda data, raw: pictures.append(data["image/svg+xml"]))
    ipython = SimpleNamespace(get_ipython=lambda: SimpleNamespace(kernel=None), display=display)
    monkeypatch.setitem(sys.modules, "IPython", ipython)
    return pictures


def test_a_notebook_shows_and_saves_svg(c, shown, tmp_path):
    c.plot()
    c.plot(tmp_path / "part.svg", between=(0.2, 0.6))
    assert shown == [c.plot_svg(), c.plot_svg(between=(0.2, 0.6))]
    assert (tmp_path / "part.svg").read_text(encoding="utf-8") == shown[1]


def test_axes_and_png_still_need_matplotlib(c, shown, tmp_path):
    axes = c.plot()
    for use in (lambda: axes.figure, lambda: axes[0], lambda: [*axes], lambda: c.plot(tmp_path / "run.png")):
        with pytest.raises(ModuleNotFoundError, match=r"needs matplotlib.*pip install"):
            use()


def test_a_script_still_needs_matplotlib(c):
    with pytest.raises(ModuleNotFoundError, match="needs matplotlib"):
        c.plot()
