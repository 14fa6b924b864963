"""Kafka's replication of one partition (Wang and others 2015), with acks=all and a sync after every append.

n1 is the controller, and the other nodes are brokers. Followers fetch from the leader. A record is committed
when all in-sync replicas (the ISR) have it, and the high watermark counts those records.
"""

from typing import Any, ClassVar, NamedTuple

import quorate as q

CONTROLLER = 1
TICK, SESSION_TIMEOUT, MAX_LAG = 0.05, 0.3, 0.4  # seconds
BATCH = 20

Record = list[Any]
EPOCH, VALUE = range(2)  # the fields of a record


class View(NamedTuple):
    """What the controller publishes. A new leader raises the epoch, and any change raises the version."""

    epoch: int
    leader: int
    isr: list[int]
    version: int


class Kafka(q.Node):
    # Without its controller Kafka is safe, but cannot fail over.
    fault_model: ClassVar = {"never_fail": [CONTROLLER], "time_scale": "400ms"}

    log: list[Record]
    watermark: int

    def on_start(self) -> None:
        if self.id == CONTROLLER:
            self.view = (
                View(*self.stored) if self.stored else View(epoch=1, leader=2, isr=self.peers, version=0)
            )
            self.heard_at = dict.fromkeys(self.peers, self.now)
        else:
            self.log, self.watermark, view = self.stored or (
                [],
                0,
                View(epoch=0, leader=0, isr=[], version=-1),
            )
            self.view = View(*view)
            self.enter_epoch()
        self.set_timer("tick", TICK)

    def on_timer(self, name: str) -> None:
        self.set_timer("tick", TICK)
        if self.id == CONTROLLER:
            self.replace_dead_leader()
            return
        self.send(CONTROLLER, ["alive", self.view.version])
        if self.leads():
            self.review_isr()
        elif self.view.leader:
            self.fetch()

    def on_message(self, sender: int, message: Any) -> None:
        match message:
            case ["alive", version]:
                self.on_alive(sender, version)
            case ["isr", version, isr] if version == self.view.version:
                self.publish(self.view._replace(isr=isr, version=version + 1))
            case ["view", view]:
                self.on_view(View(*view))
            case ["fetch", self.view.epoch, offset, last_epoch] if self.leads():
                self.on_fetch(sender, offset, last_epoch)
            case ["diverged", self.view.epoch, offset, last_epoch] if offset == len(self.log):
                self.on_diverged(last_epoch)
            case ["records", self.view.epoch, offset, records, watermark] if offset == len(self.log):
                self.on_records(records, watermark)

    # The controller

    def on_alive(self, broker: int, version: int) -> None:
        self.heard_at[broker] = self.now
        if version < self.view.version:
            self.send(broker, ["view", self.view])

    def replace_dead_leader(self) -> None:
        alive = [broker for broker in self.view.isr if self.now - self.heard_at[broker] < SESSION_TIMEOUT]
        if alive and self.view.leader not in alive:
            self.publish(View(self.view.epoch + 1, alive[0], alive, self.view.version + 1))

    def publish(self, view: View) -> None:
        self.view = view
        self.persist(view)
        self.send_all(["view", view])

    # Every broker

    def save(self) -> None:
        self.persist([self.log, self.watermark, list(self.view)])

    def leads(self) -> bool:
        return self.view.leader == self.id

    def on_view(self, view: View) -> None:
        if view.version <= self.view.version:
            return
        old, self.view = self.view, view
        if view.epoch > old.epoch:
            self.enter_epoch()
        self.proposed_isr.clear()
        self.save()
        if self.leads():
            self.advance_watermark()

    def enter_epoch(self) -> None:
        self.entered_at = self.now
        self.ends: dict[int, int] = {}  # the length of each follower's log
        self.caught_up_at: dict[int, float] = {}
        self.parked: set[int] = set()  # followers whose fetch waits for a record
        self.tickets: dict[int, int] = {}
        self.proposed_isr: set[int] = set()  # the controller may have added these, so commits wait for them
        if self.leads() and self.how != "format":  # it may have proposed any broker before its crash
            self.proposed_isr = set(self.peers) - {CONTROLLER}
        self.become("leader" if self.leads() else "follower", term=self.view.epoch)
        self.save()

    def commit(self, watermark: int) -> None:
        if watermark <= self.watermark:
            return
        old, self.watermark = self.watermark, watermark
        self.save()
        for index in range(old + 1, watermark + 1):
            self.decide(index, self.log[index - 1][VALUE])
            if index in self.tickets:
                self.reply(self.tickets.pop(index), index=index)

    # The leader

    def on_propose(self, value: Any, ticket: int) -> None:
        if not self.leads():
            self.refuse(ticket, self.view.leader or None)
            return
        self.log.append([self.view.epoch, value])
        self.save()
        self.tickets[len(self.log)] = ticket
        for follower in sorted(self.parked):
            self.send_records(follower)
        self.parked.clear()
        self.advance_watermark()

    def on_fetch(self, follower: int, offset: int, last_epoch: int) -> None:
        if self.has_diverged(offset, last_epoch):
            self.send(follower, ["diverged", self.view.epoch, offset, last_epoch])
            return
        self.ends[follower] = offset
        if offset >= self.watermark:
            self.caught_up_at[follower] = self.now
        self.advance_watermark()
        if offset < len(self.log) or follower in self.parked:
            self.send_records(follower)
        else:
            self.parked.add(follower)

    def has_diverged(self, offset: int, last_epoch: int) -> bool:
        if offset > len(self.log):
            return True
        return offset > 0 and self.log[offset - 1][EPOCH] != last_epoch

    def send_records(self, follower: int) -> None:
        offset = self.ends[follower]
        self.send(
            follower, ["records", self.view.epoch, offset, self.log[offset : offset + BATCH], self.watermark]
        )

    def advance_watermark(self) -> None:
        ends = self.ends | {self.id: len(self.log)}
        self.commit(min(ends.get(broker, 0) for broker in {*self.view.isr, *self.proposed_isr}))

    def review_isr(self) -> None:
        followers = [peer for peer in self.peers if peer != CONTROLLER and self.is_in_sync(peer)]
        isr = sorted([self.id, *followers])
        if isr != self.view.isr or self.proposed_isr:
            self.proposed_isr.update(isr)
            self.send(CONTROLLER, ["isr", self.view.version, isr])

    def is_in_sync(self, follower: int) -> bool:
        lag = self.now - self.caught_up_at.get(follower, self.entered_at)
        has_all = self.ends.get(follower) == len(self.log)
        return lag < MAX_LAG and (follower in self.view.isr or has_all)

    # A follower

    def fetch(self) -> None:
        last_epoch = self.log[-1][EPOCH] if self.log else 0
        self.send(self.view.leader, ["fetch", self.view.epoch, len(self.log), last_epoch])

    def on_diverged(self, last_epoch: int) -> None:
        if last_epoch == self.log[-1][EPOCH]:
            self.log.pop()
            self.save()
            self.fetch()

    def on_records(self, records: list[Record], watermark: int) -> None:
        if records:
            self.log += records
            self.save()
            self.fetch()
        self.commit(min(watermark, len(self.log)))


class Kip101(Kafka):
    """Bug: a follower truncates its log to its own high watermark, instead of comparing leader epochs."""

    def enter_epoch(self) -> None:
        if not self.leads():
            del self.log[self.watermark :]
        super().enter_epoch()

    def has_diverged(self, offset: int, last_epoch: int) -> bool:
        return offset > len(self.log)
