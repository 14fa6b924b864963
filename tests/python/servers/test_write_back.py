"""A power cut keeps what Linux has written back by then. The times are those of the kernel's source."""

import re
from pathlib import Path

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
        ("printf new >> f", 41, {"f": "old"}, {"f": "oldnew"}),
        (OVERWRITE, 41, {"f": "old"}, {"f": "new"}),
        (f'python3 -S -c "{STORE}"', 41, {"f": "old"}, {"f": "new"}),
        ("printf new > g", 41, {"f": "old", "g": ""}, {"f": "old", "g": "new"}),
        ("exec > f; printf new; sleep 999; :", 41, {"f": ""}, {"f": "new"}),
        ("mv f g", 6, {"f": "old"}, {"g": "old"}),
        ("rm f", 6, {"f": "old"}, {}),
        ("printf new > f", 6, {"f": "old"}, {"f": "new"}),
        ("printf new > g; mv g f", 6, {"f": "old"}, {"f": "new"}),
    ],
)
def test_when_a_change_becomes_durable(change, seconds, before, after, tmp_path):
    files, losses = after_a_cut(tmp_path / "before", change, seconds - 0.5)
    assert files == before and losses[0]["age"] == pytest.approx(seconds - 0.5, abs=0.2)
    assert after_a_cut(tmp_path / "after", change, seconds + 0.5) == (after, [])


def test_a_sector_that_keeps_changing_loses_only_its_recent_writes(tmp_path):
    files, (loss,) = after_a_cut(tmp_path, "for i in $(seq 100 999); do printf $i 1<> f; sleep 1; done", 100)
    assert 158 <= int(files["f"]) <= 164 and loss["bytes"] == 3


def test_a_store_is_no_older_than_its_mapping(tmp_path):
    _, (loss,) = after_a_cut(tmp_path, f'sleep 3; python3 -S -c "{STORE}"', 4)
    assert loss["age"] == pytest.approx(1, abs=0.2)


def test_the_write_back_goes_on_after_a_kill(tmp_path):
    assert after_a_cut(tmp_path, OVERWRITE, 42, {"at": 11, "do": "crash", "node": 1})[0] == {"f": "new"}


@pytest.mark.parametrize(("wait", "content"), [(1, "old"), (42, "new")])
def test_a_failed_sync_drops_for_good_what_is_still_dirty(wait, content, tmp_path):
    failing = {"at": 10 + wait, "for": 1, "do": "wear", "node": 1, "eio": "sync"}
    assert after_a_cut(tmp_path, f"{OVERWRITE}; sleep {wait}; sync f || :", 99, failing)[0] == {"f": content}


def test_the_model_posix_writes_nothing_back(tmp_path):
    assert after_a_cut(tmp_path, OVERWRITE, 80, disk_model="posix")[0] == {"f": "old"}


def python(tmp_path, code):
    """The command that runs this code."""
    (tmp_path / "change.py").write_text(f"import mmap, os, time\nfrom os import *\n{code}\n", "utf-8")
    return f"python3 -S {tmp_path}/change.py"


def test_only_the_last_close_begins_to_write_a_rewritten_file(tmp_path):
    change = "{ /bin/echo one; /bin/echo two; } > f"
    assert after_a_cut(tmp_path, change, 15)[0] == {"f": "one\ntwo\n"}


# Python's own mmap keeps a descriptor.
MAP = """
import ctypes
c = ctypes.CDLL(None)
c.mmap.restype = ctypes.c_void_p
def map_alone(f, rights):
    return ctypes.c_void_p(c.mmap(None, ctypes.c_size_t(3), rights, mmap.MAP_SHARED, f, ctypes.c_long(0)))
"""
REWRITE = "f = open('f', O_RDWR | O_TRUNC); write(f, b'new')\n"
WAIT = "time.sleep(8)"
IN_A_CHILD = "child = fork()\nif child: close(f)\n"
ENDS = {  # of the open file, always 8 s after the write
    "close": f"{WAIT}; close(f)",
    "dup": f"g = dup(f); close(f); {WAIT}; close(g)",
    "dup2": f"{WAIT}; dup2(0, f)",
    "close_range": f"dup(f); {WAIT}; closerange(f, 99)",
    "fork": f"if not fork(): write(f, b''); close(f); _exit(0)\n{WAIT}; close(f)",
    "exit": f"{IN_A_CHILD}if not child: {WAIT}; _exit(0)",
    "kill": f"{IN_A_CHILD}if child: {WAIT}; kill(child, 9)",
    "close-on-exec": f"{WAIT}; execlp('sleep', 'sleep', '999')",
    "exec": "set_inheritable(f, True); execlp('sleep', 'sleep', '8')",
    "munmap": f"{MAP}m = map_alone(f, 3); close(f); {WAIT}; c.munmap(m, ctypes.c_size_t(3))",
    "read-only mapping": f"{MAP}m = map_alone(f, 1); close(f); {WAIT}; _exit(0)",
    "a reader": f"{WAIT}; close(open('f', O_RDONLY))",
    "no reader": f"close(open('f', O_PATH)); {WAIT}; close(f)",
}


@pytest.mark.parametrize("end", ENDS)
def test_a_rewritten_file_is_written_when_an_open_file_ends(end, tmp_path):
    """See ext4_release_file in fs/ext4/file.c, and fput in fs/file_table.c."""
    change = python(tmp_path, f"{REWRITE}{ENDS[end]}\ntime.sleep(999)")
    assert after_a_cut(tmp_path / "before", change, 13.5)[0] == {"f": ""}
    assert after_a_cut(tmp_path / "after", change, 14.5)[0] == {"f": "new"}


@pytest.mark.parametrize(
    ("code", "content"),
    [
        (f"{REWRITE}close(open('f', O_RDONLY)); write(f, b'er'); close(f)", "new"),
        (f"r = open('f', O_RDWR); {REWRITE}close(r); write(f, b'er'); close(f)", "new"),
        (f"close(open('f', O_RDWR)); {REWRITE}write(f, b'er'); close(f)", "newer"),
        ("f = open('f', O_RDWR); ftruncate(f, 0); write(f, b'new'); close(f)", "new"),
        ("truncate('f', 0); f = open('f', O_RDWR); write(f, b'new'); close(f)", "new"),
        ("close(open('f', O_TRUNC | O_RDWR)); f = open('f', O_RDWR); write(f, b'new'); close(f)", ""),
        (f"{REWRITE}link('f', 'a'); mknod('c'); rename('a', 'c'); write(f, b'er'); close(f)", "newer"),
        (f"for _ in range(99): {REWRITE[:-1]}; close(f)", "new"),
    ],
)
def test_only_the_first_end_after_a_truncation_counts(code, content, tmp_path):
    assert after_a_cut(tmp_path, python(tmp_path, f"{code}\ntime.sleep(999)"), 7)[0] == {"f": content}


def test_the_kill_of_a_node_ends_its_open_files(tmp_path):
    change, kill = "exec > f; printf new; sleep 999; :", {"at": 18, "do": "crash", "node": 1}
    assert after_a_cut(tmp_path / "before", change, 13.5, kill)[0] == {"f": ""}
    assert after_a_cut(tmp_path / "after", change, 14.5, kill)[0] == {"f": "new"}


EVICT = "posix_fadvise(f, {}, {}, POSIX_FADV_DONTNEED)"
FAILED_SYNC = """
f = open('f', O_RDWR); write(f, b'o' * 8200); fsync(f); time.sleep(2)
pwrite(f, b'n' * 12300, 0)
try: fsync(f)
except OSError: time.sleep(2)
{}
print('pages:', bytes(pread(f, 99999, 0)[::4097]).replace(b'\\0', b'-').decode(), flush=True)
"""
ALL = EVICT.format(0, 0)


@pytest.mark.parametrize(
    ("code", "pages", "options"),
    [
        ("pass", "nnnn", {}),
        (ALL, "ooo-", {}),
        (ALL, "ooo-", {"disk_model": "posix"}),
        (f"close(f); f = open('f', O_RDONLY); {ALL}", "ooo-", {}),
        (EVICT.format(1, 12286), "nonn", {}),
        (EVICT.format(8192, 4108), "nno-", {}),
        (EVICT.format(8192, 4109), "nnon", {}),
        ("posix_fadvise(f, 0, 0, POSIX_FADV_WILLNEED)", "nnnn", {}),
        (f"pwrite(f, b'n', 5000); {ALL}", "ono-", {}),
        (f"ftruncate(f, 4096); ftruncate(f, 8192); {ALL}", "o-", {}),
        (f"m = mmap.mmap(f, 0); m[:]; {ALL}", "nnnn", {}),
        (f"m = mmap.mmap(f, 0); m[1] = 0; m.close(); {ALL}; fsync(f)", "noo-", {}),
    ],
)
def test_dropping_the_cache_shows_what_a_failed_sync_has_lost(code, pages, options, tmp_path):
    """Only clean, whole and unmapped pages go: see mm/fadvise.c, and mapping_evict_folio in mm/truncate.c."""
    failing = {"at": 11, "for": 2, "do": "wear", "node": 1, "eio": "sync"}
    after_a_cut(tmp_path, python(tmp_path, FAILED_SYNC.format(code)), 5, failing, **options)
    assert f"pages: {pages}\n" in (tmp_path / "n0.log").read_text("utf-8")


IDLE = """
f = open('f', O_RDWR); write(f, b'o' * (2**21 + 9)); fsync(f)
m = mmap.mmap(f, 0)
r, w = pipe(); write(w, b'n')
{}
for _ in range(60): time.sleep(1)
{}
while True: time.sleep(1)
"""
STORES = {
    "store": "m[0] = 110",
    "read": "readv(r, [memoryview(m)[:1]])",
    "write": "pwrite(f, b'n', 0)",
    "madvise": "m[0] -= 1; m.madvise(mmap.MADV_DONTNEED)",
    "munmap": "m[0] -= 1; m.close()",
    "child": "if not fork(): m[0] -= 1; _exit(0)",
    "our answer": "u = open('/dev/urandom', O_RDONLY); readv(u, [memoryview(m)[:9]]); m[:9] = b'noooooooo'",
    "last page": "m[-1] = 110",
}


@pytest.mark.parametrize("touch", ["pass", "m[:] = m[:]"])
@pytest.mark.parametrize("store", STORES)
def test_a_store_to_an_idle_mapping_is_written_back(store, touch, tmp_path):
    """A store that only the power cut finds would count as recent, and be lost."""
    files, losses = after_a_cut(tmp_path, python(tmp_path, IDLE.format(touch, STORES[store])), 102)
    assert (files["f"].count("n"), files["f"].count("o"), losses) == (1, 2**21 + 8, [])


@pytest.mark.parametrize("touch", ["pass", "m[:] = m[:]"])
def test_an_idle_mapping_is_not_read_in_each_period(touch, tmp_path):
    def bytes_read():
        return int(re.findall(r"rchar: (\d+)", Path("/proc/self/io").read_text("ascii"))[0])

    change = python(tmp_path, IDLE.format(touch, "pass"))
    before = bytes_read()
    after_a_cut(tmp_path, change, 900)
    assert bytes_read() - before < 30 * 2**21  # in 180 periods
