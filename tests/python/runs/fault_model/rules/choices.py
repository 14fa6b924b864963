"""Which nodes a selector, a role or the shape of a partition may choose."""

from itertools import combinations, pairwise, permutations, product

from ..case import RANDOM, sides_of


def partitions(nodes, shape, special, given):
    """Each legal partition, as its sides and its cut links. One of `special` is alone, or the bridge."""

    def split(*groups):
        pairs = (
            [(groups[0], other) for other in groups[1:]] if given.get("one_way") else permutations(groups, 2)
        )
        return sides_of(groups), {link for pair in pairs for link in product(*pair)}

    def without(*some):
        return [one for one in nodes if one not in some]

    def halves(some):
        return [
            split(half, [one for one in some if one not in half])
            for half in combinations(some, len(some) // 2)
        ]

    def ring(order):
        near = set(pairwise((*order, order[0])))
        return (), {link for link in permutations(nodes, 2) if link not in near and link[::-1] not in near}

    match shape:
        case "one":
            return [split([one], without(one)) for one in special]
        case "halves":
            return halves(nodes)
        case "bridge":
            return [option for one in special for option in halves(without(one))]
        case "ring":  # of four or five nodes, in which two neighbours make a majority
            return [ring((nodes[0], *rest)) for rest in permutations(nodes[1:]) if rest[0] < rest[-1]]
    groups = given["groups"]
    return [split(*groups, *([one] for one in without(*(one for group in groups for one in group))))]


class Choices:
    def with_role(self, step, role):
        """Without the nodes that have this very fault, unless from the occurrence that it replaces."""
        kind = "partition" if step.verb == "isolate" else step.verb
        taken = {
            one.node
            for one in self.faults
            if (one.kind, one.step.given.get("delay")) == (kind, step.given.get("delay"))
            and (kind == "pause" or one.step is not step)
            and (kind != "slow" or one is self.latest(kind, one.node))
        }
        return [one for one, node in self.nodes.items() if node.role == role and one not in taken]

    def select(self, target, among, rows_of):
        if target not in RANDOM:
            return list(self.nodes) if target == "all" else [target]
        n = len(self.nodes)
        size = {"random": 1, "minority": (n - 1) // 2, "majority": n // 2 + 1}[target]
        return self.choose(list(combinations(among, min(size, len(among)))), rows_of)

    def choose(self, options, rows_of):
        """One of the legal choices. Those that `faults()` names come first; `judge` tries the others."""
        if len(options) == 1:
            return options[0]
        options.sort(key=lambda one: -sum(bool(self.unmatched[*row, self.now]) for row in rows_of(one)))
        self.options.append(len(options))
        if len(self.guesses) < len(self.options):
            self.guesses.append(0)
        return options[self.guesses[len(self.options) - 1]]
