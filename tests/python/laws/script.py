"""A user's script: lines of Python, each with one call. The lines are also data, so laws can rewrite them."""

import ast
import textwrap
from dataclasses import dataclass, replace


@dataclass(frozen=True, eq=False)
class Call:
    """``name = target.method(*args, **named)``. Arguments are source code. A property has `args` None."""

    name: str
    target: str
    method: str
    args: tuple | None
    named: dict

    @classmethod
    def parse(cls, line):
        statement = ast.parse(line).body[0]
        name = statement.targets[0].id if isinstance(statement, ast.Assign) else "_"
        call = statement.value
        if isinstance(call, ast.Attribute):
            return cls(name, call.value.id, call.attr, None, {})
        named = {word.arg: ast.unparse(word.value) for word in call.keywords}
        return cls(name, call.func.value.id, call.func.attr, tuple(map(ast.unparse, call.args)), named)

    def given(self, **named):
        return replace(self, named=self.named | {name: repr(value) for name, value in named.items()})

    def without(self, *names):
        return replace(self, named={name: value for name, value in self.named.items() if name not in names})

    @property
    def source(self):
        if self.args is None:
            return f"{self.target}.{self.method}"
        words = [*self.args, *(f"{name}={value}" for name, value in self.named.items())]
        return f"{self.target}.{self.method}({', '.join(words)})"

    def __str__(self):
        return f"{self.name} = {self.source}"


@dataclass(frozen=True)
class Script:
    """Its plain run is `before` and `after`. Some laws fork between them, and take the `detour` there."""

    cluster: Call
    before: tuple
    detour: tuple
    after: tuple

    @classmethod
    def parse(cls, text):
        text, _, after = textwrap.dedent(text).partition("# after")
        before, _, detour = text.partition("# detour")
        parts = [tuple(map(Call.parse, part.strip().splitlines())) for part in (before, detour, after)]
        return cls(parts[0][0], parts[0][1:], *parts[1:])

    @property
    def calls(self):
        return self.before + self.after

    @property
    def protocol(self):
        return self.cluster.args[0].strip("'")

    def mentions(self, *words):
        return any(word in str(call) for call in (self.cluster, *self.calls) for word in words)

    def __str__(self):
        lines = [self.cluster, *self.before]
        lines += ["# detour", *self.detour] if self.detour else []
        lines += ["# after", *self.after] if self.after else []
        return "\n".join(map(str, lines))
