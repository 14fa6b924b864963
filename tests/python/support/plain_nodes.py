"""Small classes for tests that grade. A grade loads the module of its class in two fresh processes, so this
one imports nothing but Quorate.
"""

import quorate as q


class Quiet(q.Node):
    """Does nothing."""


class Decides(q.Node):
    """A node decides every proposal in an instance of its own."""

    fault_model = {"crashes": "0"}  # noqa: RUF012

    def on_propose(self, value, ticket):
        self.decide(self.id << 40 | ticket, value)
        self.reply(ticket)


class Forgets(Decides):
    """Its decisions lack the outcome that the checker needs."""

    judged_by = "atomic-commit"


class Raises(Decides):
    def on_start(self):
        self.set_timer("t", 0.01)

    def on_timer(self, name):
        if self.id > 1:
            raise KeyError("lost")


class Silent(q.Node):
    def on_message(self, sender, message):
        pass


class Watched(Decides):
    byzantine = {4: Silent}  # noqa: RUF012
