"""ADDRESS initiate MEMBER... makes the replica set, and ADDRESS leader prints its primary."""

import sys

from pymongo import MongoClient

address, verb, *hosts = sys.argv[1:]
admin = MongoClient(address, directConnection=True).admin
if verb == "initiate":
    members = [{"_id": number, "host": host} for number, host in enumerate(hosts)]
    settings = {"electionTimeoutMillis": 2000, "heartbeatIntervalMillis": 500}
    admin.command("replSetInitiate", {"_id": "test", "members": members, "settings": settings})
    MongoClient(hosts, w=len(hosts)).test.create_collection("elements")  # waits for all members
elif admin.command("hello")["isWritablePrimary"]:
    print(address)
