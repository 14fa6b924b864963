"""What a new user meets first: the help of Cluster, and guesses from the textbooks."""

import inspect
import pydoc
import re

import pytest
import quorate as q


def test_the_help_of_cluster_opens_with_real_defaults():
    call = re.search(r"Cluster\(protocol.*", pydoc.plain(pydoc.render_doc(q.Cluster)))[0]
    assert "nodes=3" in call and call.count("=") <= 10
    shown = eval("q." + call.replace("*, ", ""), {"q": q, "options": {}})
    assert shown.status().options == q.Cluster().status().options
    assert "election_timeout" in inspect.signature(q.Cluster).parameters


@pytest.mark.parametrize(
    ("guess", "hint"),
    [
        ('q.Cluster("voting")', "did you mean 'floodset'"),
        ('q.Cluster(detector="heartbeat")', 'detector="timeout" waits'),
        ('q.Cluster(detector="adaptive")', 'detector="phi" adapts that time'),
        ('q.Cluster(detector="gmm")', 'detector="mixture"'),
        ("q.Cluster().damage", 'crash takes .*"damaged"'),
    ],
)
def test_a_term_of_the_textbooks_gets_a_hint(guess, hint):
    with pytest.raises((q.QuorateError, AttributeError), match=hint):
        eval(guess)
