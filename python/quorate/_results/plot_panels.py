"""The Axes of a plot. They find room for what a program adds: a title, or a drawing on a hidden panel."""

from __future__ import annotations

from typing import Any

from matplotlib import rcParams
from matplotlib.axes import Axes
from matplotlib.transforms import Affine2D

HEIGHT, BELOW, ABOVE, TITLE = 1.6, 0.35, 0.1, 0.25  # inches
OWN_TITLE = "quorate-title"  # marks the title that the plot has written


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


class Strip(Axes):
    """Axes whose title is above the whole plot. If it covers the plot's own title, it replaces that."""

    def set_title(self, label: str, *more: Any, **style: Any) -> Any:
        """As in matplotlib."""
        figure: Any = self.figure
        above = max(ax.bbox.y1 for ax in figure.axes if isinstance(ax, Strip)) - self.bbox.y1
        if above and not more[2:] and not {"pad", "y"} & set(style):
            style |= {"pad": 72 * above / figure.dpi + rcParams["axes.titlepad"], "y": 1}
        title = super().set_title(label, *more, **style)
        for own in figure.findobj(lambda one: one.get_gid() == OWN_TITLE and one is not title):
            near = own.get_window_extent().padded(figure.dpi * ABOVE)
            if label and near.overlaps(title.get_window_extent()):
                own.set_text("")
        if title.get_gid() == OWN_TITLE:
            title.set_gid(None)
        return title


class Panel(Axes):
    """Axes that make room for a title. Below lanes, they get room of their own when they become visible."""

    waits = titled = False

    def set_title(self, label: str, *more: Any, **style: Any) -> Any:
        """As in matplotlib."""
        if label and not self.titled:
            self.titled = True
            self.set_visible(self.waits or self.get_visible())
            place = self.get_position()
            lower = TITLE * self.figure.dpi / self.figure.bbox.height
            self.set_position((place.x0, place.y0, place.width, place.height - lower))
        return super().set_title(label, *more, **style)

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
