"""A client of NATS JetStream. Each element of the set is a message in one stream."""

import asyncio

import nats
from nats.js.api import AckPolicy, ConsumerConfig
from quorate.adapter import serve


class Client:
    def __init__(self, node):
        self.run = asyncio.new_event_loop().run_until_complete
        self.connection = self.run(nats.connect(node.address, allow_reconnect=False))
        self.streams = self.connection.jetstream()

    def close(self):
        self.run(self.connection.close())

    def add(self, element):
        self.run(self.streams.publish("set", str(element).encode()))

    def read(self):
        config = ConsumerConfig(ack_policy=AckPolicy.NONE, mem_storage=True, inactive_threshold=1)
        consumer = self.run(self.streams.pull_subscribe("set", stream="set", config=config))
        count, messages = self.run(consumer.consumer_info()).num_pending, []
        while len(messages) < count:
            messages += self.run(consumer.fetch(count - len(messages)))
        self.run(consumer.unsubscribe())
        return [int(message.data) for message in messages]


serve(Client)
