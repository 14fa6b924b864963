"""A checkout builds the page of `quorate play` when it is first needed."""

from __future__ import annotations

import shutil

import pytest
import quorate as q
from quorate._bridge import page

pytestmark = pytest.mark.skipif(not shutil.which("make"), reason="there is no program make here")


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    (tmp_path / "bindings/play").mkdir(parents=True)
    (tmp_path / "Makefile").write_text("play:\n\techo '[1/2] Building'; echo built > page\n")
    monkeypatch.setattr(page, "CHECKOUT", tmp_path)
    monkeypatch.delenv("QUORATE_NO_BUILD")
    return tmp_path


def read_page() -> str:
    if not (page.CHECKOUT / "page").exists():
        raise q.UnsupportedError("this build has no page: `make play` adds it")
    return (page.CHECKOUT / "page").read_text()


def test_the_page_is_built_once_with_progress(checkout, capsys):
    assert page.with_page(read_page) == "built\n"
    assert "[1/2]" in capsys.readouterr().err
    assert page.with_page(read_page) == "built\n" and not capsys.readouterr().err


def test_a_failed_build_shows_its_reason(checkout, capsys):
    (checkout / "Makefile").write_text("play:\n\techo no compiler; false\n")
    with pytest.raises(q.UnsupportedError, match="`make play` has failed"):
        page.with_page(read_page)
    assert "no compiler" in capsys.readouterr().err


def test_nothing_is_built_outside_a_checkout_or_for_a_wrong_call(checkout):
    with pytest.raises(q.QuorateError, match="up to 25 nodes"):
        q.play(nodes=26)
    (checkout / "bindings/play").rmdir()
    with pytest.raises(q.UnsupportedError, match="this build has no page"):
        page.with_page(read_page)
    assert not (checkout / "page").exists()
