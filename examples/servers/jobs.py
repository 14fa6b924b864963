"""A job queue in Redis: Flask runs the web service, and `python3 jobs.py` runs the worker."""

import os
import socket
import time

from flask import Flask
from redis import Redis

app = Flask(__name__)
db = Redis("redis", decode_responses=True, socket_timeout=None)


@app.post("/jobs/<job>")
def submit(job):
    db.rpush("waiting", job)
    return "", 202


@app.get("/done")
def done():
    return sorted(db.smembers("done"))


def run(job):
    print("running", job)
    time.sleep(1)
    db.sadd("done", job)


def work():
    """The bug: while a job runs, only this process knows of it."""
    while True:
        run(db.blpop("waiting")[1])


def work_reliably():
    """A job stays in the worker's own list until it is done."""
    mine = f"running:{socket.gethostname()}"
    while True:
        run(db.lindex(mine, 0) or db.blmove("waiting", mine, 0))
        db.lpop(mine)


if __name__ == "__main__":
    if os.environ.get("RELIABLE"):
        work_reliably()
    else:
        work()
