"""The methods that faults.py makes at run time, for type checkers; written by bindings/verbs.py."""

from collections.abc import Iterable

from quorate._bridge.ffi import Seconds
from quorate._cluster.client import Client

Node = int | str  # an id, or "leader", "follower", "random", "all", "majority", "minority"
End = int | str | Client  # a node's id, "any", or a client
Link = tuple[End, End]  # from, to
Delay = Seconds | dict[str, object]  # seconds, or a distribution: {"uniform": [a, b]}

class Verbs:
    def crash(
        self,
        node: Node,
        disk: str = "unsynced",
        effect: int | None = None,
        *,
        guarded: bool = False,
    ) -> None: ...
    def restart(self, node: Node) -> None: ...
    def pause(self, node: Node) -> None: ...
    def resume(self, node: Node) -> None: ...
    def partition(
        self,
        groups: str | Iterable[Iterable[int]],
        *,
        shape: str | None = None,
        node: Node | None = None,
        one_way: bool = False,
    ) -> None: ...
    def isolate(self, node: Node) -> None: ...
    def cut(self, link: Link, *, one_way: bool = False, from_: End = "any", to: End = "any") -> None: ...
    def reconnect(
        self,
        link: Link,
        *,
        one_way: bool = False,
        from_: End = "any",
        to: End = "any",
    ) -> None: ...
    def heal(self) -> None: ...
    def loss(
        self,
        probability: float,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
    ) -> None: ...
    def delay(
        self,
        delay: Delay,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
    ) -> None: ...
    def reorder(
        self,
        probability: float,
        spread: Delay = 0.01,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
    ) -> None: ...
    def duplicate(
        self,
        probability: float,
        spread: Delay = 0.01,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
    ) -> None: ...
    def corrupt(
        self,
        probability: float,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
    ) -> None: ...
    def lose(self, message: str | int) -> None: ...
    def postpone(self, message: str | int, delay: Seconds) -> None: ...
    def skew(self, node: Node, offset: Seconds = 0.0, drift: float = 0.0) -> None: ...
    def slow(self, node: Node, delay: Seconds) -> None: ...
    def lie(self, node: Node, probability: float, *, to: End = "any", from_: Node | None = None) -> None: ...
    def bandwidth(
        self,
        rate: int,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
    ) -> None: ...
    def fill_disk(self, node: Node) -> None: ...
    def free_disk(self, node: Node = "all") -> None: ...
    def leak(self, node: Node, within: Seconds = 10.0) -> None: ...
    def hog(self, node: Node, within: Seconds = 10.0) -> None: ...
    def wear(self, node: Node, within: Seconds = 10.0) -> None: ...
    def relieve(self, node: Node = "all") -> None: ...
    def move(self, slot: str | int, to: int) -> None: ...
    def cancel(self) -> None: ...
