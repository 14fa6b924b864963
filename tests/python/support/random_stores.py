"""Random histories of correct stores, and of stores whose answers are arbitrary."""

import itertools
import json
from dataclasses import dataclass


@dataclass(eq=False)
class Txn:
    client: object
    start: int
    end: int
    actions: list  # of [function, key, value]


def text_of(transactions):
    events = []
    for t in transactions:
        asked = [[f, key, None if f == "r" else value] for f, key, value in t.actions]
        for time, kind, value in ((t.start, "invoke", asked), (t.end, "ok", t.actions)):
            events.append({"process": t.client, "type": kind, "f": "txn", "time": time, "value": value})
    return "\n".join(json.dumps(event) for event in sorted(events, key=lambda event: event["time"]))


def correct_store(r, count, *, clients=5, keys="abc", snapshots=False, lag=0, lists=False):
    """Each transaction commits between its two events. With `snapshots` it reads at an earlier step, and
    the first committer wins. With `lag`, a snapshot is up to so many commits old, but has its client's past.
    """
    states, written, values = [{}], {}, itertools.count(1)
    running, seen, done = {}, dict.fromkeys(range(clients), 0), []

    def life(client, start):
        plan = [(r.choice("rw"), r.choice(keys)) for _ in range(r.randint(1, 4))]
        writes = {key for f, key in plan if f == "w"}
        yield
        base = len(states) - 1
        if snapshots or not writes:
            base = max(seen[client], base - r.randint(0, lag))
        if snapshots:
            yield
        if any(written.get(key, 0) > base for key in writes):
            return
        own, actions = dict(states[base]), []
        for f, key in plan:
            if f == "w":
                value = next(values)
                own[key] = [*own.get(key, []), value] if lists else value
            actions.append([f, key, own.get(key)] if f == "r" else ["append" if lists else "w", key, value])
        if writes:
            written.update(dict.fromkeys(writes, len(states)))
            states.append(states[-1] | {key: own[key] for key in writes})
        seen[client] = len(states) - 1 if writes else base
        yield
        done.append(Txn(client, start, now, actions))

    for now in itertools.count():
        client = r.randrange(clients)
        if client not in running and len(done) < count:
            running[client] = life(client, now)
        if client in running and next(running[client], "ended") == "ended":
            del running[client]
        if len(done) >= count and not running:
            return done


def doubtful_store(r, count, **options):
    """Some reads of a correct store return another version of their key."""
    transactions = correct_store(r, count, snapshots=r.random() < 0.5, lag=r.choice([0, 2]), **options)
    reads = [(t, action) for t in transactions for action in t.actions if action[0] == "r"]
    for reader, action in r.sample(reads, min(len(reads), r.randint(0, 2))):
        last = [{k: v for f, k, v in t.actions if f == "w"} for t in transactions if t is not reader]
        if [key for _, key, _ in reader.actions].count(action[1]) == 1:
            action[2] = r.choice([None, *(own[action[1]] for own in last if action[1] in own)])
    return transactions


def coarse_rows(r, count, *, clients=3, keys="xy", wrong=0.0, values=None, unknown=0.05):
    """Rows of a table of a linearizable store whose clock is coarse, so that many times are equal."""
    rows, state, running = [], {}, {}
    for step in itertools.count():
        client, now = r.randrange(clients), step // (2 * clients)
        row = running.get(client)
        if row and "outcome" in row:
            running.pop(client)["end"] = now
        elif row:
            row["outcome"] = "timeout" if r.random() < unknown else "ok"
            if row["op"] == "put":
                state[row["key"]] = row["value"]
            else:
                past = [one["value"] for one in rows if one["key"] == row["key"] and one["op"] == "put"][-2:]
                row["value"] = r.choice([None, *past]) if r.random() < wrong else state.get(row["key"])
        if client not in running and len(rows) < count:
            running[client] = {"client": f"c{client}", "op": r.choice(["put", "get"]), "key": r.choice(keys)}
            running[client] |= {"value": r.randint(1, values) if values else step + 1, "start": now}
            rows.append(running[client])
        if not running:
            return rows


def table_of(rows):
    names = ["client", "op", "key", "value", "start", "end", "outcome"]
    lines = [["" if row[name] is None else str(row[name]) for name in names] for row in rows]
    return "\n".join(",".join(line) for line in [names, *lines]) + "\n"
