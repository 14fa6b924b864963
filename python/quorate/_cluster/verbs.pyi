"""The methods that faults.py makes at run time, for type checkers; written by bindings/verbs.py."""

from collections.abc import Iterable
from typing import Literal, overload

from typing_extensions import Unpack

from quorate._bridge.ffi import Seconds
from quorate.types import Delay, End, Link, Nodes, When, WhenAndHowLong

class Verbs:
    def crash(
        self,
        node: Nodes,
        disk: Literal["kept", "unsynced", "wiped", "damaged", "gone", "lost"] = "unsynced",
        effect: int | None = None,
        *,
        guarded: bool = False,
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def restart(self, node: Nodes, **when: Unpack[When]) -> None: ...
    def pause(self, node: Nodes, **when: Unpack[WhenAndHowLong]) -> None: ...
    def resume(self, node: Nodes, **when: Unpack[When]) -> None: ...
    @overload
    def partition(
        self,
        groups: str | Iterable[Nodes] | None = None,
        *,
        shape: Literal["halves", "one", "leader", "ring", "bridge", "candidate"] | None = None,
        node: Nodes | None = None,
        one_way: bool = False,
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    @overload
    def partition(
        self,
        a: Nodes,
        b: Nodes,
        /,
        *more: Nodes,
        shape: Literal["halves", "one", "leader", "ring", "bridge", "candidate"] | None = None,
        node: Nodes | None = None,
        one_way: bool = False,
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def isolate(self, node: Nodes, **when: Unpack[WhenAndHowLong]) -> None: ...
    @overload
    def cut(
        self,
        link: Link | None = None,
        *,
        one_way: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    @overload
    def cut(
        self,
        a: End,
        b: End = "any",
        /,
        *,
        one_way: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    @overload
    def reconnect(
        self,
        link: Link | None = None,
        *,
        one_way: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[When],
    ) -> None: ...
    @overload
    def reconnect(
        self,
        a: End,
        b: End = "any",
        /,
        *,
        one_way: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[When],
    ) -> None: ...
    def heal(self, **when: Unpack[When]) -> None: ...
    def loss(
        self,
        probability: float,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def delay(
        self,
        delay: Delay,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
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
        **when: Unpack[WhenAndHowLong],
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
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def corrupt(
        self,
        probability: float,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def lose(self, message: str | int, **when: Unpack[When]) -> None: ...
    def postpone(self, message: str | int, delay: Seconds, **when: Unpack[When]) -> None: ...
    def skew(
        self,
        node: Nodes,
        offset: Seconds = 0.0,
        drift: float = 0.0,
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def slow(self, node: Nodes, delay: Seconds, **when: Unpack[WhenAndHowLong]) -> None: ...
    def lie(
        self,
        node: Nodes,
        probability: float,
        *,
        to: End = "any",
        from_: Nodes | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def bandwidth(
        self,
        rate: int,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> None: ...
    def fill_disk(self, node: Nodes, **when: Unpack[WhenAndHowLong]) -> None: ...
    def free_disk(self, node: Nodes = "all", **when: Unpack[When]) -> None: ...
    def leak(self, node: Nodes, within: Seconds = 10.0, **when: Unpack[WhenAndHowLong]) -> None: ...
    def hog(self, node: Nodes, within: Seconds = 10.0, **when: Unpack[WhenAndHowLong]) -> None: ...
    def wear(self, node: Nodes, within: Seconds = 10.0, **when: Unpack[WhenAndHowLong]) -> None: ...
    def relieve(self, node: Nodes = "all", **when: Unpack[When]) -> None: ...
    def move(self, slot: str | int, to: int, **when: Unpack[When]) -> None: ...
    def cancel(self, **when: Unpack[When]) -> None: ...
