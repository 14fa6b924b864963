"""A cluster that is still open when Python exits."""

import subprocess
import sys

SCRIPT = """
import sys
import quorate as q

class Idle(q.Node):
    def on_start(self):
        pass

sys.kept = q.Cluster(Idle), sys.modules["quorate._user.hosting.scripts"]
"""


def test_nodes_may_outlive_the_globals_of_the_package():
    ended = subprocess.run([sys.executable, "-c", SCRIPT], capture_output=True, text=True, check=True)
    assert not ended.stderr


IN_A_CYCLE = """
import quorate as q

class Idle(q.Node):
    def on_start(self):
        pass

c = q.Cluster(Idle)  # its nodes keep it alive, through the globals of their methods
c.run(1)
"""


def test_a_cluster_that_its_own_nodes_keep_ends_in_silence(tmp_path):
    (script := tmp_path / "script.py").write_text(IN_A_CYCLE)
    ended = subprocess.run([sys.executable, script], capture_output=True, text=True, check=True)
    assert not ended.stderr
