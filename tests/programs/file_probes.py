"""Probes of files. Each prints a line, which must be the same on the kernel and on a simulated disk. The
file that has the name of a probe exists before the program starts, and holds "old"."""

import ctypes
import errno
import os
import select
import socket
import stat
import struct
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

libc = ctypes.CDLL(None, use_errno=True)
PROBES: list[Callable[[str], Any]] = []
probe = PROBES.append
LOOK_EVERY = 16  # the simulator's scheduler looks at waiting threads once in so many calls


def outcome(function: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
    try:
        return function(*arguments, **named)
    except OSError as error:
        return errno.errorcode[error.errno or 0]


def append(name: str, data: bytes) -> None:
    with open(name, "ab") as file:
        file.write(data)


@probe
def a_reader_sees_later_writes(name: str) -> Any:
    first, second = os.open(name, os.O_RDONLY), os.open(name, os.O_RDONLY)
    os.set_inheritable(second, True)
    os.read(first, 1)
    append(name, b"new")
    flags = os.get_inheritable(first), os.get_inheritable(second)
    return (
        os.read(first, 9),
        os.pread(second, 9, 0),
        flags,
        outcome(os.write, first, b"x"),
        os.dup(0) - second,
    )


@probe
def a_reader_sees_a_truncation(name: str) -> Any:
    reader = os.open(name, os.O_RDONLY)
    os.truncate(name, 1)
    return os.pread(reader, 9, 0)


@probe
def a_reader_in_another_process_sees_later_writes(name: str) -> Any:
    reader, (near, far) = os.open(name, os.O_RDONLY), socket.socketpair()
    children = []
    for _ in range(2):  # one waits by then, and the other may not have run yet
        time.sleep(0.01)
        if not (child := os.fork()):
            far.recv(1)
            os._exit(len(os.pread(reader, 9, 0)))
        children.append(child)
    append(name, b"new")
    near.send(b"go")
    return [os.waitpid(child, 0)[1] >> 8 for child in children]


@probe
def copy_file_range_from_an_existing_file(name: str) -> Any:
    source, target = os.open(name, os.O_RDONLY), os.open("copy", os.O_RDWR | os.O_CREAT | os.O_DSYNC)
    sizes = [os.copy_file_range(source, target, 2), os.copy_file_range(source, target, 99, 1, 5)]
    sizes += [os.copy_file_range(source, target, 99), os.copy_file_range(source, target, 99, 3, 50)]
    offsets = ctypes.c_long(0), ctypes.c_long(8)
    sizes.append(
        libc.copy_file_range(source, ctypes.byref(offsets[0]), target, ctypes.byref(offsets[1]), 2, 0)
    )
    appends = outcome(os.copy_file_range, source, os.open("copy", os.O_WRONLY | os.O_APPEND), 1, 0)
    positions = [os.lseek(fd, 0, os.SEEK_CUR) for fd in (source, target)] + [one.value for one in offsets]
    return sizes, positions, appends, os.pread(target, 99, 0)


@probe
def a_file_without_a_name_gets_one(name: str) -> Any:
    os.mkdir("folder")
    folder = os.open("folder", os.O_RDONLY)
    files = [os.open("folder", os.O_RDWR | os.O_TMPFILE | flag, 0o640) for flag in (0, os.O_EXCL)]
    found: list[Any] = [os.listdir("folder"), outcome(os.open, "folder", os.O_TMPFILE)]
    found.append(outcome(os.open, name, os.O_RDWR | os.O_TMPFILE))
    for fd in files:
        found += [os.write(fd, b"data"), os.fstat(fd).st_nlink, stat.filemode(os.fstat(fd).st_mode)]
        found.append(outcome(os.link, f"/proc/self/fd/{fd}", str(fd - folder), dst_dir_fd=folder))
    found += [os.listdir("folder"), Path("folder/1").read_text()]
    os.unlink("folder/1")
    return (
        found,
        outcome(os.link, f"/proc/self/fd/{files[0]}", "again", dst_dir_fd=folder),
        os.pread(files[1], 9, 0),
    )


@probe
def syncfs_needs_a_descriptor(name: str) -> Any:
    return [libc.syncfs(fd) and ctypes.get_errno() for fd in (999, os.open(name, os.O_PATH), os.pipe()[0])]


@probe
def a_write_does_not_go_to_the_socket_that_had_its_number(name: str) -> Any:
    for turn in range(2 * LOOK_EVERY):
        near, far = socket.socketpair()
        poller = select.poll()
        poller.register(near, select.POLLIN)
        (thread := threading.Thread(target=poller.poll, args=[5])).start()
        time.sleep(0.001)
        for _ in range(turn):
            os.stat(".")
        near.close()
        append(name, b"x")
        thread.join()
        far.close()
    return Path(name).read_text()


def close_after(fd: int, barrier: threading.Barrier) -> None:
    barrier.wait()
    os.close(fd)


def new_timer(nanoseconds: int) -> int:
    timer: int = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
    libc.timerfd_settime(timer, 0, struct.pack("4l", 0, 0, 0, nanoseconds), None)
    return timer


@probe
def a_socket_is_not_taken_for_the_timer_that_had_its_number(_: str) -> Any:
    """Two threads close its two descriptors at once."""
    found = set()
    for _turn in range(2 * LOOK_EVERY):
        timer, barrier = new_timer(900_000_000), threading.Barrier(2)
        threads = [threading.Thread(target=close_after, args=[fd, barrier]) for fd in (timer, os.dup(timer))]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        ends = socket.socketpair()
        for end in ends:
            end.send(b"x")
        for end in ends:
            found.add(bool(select.select([end], [], [], 0.01)[0]))
        for end in ends:
            end.close()
    return found


@probe
def a_dup_that_fails_closes_nothing(_: str) -> Any:
    timer = new_timer(1_000_000)
    return outcome(os.dup2, 999, timer), os.read(timer, 8)


if __name__ == "__main__":
    for one in PROBES:
        print(one.__name__, outcome(one, one.__name__), file=sys.stderr)
    sys.stdin.read()
