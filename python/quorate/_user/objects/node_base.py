"""The base of `Node`, by which the packages below protocols/ know a node."""


class NodeBase:
    __slots__ = ()
