"""A store on LMDB, in a sparse mapping of 64 GiB. A request is a line such as ["write", 1, 2]."""

import json
import os
import sys
from socketserver import StreamRequestHandler, ThreadingTCPServer

import lmdb


def apply(name: str, key: int, *values: int) -> object:
    with database.begin(write=True) as transaction:
        old = json.loads(transaction.get(b"%d" % key, b"null"))
        writes = name == "write" or (name == "cas" and old == values[0])
        if writes:
            transaction.put(b"%d" % key, b"%d" % values[-1])
    return old if name == "read" else writes


class Handler(StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            self.wfile.write(json.dumps(apply(*json.loads(line))).encode() + b"\n")


database = lmdb.open(sys.argv[1], map_size=64 << 30, writemap=True, sync=os.environ["SYNC"] == "yes")
ThreadingTCPServer.allow_reuse_address = True
ThreadingTCPServer(("", 8000), Handler).serve_forever()
