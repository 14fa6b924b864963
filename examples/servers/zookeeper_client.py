"""A client of ZooKeeper. Each element of the set is a znode."""

from kazoo.client import KazooClient
from quorate.adapter import serve


class Client:
    def __init__(self, node):
        self.zk = KazooClient(f"{node.address}:2181")
        self.zk.start(timeout=node.timeout / 2)

    def close(self):
        self.zk.stop()
        self.zk.close()

    def add(self, element):
        self.zk.create(f"/{element}")

    def read(self):
        self.zk.sync("/")  # a follower may lag
        return [int(name) for name in self.zk.get_children("/") if name.isdigit()]


serve(Client)
