"""A shared variable that can be read and assigned."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from quorate._user.objects.shared_code import Key, Shared, path_of
from quorate._user.objects.state import HOLDERS
from quorate._user.sharing.shared_watch import JUDGES

ABSENT = object()


@dataclass(frozen=True, eq=False)
class Place:
    """A variable: an item of a dict of globals, or an attribute of a class, module, cell or function."""

    name: str
    holder: Any
    key: str

    def words(self) -> str:
        """What a message calls it."""
        once = self.key.endswith("defaults__")
        return f"{self.name}, which Python creates only once" if once else f"the variable {self.name}"

    def get(self) -> Any:
        """Its value, or ABSENT."""
        if isinstance(self.holder, dict | type):
            return (self.holder if isinstance(self.holder, dict) else vars(self.holder)).get(self.key, ABSENT)
        return getattr(self.holder, self.key)

    def set(self, value: Any) -> None:
        """Assigns to it. ABSENT deletes it."""
        if isinstance(self.holder, dict):
            self.holder.pop(self.key, None) if value is ABSENT else self.holder.update({self.key: value})
        elif value is not ABSENT:
            setattr(self.holder, self.key, value)
        elif self.key in vars(self.holder):
            delattr(self.holder, self.key)


def place_of(owner: Any, key: Key) -> Place:
    where, name = key
    if where == "cell":
        return Place(name, owner.__closure__[owner.__code__.co_freevars.index(name)], "cell_contents")
    return Place(path_of(owner, key), owner.__globals__ if where == "global" else owner, name)


def places_of(kind: type) -> list[Place]:
    """Every variable with data that the handlers of a class can reach by name."""
    found: dict[tuple[int, str], Place] = {}
    for owner, variables in Shared([kind], JUDGES).holders.values():
        for key, value in variables.items():
            if not isinstance(value, (*HOLDERS, property, classmethod, staticmethod)):
                place = place_of(owner, key)
                found[id(place.holder), place.key] = place
    return list(found.values())
