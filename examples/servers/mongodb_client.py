"""A client of MongoDB. With W=1, the primary acknowledges a write before a majority has it."""

import os

from pymongo import MongoClient
from quorate.adapter import serve

OPTIONS = f"w={os.environ.get('W', 'majority')}&readConcernLevel=majority&retryWrites=false"


class Client:
    def __init__(self, node):
        self.db = MongoClient(f"mongodb://{','.join(node.addresses)}/?{OPTIONS}")

    def close(self):
        self.db.close()

    def add(self, element):
        self.db.test.elements.insert_one({"_id": element})

    def read(self):
        return [document["_id"] for document in self.db.test.elements.find()]


serve(Client)
