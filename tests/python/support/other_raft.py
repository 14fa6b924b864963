"""Raft as other people write it, for test_aim.py and bench/experiments/figure_eight.py. It shares no code
with the museum's, and its attributes select habits that change what a campaign can see."""

import quorate as q


class Raft(q.Node):
    figure_eight = False  # commits entries of earlier terms by counting
    roles = True  # calls become()
    no_op = False  # a new leader appends an entry
    batch = 1000  # entries in a message
    eager = True  # sends at once; else with the next heartbeat
    timeout, beat = 0.15, 0.05

    def on_start(self):
        self.state = self.stored or {"term": 0, "voted": None, "log": []}
        self.state.update(role="follower", leader=None, commit=0, votes=[], next={}, match={}, waiting={})
        self.wait()

    def wait(self):
        self.set_timer("election", self.random.uniform(self.timeout, 2 * self.timeout))

    def save(self):
        self.persist({name: self.state[name] for name in ("term", "voted", "log")})

    def turn(self, role):
        if self.roles and (role != self.state["role"] or role == "candidate"):
            self.become(role, term=self.state["term"])
        self.state["role"] = role

    def term_at(self, index):
        return self.state["log"][index - 1]["term"] if index else 0

    def last(self):
        return [self.term_at(len(self.state["log"])), len(self.state["log"])]

    def on_timer(self, name):
        s = self.state
        if name == "beat" and s["role"] == "leader":
            self.heartbeat()
        elif name == "election":
            self.wait()
            if s["role"] != "leader":
                s.update(term=s["term"] + 1, voted=self.id, votes=[self.id], leader=None)
                self.save()
                self.turn("candidate")
                self.send_all({"type": "RequestVote", "term": s["term"], "last": self.last()})

    def heartbeat(self):
        for peer in self.peers:
            self.replicate(peer)
        self.set_timer("beat", self.beat)

    def replicate(self, peer):
        s = self.state
        at = s["next"][peer] - 1
        body = {"at": at, "was": self.term_at(at), "new": s["log"][at : at + self.batch]}
        self.send(peer, {"type": "AppendEntries", "term": s["term"], "commit": s["commit"], **body})

    def on_propose(self, value, ticket):
        s = self.state
        if s["role"] != "leader":
            self.refuse(ticket, s["leader"])
            return
        s["log"].append({"term": s["term"], "value": value})
        s["waiting"][len(s["log"])] = ticket
        self.save()
        for peer in self.peers if self.eager else ():
            self.replicate(peer)

    def on_message(self, sender, m):
        s = self.state
        if m["term"] > s["term"]:
            s.update(term=m["term"], voted=None, leader=None, waiting={})
            self.save()
            self.turn("follower")
        if m["type"] == "RequestVote":
            granted = m["term"] == s["term"] and s["voted"] in (None, sender) and m["last"] >= self.last()
            if granted:
                s["voted"] = sender
                self.save()
                self.wait()
            self.send(sender, {"type": "Vote", "term": s["term"], "granted": granted})
        elif m["type"] == "AppendEntries":
            self.send(sender, {"type": "Appended", "term": s["term"], **self.append(sender, m)})
        elif m["term"] == s["term"] and m["type"] == "Vote":
            self.count(sender, m)
        elif m["term"] == s["term"] and s["role"] == "leader":
            self.advance(sender, m)

    def count(self, sender, m):
        s = self.state
        if s["role"] != "candidate" or not m["granted"] or sender in s["votes"]:
            return
        s["votes"].append(sender)
        if 2 * len(s["votes"]) > len(self.peers) + 1:
            self.turn("leader")
            s.update(next=dict.fromkeys(self.peers, len(s["log"]) + 1), match=dict.fromkeys(self.peers, 0))
            if self.no_op:
                s["log"].append({"term": s["term"], "value": None})
                self.save()
            self.heartbeat()

    def append(self, sender, m):
        s, log = self.state, self.state["log"]
        if m["term"] < s["term"]:
            return {"ok": False, "at": 0}
        self.turn("follower")
        s["leader"] = sender
        self.wait()
        if m["at"] > len(log) or self.term_at(m["at"]) != m["was"]:
            return {"ok": False, "at": min(m["at"] - 1, len(log))}
        for index, entry in enumerate(m["new"], m["at"]):
            if index >= len(log) or log[index]["term"] != entry["term"]:
                log[index:] = [entry]
        if m["new"]:
            self.save()
        self.commit(min(m["commit"], m["at"] + len(m["new"])))
        return {"ok": True, "at": m["at"] + len(m["new"])}

    def advance(self, sender, m):
        s = self.state
        news = m["at"] > s["match"][sender] if m["ok"] else m["at"] < s["next"][sender] - 1
        if not news:
            return
        s["next"][sender] = max(m["at"], s["match"][sender]) + 1
        if m["ok"]:
            s["match"][sender] = m["at"]
            held = sorted([len(s["log"]), *s["match"].values()])[len(self.peers) // 2]
            if self.figure_eight or self.term_at(held) == s["term"]:
                self.commit(held)
        if self.eager and s["next"][sender] <= len(s["log"]):
            self.replicate(sender)

    def commit(self, index):
        s = self.state
        while s["commit"] < index:
            s["commit"] += 1
            if (value := s["log"][s["commit"] - 1]["value"]) is not None:
                self.decide(s["commit"], value)
            if (ticket := s["waiting"].pop(s["commit"], None)) is not None:
                self.reply(ticket)


HABITS = {
    "plain": {},
    "no roles": {"roles": False},
    "no-op, one entry at a time": {"no_op": True, "batch": 1},
    "no-op, eight at a time, no roles": {"no_op": True, "batch": 8, "roles": False},
    "only heartbeats": {"eager": False},
    "short timeouts": {"timeout": 0.05, "beat": 0.015},
    "long timeouts": {"timeout": 0.3, "beat": 0.1},
}


def raft(habit, *, figure_eight):
    return type("Raft", (Raft,), {**HABITS[habit], "figure_eight": figure_eight})
