"""Runs the notebooks of examples/, and stores their outputs: `make lessons`, or this file with notebooks.

A stored output is the same on every machine, and a forge can show it: text, a table or a PNG, never a script.
The pixels of a picture depend on fonts and libraries. So a picture carries a checksum of what it was drawn
from, and it is drawn again only when that changes.
"""

from __future__ import annotations

import ast
import base64
import contextlib
import io
import json
import os
import re
import sys
import zlib
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Any

import matplotlib.pyplot as plt
import numpy as np
import quorate as q
from matplotlib.axes import Axes
from PIL import Image
from quorate._results.pictures import converted

Json = dict[str, Any]
EXAMPLES = Path(__file__).parents[1]
PLAY = "Run this cell to play: a cluster appears here, and you can click its nodes and messages."
LIVE = "Run this cell to see its output: a live cluster behaves differently each time."
# The real time that a checker took differs in each run, and the hash of a trace tells a reader nothing.
# A notebook cannot contain the name of its own commit.
LEFT_OUT = re.compile(
    r", checked in [\d.]+ \w+|[\d.]+ s \([\d.]+ million events a second\)"
    r"|, trace hash [0-9a-f]{16}|, commit [\w-]*(?=, hash)"
)
SVG = re.compile(r"<svg .*</svg>\n?", re.S)
IMAGE = re.compile(r'<img alt="[^"]*" src="data:image/svg\+xml;base64,([^"]*)">')
VIEWER = re.compile(r'<div style="display:grid">.*</iframe></div>', re.S)


def lines(text: str) -> list[str]:
    return LEFT_OUT.sub("", text).splitlines(keepends=True)


def display(data: dict[str, str], **metadata: str) -> Json:
    forms = {form: lines(text) for form, text in data.items()}
    return {"data": forms, "metadata": metadata, "output_type": "display_data"}


def small(picture: Image.Image) -> str:
    """The picture as a PNG with few colours."""
    few = picture.convert("RGB").quantize(128, Image.Quantize.MAXCOVERAGE)
    few.save(file := io.BytesIO(), "PNG", optimize=True)
    return base64.b64encode(file.getvalue()).decode()


def image_of_figure(figure: Any) -> Image.Image:
    figure.savefig(file := io.BytesIO(), format="png", dpi=90, bbox_inches="tight")
    return Image.open(file)


def image_of_svg(svg: str) -> Image.Image:
    return Image.open(io.BytesIO(converted(svg, ".png"))).reduce(2)


def numbers_of(figure: Any) -> str:
    """The numbers that a figure shows. They are rounded, because their last bits depend on the processor."""
    arrays = []
    for axes in (axes for axes in figure.axes if axes.get_label() != "<colorbar>"):
        arrays += [line.get_xydata() for line in axes.lines]
        arrays += [bar.get_path().get_extents(bar.get_patch_transform()).extents for bar in axes.patches]
        arrays += [points.get_offsets() for points in axes.collections]
        arrays += [a.get_array() for a in (*axes.images, *axes.collections) if a.get_array() is not None]
    return " ".join(f"{x:.3g}" for array in arrays for x in np.asarray(array, float).ravel().round(6) + 0.0)


def labels_of(figure: Any) -> str:
    """The labels in a plot of lanes, which has hidden axes. Its numbers say little."""
    lanes = not all(axes.get_visible() for axes in figure.axes)
    return "".join(text.get_text() for axes in figure.axes if lanes for text in axes.texts)


def words_of(figure: Any) -> str:
    """The titles and labels of a figure."""
    shown = [axes for axes in figure.axes if axes.get_visible()]
    words = [(a.get_title("left"), a.get_title(), a.get_xlabel(), a.get_ylabel()) for a in shown]
    return "; ".join(word for some in words for word in some if word)


class Lesson:
    """A notebook. Its cells run as in a kernel, but in this process, which is quicker."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.notebook = json.loads(path.read_text(encoding="utf-8"))
        self.cells = [cell for cell in self.notebook["cells"] if cell["cell_type"] == "code"]
        self.module = ModuleType("__main__")
        self.names = vars(self.module)
        self.code = ""  # of the cells that have run

    @plt.rc_context()  # a lesson's style ends with it
    def run(self, *, draw: bool) -> list[str]:
        """Renews the outputs in memory, and returns the ids of the cells that were stale. Without `draw`, a
        picture that has changed stays empty."""
        stale = []
        plt.close("all")  # or the first cell would show what other code has left open
        for count, cell in enumerate(self.cells, 1):
            outputs = list(self.outputs_of(cell, draw))
            if (outputs, count) != (cell["outputs"], cell["execution_count"]):
                stale.append(cell["id"])
            cell.update(outputs=outputs, execution_count=count)
        return stale

    def save(self) -> None:
        text = json.dumps(self.notebook, indent=1, sort_keys=True, ensure_ascii=False)
        self.path.write_text(text + "\n", encoding="utf-8", newline="\n")

    def outputs_of(self, cell: Json, draw: bool) -> Iterator[Json]:
        def picture(words: str, content: str, image: Callable[[], Image.Image]) -> Json:
            checksum = f"{zlib.crc32(content.encode()):08x}"
            stored = [o["data"] for o in cell["outputs"] if o.get("metadata") == {"drawn_from": checksum}]
            output = display({"text/plain": f"<picture: {words}>"}, drawn_from=checksum)
            png = stored[0].get("image/png") if stored else None
            output["data"]["image/png"] = png or (small(image()) if draw else None)
            return output

        source = "".join(cell["source"])
        if "live" in cell.get("metadata", {}).get("tags", ()):
            yield display({"text/plain": LIVE})
            return
        if source == "c.play()":  # without a kernel, it would serve its page until Ctrl-C
            yield display({"text/plain": PLAY})
            return
        if source.startswith("q.play("):
            with contextlib.suppress(q.UnsupportedError):  # this build has no page
                self.evaluate(source, cell["id"])
            yield display({"text/plain": PLAY})
            return
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            value = self.evaluate(source, cell["id"])
        if printed.getvalue():
            yield {"name": "stdout", "output_type": "stream", "text": lines(printed.getvalue())}
        # A forge removes scripts and SVG from HTML. So a trace is stored as its diagram, and SVG as PNG.
        html = getattr(value, "_repr_svg_", lambda: "")() or getattr(value, "_repr_html_", lambda: "")() or ""
        html = IMAGE.sub(lambda image: base64.b64decode(image[1]).decode(), html)
        if rest := SVG.sub("", VIEWER.sub("", html)).strip():
            yield display({"text/html": rest})
        if svg := SVG.search(html):
            yield picture(type(value).__name__, svg[0], partial(image_of_svg, svg[0]))
        if not html and value is not None and not isinstance(value, Axes) and not source.endswith(";"):
            yield display({"text/plain": repr(value)})
        for figure in map(plt.figure, plt.get_fignums()):
            content = self.code + numbers_of(figure) + labels_of(figure)
            yield picture(words_of(figure), content, partial(image_of_figure, figure))
        plt.close("all")

    def evaluate(self, source: str, name: str) -> Any:
        """Runs a cell, and returns the value of its last line."""
        self.code += source
        tree = ast.parse(source)
        last = tree.body.pop() if isinstance(tree.body[-1], ast.Expr) else None
        main, sys.modules["__main__"] = sys.modules["__main__"], self.module  # a replay finds classes there
        try:
            exec(compile(tree, name, "exec"), self.names)
            if not isinstance(last, ast.Expr):
                return None
            return eval(compile(ast.Expression(last.value), name, "eval"), self.names)
        finally:
            sys.modules["__main__"] = main


if __name__ == "__main__":
    os.environ["QUORATE_NO_BUILD"] = "1"  # lessons store no page
    plt.switch_backend("Agg")
    for path in map(
        Path, sys.argv[1:] or sorted([*EXAMPLES.glob("*.ipynb"), *EXAMPLES.glob("[!.]*/*.ipynb")])
    ):
        lesson = Lesson(path)
        if stale := lesson.run(draw=True):
            lesson.save()
            print(f"{path.name}: stored the outputs of {', '.join(stale)}")
