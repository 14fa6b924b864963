"""The panels of throughput and latency in a plot of lanes. They are hidden until a program draws on them."""

from __future__ import annotations

from typing import Any

from matplotlib.axes import Axes
from matplotlib.transforms import Affine2D

HEIGHT, BELOW, ABOVE = 1.6, 0.35, 0.1  # inches


def _extend(figure: Any) -> float:
    """Adds the room of a panel at the bottom, and returns its share of the new height. Nothing else moves."""
    width, height = figure.get_size_inches()
    room = BELOW + HEIGHT + ABOVE
    figure.set_size_inches(width, height + room)
    share: float = room / (height + room)
    squeeze = Affine2D().scale(1, 1 - share).translate(0, share)
    for ax in figure.axes:
        ax.set_position(ax.get_position().transformed(squeeze))
    for artist in [one for owner in (figure, *figure.axes) for one in owner.get_children()]:
        placed = artist.get_transform() if artist is not figure.patch and artist.is_transform_set() else None
        if placed is not None and placed.contains_branch(figure.transFigure):
            artist.set_transform(placed - figure.transFigure + squeeze + figure.transFigure)
    return share


class Panel(Axes):
    """Axes that get room of their own below the lanes when they become visible."""

    waits = False

    def hide(self) -> None:
        """Hides the panel until a program draws on it."""
        self.set_visible(False)
        self.waits = True

    def _set_artist_props(self, artist: Any) -> None:
        """matplotlib calls it for each artist that is added."""
        super()._set_artist_props(artist)  # type: ignore[misc]
        if self.waits:
            self.set_visible(True)

    def set_visible(self, b: bool) -> None:
        """As in matplotlib."""
        super().set_visible(b)
        if b and self.waits:
            self.waits = False
            inch, place = _extend(self.figure) / (BELOW + HEIGHT + ABOVE), self.get_position()
            self.set_position((place.x0, BELOW * inch, place.width, HEIGHT * inch))
