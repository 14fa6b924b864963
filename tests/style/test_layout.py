"""Tests share their helpers through tests/python/support, and never through each other."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
from project import FILES, read, report

# Also inside a string: a test may hand a program to another interpreter.
IMPORTS_A_TEST = re.compile(r"\bfrom +[\w.]*\btest_\w+ +import\b|\bimport +(?:[\w.]+, *)*[\w.]*\btest_\w+")
HERE = "tests/style/test_layout.py"


def test_no_import_names_a_test_file() -> None:
    report(
        [
            f"{path}: `{found}`: move what is shared to tests/python/support"
            for path in FILES
            if path.endswith(".py") and path != HERE
            for found in IMPORTS_A_TEST.findall(read(path))
        ]
    )


@pytest.mark.parametrize(
    ("line", "refused"),
    [
        ("from test_readme import blocks", True),
        ("from tests.python.docs.test_readme import blocks", True),
        ("from docs import test_readme", True),
        ('script = "import sys, test_names as t"', True),
        ("from manual import blocks", False),
        ("import pytest_plugin", False),
    ],
)
def test_the_rule_tells_tests_from_helpers(line: str, refused: bool) -> None:
    assert bool(IMPORTS_A_TEST.search(line)) == refused
