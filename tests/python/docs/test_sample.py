"""docs/sample.py, which samples sentences of the reference."""

import subprocess
import sys
from pathlib import Path

from checkout import ROOT

PAGE = """<nav><p>This is the menu.</p></nav><article role="main">
<h1>Locks<a class="headerlink" href="#locks">¶</a></h1>
<p>A lock lasts 0.5 s. Call <code class="literal"><span>a. B</span></code> to
<a href="x.html">renew</a> it.</p><table><tr><td><p>This is a cell.</p></td></tr></table>
<dl><dt>lock(ttl)</dt><dd><p><p>Takes a lock.</p></p></dd></dl><p>This follows the entry.</p></article>"""


def sample(site: Path, seed: int) -> subprocess.CompletedProcess[str]:
    words = [sys.executable, str(ROOT / "docs/sample.py"), str(seed), "--count", "4", "--site", str(site)]
    return subprocess.run(words, capture_output=True, text=True)


def test_a_sample_has_prose_and_docstrings_with_their_context(tmp_path: Path) -> None:
    assert "make site" in sample(tmp_path, 1).stderr
    page = tmp_path / "docs/reference/python/locks.html"
    page.parent.mkdir(parents=True)
    page.write_text(PAGE, encoding="utf-8")
    first, again, other = (" ".join(sample(tmp_path, seed).stdout.split()) for seed in (1, 1, 2))
    assert first.startswith("4 of 4 sentences")
    assert "python/locks.html: Locks before: A lock lasts 0.5 s. sentence: Call `a. B` to renew it." in first
    assert "Locks > lock(ttl) before: sentence: Takes a lock." in first
    assert "Locks before: Takes a lock. sentence: This follows the entry." in first
    assert first == again != other.replace("seed 2", "seed 1")
