"""Names that keep working, although another name does their job.

Completion and hints leave them out, docs/reference/upgrade.md lists them, and a test keeps them out of
the rest of the manual and the examples.
"""

# Its owner ("q": the module), the name in Python and in Lua ("": it is no other name there), and what to use.
OTHER_NAMES = (
    ("Cluster", "inspect", "inspect", "`node(n)`, which has the same fields, with numbers as numbers"),
    ("Cluster", "metrics", "metrics", "`status().counts`"),
    ("History", "json", "json", "`to_json()`"),
    ("SweepResult", "", "csv", "`to_csv()`"),
    ("q", "Ill", "", "`q.RepairRequest`"),
    ("q", "Ring", "ring", '`q.HashRing` (`q.hash_ring`). **To keep keys in place, give `dialect="xxh3"`**'),
)


def other_names(*owners: str) -> set[str]:
    """Those of these owners, in Python."""
    return {name for owner, name, _, _ in OTHER_NAMES if name and owner in owners}
