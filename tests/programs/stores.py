"""Seven small stores of a set, for the workload g-set. Each is correct, or has one classic bug.

stores.py STORE right|wrong    the server
stores.py                      its client
"""

import json
import os
import socket
import sys
import zlib

WRONG = sys.argv[-1] == "wrong"


def read(name, default=b""):
    if not os.path.exists(name):
        return default
    with open(name, "rb") as file:
        return file.read()


def write(name, *parts, mode="wb", sync=True):
    with open(name, mode, buffering=0) as file:
        for part in parts:
            file.write(part)
        if sync:
            os.fsync(file.fileno())


def sync_directory():
    directory = os.open(".", os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def replace(name, data):
    write("new", data)
    os.rename("new", name)
    sync_directory()


class Snapshot:
    def load(self):
        return json.loads(read("set", b"[]"))

    def save(self, elements):
        self.store(json.dumps(elements).encode())


class Truncate(Snapshot):
    """Empties its file, and then writes it."""

    def store(self, data):
        (write if WRONG else replace)("set", data)


class Unlink(Snapshot):
    """Removes the old file before it renames the new one."""

    def store(self, data):
        write("new", data)
        if WRONG and os.path.exists("set"):
            os.unlink("set")
        os.rename("new", "set")
        sync_directory()


class FileSync(Snapshot):
    """Renames a file that it has not synced."""

    def store(self, data):
        write("new", data, sync=not WRONG)
        os.rename("new", "set")
        sync_directory()


class DirectorySync(Snapshot):
    """Does not sync the directory after the rename."""

    def store(self, data):
        write("new", data)
        os.rename("new", "set")
        if not WRONG:
            sync_directory()


class TwoFiles:
    """Moves each tenth element and those before it to an archive, but empties the recent ones first."""

    def load(self):
        self.archived = json.loads(read("archive", b"[]"))
        return sorted({*self.archived, *json.loads(read("recent", b"[]"))})

    def save(self, elements):
        files = [("recent", [e for e in elements if e not in self.archived])]
        if len(elements) % 10 == 0:
            self.archived = list(elements)
            files = [("archive", elements), ("recent", [])]
        for name, content in reversed(files) if WRONG else files:
            replace(name, json.dumps(content).encode())


class Length:
    """Appends a length and then its record, and trusts each length that it finds."""

    def load(self):
        log, at, elements = read("log"), 0, []
        while at < len(log):
            header, record = log[at : at + 5], log[at + 5 : at + 5 + log[at]]
            if not WRONG and (not record or header != self.header(record)):
                os.truncate("log", at)
                break
            elements.append(int(record))
            at += len(header + record)
        write("log", mode="ab")
        sync_directory()
        return elements

    def header(self, record):
        return bytes([len(record)]) + zlib.crc32(record).to_bytes(4, "big")

    def save(self, elements):
        record = b"%d" % elements[-1]
        write("log", self.header(record), record, mode="ab")


class Reply(Length):
    """Replies, and then appends the record in one call."""

    def save(self, elements):
        record = b"%d" % elements[-1]
        write("log", self.header(record) + record, mode="ab")


def serve(store):
    os.chdir("/var/lib/quorate")
    sync_directory()  # a kill may have left a rename unsynced, which reads would show
    elements = store.load()
    server = socket.create_server(("", 8000))
    while True:
        with server.accept()[0] as peer:
            request = json.loads(peer.recv(999))
            reply = {"type": "read_ok", "value": elements}
            if request["type"] == "add":
                elements.append(request["element"])
                reply = {"type": "add_ok"}
                if WRONG and isinstance(store, Reply):
                    peer.sendall(json.dumps(reply).encode())
                    peer.shutdown(socket.SHUT_WR)
                    store.save(elements)
                    continue
                store.save(elements)
            peer.sendall(json.dumps(reply).encode())


def relay():
    for line in sys.stdin:
        try:
            with socket.create_connection((os.environ["QUORATE_ADDRESS"], 8000), 0.5) as server:
                server.sendall(line.encode())
                reply = json.load(server.makefile())
        except (OSError, ValueError) as error:
            reply = {"type": "error", "code": 13, "text": str(error)}
        print(json.dumps({**reply, "in_reply_to": json.loads(line)["msg_id"]}), flush=True)


if sys.argv[1:]:
    serve(globals()[sys.argv[1]]())
else:
    relay()
