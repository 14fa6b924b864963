"""Wrong: a message says "one more", so its copy is counted too."""

from model import Counter


class CountsCopies(Counter):
    def tell(self):
        self.send_all("one more")

    def on_message(self, sender, message):
        if message == "one more":
            message = {sender: self.state["counts"].get(sender, 0) + 1}
        self.merge(message)
