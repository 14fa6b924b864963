"""Writes docs/reference/other-names.md: python docs/other_names.py. A test compares the page."""

from pathlib import Path

from quorate._other_names import OTHER_NAMES

HEAD = """# Other names

<!-- Written by docs/other_names.py from python/quorate/_other_names.py. Change that, and run it. -->

These names from earlier releases keep working. The manual, the examples and tab completion use the name in
the last column.

For a built-in protocol, `c.state(n)` is an alias of `inspect`. For a custom protocol, it returns the node's
`self.state`.

| owner | Python | Lua | use instead |
|---|---|---|---|
"""


def page() -> str:
    """The page, with one row for each name."""
    rows = [
        f"| `{owner}` | {python and f'`{python}`'} | {lua and f'`{lua}`'} | {use} |\n"
        for owner, python, lua, use in OTHER_NAMES
    ]
    return HEAD + "".join(rows)


if __name__ == "__main__":
    (Path(__file__).parent / "reference/other-names.md").write_text(page(), encoding="utf-8")
