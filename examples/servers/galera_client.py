"""A client of MariaDB with Galera. Every node takes reads and writes."""

import pymysql
from quorate.adapter import serve


class Client:
    def __init__(self, node):
        self.db = pymysql.connect(host=node.address, database="test", autocommit=True, ssl_disabled=True)
        self.cursor = self.db.cursor()

    def close(self):
        self.db.close()

    def add(self, element):
        self.cursor.execute("insert into elements values (%s)", [element])

    def read(self):
        self.cursor.execute("select v from elements")
        return [v for (v,) in self.cursor]


serve(Client)
