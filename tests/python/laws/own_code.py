"""A user's code that scripts may name. prelude.lua has the same in Lua."""

import quorate as q


class Gossip(q.Node):
    """A counter with roles, a timer and a disk."""

    judged_by = ""

    def on_start(self):
        self.state = self.stored or 0
        self.become("hub" if self.id == 1 else "spoke")
        self.set_timer("gossip", 0.05)

    def on_propose(self, value, ticket):
        self.state += 1
        self.persist(self.state)
        self.reply(ticket, str(self.state))

    def on_timer(self, name):
        self.send_all(self.state)
        self.set_timer("gossip", 0.2)

    def on_message(self, sender, message):
        self.state = max(self.state, message)


class Tape(q.StateMachine):
    state = ""

    def apply(self, index, command):
        self.state = self.state[-40:] + command.decode()
        return self.state

    def query(self, command):
        return self.state

    def snapshot(self):
        return self.state.encode()

    def restore(self, snapshot):
        self.state = snapshot.decode()


class Copy:
    """The work of a transaction: it writes the beginning of one key's value, and a suffix, to another key."""

    def __init__(self, source, target, suffix):
        self.source, self.target, self.suffix = source, target, suffix

    def __call__(self, t):
        return self.write(t, t.get(self.source) or "")

    async def awaited(self, t):
        return self.write(t, await t.get(self.source) or "")

    def write(self, t, seen):
        t[self.target] = seen[:20] + self.suffix
        return seen


def restart_the_dead(request):
    return "restart" if request.what == "dead" else None


def has_leader(cluster):
    return cluster.leader is not None


def join(values):
    return "+".join(values)
