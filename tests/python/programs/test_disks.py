"""Each program node has its own disk. tests/core/test_program_disk_oracle.c has the models of a power cut."""

from __future__ import annotations

import ast
import errno
import json
import os
import re
import subprocess
import sys
import tempfile
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from checkout import ROOT
from lua_support import run_lua
from program_support import DOCKER, FULL_PYTHON, LONG, PROGRAMS, command, contained, virtual

pytestmark = virtual
EXAMPLES = ROOT / "examples/programs/python"
IDLE = {"workload": "echo", "nodes": 1, "rate": 0, "files": "private"}
PRELUDE = """
import os, sys, time
def say(*values): print(repr(values[0] if len(values) == 1 else values), file=sys.stderr)
def read(path): return open(path, encoding='latin-1').read() if os.path.exists(path) else None
def create(path, flags=0): return os.open(path, os.O_RDWR | os.O_CREAT | flags)
"""


@pytest.fixture
def home(tmp_path: Path) -> Path:
    (tmp_path / "home").mkdir()
    return tmp_path / "home"


def cluster(home: Path, source: str, **options: Any) -> q.Cluster:
    """Its nodes run the source at each start. They have done so when this returns."""
    program = q.Program([*FULL_PYTHON, "-c", f"{PRELUDE}\n{source}\nsys.stdin.read()"], cwd=home)
    c = q.Cluster(program, logs=str(home.parent / "logs"), **IDLE | options)
    c.run(0.5)
    return c


def log(home: Path, node: str = "n0") -> list[str]:
    return (home.parent / f"logs/{node}.log").read_text().splitlines()


def said(home: Path, node: str = "n0") -> list[Any]:
    assert "Traceback (most recent call last):" not in log(home, node), log(home, node)
    return [ast.literal_eval(line) for line in log(home, node)]


def reboot(c: q.Cluster, **how: Any) -> None:
    c.crash(1, **how)
    c.restart(1)
    c.run(0.5)


def snapshot(folder: Path) -> list[Any]:
    return [(p, p.lstat().st_ctime_ns, p.is_file() and p.read_bytes()) for p in sorted(folder.rglob("*"))]


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(100 if LONG else 4))
def test_calls_on_files_give_what_the_kernel_gives(home: Path, seed: int) -> None:
    for name in ("a/a", "a/b/c", "b", "c/d", "fixed/a"):
        (home / name).parent.mkdir(exist_ok=True)
        (home / name).write_text(name * 300)
    (home / "d").symlink_to("a/b")
    words, before = [*command("files.py"), str(seed), "1500"], snapshot(home)
    with q.Cluster(q.Program(words, cwd=home), logs=str(home.parent / "logs"), **IDLE) as c:
        c.run(9)
    assert snapshot(home) == before
    alone = subprocess.run(words, cwd=home, input="", capture_output=True, text=True, check=True)
    for number, (ours, kernels) in enumerate(zip(log(home), alone.stderr.splitlines(), strict=True)):
        assert ours == kernels, number


def test_probes_of_files_agree_with_the_kernel(home: Path) -> None:
    words = [*FULL_PYTHON, str(PROGRAMS / "file_probes.py")]
    names = re.findall(r"@probe\ndef (\w+)", Path(words[-1]).read_text())
    for name in names:
        (home / name).write_text("old")
    before = snapshot(home)
    with q.Cluster(q.Program(words, cwd=home), logs=str(home.parent / "logs"), **IDLE) as c:
        c.run(9)
    assert snapshot(home) == before
    alone = subprocess.run(words, cwd=home, input="", capture_output=True, text=True, check=True)
    assert log(home) == alone.stderr.splitlines() and len(log(home)) == len(names)


@pytest.mark.slow
def test_files_are_private_survive_restarts_and_are_saved(home: Path) -> None:
    (home / "given").write_text("host")
    elsewhere = home.parent / "elsewhere"
    source = f"say(read('given')); open('given', 'a').write('+'); open('{elsewhere}', 'w').write('x')"
    with cluster(home, source, nodes=2) as c:
        reboot(c)
    assert (said(home), said(home, "n1")) == (["host", "host+"], ["host"])
    assert (home / "given").read_text() == "host" and not elsewhere.exists()
    assert (home.parent / "logs/n0.files/given").read_text() == "host++"
    assert (home.parent / f"logs/n1.root{elsewhere}").read_text() == "x"
    cluster(home, source, files="auto").close()
    assert (home / "given").read_text() == "host+"


def test_a_kill_loses_nothing_and_syncs_nothing(home: Path) -> None:
    source = """
say(read('f'))
if not read('f'): f = create('f'); os.write(f, b'synced'); os.fsync(f); os.write(f, b' more')
"""
    with cluster(home, source) as c:
        reboot(c)
        c.apply(q.Plan().at(0, "crash", node=1, for_=0.1))
        c.run(1)
        assert c.check().workload["disks"]["cuts"] == 0
        c.crash(1)
        c.crash("all", disk="lost")
        reboot(c)
        assert "n0 lost 5 unsynced bytes of f" in str(c.check()) and "model ext4" in str(c.check())
        assert [f["fault"] for f in c.check().workload["faults"]] == ["crash"] * 3 + ["power"]
        reboot(c, disk="damaged")
        reboot(c, disk="wiped")
    *first, damaged, wiped = said(home)
    assert first == [None, "synced more", "synced more", "synced"] and wiped is None
    assert sum(a != b for a, b in zip(damaged, "synced", strict=True)) == 1


def test_lua_tells_a_kill_from_a_power_cut(home: Path) -> None:
    done = run_lua(f"""
        local q = require "quorate"
        local node = q.program {{ "/bin/sh", "-c", "echo x >>f; sleep 9", cwd = "{home}" }}
        local c = q.cluster {{ node, nodes = 1, workload = "echo", rate = 0, files = "private" }}
        c:run(1); c:crash(1); c:restart(1); c:run(1); c:crash(1, {{ disk = "lost" }})
        print(c:check())
    """)
    assert "n0 lost 4 unsynced bytes of f" in done.stdout, done.stderr


WRITES = """
from ctypes import CDLL, c_long as Long
libc = CDLL(None); libc.mmap.restype = libc.strdup.restype = Long
ways = {
    'write': lambda f: os.write(f, b'new'),
    'pwrite': lambda f: os.pwrite(f, b'new', 0),
    'writev': lambda f: os.writev(f, [b'n', b'ew']),
    'pwritev': lambda f: os.pwritev(f, [b'n', b'ew'], 0),
    'sendfile': lambda f: os.sendfile(f, create('new'), 0, 3),
    'copy': lambda f: os.copy_file_range(create('new'), f, 3, 0, 0),
    'reopened': lambda f: open(f'/dev/fd/{f}', 'w').write('new'),
    'shell': lambda f: os.system('printf new >shell'),
    'MAP_SYNC': lambda f: (libc.mmap(0, 3, 3, 0x80003, f, 0), os.write(f, b'new')),
    'failed mmap': lambda f: (libc.mmap(0, 0, 3, 1, f, 0), os.write(f, b'new')),
    '+fdatasync': lambda f: (os.write(f, b'new'), os.fdatasync(os.open('+fdatasync', os.O_RDONLY))),
    '+O_DSYNC': lambda f: os.write(create('+O_DSYNC', os.O_DSYNC), b'new'),
    '+O_SYNC': lambda f: os.write(create('+O_SYNC', os.O_SYNC), b'new'),
    '+RWF_DSYNC': lambda f: os.pwritev(f, [b'new'], 0, os.RWF_DSYNC),
    '+msync': lambda f: (os.write(f, b'new'), libc.msync(Long(libc.mmap(0, 3, 1, 1, f, 0)), 3, 4)),
    'mmap': lambda f: __import__('mmap').mmap(f, 3).write(b'new'),
    'mprotect': lambda f: (at := Long(libc.mmap(0, 3, 1, 1, f, 0)), libc.mprotect(at, 3, 3),
                           libc.memcpy(at, b'new', 3), libc.mprotect(at, 3, 1)),
    'msync of a reader': lambda f: (os.write(f, b'new'),
        libc.msync(Long(libc.mmap(0, 3, 1, 1, os.open('msync of a reader', os.O_RDONLY), 0)), 3, 4)),
    'syncfs of memory': lambda f: (os.write(f, b'new'), libc.syncfs(os.open('/dev/shm', 0)), libc.syncfs(-1)),
    'RWF_NOAPPEND': lambda f: libc.pwritev2(create('RWF_NOAPPEND', os.O_APPEND),
        (Long * 2)(libc.strdup(b'new'), 3), 1, Long(0), 0x20) == 3 or os.write(f, b'new'),  # before Linux 6.9
}
if not read('new'):
    libc.mmap(0, 3, 3, 1, create('/dev/shm/no data'), 0)
    os.write(create('new'), b'new')
    for name in ways: os.write(create(name), b'old')
    os.sync()
    for name in sorted(ways): ways[name](create(name))  # syncs first: they would commit an O_TRUNC
say({name: read(name) for name in ways})
"""


def test_a_power_cut_takes_every_kind_of_write_unless_it_is_synced(home: Path) -> None:
    with cluster(home, WRITES) as c:
        reboot(c, disk="lost")
    before, after = said(home)
    assert set(before.values()) == {"new"}
    assert after == {name: "new" if "+" in name else "old" for name in before}


MAPPED = """
from ctypes import CDLL, c_long as Long, memset
libc = CDLL(None); libc.mmap.restype = Long
PAGE, ASYNC, SYNC = 4096, 1, 4
def mapped(f, first=0, protection=3): return libc.mmap(0, (3 - first) * PAGE, protection, 1, f, first * PAGE)
def msync(at, size, flags=SYNC): return libc.msync(Long(at), size, flags)
def pages(name): return read(name)[PAGE - 1::PAGE].replace(chr(0), '0')
"""
# What follows a store to three pages, and which are old, new or zeros after a cut: msync(2), munmap(2).
AFTER_A_STORE = {
    "None": "ooo",
    "msync(at, 3 * PAGE)": "nnn",
    "msync(at + PAGE, 1)": "ono",
    "msync(at, 0)": "ooo",
    "msync(at + 1, PAGE)": "ooo",
    "msync(at, 3 * PAGE, ASYNC)": "ooo",
    "msync(mapped(f, 2), PAGE)": "oon",
    "libc.munmap(Long(at + PAGE), PAGE), msync(at, 3 * PAGE)": "non",
    "libc.munmap(Long(at), 3 * PAGE), os.close(f)": "ooo",
    "libc.munmap(Long(at), 3 * PAGE), os.fsync(f)": "nnn",
    "os.fdatasync(f), memset(at, ord('x'), PAGE)": "nnn",
    "os.ftruncate(f, 2 * PAGE), os.ftruncate(f, 3 * PAGE), msync(at, PAGE)": "no0",
    "os.ftruncate(f, PAGE)": "ooo",  # the last, because any later commit would save the size
}


def test_a_store_to_a_mapping_survives_a_kill_but_needs_a_sync(home: Path) -> None:
    source = f"""{MAPPED}
steps = {list(AFTER_A_STORE)}
for step in steps * (not read('None')):
    os.write(f := create(step), b'o' * 3 * PAGE); os.fsync(f)
    memset(at := mapped(f), ord('n'), 3 * PAGE); eval(step)
say({{step: pages(step) for step in steps}})"""
    with cluster(home, source) as c:
        reboot(c)
        reboot(c, disk="lost")
        assert "lost 12288 unsynced bytes of None" in str(c.check())
    written, killed, cut = said(home)
    assert killed == written and cut == AFTER_A_STORE


def test_a_sparse_mapping_of_half_a_terabyte_is_followed(home: Path) -> None:
    source = """import mmap
os.ftruncate(f := create('f'), 1 << 39); m = mmap.mmap(f, 0)
say(m[0], m[-1]); m[-1] = 1; m.flush(); m[0] = m[-1] = 2"""
    with cluster(home, source) as c:
        reboot(c, disk="lost")
    assert said(home) == [(0, 0), (0, 1)]


@pytest.mark.parametrize(("model", "left"), [("ext4", "x"), ("posix", None)])
def test_only_ext4_saves_the_path_with_the_file(home: Path, model: str, left: str | None) -> None:
    source = (
        "say(read('d/f')); os.makedirs('d', exist_ok=True); os.write(f := create('d/f'), b'x'); os.fsync(f)"
    )
    with cluster(home, source, disk_model=model) as c:
        reboot(c, disk="lost")
        assert f"model {model}" in str(c.check())
    assert said(home) == [None, left]


def test_a_sync_takes_time_and_saves_only_earlier_writes(home: Path) -> None:
    source = """
import _thread
say(read('f'))
os.write(f := create('f'), b'before')
_thread.start_new_thread(lambda: (time.sleep(0.1), os.write(f, b' during')), ())
began = time.time(); os.fsync(f); say(round(time.time() - began, 1))
"""
    with cluster(home, source, sync="1s") as c:
        reboot(c, disk="lost")
        c.run(1)
        reboot(c, disk="lost")
    assert said(home) == [None, None, 1.0, "before"]


def test_a_full_disk_refuses_what_needs_room(home: Path) -> None:
    source = """
def errno(call, *arguments):
    try: call(*arguments)
    except OSError as error: return error.errno
os.posix_fallocate(f := create('f'), 0, 64 << 20)
for _ in range(2):
    time.sleep(1)
    say(errno(os.pwrite, f, b'x', 0), errno(os.pwrite, f, b'x', 64 << 20), errno(create, 'g'),
        errno(os.mkdir, 'd'), errno(os.posix_fallocate, f, 0, 65 << 20), os.statvfs('.').f_bavail >> 8)
"""
    with cluster(home, source) as c:
        c.fill_disk(1)
        reboot(c)
        c.run(1)
        c.free_disk(1)
        c.run(1)
    assert said(home) == [(None, 28, None, 28, 28, 0), (None, None, None, None, None, 4096 - 65)]
    assert (home.parent / "logs/n0.files/f").stat().st_blocks < 10_000


@pytest.mark.slow
def test_what_a_program_learns_of_files_and_the_machine_follows_the_seed(home: Path) -> None:
    source = """
for name in range(1200): os.mknod(f'file number {name}')
say(os.listdir())
say(os.stat('file number 1').st_ino)
say(read('/proc/sys/kernel/random/uuid'))
say(abs(os.stat('file number 1199').st_mtime - time.time()) < 1, os.readlink(f'/dev/fd/{create("f")}'))
say([(*os.stat(path), os.stat(path).st_mtime_ns) for path in ('.', '..', 'f')], tuple(os.statvfs('/')))
say([read(f'/proc/{name}') for name in 'meminfo uptime loadavg stat cpuinfo self/status self/statm'.split()])
say(read(f'/proc/{os.getpid()}/stat').split()[:24], os.sysconf('SC_AVPHYS_PAGES'), os.getloadavg())
for name in os.listdir(): os.unlink(name)
"""
    runs = []
    for seed in (1, 1, 2):
        with cluster(home, source, seed=seed) as c:
            c.run(2)
        runs.append(said(home))
    first, again, other = runs
    assert first == again and len(first) == 7 and first[3] == (True, f"{home}/f")
    assert sorted(first[0]) == sorted(f"file number {name}" for name in range(1200))
    assert all(first[i] != other[i] for i in range(3))


def test_usual_tools_work_in_a_container(home: Path) -> None:
    script = """set -e; mkdir -p x/y; cp -p /bin/echo x/y; mv x z; cd z/y; ./echo made >f; ln -s f g
    printf '#!/bin/sh -u \\necho $(cat g) $0 $1' >s; chmod +x s; ./s one; /bin/pwd
    cp /bin/grep .; ./grep -om1 '/.*grep' /proc/self/maps; rm grep; cd ../..; find . -type f | sort
    stat -c %s z/y/f; rm -r z; ls -A; sleep 9"""
    source = f"""
with q.Cluster(q.Program("/bin/sh", "-c", {f"({script}) >&2"!r}), logs="../logs", **{IDLE}) as c:
    c.run(3)
"""
    contained(DOCKER, source, home)
    assert log(home) == [
        "made ./s one",
        f"{home}/z/y",
        f"{home}/z/y/grep",
        "./z/y/echo",
        "./z/y/f",
        "./z/y/s",
        "5",
    ]


def test_other_ways_to_a_file_stay_on_the_disk(home: Path) -> None:
    source = r"""
for thread in (os.getpid(), *os.listdir('/proc/self/task')):
    open(f'/proc/self/task/{thread}/cwd/f', 'a').write('x')
os.symlink('/bin/sh', 'shell')
os.write(f := create('script'), f'#!{os.getcwd()}/shell\nprintf $0 >>f'.encode()); os.close(f)
os.system('./script')
try: os.fsync(os.open('.', os.O_PATH))
except OSError as error: say(read('f'), error.errno, int(read('/proc/self/stat').split()[3]) - os.getppid())
"""
    cluster(home, source).close()
    assert said(home) == [("xx./script", 9, 0)] and not os.listdir(home)


@pytest.mark.slow
def test_a_lock_on_a_folder_is_private_and_memory_needs_power(home: Path) -> None:
    source = """
import fcntl
fcntl.flock(os.open('.', os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
say(read('/dev/shm/of a test')); create('/dev/shm/of a test'); os.sync()
"""
    with cluster(home, source, nodes=2) as c:
        reboot(c)
        reboot(c, disk="unsynced")
    assert (said(home), said(home, "n1")) == ([None, "", None], [None])


@pytest.mark.slow
def test_power_cuts_within_each_sync_of_a_save(home: Path) -> None:
    source = """
say(-1)
print('{"src": "n0", "dest": "c0", "body": {"type": "init_ok", "in_reply_to": 1}}', flush=True)
while not time.sleep(0.05):
    for step in range(2): say(step); os.sync()
    say(2)
"""
    with cluster(home, source, nemesis="power", nemesis_interval=0.5, time_limit=6) as c:
        c.run(6)
    assert {before for before, after in pairwise(said(home)) if after == -1} >= {0, 1}


@pytest.mark.slow
def test_lost_bytes_are_listed_before_lost_names(home: Path) -> None:
    source = "os.fsync(f := create('log')); os.write(f, b'ab')\nfor name in range(99): create(str(name))"
    with cluster(home, source) as c:
        for _ in range(3):
            reboot(c, disk="lost")
        assert str(c.check()).count("lost 2 unsynced bytes of log") == 3


def test_a_program_may_become_another_user(home: Path) -> None:
    rights = int(Path("/proc/self/status").read_text().partition("CapEff:")[2].split()[0], 16)
    if os.geteuid() or not rights >> 19 & 1:
        pytest.skip("needs root with CAP_SYS_PTRACE")
    source = """
os.mkdir('d'); os.write(create('d/f'), b'x'); read('d/f'); os.setgid(54321); os.setuid(54320); os.chdir('d')
say(read('f'), os.fstat(create('g'))[4:6], sorted(os.listdir()), read('/proc/loadavg')[:4])
"""
    cluster(home, source).close()
    assert said(home) == [("x", (54320, 54321), ["f", "g"], "0.00")]


def test_no_folder_outlives_its_run(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    temporary = home.parent / "temporary"
    (temporary / "quorate-disk-tmp-killed/7").mkdir(parents=True)
    monkeypatch.setenv("TMPDIR", str(temporary))
    (temporary / "quorate-disk-images").mkdir()  # the user's
    with cluster(home, "create('f')", nodes=2):
        assert len(os.listdir(temporary)) == 3
    (temporary / "quorate-disk-images").rmdir()
    temporary.rmdir()
    with cluster(home, "create('f')") as c:
        assert "set TMPDIR" in c.check()["no-exception"].text and c.check().verdict == "unknown"


@pytest.mark.parametrize("files", ["auto", "private"])
@pytest.mark.parametrize("fault", [{"do": "fill"}, {"do": "wear"}, {"do": "slow", "delay": 1, "disk": True}])
def test_a_disk_fault_without_a_private_disk_is_a_caveat(home: Path, files: str, fault: Any) -> None:
    with cluster(home, "", files=files) as c:
        c.apply(q.Plan([{"at": 0, "node": 1, **fault}]))
        c.run(0.1)
        assert (f"'{fault['do']}' reached no file" in str(c.check())) == (files == "auto")


@pytest.mark.parametrize("options", [{"files": "shared"}, {"real_time": True}])
def test_power_needs_private_disks(options: dict[str, Any]) -> None:
    with pytest.raises(q.QuorateError, match="power needs a disk for each node"):
        q.Cluster(q.Program("/bin/cat"), workload="echo", nemesis="power", **options)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "nodes", "right", "wrong"),
    [("sqlite_kv.py", 1, "synchronous=EXTRA", "synchronous=OFF"), ("raft.py", 3, "fsync", "no-fsync")],
)
def test_power_finds_a_missing_sync(home: Path, name: str, nodes: int, right: str, wrong: str) -> None:
    def test(argument: str, seeds: int) -> dict[str, Any]:
        flags = f"--node-count {nodes} --nemesis power --nemesis-interval 2 --time-limit 5 --rate 30"
        words = [sys.executable, "-m", "quorate", "test", "--json", "--determinism", "skip", *flags.split()]
        words += [
            "--seeds",
            str(seeds),
            "--bin",
            FULL_PYTHON[0],
            "--",
            *FULL_PYTHON[1:],
            str(EXAMPLES / name),
            argument,
        ]
        return json.loads(subprocess.run(words, cwd=home, capture_output=True, check=False).stdout)

    good, bad = test(right, 20 if LONG else 1), test(wrong, 5 if LONG else 1)
    assert good["verdict"] == "ok" and "power" in {fault["fault"] for fault in good["workload"]["faults"]}
    assert bad["verdict"] == "violated" and bad["workload"]["disks"]["losses"]
    assert os.listdir(home) == ["store"]


def test_paths_through_proc_leave_the_hosts_files_alone(home: Path) -> None:
    for name in "abcf":
        (home / name).write_text("host")
    before = snapshot(home)
    source = r"""
removed, proc = create('removed'), os.open('/proc', 0)
os.unlink('removed'); os.sync(); os.mkdir('d'); create('d/a')
links = {'a': '/dev/stderr', 'd/a': '/dev/fd/2', 'b': f'/proc/{os.getpid()}/fd/2', 'c': f'/dev/fd/{removed}'}
for name, target in links.items():
    os.unlink(name); os.symlink(target, name); open(name, 'w').write(f'{name!r}\n')
for path in ('self/cwd/f', './self//cwd/f', f'{os.getpid()}/cwd/f', f'..{os.getcwd()}/f'):
    os.write(os.open(path, os.O_WRONLY | os.O_APPEND, dir_fd=proc), b'+')
os.stat(str(os.getpid()), dir_fd=proc); os.stat('proc/self/stat', dir_fd=os.open('/', 0))
say(os.read(removed, 3), read('f'))
"""
    cluster(home, source).close()
    assert said(home) == ["a", "d/a", "b", (b"'c'", "host++++")] and snapshot(home) == before


@pytest.mark.slow
def test_to_start_a_script_leaves_the_parent_intact(home: Path) -> None:
    (home / "script").write_text("#!/bin/sh\necho $# >&2\n")
    (home / "script").chmod(0o755)
    source = f"""
os.listdir(); os.spawnv(os.P_WAIT, './script', ['x'] * 30001)
os.close(create('script')); say(os.system({command("small_stack.c")[0]!r}))
"""
    cluster(home, source).close()
    assert said(home) == [30000, 299, 0]


def test_a_binary_that_runs_is_busy_only_for_writers(home: Path) -> None:
    source = """
os.system('cp /bin/sleep .; ./sleep 9 &'); time.sleep(0.1)
say(os.stat('sleep').st_size)
for write in (lambda: open('sleep', 'w'), lambda: os.truncate('sleep', 1)):
    try: write()
    except OSError as error: say(error.strerror)
os.statvfs('.'); os.sync(); os.unlink('sleep'); say(os.listdir())
"""
    cluster(home, source).close()
    assert said(home) == [Path("/bin/sleep").stat().st_size, "Text file busy", "Text file busy", []]


def test_shared_memory_is_another_file_system(home: Path) -> None:
    source = """
say([os.fstat(create(path)).st_dev == os.stat('/dev/shm').st_dev for path in ('f', '/dev/shm/of a test')])
for call in (os.link, os.rename):
    try: call('/dev/shm/of a test', 'g')
    except OSError as error: say(error.errno)
"""
    cluster(home, source).close()
    assert said(home) == [[False, True], 18, 18]


def test_a_power_cut_restarts_the_monotonic_clock(home: Path) -> None:
    with cluster(home, "say(time.monotonic())") as c:
        for disk in ("kept", "lost"):
            c.run(2.5)
            reboot(c, disk=disk)
    first, killed, cut = said(home)
    assert 3600 <= first <= 7200 and killed - first == pytest.approx(3, abs=0.1) and abs(cut - first) < 0.1


def test_a_power_cut_leaves_only_the_setups_files_in_run(home: Path) -> None:
    start = "cd /run/of-a-test; echo *; mkdir -p lock; : >pid; sync; sleep 9"
    server = q.Server(setup="mkdir -p /run/of-a-test/sockets", command=start, cwd=home)
    with q.Cluster(server, nodes=1, logs=str(home.parent / "logs")) as c:
        c.run(0.5)
        reboot(c)
        reboot(c, disk="lost")
    assert log(home) == ["sockets", "lock pid sockets", "sockets"]


BUSY = "__import__('_thread').start_new_thread(lambda: [read('none') for _ in range(2000)], ())"
KILLED = "if not (child := os.fork()): os.sync()\ntime.sleep(0.01); os.kill(child, 9); os.wait()"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "sync", "cuts"),
    [("time.sleep(1); os.sync()", 0, 1), (f"time.sleep(1); {BUSY}; os.sync()", "30us", 1), (KILLED, "1s", 0)],
    ids=["no time", "busy thread", "killed"],
)
def test_a_fault_sees_a_sync_while_it_is_awaited(home: Path, source: str, sync: Any, cuts: int) -> None:
    with cluster(home, source, sync=sync, disk_jitter=0) as c:
        c.apply(q.Plan().at(0, "crash", on="persist", disk="lost"))
        c.run(2)
        assert c.check().workload["disks"]["cuts"] == cuts


@pytest.mark.slow
@pytest.mark.parametrize("files", ["private", "shared"])
def test_work_on_files_takes_little_virtual_time(home: Path, files: str) -> None:
    source = """
written, again, began = create('f'), create('f'), time.time()
for _ in range(10000): os.write(written, b'x')
while os.read(again, 1): pass
say(time.time() - began < 0.05)
"""
    cluster(home, source, files=files).close()
    assert said(home) == [True]


def test_a_file_is_known_by_the_name_that_it_still_has(home: Path) -> None:
    cluster(
        home, "f = create('a'); os.link('a', 'b'); os.unlink('b'); say(os.readlink(f'/dev/fd/{f}'))"
    ).close()
    assert said(home) == [f"{home}/a"]


@pytest.mark.slow
def test_damage_hits_a_file_of_the_server(home: Path) -> None:
    server = q.Server(setup="seq 999 >data", command="cksum data; sleep 9", cwd=home)
    with q.Cluster(server, nodes=1, logs=str(home.parent / "logs")) as c:
        c.run(0.5)
        for _ in range(4):
            reboot(c, disk="damaged")
    assert len(set(log(home))) == 5


def test_neither_a_mapping_nor_a_sync_in_memory_saves_a_name(home: Path) -> None:
    source = """import mmap
say(read('name')); create('name')
for path in 'mapped', '/dev/shm/mapped': os.write(f := create(path), b'x'); mmap.mmap(f, 1)
os.fsync(f)"""
    with cluster(home, source) as c:
        reboot(c, disk="lost")
        assert "creation of name" in str(c.check()) and "/dev/shm" not in str(c.check())
    assert said(home) == [None, None]


FAILING = """
import mmap
def error(call, *arguments):
    try: call(*arguments)
    except OSError as e: return e.errno
def stored(name): os.write(f := create(name), b'o' * 8192); os.fsync(f); return f
"""


def unmodelled(c: q.Cluster) -> str:
    return "".join(caveat.text for caveat in c.check().caveats if caveat.kind == "not-modelled")


def test_a_full_disk_cuts_a_write_short(home: Path) -> None:
    source = f"""{FAILING}
written, copied, spliced = files = [create(name) for name in 'abc']
for f in *files, (pipe := os.pipe())[1]: os.write(f, b'x' * 3000)
time.sleep(1); error(os.write, written, b'x' * 3000)
error(os.copy_file_range, written, copied, 3000, 0); error(os.splice, pipe[0], spliced, 3000)
say({{os.fstat(f).st_size for f in files}}, error(stored, '/dev/shm/f'))"""
    with cluster(home, source) as c:
        c.fill_disk(1)
        c.run(1)
    assert said(home) == [({4096}, None)]


def test_a_power_cut_sets_the_blocks_of_a_file_back(home: Path) -> None:
    source = f"""{FAILING}
if not read('cut'):
    os.ftruncate(cut := stored('cut'), 1 << 20); grown = stored('grown')
    os.ftruncate(cut, 0); os.write(grown, b'x' * 20000)
else:
    os.posix_fallocate(create('rest'), 0, (4 << 30) - 5 * 4096)
    say(os.write(create('cut'), b'x' * 20000), error(os.pwrite, create('grown'), b'x', 8192))"""
    with cluster(home, source) as c:
        reboot(c, disk="lost")
    assert said(home) == [(3 * 4096, 28)]


def test_what_a_full_disk_does_not_refuse_is_a_caveat(home: Path) -> None:
    source = f"""{FAILING}
os.ftruncate(f := create('sparse'), 8192); m = mmap.mmap(f, 0); m[0] = 1
scratch = create('scratch'); os.unlink('scratch'); os.sync()
time.sleep(1); m[1] = 1; time.sleep(1); m[4096] = 1; os.write(scratch, b'x')"""
    with cluster(home, source) as c:
        c.fill_disk(1)
        c.run(1)
        assert not unmodelled(c)
        c.run(1)
        assert "sparse: Linux would send SIGBUS" in unmodelled(c) and "scratch: " in unmodelled(c)


@pytest.mark.parametrize(("eio", "writes", "syncs"), [("write", 5, None), ("sync", None, 5), ("all", 5, 5)])
def test_io_errors_hit_the_chosen_calls(home: Path, eio: str, writes: int | None, syncs: int | None) -> None:
    source = f"""{FAILING}
f = stored('f'); time.sleep(1)
say(error(os.write, f, b'x'), error(os.pwritev, f, [b'x'], 0), 'x' in read('f'))
say(error(os.fsync, f), error(os.fdatasync, f), error(mmap.mmap(f, 0).flush))
say(error(os.write, create('f', os.O_DSYNC), b'x'), error(stored, '/dev/shm/f'))
time.sleep(2); say(error(stored, 'g'))"""
    with cluster(home, source) as c:
        c.wear(1, eio=eio)
        c.run(1)
        c.relieve(1)
        c.run(2)
    assert said(home) == [(writes, writes, not writes), (syncs,) * 3, (5, None), None]


def test_a_second_sync_succeeds_without_the_data_of_a_failed_one(home: Path) -> None:
    """Linux marks the pages clean, and each open file reports the error once: fsync(2)."""
    source = f"""{FAILING}
names = 'retried', 'rewritten', 'appended', 'truncated', 'mapped'
if not read('retried'):
    retried, rewritten, appended, truncated, mapped = files = [stored(name) for name in names]
    for f in (other := create('retried')), rewritten, truncated: os.pwrite(f, b'n' * 8192, 0)
    os.write(appended, b'n' * 4096); mmap.mmap(mapped, 0).write(b'n' * 8192)
    time.sleep(1); say({{error(os.fsync, f) for f in files}}); time.sleep(1)
    os.pwrite(rewritten, b'n', 0); os.ftruncate(truncated, 4096); os.ftruncate(truncated, 8192)
    say({{error(os.fsync, f) for f in files}}, error(os.fsync, other), error(os.fsync, other))
say(' '.join(read(name)[4095::4096] for name in names).replace(chr(0), '0'))"""
    with cluster(home, source) as c:
        c.wear(1, eio="sync", for_=1)
        c.run(2)
        reboot(c)
        reboot(c, disk="unsynced")
    assert said(home) == [{5}, ({None}, 5, None), *["nn nn oon n0 nn"] * 2, "oo no oo0 o0 oo"]


def after_failure(home: Path, during: str, after: str, **options: Any) -> q.Cluster:
    """Syncs fail during the first code. f and its reader r are open on a dirty file, and g on a clean one."""
    source = f"""{FAILING}
import ctypes
libc = ctypes.CDLL(None, use_errno=True)
def fsync(*fds): return [error(os.fsync, fd) or 0 for fd in fds]
def syncfs(*fds): return [libc.syncfs(fd) and ctypes.get_errno() for fd in fds]
def in_child(fd): return os.waitpid(os.fork() or os._exit(*fsync(fd)), 0)[1] >> 8
if not read('f'):
    f, g, r = stored('f'), stored('g'), os.open('f', os.O_RDONLY); os.pwrite(f, b'n', 0)
    time.sleep(1); {during}; time.sleep(1)
say({after})"""
    c = cluster(home, source, **options)
    c.wear(1, eio="sync", for_=1)
    c.run(2)
    return c


@pytest.mark.parametrize(
    ("during", "after", "errors"),
    [
        ("fsync(f)", "fsync(f, create('f'), g, os.dup(r), r)", [0, 0, 0, 5, 0]),
        ("fsync(f)", "[in_child(f), in_child(r), *fsync(r)]", [0, 5, 0]),
        ("fsync(f, r, f)", "fsync(f, r)", [0, 0]),
        ("fsync(f, r); os.write(f, b'n'); fsync(f)", "fsync(f, r)", [0, 5]),
        ("os.sync()", "fsync(g, create('f'), create('f')) + fsync(create('f'), f)", [0, 5, 5, 0, 5]),
        ("fsync(f)", "syncfs(g, g, f) + syncfs(create('g'))", [5, 0, 5, 0]),
        ("syncfs(f)", "syncfs(f) + fsync(f, g)", [0, 5, 0]),
        ("os.sync()", "[error(mmap.mmap(f, 0).flush), *fsync(f, r)]", [5, 0, 5]),
        ("d = create('f', os.O_DSYNC); fsync(f)", "[error(os.write, d, b'n'), *fsync(d)]", [5, 0]),
    ],
)
def test_each_open_file_reports_an_error_once(home: Path, during: str, after: str, errors: list[int]) -> None:
    with after_failure(home, during, after) as c:
        assert not unmodelled(c)
    assert said(home) == [errors]


@pytest.mark.parametrize(("disk", "error"), [("kept", 5), ("lost", 0)])
def test_an_unreported_error_survives_a_kill_but_no_power_cut(home: Path, disk: str, error: int) -> None:
    with after_failure(home, "os.sync(); time.sleep(99)", "fsync(create('f'))") as c:
        reboot(c, disk=disk)
    assert said(home) == [[error]]


def test_a_sync_without_a_cursor_is_a_caveat(home: Path) -> None:
    with after_failure(home, "fsync(f)", "syncfs(os.open('.', 0), os.open('.', 0))") as c:
        assert "earlier I/O error" in unmodelled(c)
    assert said(home) == [[5, 0]]


def test_inotify_sees_the_writes_to_a_watched_file_but_no_alias(home: Path) -> None:
    source = """import ctypes
IN_MODIFY, IN_ATTRIB, libc, f = 2, 4, ctypes.CDLL(None), create('f')
libc.inotify_add_watch(events := libc.inotify_init(), b'f', IN_MODIFY | IN_ATTRIB)
create('f'); os.write(f, b'x'); say(list(os.read(events, 999)[4::16]) == [IN_MODIFY])"""
    cluster(home, source).close()
    assert said(home) == [True]


def test_only_a_linked_and_synced_file_without_a_name_survives(home: Path) -> None:
    source = """
say({name: read(name) for name in os.listdir()}, os.statvfs('.').f_bavail >> 18)
for name in ('synced', 'unsynced', None, None, None) * (not os.listdir()):
    os.write(f := os.open('.', os.O_WRONLY | os.O_TMPFILE), b'x')
    if name: os.link(f'/proc/self/fd/{f}', name, dst_dir_fd=os.open('.', 0))
    else: os.posix_fallocate(f, 0, 3 << 30)
    if name == 'synced': os.fsync(f)
    os.close(f)"""
    with cluster(home, source) as c:
        reboot(c, disk="lost")
    assert said(home) == [({}, 4), ({"synced": "x"}, 3)]


@pytest.mark.parametrize("model", ["ext4", "posix"])
def test_a_power_cut_sets_permissions_back_unless_fsync_has_saved_them(home: Path, model: str) -> None:
    source = """
if not read('a'):
    for name in 'abc': os.write(f := create(name), b'x'); os.fchmod(f, 0o600)
    os.sync()
    os.chmod('a', 0o640); os.chmod('a', 0o644); os.fsync(create('a'))
    os.chmod('b', 0o644); os.fdatasync(create('b')); os.chown('c', 54321, 54321)
say([oct(os.stat(name).st_mode)[-3:] for name in 'ab'], os.stat('c').st_uid == os.getuid())"""
    with cluster(home, source, disk_model=model) as c:
        reboot(c, disk="lost")
        assert "lost the unsynced change of permissions of b" in str(c.check())
    assert said(home) == [(["644", "644"], False), (["644", "600"], True)]


@pytest.mark.parametrize(("mebibytes", "left"), [(200, None), (2000, "")])
def test_a_large_removal_saves_no_data(home: Path, mebibytes: int, left: str | None) -> None:
    """Beyond a quarter of the disk it saves the names, and the verdict says so."""
    source = f"""
say(read('output'))
os.posix_fallocate(create('segment'), 0, {mebibytes} << 20)
os.write(create('output'), b'x'); os.unlink('segment'); create('manifest')"""
    with cluster(home, source) as c:
        assert not unmodelled(c)
        reboot(c, disk="lost")
        assert ("saved by itself" in unmodelled(c)) == (left is not None)
    assert said(home) == [None, left]


@pytest.mark.slow
@pytest.mark.parametrize(("later", "named"), [(0, True), (42, False)])
def test_a_large_truncation_saves_only_its_own_file(home: Path, later: int, named: bool) -> None:
    source = """
print('{"src": "n0", "dest": "c0", "body": {"type": "init_ok", "in_reply_to": 1}}', flush=True)
say(read('output'))
if not read('large'):
    os.write(f := create('large'), b'x' * (130 << 20)); os.fsync(f)
    os.write(create('output'), b'x'); os.ftruncate(f, 1); create('manifest')"""
    with cluster(home, source) as c:
        c.run(later)
        reboot(c, disk="lost")
        assert ("large: the disk could not keep" in unmodelled(c)) == named
    assert said(home) == [None, "" if named else "x"]


@pytest.mark.parametrize(
    ("call", "says"),
    [
        ("os.rename(path, 'f')", "EXDEV"),
        ("os.link(path, 'f')", "EXDEV"),
        ("libc.syncfs(create('f'))", "syncfs"),
    ],
)
def test_a_call_across_the_hosts_mounts_is_a_caveat(home: Path, call: str, says: str) -> None:
    with tempfile.TemporaryDirectory(dir="/dev/shm") as elsewhere:
        if os.stat(elsewhere).st_dev == home.stat().st_dev:
            pytest.skip("needs two file systems")
        for folder in elsewhere, home.parent:
            source = f"{MAPPED}os.write(create(path := '{folder}/new'), b'x'); read('f') or {call}"
            with cluster(home, source) as c:
                reboot(c, disk="lost")
                assert (says in unmodelled(c)) == (folder == elsewhere)


def test_no_other_call_changes_a_file_of_the_host(home: Path) -> None:
    (home / "f").write_text("host")
    before = snapshot(home)
    source = f"""{FAILING}
import ctypes, fcntl, socket, struct
f, libc = os.open('f', os.O_RDONLY), ctypes.CDLL(None)
NO_DUMP, SET_FLAGS, SET_ATTRIBUTES, SET_VERSION = 0x40, 0x40086602, 0x401C5820, 0x40087602
say([error(fcntl.ioctl, f, request, struct.pack('7i', NO_DUMP << (request == SET_ATTRIBUTES), *[0] * 6))
     for request in (SET_FLAGS, SET_ATTRIBUTES, SET_VERSION)])
say(error(open, f'/proc/self/../..{{os.getcwd()}}/f', 'w'), read('/proc/self/../loadavg') is not None)
say(error(socket.socketpair()[0].bind, 'socket'))
view = mmap.mmap(f, 0, prot=mmap.PROT_READ)
mapping, = (line.split()[0] for line in open('/proc/self/maps') if line.endswith('/f\\n'))
os.write(os.open(f'/proc/self/map_files/{{mapping}}', os.O_WRONLY), b'node'); say(read('f'))"""
    cluster(home, source).close()
    assert said(home) == [[errno.EOPNOTSUPP] * 3, (errno.EACCES, True), errno.EAFNOSUPPORT, "node"]
    assert snapshot(home) == before


@pytest.mark.parametrize(
    ("source", "says"),
    [
        (
            "error(os.setxattr, 'f', 'user.a', b'x'); libc.syscall(437, 0, 0, 0, 0)",
            "(extended attributes, openat2)",
        ),
        ("libc.fallocate(create('f'), 8, Long(0), Long(4096))", "a fallocate that moves data"),
        ("error(os.posix_fallocate, create('g'), 0, 5 << 30)", "more than 4 GiB"),
        ("libc.syscall(449, 0, 0, 0, 0, 0)", "futex_waitv"),
        ("libc.socket(2, 1, 0)", "a program has no sockets"),
        ("view = mapped(os.open('f', 0), protection=1); create('f')", "did not follow (f)"),
        ("os.dup(os.open('f', 0)); create('f')", "did not follow (f)"),
        ("libc.flock(os.open('f', 0), 1); create('f')", "did not follow (f)"),
        (
            "os.open('f', 0); create('f'); os.system('cp -p f g'); os.open('.', os.O_RDWR | os.O_TMPFILE)",
            None,
        ),
    ],
)
def test_a_failure_names_what_only_the_simulator_cannot_do(home: Path, source: str, says: str | None) -> None:
    (home / "f").write_text("host")
    with cluster(home, f"{FAILING}{MAPPED}{source}; os._exit(1)") as c:
        limits = c.check().limits
    assert [says in line for line in limits] == [True] if says else not limits
    assert not said(home)
