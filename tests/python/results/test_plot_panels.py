"""A plot of lanes shows its throughput or latency when a program draws on that panel."""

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
