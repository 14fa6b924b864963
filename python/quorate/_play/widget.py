"""The page as a notebook's widget. Its requests are messages, so a saved notebook has none of them."""

from __future__ import annotations

import json
import threading
import weakref
from contextlib import suppress
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING, Any

import anywidget
import traitlets

from quorate._results.display import without_math
from quorate.errors import QuorateError

if TYPE_CHECKING:
    from quorate._cluster.cluster import Cluster
    from quorate._play.session import Answer

_PICTURE_MAX = 60_000  # characters in a saved notebook
_DRAWN_MAX = 2000  # events; a diagram repeats the run, so a longer one shows its status
# Without its kernel, JupyterLab shows an error in place of the widget. The style that hides it is hidden too,
# because an export's sanitizer prints it.
_NO_ERROR = (
    '<div class="lm-Widget lm-mod-hidden"><style>.jp-OutputArea-child:has(+ * .quorate-still)'
    ":has(.jp-OutputArea-output.jupyter-widgets):not(:has(.jupyter-widgets *))"
    "{ display: none }</style></div>"
)
_shown: weakref.WeakSet[JupyterPage] = weakref.WeakSet()


class Page(anywidget.AnyWidget):
    """Answers each view of the widget. With `polls`, a view asks every second whether a cell has run."""

    _esm = Path(__file__).with_name("widget.js").read_text(encoding="utf-8")
    polls = traitlets.Bool(False).tag(sync=True)
    still = traitlets.Unicode("").tag(sync=True)  # marks the static picture, which a view hides

    def __init__(self, answer: Answer, polls: bool = False) -> None:
        super().__init__(polls=polls)
        self._answer = answer
        self.on_msg(lambda _widget, message, _buffers: self._receive(message))

    def _receive(self, message: dict[str, Any]) -> None:
        if "request" not in message:
            return
        try:
            answer = self._answer(message["request"])
        except KeyboardInterrupt:  # the page would wait for ever
            answer = json.dumps({"error": "The kernel was interrupted, so this step was not finished."})
        self.send({"view": message["view"], "answer": answer})

    def close(self) -> None:
        """Lets go of the cluster, although the notebook may keep the widget."""
        self.__dict__.pop("_answer", None)
        super().close()


class JupyterPage(Page):
    """A kernel may deliver messages on another thread while a cell runs. Those wait for the cell's end."""

    def __init__(self, answer: Answer, cluster: Cluster) -> None:
        self._hooks: dict[str, Any] = {}
        super().__init__(answer)
        self.still = f"quorate-still-{self.model_id}"
        self._cluster = cluster
        self._turn = threading.RLock()
        self._waiting: list[dict[str, Any]] = []
        self._pictured = ""  # the trace hash of the static picture

    def __repr__(self) -> str:
        """What a notebook shows in place of a widget that it does not trust."""
        return "The page of play() needs a running kernel."

    def show(self) -> None:
        """Displays the widget, and a picture. Without its kernel, a widget shows none of its other forms."""
        import IPython

        ipython: Any = IPython
        shell = ipython.get_ipython()
        self._cell_runs = shell.displayhook.exec_result is not None
        self._events, self._variables = shell.events, shell.user_ns
        self._names = [n for n, value in shell.user_ns.items() if value is self._cluster and n[0] != "_"]
        _shown.add(self)
        self._hooks = {"pre_run_cell": self._before_cell, "post_run_cell": self._after_cell}
        for event, hook in self._hooks.items():
            self._events.register(event, hook)
        ipython.display.display(self)
        self._outputs = [
            ipython.display.display(forms, metadata={self.still: i}, raw=True, display_id=True)
            for i, forms in enumerate(self._picture())
        ]

    def _before_cell(self, _: object) -> None:
        with self._turn:
            self._cell_runs = True

    def _after_cell(self, _: object) -> None:
        with self._turn:
            self._cell_runs = False
            while self._waiting:
                self._receive(self._waiting.pop(0))
            self.send({"stale": self._why_stale()})
        if self._cluster._handle.closed:
            self._unhook()

    def _why_stale(self) -> str:
        lost = [name for name in self._names if self._variables.get(name, self._cluster) is not self._cluster]
        if not lost:
            return ""
        return f"“{lost[0]}” has another value now. This page shows the earlier cluster: run its cell again."

    def _unhook(self) -> None:
        _shown.discard(self)
        while self._hooks:
            self._events.unregister(*self._hooks.popitem())

    def close(self) -> None:
        self._unhook()
        self.__dict__.pop("_cluster", None)
        super().close()

    def _receive(self, message: dict[str, Any]) -> None:
        with self._turn:
            if self._cell_runs:
                self._waiting.append(message)
            elif "request" in message:
                before = self._state()
                super()._receive(message)
                if self._state() != before:
                    for page in [page for page in _shown if page._cluster is self._cluster]:
                        page.send({"changer": message["view"]})
            else:  # the page has been idle for a moment
                with suppress(QuorateError):  # a closed cluster keeps its last picture
                    if self._cluster.hash != self._pictured:
                        picture = self._picture()
                        for i, output in enumerate(self._outputs):
                            output.update(picture[i], metadata={self.still: i}, raw=True)
                        self.send({"picture": picture})

    def _state(self) -> object:
        """What other pages of the cluster show too. Those of a live cluster follow it by themselves."""
        cluster = self._cluster
        return None if cluster._handle.closed or cluster._live else (cluster.hash, cluster.now)

    def _picture(self) -> list[dict[str, str]]:
        """Two outputs: words, and the diagram, which survives an export only as an output of its own."""
        cluster = self._cluster
        self._pictured = cluster.hash
        verdict = svg = ""
        if not cluster._live:
            with cluster._copy() as fork:  # a check changes its cluster
                result = fork.check(seconds=1)
                text = str(result.explain()) if result.violations else result._outcome()["headline"]
                verdict = without_math(f"<div>{escape(text.partition('\n')[0])}</div>")
                if fork.events <= _DRAWN_MAX:
                    svg = fork.trace.svg().replace("<svg ", f'<svg id="{self.still}" ', 1)
        drawn = {"image/svg+xml": svg} if 0 < len(svg) <= _PICTURE_MAX else {}
        status = "" if drawn else cluster._repr_html_()
        shown = f"{verdict}{status if len(status) <= _PICTURE_MAX else ''}"
        words = "This is a static picture. Run the cell to steer the cluster."
        html = f'<div class="quorate-still {self.still}"><div>{words}</div>{shown}{_NO_ERROR}</div>'
        return [{"text/html": html, "text/plain": words}, {**drawn, "text/plain": ""}]
