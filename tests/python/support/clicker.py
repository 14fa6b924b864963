"""Makes the requests of the play page, without a browser."""

from quorate._play.session import PlaySession, ask


class Clicker:
    """A page that has opened a cluster. `events` are those of its run, `t` is the time shown."""

    def __init__(self, cluster):
        self.session, self.version = PlaySession(cluster), 0
        self.hello = self.ask("hello")
        self.t, self.touches = self.hello["at"], self.hello["touches"]
        self.news = self.ask("begin", touches=self.touches, now=self.t, until=self.t + 60 * 10**9, most=30)
        self.run, self.events, self.pending = (
            self.news["run"],
            self.news.get("events", []),
            self.news["pending"],
        )
        self.opening = self.news.get("opening", {"t": 0})

    def ask(self, what, **given):
        answer = ask(self.session._answer, what, version=self.version, **given)
        self.version = answer.get("version", self.version)
        return answer

    @property
    def hash(self):
        return [self.opening, *(e for e in self.events if e["t"] <= self.t)][-1]["hash"]

    def click(self, kind, **fields):
        """Returns why the cluster has refused it, or ""."""
        now = self.t + 1000
        touches = [*(x for x in self.touches if x["t"] <= self.t), {"is": kind, "t": now, **fields}]
        news = self.ask(
            "begin", run=self.run, touches=touches, now=now, until=now + 60 * 10**9, most=30, stand=True
        )
        refused = news["refused"][-1]
        self.ask("free", run=news["run"] if refused else self.run)
        if not refused:
            self.events = [e for e in self.events if e["number"] < news["shared"]] + news.get("events", [])
            self.news, self.run, self.pending, self.touches, self.t = (
                news,
                news["run"],
                news["pending"],
                touches,
                now,
            )
        return refused

    def message(self, kind, sender, receiver):
        found = next(m for m in self.pending["messages"] if (m["node"], m["to"]) == (sender, receiver))
        return self.click(kind, message=found["message"])

    def go(self, t):
        self.t = max(t, self.opening["t"])
        while self.news["t"] < self.t:
            self.news = self.ask("goOn" if self.news["bad"] else "reach", run=self.run, until=self.t)
            self.events += self.news.get("events", [])
        self.pending = self.ask("rest", run=self.run, t=self.t, stand=True)["pending"]

    def at_random(self, draw):
        """A click, or a move in time."""
        node, other = (draw.randint(1, int(self.hello["options"]["nodes"])) for _ in range(2))
        messages, timers = self.pending["messages"], self.pending["timers"]
        match draw.randrange(9):
            case 0:
                self.go(self.t + draw.choice([10**5, 10**6, 10**8]))
            case 1:
                self.go(draw.choice([self.t - 1, self.t - 10**6, draw.randint(0, self.t)]))
            case 2 | 3 if messages:
                kind = draw.choice(["deliver", "deliver", "lose", "delay"])
                self.click(kind, message=draw.choice(messages)["message"], by=20)
            case 4 if timers:
                self.click("expire", **draw.choice(timers))
            case 5:
                self.click(
                    draw.choice(["crash", "restart", "pause", "resume", "cut", "reconnect"]), node=node
                )
            case 6:
                self.click(draw.choice(["hold", "release", "heal", "partition"]), value=f"{node}_{other}")
            case 7 if self.hello["face"]["clients"]:
                self.click(
                    draw.choice(["read", "write"]), node=1 + node % 2, value=draw.choice(["", "stale"])
                )
            case _:
                self.click(
                    self.hello["face"]["takes"], node=node, value=draw.choice(["a", 'é"\\', "\n\u202e"])
                )
