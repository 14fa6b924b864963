"""A plot finds room for a program's title, and for the hidden panel that it draws on."""

import pytest
import quorate as q

DRAWINGS = {
    "line": lambda ax: ax.axvline(0.2),
    "span": lambda ax: ax.axvspan(0.2, 0.3),
    "points": lambda ax: ax.scatter([0.2], [1]),
    "text": lambda ax: ax.annotate("here", (0.2, 1)),
    "shown": lambda ax: ax.set_visible(True),
}


def from_the_top(artist):
    box = artist.get_window_extent()
    return box.x0, artist.figure.bbox.y1 - box.y1, box.height


@pytest.mark.slow(but=["line"])
@pytest.mark.parametrize("drawing", DRAWINGS)
def test_a_panel_gets_room_of_its_own(drawing):
    pytest.importorskip("matplotlib").use("agg")
    from matplotlib import pyplot

    with q.Cluster() as c:
        c.crash(3)
        c.propose_many(range(3))
        c.run(0.2)
        axes = c.plot()
    pyplot.close(axes.figure)
    others = [axes.lanes, *axes.lanes.texts]
    before = [from_the_top(one) for one in others]
    DRAWINGS[drawing](axes.latency)
    assert axes.latency.get_visible() and not axes.throughput.get_visible()
    for _ in range(2):
        DRAWINGS[drawing](axes.throughput)
    assert [from_the_top(one) for one in others] == [pytest.approx(place) for place in before]
    lowest = min(one.get_window_extent().y0 for one in others)
    assert 0 < axes.throughput.bbox.y0 < axes.throughput.bbox.y1 < axes.latency.bbox.y0
    assert axes.latency.bbox.y1 < lowest and axes.latency.get_xlim() == axes.lanes.get_xlim()


@pytest.mark.slow
@pytest.mark.parametrize("operations", [3, 30])
@pytest.mark.parametrize("name", ["throughput", "latency", "faults", "leaders"])
def test_a_title_covers_nothing(operations, name):
    pytest.importorskip("matplotlib").use("agg")
    from matplotlib import pyplot
    from matplotlib.text import Text

    with q.Cluster() as c:
        c.crash(3)
        c.propose_many(range(operations))
        axes = c.plot()
    pyplot.close(axes.figure)
    (own,) = (text for text in axes.figure.findobj(Text) if text.get_text().startswith("raft, 3 nodes"))
    for label, replaces in (("A", False), ("A long title " * 5, name in ("faults", "leaders"))):
        title = getattr(axes, name).set_title(label)
        axes.figure.draw_without_rendering()
        box = title.get_window_extent()
        assert title.axes.get_visible() and box.y1 <= axes.figure.bbox.y1
        assert not any(ax.get_visible() and ax.bbox.overlaps(box) for ax in axes.figure.axes)
        assert bool(own.get_text()) != replaces
