"""Raft as a register, with leader leases and local reads (Ongaro's dissertation, section 6.4.1).

A follower that accepts a heartbeat promises not to vote for PROMISE seconds. The leader's lease lasts for
LEASE seconds from the sending of the last heartbeat that a majority has acknowledged. While it lasts, the
leader answers reads without a message. The margin between the two durations covers the drift of clocks.

Two valid leases rarely lead to a stale read, so the invariant finds bugs that linearizability misses.
A campaign needs some hundred seeds for them. A message is [kind, term, ...].
"""

from typing import Any, ClassVar

import quorate as q

HEARTBEAT = 0.05
LEASE = 0.25
PROMISE = 0.3  # also the shortest election timeout, so a node does not vote for itself during its promise
BATCH = 8  # entries in one message

Entry = list[Any]
TERM, VALUE = range(2)  # the fields of an entry; a leader's first entry has the value None


def one_lease(nodes: dict[int, LeasedRaft]) -> bool | str:
    """At most one lease is valid, each by its holder's clock."""
    holders = [node.id for node in nodes.values() if node.now < node.lease]
    return len(holders) <= 1 or f"the nodes {holders} hold valid leases"


class LeasedRaft(q.Node):
    fault_model: ClassVar = {"time_scale": "300ms"}
    invariants: ClassVar = [one_lease]

    term: int
    voted: int | None
    log: list[Entry]

    def on_start(self) -> None:
        self.term, self.voted, self.log = self.stored or (0, None, [[0, None]])
        self.role = "follower"
        self.leader: int | None = None
        self.commit = 0
        self.value: Any = None
        self.writes: dict[int, int] = {}  # the ticket of each index
        self.reads: list[int] = []  # the tickets of the waiting reads
        self.lease = 0.0  # when this node's lease ends, by its own clock
        self.promised = self.promise_at_start()  # when its promise ends
        self.reset_election_timer()

    def promise_at_start(self) -> float:
        """The node may have made a promise just before it crashed."""
        return self.now + PROMISE

    def lease_start(self, sent: float) -> float:
        """A follower's promise began no earlier than the sending of the heartbeat that it acknowledges."""
        return sent

    def save(self) -> None:
        self.persist([self.term, self.voted, self.log])

    def take_role(self, role: str) -> None:
        self.role = role
        self.become(role, term=self.term)

    def of_majority(self, own: Any, of_peers: dict[int, Any]) -> Any:
        """The highest value that a majority of the nodes has reached."""
        return sorted([own, *of_peers.values()])[len(self.peers) // 2]

    def on_timer(self, name: str) -> None:
        if name == "election":
            self.reset_election_timer()
            if self.role != "leader":
                self.start_election()
        elif self.role == "leader":
            self.send_heartbeats()

    def on_message(self, sender: int, message: Any) -> None:
        kind, term, *fields = message
        if kind == "ask" and self.now < self.promised:
            return
        if term > self.term:
            self.step_down(term)
        if term == self.term and kind != "stale":
            getattr(self, f"on_{kind}")(sender, *fields)
        elif kind in ("ask", "append"):
            self.send(sender, ["stale", self.term])

    # Elections

    def reset_election_timer(self) -> None:
        self.set_timer("election", self.random.uniform(PROMISE, 2 * PROMISE))

    def start_election(self) -> None:
        self.term, self.voted, self.leader = self.term + 1, self.id, None
        self.votes = {self.id}
        self.save()
        self.take_role("candidate")
        self.send_all(["ask", self.term, self.log[-1][TERM], len(self.log)])

    def step_down(self, term: int) -> None:
        for ticket in self.reads:
            self.refuse(ticket)
        self.term, self.voted, self.leader = term, None, None
        self.lease, self.writes, self.reads = 0.0, {}, []
        self.save()
        self.take_role("follower")

    def on_ask(self, sender: int, last_term: int, length: int) -> None:
        if self.voted in (None, sender) and (last_term, length) >= (self.log[-1][TERM], len(self.log)):
            self.voted = sender
            self.save()
            self.reset_election_timer()
            self.send(sender, ["vote", self.term])

    def on_vote(self, sender: int) -> None:
        if self.role != "candidate":
            return
        self.votes.add(sender)
        if 2 * len(self.votes) > len(self.peers) + 1:
            self.take_role("leader")
            self.next = dict.fromkeys(self.peers, len(self.log))
            self.match = dict.fromkeys(self.peers, 0)
            self.granted = dict.fromkeys(self.peers, 0.0)  # until when each follower supports the lease
            self.log.append([self.term, None])
            self.save()
            self.send_heartbeats()

    # Replication

    def send_heartbeats(self) -> None:
        for peer in self.peers:
            self.send_entries(peer)
        self.set_timer("heartbeat", HEARTBEAT)

    def send_entries(self, peer: int) -> None:
        at = self.next[peer]
        entries = self.log[at : at + BATCH]
        self.send(peer, ["append", self.term, self.now, at - 1, self.log[at - 1][TERM], entries, self.commit])

    def on_append(
        self, sender: int, sent: float, index: int, term: int, new: list[Entry], commit: int
    ) -> None:
        if self.role != "follower":
            self.take_role("follower")
        self.leader, self.promised = sender, self.now + PROMISE
        self.reset_election_timer()
        if index >= len(self.log) or self.log[index][TERM] != term:
            retry_at = self.commit + 1 if index < len(self.log) else len(self.log)
            self.send(sender, ["mismatch", self.term, retry_at])
            return
        for at, entry in enumerate(new, index + 1):
            if at >= len(self.log) or self.log[at][TERM] != entry[TERM]:
                self.log[at:] = [entry]
        if new:
            self.save()
        self.apply(min(commit, index + len(new)))
        self.send(sender, ["ack", self.term, sent, index + len(new)])

    def on_mismatch(self, sender: int, retry_at: int) -> None:
        if self.role == "leader" and self.match[sender] < retry_at < self.next[sender]:
            self.next[sender] = retry_at
            self.send_entries(sender)

    def on_ack(self, sender: int, sent: float, index: int) -> None:
        if self.role != "leader":
            return
        self.granted[sender] = max(self.granted[sender], self.lease_start(sent) + LEASE)
        self.lease = self.of_majority(self.now + LEASE, self.granted)
        if index > self.match[sender]:
            self.match[sender], self.next[sender] = index, index + 1
            replicated = self.of_majority(len(self.log) - 1, self.match)
            if self.log[replicated][TERM] == self.term:
                self.apply(replicated)
            if self.next[sender] < len(self.log):
                self.send_entries(sender)
        self.serve_reads()

    def apply(self, index: int) -> None:
        while self.commit < index:
            self.commit += 1
            if self.log[self.commit][VALUE] is not None:
                self.value = self.log[self.commit][VALUE]
            if self.commit in self.writes:
                self.reply(self.writes.pop(self.commit))

    # Clients

    def on_write(self, value: Any, ticket: int) -> None:
        if self.role != "leader":
            self.refuse(ticket, self.leader)
            return
        self.writes[len(self.log)] = ticket
        self.log.append([self.term, value])
        self.save()
        for peer in self.peers:
            if self.next[peer] == len(self.log) - 1:
                self.send_entries(peer)

    def on_read(self, ticket: int) -> None:
        if self.role != "leader":
            self.refuse(ticket, self.leader)
            return
        self.reads.append(ticket)
        self.serve_reads()

    def serve_reads(self) -> None:
        if self.now < self.lease and self.log[self.commit][TERM] == self.term:
            while self.reads:
                self.reply(self.reads.pop(0), self.value)


class VotesDuringLease(LeasedRaft):
    """A restarted follower forgets its promise, and votes while the lease that it has granted is valid."""

    def promise_at_start(self) -> float:
        return 0.0


class LeaseFromAck(LeasedRaft):
    """The lease counts from the arrival of an acknowledgement, so a late one outlasts the promise."""

    def lease_start(self, sent: float) -> float:
        return self.now
