"""Raft's elections and log (Ongaro and Ousterhout 2014, figure 2)."""

import quorate as q

TIMEOUT, HEARTBEAT = 0.1, 0.04


class Raft(q.Node):
    def on_start(self):
        term, vote, log = self.stored or [0, 0, []]  # an entry is [term, value]
        self.state = {"term": term, "vote": vote, "log": log, "role": "follower", "leader": 0, "commit": 0}
        self.wait()

    def keep(self):
        self.persist([self.state["term"], self.state["vote"], self.state["log"]])

    def wait(self):
        self.set_timer("timeout", TIMEOUT * (1 + self.random.random()))

    def take_role(self, role, leader=0):
        s = self.state
        if s["role"] == "leader":
            self.wait()
        if (s["role"], s["leader"]) != (role, leader) or role == "candidate":
            s.update(role=role, leader=leader)
            self.become(role, term=s["term"], leader=leader)

    def on_message(self, sender, message):
        kind, term, *rest = message
        if term > self.state["term"]:
            self.state.update(term=term, vote=0)
            self.keep()
            self.take_role("follower")
        getattr(self, "on_" + kind)(sender, term, *rest)

    def on_timer(self, name):
        s = self.state
        if s["role"] == "leader":
            self.replicate(self.peers)
            self.set_timer("timeout", HEARTBEAT)
            return
        s.update(term=s["term"] + 1, vote=self.id, votes=[self.id])
        self.keep()
        self.take_role("candidate")
        self.send_all(["request_vote", s["term"], self.last()])
        self.wait()

    # --- elections (section 5.2) ---

    def last(self):
        log = self.state["log"]
        return [log[-1][0] if log else 0, len(log)]

    def is_up_to_date(self, last):
        """Section 5.4.1."""
        return last >= self.last()

    def on_request_vote(self, sender, term, last):
        s = self.state
        if term == s["term"] and s["vote"] in (0, sender) and self.is_up_to_date(last):
            s["vote"] = sender
            self.keep()
            self.wait()
            self.send(sender, ["vote", term])

    def on_vote(self, sender, term):
        s = self.state
        if term != s["term"] or s["role"] != "candidate":
            return
        s["votes"] = sorted({*s["votes"], sender})
        if 2 * len(s["votes"]) > len(self.peers) + 1:
            s.update(next=dict.fromkeys(self.peers, len(s["log"]) + 1), match=dict.fromkeys(self.peers, 0))
            s["tickets"] = {}
            self.take_role("leader", self.id)
            self.on_timer("timeout")

    # --- the log (section 5.3) ---

    def on_propose(self, value, ticket):
        s = self.state
        if s["role"] != "leader":
            self.refuse(ticket, s["leader"] or None)
            return
        s["log"].append([s["term"], value])
        s["tickets"][len(s["log"])] = ticket
        self.keep()
        self.replicate(self.peers)

    def replicate(self, peers):
        s = self.state
        for peer in peers:
            before = s["next"][peer] - 1
            before_term = s["log"][before - 1][0] if before else 0
            self.send(peer, ["append", s["term"], before, before_term, s["log"][before:], s["commit"]])

    def on_append(self, sender, term, before, before_term, entries, commit):
        s, log = self.state, self.state["log"]
        if term == s["term"]:
            self.take_role("follower", sender)
            self.wait()
        if term < s["term"]:
            self.send(sender, ["stale", s["term"]])
        elif before > len(log) or (before and log[before - 1][0] != before_term):
            self.send(sender, ["refused", term, min(before - 1, s["commit"])])
        else:
            self.store(before, entries)
            self.commit(min(commit, before + len(entries)))
            self.send(sender, ["appended", term, before + len(entries)])

    def store(self, before, entries):
        """Only a conflict removes entries: the message may be an old one."""
        log = self.state["log"]
        for index, entry in enumerate(entries, before):
            if index >= len(log) or log[index][0] != entry[0]:
                log[index:] = entries[index - before :]
                self.keep()
                return

    def on_stale(self, sender, term):
        """Its term has made this node a follower."""

    def on_refused(self, sender, term, index):
        s = self.state
        if term == s["term"] and s["role"] == "leader":
            s["next"][sender] = index + 1  # the next heartbeat has the entries

    def on_appended(self, sender, term, index):
        s = self.state
        if term != s["term"] or s["role"] != "leader":
            return
        s["match"][sender] = max(s["match"][sender], index)
        s["next"][sender] = s["match"][sender] + 1
        reached = sorted([len(s["log"]), *s["match"].values()])[len(self.peers) // 2]
        if reached > s["commit"] and self.may_commit(reached):
            self.commit(reached)

    def may_commit(self, index):
        """Section 5.4.2: a leader counts replicas only for entries of its own term."""
        return self.state["log"][index - 1][0] == self.state["term"]

    def commit(self, index):
        s = self.state
        while s["commit"] < index:
            s["commit"] += 1
            term, value = s["log"][s["commit"] - 1]
            self.decide(s["commit"], value, ballot=term)
            if s["role"] == "leader" and s["commit"] in s["tickets"]:
                self.reply(s["tickets"].pop(s["commit"]))
