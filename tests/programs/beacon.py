"""Tells all other nodes, ten times a second, what its clock shows and whether it can write a file.

Without arguments it is a program, with `server ADDRESSES FOLDER` a server, and with `client` that server's
client. It serves the workload echo."""

import json
import os
import select
import socket
import sys
import time

PORT = 7000


def beats(folder, sources):
    """Yields each source that can be read, and a text when it is time to send one."""
    due = time.monotonic() + 0.1
    while True:
        yield from select.select(sources, [], [], max(0, due - time.monotonic()))[0]
        if time.monotonic() < due:
            continue
        due, written = time.monotonic() + 0.1, True
        try:
            with open(f"{folder}/beats", "ab", buffering=0) as file:
                file.write(b"." * 5000)
                os.fsync(file.fileno())
        except OSError:
            written = False
        yield f"{time.time():.3f} {written}"


def program():
    def send(to, body):
        print(json.dumps({"src": me, "dest": to, "body": body}), flush=True)

    me, nodes = "", []
    for event in beats(".", [0]):
        if isinstance(event, str):
            for node in sorted(set(nodes) - {me}):
                send(node, {"type": "beat", "says": event})
            continue
        for line in (os.read(0, 1 << 20) or sys.exit()).splitlines():
            if b'"msg_id"' in line:
                message = json.loads(line)
                body = message["body"]
                me, nodes = message["dest"], body.get("node_ids", nodes)
                send(message["src"], {**body, "type": body["type"] + "_ok", "in_reply_to": body["msg_id"]})


def server(others, folder):
    sources = [socket.create_server(("", PORT))]
    for event in beats(folder, sources):
        try:
            if isinstance(event, str):
                for address in others.split(","):
                    with socket.create_connection((address, PORT), 0.01) as peer:
                        peer.sendall(event.encode())
            elif event is sources[0]:
                sources.append(event.accept()[0])
            else:
                sources.remove(event)
                with event:
                    event.sendall(event.recv(1000))
        except OSError:
            pass


def client():
    for line in sys.stdin:
        body = json.loads(line)
        answer = {"type": "echo_ok", "echo": body["echo"], "in_reply_to": body["msg_id"]}
        try:
            with socket.create_connection((sys.argv[2], PORT), 0.1) as node:
                node.sendall(b"echo")
                node.recv(1000)
        except OSError:
            answer = {"type": "error", "in_reply_to": body["msg_id"]}
        print(json.dumps(answer), flush=True)


if len(sys.argv) == 1:
    program()
elif sys.argv[1] == "server":
    server(*sys.argv[2:])
else:
    client()
