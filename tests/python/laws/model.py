"""A store as a dict. A write without an answer may happen at any later time, or never."""

from .world import need

READS = {"get", "get_bytes", "read", "scan", "get_many"}
WRITES = {"put", "write", "append", "cas", "add", "delete", "transact"}


def answer(store, method, args):
    """Executes one operation on the dict."""
    match method, args:
        case "get" | "get_bytes", [key]:
            return store.get(key)
        case "read", []:
            return store.get("")
        case "get_many", [keys]:
            return [store.get(key) for key in keys]
        case "scan", []:
            return sorted([key, value] for key, value in store.items() if key.startswith("p/"))
        case "delete", []:
            return len([store.pop(key) for key in list(store) if key.startswith("p/")])
        case "delete", [key]:
            return store.pop(key, None) is not None
        case "transact", [work]:
            return work(store)
        case "cas", [key, expected, value]:
            swaps = store.get(key) == expected
            store |= {key: value} if swaps else {}
            return swaps
        case "add", [*_, delta]:
            store[""] = str(int(store[""]) + int(delta))
            return int(store[""])
        case "append", [key, value]:
            store[key] = store.get(key, "") + value
            return len(store[key])
    store[args[0] if method == "put" else ""] = args[-1]
    return None


class Possible:
    """The possible states. Each is the content of the store, and the names of the writes that may come."""

    def __init__(self, store):
        self.states, self.writes = {(frozenset(store.items()), frozenset())}, {}

    def may_happen(self, name, method, args):
        self.writes[name] = method, args
        self.states = {(content, coming | {name}) for content, coming in self.states}

    def has_happened(self, name):
        self.states = {state for state in self.later() if name not in state[1]}

    def has_returned(self, method, args, result):
        stores = [(dict(content), coming) for content, coming in self.later()]
        self.states = {
            (frozenset(s.items()), rest) for s, rest in stores if answer(s, method, args) == result
        }
        need(self.states, f"{method} returns what no dict would", result)

    def later(self):
        found, todo = set(self.states), list(self.states)
        for content, coming in todo:
            for name in coming:
                answer(store := dict(content), *self.writes[name])
                if (state := (frozenset(store.items()), coming - {name})) not in found:
                    found.add(state)
                    todo.append(state)
        return found
