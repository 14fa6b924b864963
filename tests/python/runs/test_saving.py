"""Every export is saved in one way, which leaves the earlier file whole if it fails."""

import errno
import json
import os
import signal
import struct
import subprocess
import sys
import threading
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from hand_ins import NODE, PROPOSE, SMALL, write
from lua_support import lua_environment, run_lua
from quorate.cli import main
from quorate.playing import Play

fcntl, resource = pytest.importorskip("fcntl"), pytest.importorskip("resource")
pytestmark = pytest.mark.linux("it limits files, mounts a disk and changes its user")
NOBODY = 65534
PLAN = q.Plan().crash(1)
TEXT = PLAN.to_json() + "\n"
SAVE_PLAN = "require('quorate').plan():crash(1):save"
ECHO = f"test --bin {ROOT}/examples/programs/python/echo.py -w echo --node-count 1 --time-limit 1"


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    os.mkdir("out")


def earlier(name="file", mode=0o644):
    (file := Path("out", name)).write_text("mine")
    file.chmod(mode)
    return file


def contents():
    return {file.name: file.read_text() for file in Path("out").iterdir()}


@contextmanager
def size_limit():
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (10, limits[1]))
    try:
        yield errno.EFBIG
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


@contextmanager
def full_disk():
    with suppress(OSError):
        Path("out/filler").write_bytes(bytes(1 << 17))
    yield errno.ENOSPC
    os.remove("out/filler")


@pytest.fixture
def small_disk(tmp_path):
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k,nr_inodes=64", "tmpfs", "out"]).returncode:
        pytest.skip("no right to mount a small disk")
    yield
    subprocess.run(["umount", "--lazy", tmp_path / "out"], check=True)


@pytest.fixture(params=[size_limit, full_disk])
def no_room(request):
    if request.param is full_disk:
        request.getfixturevalue("small_disk")
    return request.param


@pytest.fixture(scope="module")
def cluster():
    with q.Cluster("raft", nodes=3) as c:
        c.load(clients=1, operations=5)
        yield c
    if pyplot := sys.modules.get("matplotlib.pyplot"):
        pyplot.close("all")


def violation():
    return q.campaign("raft", 5, bug="step-down-clears-vote", jobs=1).violations[0]


# --- every save, without room ---

SAVES = {
    "plan.json": lambda c: PLAN.save,
    "history.edn": lambda c: c.history().save,
    "history.json": lambda c: c.history().save,
    "trace.svg": lambda c: c.trace.save,
    "trace.html": lambda c: c.trace.save,
    "trace.png": lambda c: pytest.importorskip("cairosvg") and c.trace.save,
    "plot.png": lambda c: pytest.importorskip("matplotlib.pyplot") and c.plot,
    "plot.pdf": lambda c: pytest.importorskip("matplotlib.pyplot") and c.plot,
    "run.json": lambda c: violation().save,
    "rows.csv": lambda c: q.sweep(seeds=1, time=0.1, measure=["messages"], jobs=1).to_csv,
    "play.html": lambda c: Play("<p>a page to play with</p>").save,
}
SLOW = (".png", ".pdf", "run.json")


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[pytest.mark.slow] * name.endswith(SLOW)) for name in SAVES]
)
def test_a_failed_save_leaves_the_earlier_file(name, no_room, cluster):
    save, file = SAVES[name](cluster), earlier(name)
    save(name)  # a library may write its caches
    with no_room() as number, pytest.raises(OSError, match=name) as raised:
        save(file)
    assert (raised.type, raised.value.errno, raised.value.filename) == (OSError, number, str(file))
    assert contents() == {name: "mine"}


def lua(program, **more):
    return subprocess.run(["lua5.4", "-e", program], env=os.environ | lua_environment(), text=True, **more)


@pytest.mark.parametrize("save", [SAVE_PLAN, "c:history():save", "c.trace:save", "c:plot"])
def test_a_failed_save_in_lua_leaves_the_earlier_file(save, no_room):
    file = earlier("file.svg")
    program = f"local c = require('quorate').cluster {{}} c:load {{ operations = 5 }} print({save} '{file}')"
    with no_room() as number:
        done = lua(program, capture_output=True, restore_signals=False)
    assert done.stdout == f"nil\tcannot write {file}: {os.strerror(number)}\tio\n"
    assert contents() == {file.name: "mine"}


def test_a_kill_leaves_the_earlier_file_and_exposes_nothing():
    file = earlier(mode=0o600)
    with size_limit():
        assert lua(f"{SAVE_PLAN} '{file}'").returncode == -signal.SIGXFSZ
    assert file.read_text() == "mine"
    assert [one.stat().st_mode & 0o777 for one in Path("out").iterdir()] == [0o600, 0o600]


def test_a_disk_without_inodes_is_no_reason_to_write_in_place(small_disk):
    file = earlier()
    with suppress(OSError):
        for number in range(64):
            Path(f"out/{number}").touch()
    with pytest.raises(OSError, match="No space"):
        PLAN.save(file)
    assert file.read_text() == "mine"


# --- kinds of targets ---


def test_a_file_keeps_its_mode_and_owner():
    file = earlier("x" * 255, 0o640)
    with suppress(OSError):
        os.chown(file, NOBODY, NOBODY)
    before = file.stat()
    PLAN.save(file)
    after = file.stat()
    assert (after.st_mode, after.st_uid, after.st_gid) == (before.st_mode, before.st_uid, before.st_gid)
    assert after.st_ino == before.st_ino and contents() == {file.name: TEXT}


def test_a_save_reaches_an_open_file():
    with earlier().open() as file:
        PLAN.save(file.name)
        assert file.read() == TEXT


def test_a_file_keeps_its_access_control_list():
    owner, one_user, group, mask, others = (1, 6, -1), (2, 6, NOBODY), (4, 0, -1), (16, 6, -1), (32, 0, -1)
    acl = struct.pack("<I" + "HHi" * 5, 2, *owner, *one_user, *group, *mask, *others)
    try:
        os.setxattr(file := earlier(), "system.posix_acl_access", acl)
    except OSError:
        pytest.skip("no access control lists here")
    PLAN.save(file)
    assert os.getxattr(file, "system.posix_acl_access") == acl


def test_a_new_file_has_the_usual_mode():
    Path("usual").touch()
    PLAN.save("new")
    assert Path("new").stat().st_mode == Path("usual").stat().st_mode


def test_the_temporary_file_of_another_save_stays():
    other = earlier(f".quorate-saving-{os.getpid()}-0")
    PLAN.save("out/file")
    assert contents() == {other.name: "mine", "file": TEXT}


def test_symbolic_links_are_followed_also_to_no_file():
    Path("first").symlink_to(Path("out/second").absolute())
    Path("out/second").symlink_to("file")
    with size_limit(), pytest.raises(OSError, match="first"):
        PLAN.save("first")
    assert os.listdir("out") == ["second"]
    for plan in q.Plan(), PLAN:
        plan.save("first")
    assert Path("first").is_symlink() and contents() == {"second": TEXT, "file": TEXT}


def test_hard_links_stay_one_file():
    os.link(file := earlier(), "out/other")
    with size_limit(), pytest.raises(OSError, match="too large"):
        PLAN.save(file)
    assert contents() == {"file": "mine", "other": "mine"}
    PLAN.save(file)
    assert contents() == {"file": TEXT, "other": TEXT}


def test_standard_output_may_be_a_pipe_or_a_file():
    program = f"assert({SAVE_PLAN} '/dev/stdout') print 'more'"
    assert run_lua(program).stdout == TEXT.rstrip() + "\nmore\n"
    with open("out/file", "a") as file:
        lua(program, stdout=file)
    assert contents() == {"file": TEXT.rstrip() + "\nmore\n"}


@pytest.mark.parametrize("path", ["", "out", "new/", "absent/file", "out/file/below", "loop", "x" * 256])
def test_a_bad_path_raises_what_open_raises(path):
    earlier()
    os.symlink("loop", "loop")
    with pytest.raises(OSError, match="Errno") as expected, open(path, "w"):
        pass
    with pytest.raises(expected.type) as raised:
        PLAN.save(path)
    assert str(raised.value) == str(expected.value) and sorted(os.listdir()) == ["loop", "out"]


@contextmanager
def another_user(directory_mode):
    os.chmod(".", 0o755)
    os.chmod("out", directory_mode)
    try:
        os.setresuid(NOBODY, NOBODY, 0)
    except OSError:
        pytest.skip("no right to change the user")
    try:
        yield
    finally:
        os.setresuid(0, 0, 0)


@pytest.mark.parametrize("mode", [0o666, 0o222], ids=["undone", "unreadable"])
def test_room_for_one_copy_of_the_new_content_is_enough(small_disk, mode):
    file, page = earlier(mode=mode), Play("x" * 40_000)
    inode = file.stat().st_ino
    with another_user(0o777):
        page.save(file)
    assert contents() == {"file": page.html} and (file.stat().st_ino == inode) == (mode == 0o666)


def test_a_read_only_file_is_refused():
    file = earlier(mode=0o444)
    with another_user(0o777), pytest.raises(PermissionError):
        PLAN.save(file)
    assert contents() == {"file": "mine"}


@pytest.mark.parametrize("directory_mode", [0o755, 0o1777], ids=["no-new-file", "no-rename"])
def test_a_file_that_cannot_be_replaced_is_written_in_place(directory_mode):
    file = earlier(mode=0o666)
    with another_user(directory_mode):
        PLAN.save(file)
    assert contents() == {"file": TEXT}


# --- commands ---

ABORTED_READ = """
{:process 0 :type :invoke :f :txn :value [[:w 1 1]]} {:process 0 :type :fail :f :txn :value [[:w 1 1]]}
{:process 1 :type :invoke :f :txn :value [[:r 1 nil]]} {:process 1 :type :ok :f :txn :value [[:r 1 1]]}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "verdict"),
    [
        ("demo --picture", "ok"),
        ("check --model rw-register aborted.edn --picture", "violated"),
        ("replay run.json --picture", "violated"),
        ("shrink run.json --out", "is still violated"),
        ("view run.json --html", ""),
        ("plot run.json --out", ""),
    ],
)
def test_a_command_prints_its_verdict_and_the_error(command, verdict, no_room, capsys):
    violation().save("run.json")
    Path("aborted.edn").write_text(ABORTED_READ)
    file = earlier("file.svg")
    with no_room() as number:
        assert main([*command.split(), str(file)]) == (4 if number == errno.ENOSPC else 2)
    out, err = capsys.readouterr()
    assert verdict in out and str(file) not in out
    assert err == f"quorate: {file}: {os.strerror(number)}\n" and contents() == {file.name: "mine"}


@pytest.mark.slow
@pytest.mark.parametrize("command", [ECHO, f"{ECHO} --seeds 2 --jobs 1", "replay store/echo/run.json"])
def test_a_program_has_a_verdict_without_its_files(command, small_disk, capsys):
    assert main(ECHO.split()) == 0
    capsys.readouterr()
    with full_disk():
        assert main([*command.split(), "--save", "out"]) == 4
    out, err = capsys.readouterr()
    assert "ok" in out and "are in" not in out + err and err.endswith("No space left on device\n")


@pytest.mark.slow
def test_a_run_in_lua_has_a_verdict_without_its_picture(capsys):
    Path("p.lua").write_text("return { on_propose = function(self, value) self:decide(1, value) end }")
    assert main(["campaign", "--protocol=p.lua", "--seeds=1", "--events=100"]) == 1
    replay = ["replay", *map(str, Path().glob("*.run.json")), "--picture"]
    assert main([*replay, "it.svg"]) == 1 and Path("it.svg").read_text().startswith("<svg")
    capsys.readouterr()
    assert main([*replay, "absent/it.svg"]) == 2
    assert capsys.readouterr().out.startswith("violated")


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:this copy of Quorate has no Lua")
@pytest.mark.parametrize("flags", ["ann.py --marks", "ann.py --gradescope", "--autograder"])
def test_marking_prints_its_grades_on_a_full_disk(flags, small_disk, capsys):
    write(Path(), {"exam.py": SMALL, "ann.py": NODE + PROPOSE + "self.reply(ticket)\n"})
    file = earlier("file.zip")
    with full_disk():
        assert main(["grade", "--checks", "exam.py", *flags.split(), str(file)]) == 4
    out, err = capsys.readouterr()
    assert ("ann.py" in out) == ("ann.py" in flags) and err.endswith("No space left on device\n")
    assert file.read_text() == "mine"


@pytest.mark.slow
def test_a_submission_cannot_save_a_file():
    file = Path("out/file").absolute()
    python = f"{NODE}{PROPOSE}q.Plan().save('{file}')\n"
    in_lua = f"return {{ on_propose = function() {SAVE_PLAN} '{file}' end }}"
    exam, *submissions = write(Path(), {"exam.py": SMALL, "ann.py": python, "bob.lua": in_lua})
    assert ["has no files" in str(grade) for grade in q.mark(submissions, exam, jobs=1)] == [True, True]
    assert not contents()


@pytest.mark.slow
@pytest.mark.parametrize("flags", ["", "--seeds 2"])
def test_passwords_in_an_environment_are_not_saved(flags):
    Path("app.toml").write_text("""
        test = "sleep 5"
        [services.db]
        command = "sleep 2; exit 1"
        [services.db.environment]
        URL = "db://ann:sesame@db"
        MODE = "fast"
        DATA = "/store/0123456789abcdef0123"
    """)
    assert main(f"test --server app.toml --jobs 1 --env DB_PASSWORD=sesame {flags}".split()) == 1
    assert not any(b"sesame" in file.read_bytes() for file in Path("store").rglob("*") if file.is_file())
    program = json.loads(Path("store/test/run.json").read_text())["program"]
    assert program["environment"]["DB_PASSWORD"] is None
    kept = {"URL": None, "MODE": "fast", "DATA": "/store/0123456789abcdef0123"}
    assert program["services"]["db"]["environment"] == kept
    replay = [sys.executable, "-m", "quorate", "replay", "store/test/run.json", "--env", "DB_PASSWORD=sesame"]
    done = subprocess.run(replay, capture_output=True, text=True)  # app.toml has the URL
    assert done.returncode == 1 and "  command: sleep 2; exit 1\n" in done.stderr


def test_a_save_waits_for_another_writer():
    file = earlier()
    saving = threading.Thread(target=PLAN.save, args=[file])
    with file.open() as other:
        fcntl.flock(other, fcntl.LOCK_EX)
        saving.start()
        saving.join(0.05)
        meanwhile = file.read_text()
    saving.join()
    assert (meanwhile, file.read_text()) == ("mine", TEXT)


@pytest.mark.slow
def test_a_caller_that_holds_the_lock_can_save():
    with (file := earlier()).open() as own:
        fcntl.flock(own, fcntl.LOCK_EX)
        PLAN.save(file)
    assert file.read_text() == TEXT
