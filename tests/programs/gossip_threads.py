"""broadcast, right: a thread for each neighbour sends all that this neighbour has not acknowledged."""

import json
import random
import sys
import threading
import time

changed = threading.Condition()
known, owed = set(), {}


def send(src, dest, **body):
    with changed:
        print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


def push(me, peer):
    while True:
        with changed:
            changed.wait_for(lambda: owed[peer])
            send(me, peer, type="gossip", values=sorted(owed[peer]))
        time.sleep(random.uniform(0.2, 0.4))


def learn(values, source):
    new = set(values) - known
    known.update(new)
    for peer in owed.keys() - {source}:
        owed[peer] |= new
    changed.notify_all()


for line in sys.stdin:
    message = json.loads(line)
    src, me, body = message["src"], message["dest"], message["body"]
    kind, more = body["type"], {}
    with changed:
        if kind == "gossip_ok":
            owed[src] -= set(body["values"])
            continue
        if kind == "topology":
            for peer in body["topology"][me]:
                owed[peer] = set()
                threading.Thread(target=push, args=(me, peer), daemon=True).start()
        elif kind == "broadcast":
            learn([body["message"]], src)
        elif kind == "gossip":
            learn(body["values"], src)
            more = {"values": body["values"]}
        elif kind == "read":
            more = {"messages": sorted(known)}
        send(me, src, type=kind + "_ok", in_reply_to=body.get("msg_id"), **more)
