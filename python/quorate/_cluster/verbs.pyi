"""The methods that faults.py makes at run time, for type checkers; written by bindings/verbs.py."""

from collections.abc import Iterable, Mapping
from typing import Literal, Unpack, overload

from quorate._bridge.ffi import Seconds
from quorate._cluster.plan import Plan
from quorate.types import Delay, End, Link, Nodes, When, WhenAndHowLong

class Verbs(_Returning[None]): ...
class PlanVerbs(_Returning[Plan]): ...

class _Returning[R]:
    def crash(
        self,
        node: Nodes | None = None,
        disk: Literal["kept", "unsynced", "wiped", "damaged", "gone", "lost"] = "unsynced",
        effect: int | None = None,
        *,
        guarded: bool = False,
        grace: Seconds | None = None,
        probability: float | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def restart(self, node: Nodes, **when: Unpack[When]) -> R: ...
    def pause(
        self,
        node: Nodes | None = None,
        *,
        probability: float | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def resume(self, node: Nodes, **when: Unpack[When]) -> R: ...
    @overload
    def partition(
        self,
        groups: str | Iterable[Nodes] | None = None,
        *,
        shape: Literal["halves", "one", "leader", "ring", "bridge", "candidate"] | None = None,
        node: Nodes | None = None,
        one_way: bool = False,
        probability: float | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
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
        probability: float | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def isolate(
        self,
        node: Nodes | None = None,
        *,
        probability: float | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    @overload
    def cut(
        self,
        link: Link | None = None,
        *,
        one_way: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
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
    ) -> R: ...
    @overload
    def reconnect(
        self,
        link: Link | None = None,
        *,
        one_way: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[When],
    ) -> R: ...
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
    ) -> R: ...
    def heal(self, **when: Unpack[When]) -> R: ...
    def loss(
        self,
        probability: float,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def delay(
        self,
        delay: Delay,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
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
    ) -> R: ...
    def duplicate(
        self,
        probability: float | None = None,
        spread: Delay = 0.01,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        release: str | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def corrupt(
        self,
        probability: float,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def lose(
        self,
        message: str | int | Mapping[str, object] | None = None,
        *,
        link: Link | None = None,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        kind: str | None = None,
        like: str | None = None,
        probability: float | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def postpone(
        self,
        message: str | int | Mapping[str, object] | None = None,
        delay: Delay | None = None,
        *,
        link: Link | None = None,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        release: str | None = None,
        kind: str | None = None,
        like: str | None = None,
        probability: float | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def hold(
        self,
        *,
        draw: int | None = None,
        node: Nodes | None = None,
        in_model: bool = False,
        over: bool = False,
        **when: Unpack[When],
    ) -> R: ...
    def deliver(
        self,
        message: str | int | Mapping[str, object] | None = None,
        *,
        link: Link | None = None,
        from_: End = "any",
        to: End = "any",
        kind: str | None = None,
        like: str | None = None,
        copy: bool = False,
        draw: int | None = None,
        **when: Unpack[When],
    ) -> R: ...
    def expire(
        self,
        node: Nodes,
        timer: str | int,
        *,
        draw: int | None = None,
        **when: Unpack[When],
    ) -> R: ...
    def skew(
        self,
        node: Nodes,
        offset: Seconds = 0.0,
        drift: float = 0.0,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def slow(
        self,
        node: Nodes,
        delay: Seconds,
        *,
        disk: bool = False,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def lie(
        self,
        node: Nodes,
        probability: float,
        *,
        to: End = "any",
        from_: Nodes | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def bandwidth(
        self,
        rate: int,
        link: Link | None = None,
        *,
        both: bool = False,
        from_: End = "any",
        to: End = "any",
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def fill_disk(self, node: Nodes, **when: Unpack[WhenAndHowLong]) -> R: ...
    def free_disk(self, node: Nodes = "all", **when: Unpack[When]) -> R: ...
    def leak(self, node: Nodes, within: Seconds = 10.0, **when: Unpack[WhenAndHowLong]) -> R: ...
    def hog(self, node: Nodes, within: Seconds = 10.0, **when: Unpack[WhenAndHowLong]) -> R: ...
    def wear(
        self,
        node: Nodes,
        within: Seconds = 10.0,
        *,
        eio: Literal["write", "sync", "all"] | None = None,
        **when: Unpack[WhenAndHowLong],
    ) -> R: ...
    def relieve(self, node: Nodes = "all", **when: Unpack[When]) -> R: ...
    def move(self, slot: str | int, to: int, **when: Unpack[When]) -> R: ...
    def cancel(self, **when: Unpack[When]) -> R: ...
