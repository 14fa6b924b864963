"""A first visit to the offline site of `make lite`: the download, and the time to the README's first result.

    python bench/speed/first_visit.py [SITE [SCREENSHOT]]

The server is local, so add the time that your network needs for the download.
"""

from __future__ import annotations

import gzip
import os
import re
import sys
import time
from contextlib import closing
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/python/support"))

from lite import Lab  # noqa: E402


def main(site: str = str(ROOT / "build/lite/offline"), screenshot: str = "") -> None:
    script = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "README.md").read_text(encoding="utf-8"))[0]
    with closing(Lab(Path(site).resolve())) as lab:
        began = time.monotonic()
        lab.enter()
        lab.open()
        printed = lab.run(script + "print(c.check().hash)\nc.plot()")
        seconds = time.monotonic() - began
        if screenshot:
            lab.page.screenshot(path=screenshot)
    if "\nok\n" not in printed or lab.server.refused:
        sys.exit(f"the visit failed: {printed}requests to other hosts: {lab.server.refused}")
    files = [path.read_bytes() for path in lab.server.sent]
    plain, packed = sum(map(len, files)), sum(len(gzip.compress(file, 6)) for file in files)
    print(printed)
    print(f"download: {plain / 1e6:.1f} MB in {len(files)} files, or {packed / 1e6:.1f} MB with gzip")
    print(f"first result: {seconds:.1f} s, at a load of {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores")


if __name__ == "__main__":
    main(*sys.argv[1:])
