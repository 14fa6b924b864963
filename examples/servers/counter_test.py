import os
import time
from contextlib import suppress
from http.client import HTTPException
from pathlib import Path
from urllib.request import urlopen

URL = f"http://{os.environ['QUORATE_ADDRESS']}:5000/"


def test_add():
    sent = acknowledged = 0
    end = time.monotonic() + int(os.environ["QUORATE_TIME_LIMIT_MS"]) / 1000
    while time.monotonic() < end:
        sent += 1
        with suppress(OSError, HTTPException):  # after an error, the update may count or not
            urlopen(URL, data=b"", timeout=1).read()
            acknowledged += 1
        time.sleep(0.2)
    Path("counts").write_text(f"{sent} {acknowledged}")


def test_no_update_is_lost():
    sent, acknowledged = map(int, Path("counts").read_text().split())
    value = int(urlopen(URL, timeout=1).read())
    assert acknowledged <= value <= sent
