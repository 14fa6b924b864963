"""Other ways to make the same calls."""

import ast
import asyncio
import contextlib
import json
import os
import random
import subprocess
from dataclasses import replace
from pathlib import Path

import quorate as q
from lua_support import lua_environment
from quorate._bridge.ffi import lib

from .generator import Grammar
from .world import CLIENTS, World, need


class Looking(World):
    """Looks at the cluster and at every request after each call."""

    def do(self, call):
        super().do(call)
        grammar = Grammar(self.c.hash)
        for look in (grammar.call("look").source, "c.load_report()"):
            with contextlib.suppress(q.UsageError, q.OperatingError, q.ParseError, NameError):
                grammar.random.choice([str, repr])(self.value(look))
        for pending in self.all(q.Pending).values():
            repr((pending.done, pending))


class Sliced(World):
    """A slow and uneven host: each slice of a long call ends as soon as it can, or at some virtual time."""

    def __init__(self, cluster):
        super().__init__(cluster)
        c, call, choose = self.c, self.c._call, random.Random(1).choice
        c._handle.call(lib.qrt_slice, 0)

        def briefly(function, *args):
            if function is not lib.qrt_cluster_now and (ns := choose([0, 10**5, 10**6, 10**7, 10**8])):
                c._handle.call(lib.qrt_cluster_turn, c._now_ns() + ns)
            return call(function, *args)

        c._call = briefly


class Awaiting(World):
    def run(self, calls):
        with contextlib.closing(asyncio.new_event_loop()) as self.loop:
            return super().run(calls)

    def execute(self, call):
        if "wait" in call.named or call.method not in dir(self.value(call.target).aio):
            return super().execute(call)
        args = (f"{call.args[0]}.awaited",) if call.method == "transact" else call.args
        awaitable = self.value(replace(call, target=f"{call.target}.aio", args=args).source)
        return self.loop.run_until_complete(awaitable)


def lua_value(node):
    match node:
        case str():
            return lua_value(ast.parse(node, mode="eval").body)
        case dict():
            return "{" + ", ".join(f'["{k.rstrip("_")}"] = {lua_value(v)}' for k, v in node.items()) + "}"
        case ast.List():
            return "{" + ", ".join(map(lua_value, node.elts)) + "}"
        case ast.Constant():
            return "nil" if node.value is None else json.dumps(node.value)
    return ast.unparse(node)


def lua_call(call):
    if call.args is None:
        return call.source
    words = [*map(lua_value, call.args)] or ["nil"] * (call.method == "transfer")
    if call.named:
        words.append(lua_value(call.named["timeout"] if call.method == "result" else call.named))
    return f"{call.target}:{call.method.removesuffix('_bytes')}({', '.join(words)})"


def printed_by_lua(lines):
    program = "\n".join([f"local _ENV = dofile [[{Path(__file__).with_name('prelude.lua')}]]", *lines])
    environment = os.environ | lua_environment()
    command = ["lua5.4", "-"]
    done = subprocess.run(command, input=program, env=environment, capture_output=True, encoding="utf-8")
    need(not done.returncode, "the script stops", done.stderr)
    return done.stdout.splitlines()


def in_lua(cluster, has_clients, calls, reports):
    """Returns the status, time, hash and printed result of each call, and the lines of the reports."""
    lines = [f"c = assert(q.cluster {lua_value(cluster.named | {'protocol': cluster.args[0]})})"]
    lines += [f"{name} = c:client()" for name in CLIENTS if has_clients]
    lines += [f"call('{call.name}', function() return {lua_call(call)} end)" for call in calls]
    lines += [f"print(c:{report}())" for report in reports]
    printed = printed_by_lua(lines)
    need(len(printed) > len(calls), "the script stops", printed)
    return [line.split("\t") for line in printed[: len(calls)]], printed[len(calls) :]
