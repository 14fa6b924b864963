"""The versions of everything that the wheel for Pyodide and the course's site are built from.

Pyodide's lock file decides the versions of Python, cffi and the kernel's packages. Run `make test-lite` after
a change here.
"""

PYODIDE = "314.0.8"
# Pyodide is built with Emscripten 5.0.3. It loads plain C from this older version, but does not promise to.
EMSCRIPTEN = "4.0.9"
LIBFFI = "3.7.0"  # only its header
JUPYTERLITE = ("jupyterlite-core==0.9.1", "jupyterlite-pyodide-kernel==0.9.0", "jupyter-server==2.*")
COMM = "0.2.3"  # the kernel needs it, and Pyodide's distribution lacks it
# Where a student's browser gets the packages that the site does not contain.
DISTRIBUTION = f"https://cdn.jsdelivr.net/pyodide/v{PYODIDE}/full/"
