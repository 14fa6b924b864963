"""Pyodide, which is Python in a browser. It has no threads, processes or pip."""

from __future__ import annotations

import sys
from collections.abc import Callable
from importlib import import_module, invalidate_caches
from typing import cast

# No timer can interrupt a computation. But Python polls element 0 of the "interrupt buffer" for the number of
# a signal, and this buffer reads the clock. It passes on the signals of the page's own buffer.
_TIMER = """(pyodide, signal, period_ms) => {
  const before = pyodide._module.Py_EmscriptenSignalBuffer, page = before ?? [0];
  let last = Date.now();
  pyodide.setInterruptBuffer({
    get 0() {
      if (page[0] || Math.abs(Date.now() - last) < period_ms) return page[0];
      last = Date.now();
      return signal;
    },
    set 0(value) { page[0] = value; },
  });
  return () => pyodide.setInterruptBuffer(before);
}"""


def signal_every(seconds: float, number: int) -> Callable[[], None]:
    """Sends the signal at this interval while Python code runs. Returns a function that stops it."""
    start = import_module("pyodide.code").run_js(_TIMER)
    return cast("Callable[[], None]", start(import_module("pyodide_js"), int(number), seconds * 1000))


def block_in_sleep(when: Callable[[], object]) -> None:
    """Makes `time.sleep` block if `when()` is true. Otherwise Pyodide runs its event loop meanwhile, and
    signals arrive in the frames of that loop.
    """
    can_switch = import_module("pyodide.ffi").can_run_sync
    vars(import_module("pyodide.webloop"))["can_run_sync"] = lambda: can_switch() and not when()


def can_load(package: str) -> bool:
    """Whether the site offers the package. The kernel loads it when a cell's own text imports it."""
    return hasattr(import_module("pyodide_js").lockfile.packages, package)


def notice_new_files() -> None:
    """Lets each cell import the files that were written before it. JupyterLite does not change the time of a
    directory, so Python would keep its old listing.
    """
    if "IPython" in sys.modules and (shell := sys.modules["IPython"].get_ipython()):
        shell.events.register("pre_run_cell", lambda _: invalidate_caches())
        invalidate_caches()
