"""docs/sample.py, which samples sentences of the manual."""

import subprocess
import sys

import pytest
from checkout import ROOT

PAGE = """# Locks

A lock lasts 0.5 s. Call `a. B` to
[renew](x.md) it.

| This is a cell. |

```sh
# this is code
```

## Waits

- **It may block.** Give a timeout
- This is an item.

"""


@pytest.mark.slow
def test_a_sample_has_prose_with_its_context(tmp_path):
    def sample(salt):
        words = [sys.executable, ROOT / "docs/sample.py", salt, "--docs", tmp_path]
        return " ".join(subprocess.check_output(words, text=True).split())

    (tmp_path / "locks.md").write_text(PAGE + "<!-- Written by docs/api.py -->\n\nThis is generated.\n")
    first = sample("a")
    assert first.startswith(f"{len(PAGE.split())} words, 5 sentences")
    assert "locks.md: Locks before: A lock lasts 0.5 s. sentence: Call `a. B` to renew it." in first
    assert "Locks > Waits before: It may block. Give a timeout sentence: This is an item." in first
    assert first == sample("a") != sample("b")
