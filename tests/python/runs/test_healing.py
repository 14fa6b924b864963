"""The end of a named workload heals all faults."""

import quorate as q


class Echo(q.Node):
    workload = "echo"

    def on_echo(self, request):
        self.reply(request, request["echo"])


def test_a_fault_that_is_still_to_come_does_not_prevent_the_healing():
    with q.Cluster(Echo, nodes=2, time_limit=1) as c:
        c.apply(q.Plan().crash(1, at=0.5).pause(2, at=50))
        c.load()
        assert c.status().nodes[0].up
