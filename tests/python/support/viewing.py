"""Reads the page that shows a run."""

import base64
import gzip
import json
import re
from typing import Any


def model_of(page: str) -> dict[str, Any]:
    """The data that a page carries."""
    packed = re.search(r'id="model">([^<]*)<', page)
    assert packed
    digits = bytes(ord(c) - ord("(") + ord("!") for c in packed[1].replace("~", "<").replace("}", ">"))
    return json.loads(gzip.decompress(base64.a85decode(digits)))
