"""Classes that serve each named workload, and wrong ones beside them."""

# ruff: noqa: RUF012 (each node gets a copy of `state`)

import quorate as q

STEADY = {"crashes": "0"}


class Echo(q.Node):
    workload = "echo"

    def on_echo(self, request):
        self.reply(request, request["echo"])


class Ids(q.Node):
    """Takes its ids from a service."""

    workload = "unique-ids"

    def on_generate(self, request):
        self.call("lin-tso", {"type": "ts"}, request)

    def on_answer(self, answer, request):
        self.reply(request, answer["ts"])


class CountedIds(q.Node):
    """Wrong after a crash."""

    workload = "unique-ids"
    state = 0

    def on_generate(self, request):
        self.state += 1
        self.reply(request, [self.id, self.state])


class Flood(q.Node):
    """Sends each message once, so a partition loses it."""

    workload = "broadcast"
    fault_model = STEADY
    state = []

    def on_broadcast(self, request):
        self.on_message(self.id, [request["message"]])
        self.reply(request)

    def on_add(self, request):
        self.on_broadcast({**request, "message": request["element"]})

    def on_read(self, request):
        self.reply(request, self.state)

    def on_message(self, sender, messages):
        new = [message for message in messages if message not in self.state]
        self.state += new
        for neighbor in self.neighbors if new else ():
            if neighbor != sender:
                self.send(neighbor, new)


class Gossip(Flood):
    def on_start(self):
        self.set_timer("again", 1)

    def on_timer(self, name):
        self.send_all(self.state)
        self.on_start()


class Counter(q.Node):
    """Each node counts its own additions, and tells the others."""

    fault_model = STEADY

    def on_start(self):
        self.state = {node: [0, 0] for node in [self.id, *self.peers]}  # how many additions, and their sum
        self.set_timer("tell", 0.5)

    def on_add(self, request):
        count, total = self.state[self.id]
        self.state[self.id] = [count + 1, total + request["delta"]]
        self.reply(request)

    def on_read(self, request):
        self.reply(request, sum(total for _, total in self.state.values()))

    def on_timer(self, name):
        self.send_all(self.state[self.id])
        self.set_timer("tell", 0.5)

    def on_message(self, sender, message):
        self.state[sender] = max(self.state[sender], message)


class Proxy(q.Node):
    """Hands each request of lin-kv to a service."""

    workload = "lin-kv"
    service = "lin-kv"

    def on_request(self, request):
        self.call(self.service, request, request)

    def on_answer(self, answer, request):
        if answer["type"] == "error":
            self.fail(request, answer["code"])
        else:
            self.reply(request, answer.get("value"))


class Alone(q.Node):
    """Executes each request on data of its own: right only with one node."""

    fault_model = STEADY
    state = {}

    def on_txn(self, request):
        steps = []
        for kind, key, value in request["txn"]:
            if kind != "r":
                self.state[key] = value if kind == "w" else [*self.state.get(key, []), value]
            steps.append([kind, key, self.state.get(key) if kind == "r" else value])
        self.reply(request, steps)

    def on_send(self, request):
        log = self.state.setdefault(request["key"], [])
        log.append([len(log), request["msg"]])
        self.reply(request, len(log) - 1)

    def on_poll(self, request):
        self.reply(request, {key: self.state.get(key, [])[at:][:3] for key, at in request["offsets"].items()})

    def on_commit_offsets(self, request):
        self.reply(request)

    def on_list_committed_offsets(self, request):
        self.reply(request, {})

    def on_enqueue(self, request):
        self.state.setdefault("queue", []).append(request["value"])
        self.reply(request)

    def on_dequeue(self, request):
        self.reply(request, self.state["queue"].pop(0) if self.state.get("queue") else None)


class Central(Alone):
    """Node 1 executes all requests, each at most once, and answers the clients of the others."""

    def on_request(self, request):
        if self.id == 1:
            self.on_message(1, request)
        else:
            self.send(1, request)

    def on_message(self, sender, request):
        if request["msg_id"] > self.state.get(request["client"], 0):
            self.state[request["client"]] = request["msg_id"]
            super().on_request(request)


class Queue:
    def __init__(self):
        self.items = []

    def enqueue(self, value):
        self.items.append(value)

    def dequeue(self):
        return self.items.pop(0) if self.items else None


class CentralQueue(Central):
    model = Queue


class SplitQueue(Alone):
    model = Queue


class Replicas(q.Node):
    """The node that is asked tells the others, and all reply."""

    workload = "echo"
    clients = {"replies": "f+1", "resend_after": "200ms"}

    def on_echo(self, request):
        self.send_all(request)
        self.on_message(self.id, request)

    def on_message(self, sender, request):
        self.reply(request, request["echo"])


class Liar(Replicas):
    def on_message(self, sender, request):
        for _ in range(3):
            self.reply(request, "a lie")


class Mute(q.Node):
    def on_request(self, request):
        pass

    def on_message(self, sender, message):
        pass
