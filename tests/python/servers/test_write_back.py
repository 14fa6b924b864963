"""A power cut keeps what Linux has written back by then. The times are those of the kernel's manual."""

import pytest
import quorate as q
from program_support import virtual

pytestmark = [virtual, pytest.mark.slow]
OVERWRITE = "printf new 1<> f"
STORE = "import mmap, os, time; m = mmap.mmap(os.open('f', 2), 3); m[:] = b'new'; time.sleep(999)"


def after_a_cut(tmp_path, change, age, *faults, **options):
    """The files and the losses, if the power fails that long after a change."""
    command = f"cd {{folder}}; [ -e /begun ] || (touch /begun; sync; sleep 10; {change}); sleep 9999"
    server = q.Server(setup="printf old > {folder}/f", command=command, ready="true", test="sleep 9999")
    with q.Cluster(server, nodes=1, time_limit=9999, logs=str(tmp_path), **options) as c:
        c.apply(q.Plan([*faults, {"at": 10 + age, "do": "crash", "node": 1, "disk": "lost"}]))
        c.run(11 + age)
        losses = c.check().workload["disks"]["losses"]
    return {path.name: path.read_text() for path in tmp_path.rglob("[fg]")}, losses


@pytest.mark.parametrize(
    ("change", "seconds", "before", "after"),
    [
        ("printf new >> f", 40, {"f": "old"}, {"f": "oldnew"}),
        (OVERWRITE, 40, {"f": "old"}, {"f": "new"}),
        (f'python3 -S -c "{STORE}"', 40, {"f": "old"}, {"f": "new"}),
        ("printf new > g", 40, {"f": "old", "g": ""}, {"f": "old", "g": "new"}),
        ("exec > f; printf new; sleep 999; :", 40, {"f": ""}, {"f": "new"}),
        ("mv f g", 5, {"f": "old"}, {"g": "old"}),
        ("rm f", 5, {"f": "old"}, {}),
        ("printf new > f", 5, {"f": "old"}, {"f": "new"}),
        ("printf new > g; mv g f", 5, {"f": "old"}, {"f": "new"}),
    ],
)
def test_when_a_change_becomes_durable(change, seconds, before, after, tmp_path):
    files, losses = after_a_cut(tmp_path / "before", change, seconds - 0.5)
    assert files == before and losses[0]["age"] == pytest.approx(seconds - 0.5, abs=0.2)
    assert after_a_cut(tmp_path / "after", change, seconds + 0.5) == (after, [])


def test_a_sector_that_keeps_changing_loses_only_its_recent_writes(tmp_path):
    files, (loss,) = after_a_cut(tmp_path, "for i in $(seq 100 999); do printf $i 1<> f; sleep 1; done", 100)
    assert 159 <= int(files["f"]) <= 165 and loss["bytes"] == 3


def test_a_store_is_no_older_than_its_mapping(tmp_path):
    _, (loss,) = after_a_cut(tmp_path, f'sleep 3; python3 -S -c "{STORE}"', 4)
    assert loss["age"] == pytest.approx(1, abs=0.2)


def test_the_write_back_goes_on_after_a_kill(tmp_path):
    assert after_a_cut(tmp_path, OVERWRITE, 41, {"at": 11, "do": "crash", "node": 1})[0] == {"f": "new"}


@pytest.mark.parametrize(("wait", "content"), [(1, "old"), (41, "new")])
def test_a_failed_sync_drops_for_good_what_is_still_dirty(wait, content, tmp_path):
    failing = {"at": 10 + wait, "for": 1, "do": "wear", "node": 1, "eio": "sync"}
    assert after_a_cut(tmp_path, f"{OVERWRITE}; sleep {wait}; sync f || :", 99, failing)[0] == {"f": content}


@pytest.mark.parametrize("options", [{"disk_model": "posix"}, {"revision": 5}])
def test_other_models_write_nothing_back(options, tmp_path):
    assert after_a_cut(tmp_path, OVERWRITE, 80, **options)[0] == {"f": "old"}
