"""Which modules are loaded when, so that a command in a script starts at once; and which names are public."""

from __future__ import annotations

import ast
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q

# An editable install has already loaded some modules, so it counts up to four fewer.
SLOW = {"asyncio", "ssl", "subprocess", "random", "logging", "tempfile", "numpy", "pandas", "IPython", "tqdm"}
SLOW |= {"cloudpickle", "psutil"}
CODES = {
    "import": ("import quorate", 35),
    "cluster": ("import quorate as q; q.Cluster", 90),
    "check": ("from quorate.cli import main; assert main(['check', 'HISTORY']) == 0", 90),
    "get": ("from quorate.cli import main; assert main(['get', '--config', 'FILE', 'x']) == 2", 110),
}
COUNT = (  # a module that also has its public name in sys.modules counts once
    "import sys; before = set(sys.modules); {}; "
    "new = {{id(sys.modules[name]): name for name in sorted(set(sys.modules) - before, reverse=True)}}; "
    "print(*new.values(), file=sys.stderr)"
)


@pytest.mark.slow
@pytest.mark.parametrize("name", CODES)
def test_little_is_loaded(name: str, tmp_path: Path) -> None:
    """Counts the modules in a fresh interpreter, without those of site-packages. The slowest ones are not
    loaded.
    """
    code, most = CODES[name]
    history = tmp_path / "history.edn"
    operation = "{{:process 0, :type :{}, :f :write, :value 1}}\n"
    history.write_text(operation.format("invoke") + operation.format("ok"), encoding="utf-8")
    code = code.replace("HISTORY", history.as_posix()).replace("FILE", f"{tmp_path.as_posix()}/none.toml")
    done = subprocess.run([sys.executable, "-c", COUNT.format(code)], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    loaded = done.stderr.splitlines()[-1].split()
    assert "quorate" in loaded and not SLOW & set(loaded)
    assert len(loaded) <= most, loaded


def test_only_public_names_are_shown() -> None:
    """dir(), which tab completion uses, shows the same names that type checkers and editors read."""
    tree = ast.parse(Path(q.__file__).read_text(encoding="utf-8"))
    [typed] = [n for n in tree.body if isinstance(n, ast.If) and ast.unparse(n.test) == "TYPE_CHECKING"]
    imports = [n for n in typed.body if isinstance(n, ast.ImportFrom)]
    read = {alias.asname: f"{n.module}.{alias.name}" for n in imports for alias in n.names}
    assert dir(q) == sorted(read) == q.__all__
    assert {name: f"quorate.{home}.{name}" for name, home in q._HOME.items() if name in read} == {
        name: where for name, where in read.items() if name != "aio"
    }
    for name in dir(q):
        assert getattr(q, name) is not None


@pytest.mark.slow
def test_a_module_does_not_hide_its_function() -> None:
    """`compare`, `quorum`, `soak` and `twice` are modules too, in whatever order they are loaded."""
    code = "import quorate.soak, quorate.compare, quorate.twice, quorate.quorum, quorate as q; {}"
    shown = "assert all(map(callable, (q.soak, q.compare, q.twice, q.quorum))), q.soak; q.errors; q.plain"
    assert subprocess.run([sys.executable, "-c", code.format(shown)]).returncode == 0
    with pytest.raises(AttributeError, match="has no attribute 'clustr'"):
        _ = q.clustr
