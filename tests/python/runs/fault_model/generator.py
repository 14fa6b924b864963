"""Draws a case from a seed."""

import random

from .case import RANDOM, ROLES, WORDS, Case

VERBS = {
    "stops": "crash crash crash restart pause pause pause resume",
    "restarts": "crash crash crash crash restart isolate",
    "backlogs": "pause pause isolate cut delay",
    "exhaustion": "leak hog hog relieve relieve resume crash",
    "clocks": "slow slow slow skew skew pause",
    "cuts": "partition partition isolate cut cut reconnect reconnect heal",
    "speed": "delay delay delay bandwidth bandwidth slow heal",
    "messages": "loss corrupt duplicate duplicate duplicate reorder lose postpone heal",
    "control": "cancel hold hold heal crash",
}
LASTING = (
    "crash pause slow skew hog leak partition isolate cut loss corrupt delay bandwidth reorder duplicate"
)
DISKS = ("wiped", "wiped", "kept", "lost")
TRIGGERS = "send send:ping send:back receive receive:ping receive:back timer start note:red note:blue"


class Generator:
    """Each case takes few families of faults, nodes and instants, so that its faults meet."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.pick, self.seed = self.random.choice, seed
        self.nodes = self.pick((3, 3, 3, 4, 5))
        self.ids = range(1, self.nodes + 1)
        self.favourite = self.pick(self.ids)
        self.verbs = " ".join(self.random.sample(list(VERBS.values()), self.pick((1, 1, 1, 2, 3, 9)))).split()
        self.grid = self.pick((0.01, 0.05, 0.1))
        self.trigger_share = self.pick((0, 0.3, 0.5))
        self.triggers = self.pick((TRIGGERS, "start send:back receive:back")).split()
        self.sends = ["send", "send:ping", "send:back"]
        self.talks = bool(self.trigger_share) and self.chance(0.2)
        if self.talks:
            self.sends += [f"send:{word}" for word in self.random.sample(WORDS, 6)]
            self.triggers = [*self.sends, f"receive:{self.pick(WORDS)}", "timer"]
            self.verbs += ["crash", "pause", "isolate"]  # which take triggers

    def chance(self, probability):
        return self.random.random() < probability

    def time(self, low, high):
        return round(
            self.grid * self.random.randint(low and max(1, round(low / self.grid)), round(high / self.grid)),
            2,
        )

    def span(self):
        """A delay, which is odd like the class's periods."""
        return self.random.randrange(10**6, self.pick((20, 100, 400)) * 10**6) / 1e9

    def node(self, *words):
        if words and self.chance(0.4):
            return self.pick(words)
        return self.favourite if self.chance(0.7) else self.pick(self.ids)

    def link(self):
        a = self.node()
        b = self.pick([one for one in self.ids if one != a][:2])
        return self.pick(((a, b), (b, a), (a, "any"), ("any", a)))

    def case(self):
        times = sorted(self.time(0, 0.6) * self.chance(0.6) for _ in range(self.pick((1, 1, 2, 3, 4))))
        parts = []
        for i, time in enumerate(times, 1):
            is_call = self.chance(0.4) and len(times) > 1
            # A later call would end a hold, and cancel the rest of its plan.
            verbs = [verb for verb in self.verbs if verb != "hold" or i == len(times)]
            size = 1 if is_call else self.random.randint(2, 8 if len(times) < 3 else 4)
            parts.append((time, is_call, [self.step(self.pick(verbs), not j, is_call) for j in range(size)]))
        if self.chance(
            0.6 if "cancel" in self.verbs else 0.15
        ):  # mostly beside steps that act on other plans
            place = self.random.randrange(len(parts))
            parts.insert(place, (parts[place][0], False, [self.random_step()]))
        return Case(self.seed, self.nodes, parts, talks=self.talks)

    def random_step(self):
        length = self.pick((0.02, 0.05, 0.2))
        if self.chance(0.65):
            return "random", {
                "mttf": self.pick((0.2, 0.5)),
                "mttr": length,
                "of": self.pick(("nodes", "links", "links", "disks", "disks")),
                "distribution": self.pick(("exponential", "fixed", "weibull", "lognormal")),
            }
        verb = self.pick(("crash", "pause", "isolate", "skew"))
        uniform = {"uniform": [self.pick((0.002, 0.02, 0.2)), self.pick((0.3, 0.8))]}
        every = uniform if self.chance(0.8) else {"exponential": 0.2}
        return verb, self.arguments(verb) | {"node": self.node("random"), "every": every, "for_": length}

    def step(self, verb, is_first, is_call):
        given = self.arguments(verb)
        if verb in ("lose", "postpone") or (verb == "duplicate" and self.chance(0.3)):
            given.pop("probability", None)
            given |= {"on": self.pick(self.sends)} | self.repeats()
        elif verb in ("crash", "pause", "isolate", "cut", "partition") and self.chance(self.trigger_share):
            given = self.triggered(verb, given)
        lasts = verb in LASTING.split() and not (verb == "duplicate" and "on" in given)
        how = self.pick(("at", "at", "at", "after", "after", "every", "during"))
        if how == "during" and lasts and "on" not in given:
            begin = self.time(0, 0.6)
            return verb, given | {"during": (begin, round(begin + self.time(0.01, 0.4), 2))}
        if how == "every" and "on" not in given and given.get("shape") != "ring":
            given["every"] = self.time(0.1, 0.4)
            given |= {"start": self.time(0, 0.4)} if self.chance(0.5) else {}
            given |= {"until": round(self.time(0.4, 0.9) + 0.005, 3)} if self.chance(0.4) else {}
        elif how == "after" and not is_first:
            given["after"] = self.time(0, 0.2) * self.chance(0.7)
        elif is_call and given.get("node") in ROLES:  # a call for now fails if no node has the role
            given["at"] = self.time(0.01, 0.7)
        elif not self.chance(0.5 if is_call or "on" in given else 0.05):
            given["at"] = self.time(0, 0.7)
        if lasts and (
            self.chance(0.3 if verb == "hog" else 0.7)
            or "count" in given
            or isinstance(given.get("on"), list)
        ):
            at_once = verb == "crash" and "on" in given and self.chance(0.3)
            given["for_"] = (
                0 if at_once else min(self.time(0.01, 0.4), round(given.get("every", 1) - 0.05, 2))
            )
        return verb, given

    def repeats(self):
        return {key: self.pick((2, 3, 5)) for key in ("nth", "count") if self.chance(0.4)}

    def triggered(self, verb, given):
        on = self.pick(self.triggers)
        if "node" in given and verb != "partition":
            given = {key: value for key, value in given.items() if key != "node"}
            if self.chance(0.2):
                given["node"] = self.node()
            elif on.startswith(("send", "receive")) and self.chance(0.2):
                return {"node": "peer", "on": on}
        if "shape" in given:
            given = {"shape": "halves"}
        given |= {"on": on} | self.repeats() | ({"by": self.node()} if self.chance(0.4) else {})
        if "count" not in given and self.chance(0.2):
            given["on"] = [on, self.pick(self.triggers)]
        return given | ({"until": 0.805} if self.chance(0.1) else {})

    def arguments(self, verb):
        match verb:
            case "crash" | "pause":
                disk = {"disk": self.pick(DISKS)} if verb == "crash" and self.chance(0.3) else {}
                return {"node": self.node("all", "all", "all", "all", *RANDOM, *ROLES)} | disk
            case "restart" | "resume":
                return {"node": self.node("all", "all", "all", *RANDOM)}
            case "slow" if self.chance(0.2):
                return {"node": self.pick(ROLES), "delay": self.pick((0.020000003, 0.090000007))}
            case "slow":
                return {"node": self.node("all", *RANDOM), "delay": self.span() * self.chance(0.9)}
            case "skew":
                offset, drift = self.pick((0.005, -0.08, 3)), self.pick((0, 200, 100_000, -50_000))
                return {"node": self.node("all", *RANDOM), "offset": offset, "drift": drift}
            case "leak":
                return {"node": self.node("random"), "within": self.span()}
            case "hog":  # the manual does not say how a hog grows, so it grows for the shortest time
                return {"node": self.node("random"), "within": 0.001}
            case "relieve":
                return {"node": self.node("all")}
            case "isolate":
                return {"node": self.node("random", *ROLES)}
            case "partition":
                return self.partition()
            case "cut" | "reconnect":
                return {"link": self.link() if self.chance(0.95) else ("any", "any")} | self.flag("one_way")
            case "heal" | "cancel" | "hold":
                return {}
        given = {"link": self.link()} | self.flag("both") if self.chance(0.6) else {}
        if verb in ("loss", "corrupt", "duplicate", "reorder"):
            given["probability"] = int(self.chance(0.85))
        if verb in ("duplicate", "reorder"):
            given["spread"] = {"constant": self.span()}
        if verb in ("delay", "postpone"):
            given["delay"] = self.span() * (verb == "postpone" or self.chance(0.9))
        if verb == "bandwidth":
            given["rate"] = self.pick((100, 250, 500, 2000))
        return given

    def flag(self, name):
        return {name: True} if self.chance(0.3) else {}

    def partition(self):
        shape = self.pick(("groups", "groups", "halves", "one", "bridge", "ring"))
        if shape in ("one", "bridge"):
            return {"shape": shape} | ({"node": self.node()} if self.chance(0.3) else {})
        if shape == "halves" or (shape == "ring" and self.nodes > 3):
            return {"shape": shape}
        order = self.random.sample(self.ids, self.nodes - self.chance(0.3))
        middle = self.random.randrange(1, len(order))
        return {"groups": [order[:middle], order[middle:]]} | self.flag("one_way")


def generate(seed):
    return Generator(seed).case()
