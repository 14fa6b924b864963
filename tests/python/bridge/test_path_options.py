"""An option that names a directory takes no truth value, and removes no file of the user's there."""

from pathlib import Path

import pytest
import quorate as q
from live_support import HAS_PROCESSES


@pytest.mark.parametrize("name", ["capture", "data"])
@pytest.mark.parametrize("value", [False, True])
def test_a_truth_value_is_no_directory(
    name: str, value: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    with pytest.raises(q.WrongTypeError, match=f"'{name}' takes a directory, not .* leave the option out"):
        q.Cluster("raft", **{name: value})
    assert not list(tmp_path.iterdir())


@pytest.mark.skipif(not HAS_PROCESSES, reason="disk=folder")
@pytest.mark.parametrize("name", ["added", "founders"])
def test_a_new_cluster_keeps_a_file_in_its_data_directory(name: str, tmp_path: Path) -> None:
    (tmp_path / name).write_text("mine")
    with pytest.raises(q.ArgumentError, match=f"would replace .*{name}: move it away"):
        q.Cluster("raft", runtime="live", disk="folder", data=tmp_path)
    assert (tmp_path / name).read_text() == "mine"
