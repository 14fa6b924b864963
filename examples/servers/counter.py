"""A counter in SQLite, served by Flask. With SYNCHRONOUS=OFF, it answers before a commit is on the disk."""

import os
import sqlite3
from contextlib import closing

from flask import Flask

app = Flask(__name__)


def execute(statement):
    with closing(sqlite3.connect(os.environ["DATABASE"], isolation_level=None)) as db:
        db.execute(f"PRAGMA synchronous = {os.environ['SYNCHRONOUS']}")
        return db.execute(statement).fetchall()


@app.cli.command()
def create():
    execute("CREATE TABLE counter AS SELECT 0 AS value")


@app.get("/")
def read():
    return str(execute("SELECT value FROM counter")[0][0])


@app.post("/")
def add():
    execute("UPDATE counter SET value = value + 1")
    return "added"
