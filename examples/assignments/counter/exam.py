"""The hidden exam of the counter: the public checks, on more seeds."""

from checks import *  # noqa: F403

seeds = 30
secret = "change this"
evidence = {"same-total": 20, "nothing-lost": 20, "nothing-invented": 20}
