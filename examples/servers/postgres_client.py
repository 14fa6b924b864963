"""A client of PostgreSQL. It reads the set from its own node, and sends all else to the primary."""

import os

import psycopg
from psycopg.errors import DeadlockDetected, SerializationFailure
from quorate.adapter import NothingHappened, serve

ISOLATION = os.environ.get("ISOLATION", "serializable")
APPEND = "insert into lists values (%s, %s) on conflict (k) do update set v = lists.v || excluded.v"


class Client:
    def __init__(self, node):
        self.primary = psycopg.connect(host=node.addresses[0], user="postgres", autocommit=True)
        self.own = psycopg.connect(host=node.address, user="postgres", autocommit=True)

    def close(self):
        self.primary.close()
        self.own.close()

    def add(self, element):
        self.primary.execute("insert into elements values (%s)", [element])

    def read(self):
        return [v for (v,) in self.own.execute("select v from elements")]

    def txn(self, txn):
        try:
            self.primary.execute(f"begin isolation level {ISOLATION}")
            done = [self.step(*step) for step in txn]
            self.primary.execute("commit")
        except (DeadlockDetected, SerializationFailure) as error:
            raise NothingHappened(error) from error
        return done

    def step(self, kind, key, value):
        if kind == "append":
            self.primary.execute(APPEND, [key, [value]])
        elif row := self.primary.execute("select v from lists where k = %s", [key]).fetchone():
            value = row[0]
        return kind, key, value


serve(Client)
