"""A client of Consul's key-value store. With READS=stale, any server answers a read by itself."""

import os

from consul import Consul
from quorate.adapter import NothingHappened, serve


class Client:
    def __init__(self, node):
        self.kv = Consul(node.address, 8500).kv

    def read(self, key):
        _, found = self.kv.get(str(key), consistency=os.environ.get("READS", "consistent"))
        return found and int(found["Value"])

    def write(self, key, value):
        self.kv.put(str(key), str(value))

    def cas(self, key, old, new):  # Consul compares indexes, not values
        _, found = self.kv.get(str(key), consistency="consistent")
        if not found or int(found["Value"]) != old:
            return False
        if not self.kv.put(str(key), str(new), cas=found["ModifyIndex"]):
            raise NothingHappened("another client has written meanwhile")
        return True


serve(Client)
