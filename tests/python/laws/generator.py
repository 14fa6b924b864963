"""Generates a script from a seed, by a grammar.

A rule has alternatives, separated by `|` or by lines. In an alternative, `<rule>` is replaced by one of that
rule's alternatives, and `<rule?>` mostly by nothing. Repeating an alternative makes it more likely.
"""

import contextlib
import functools
import random
import re

import quorate as q
from abilities import SERVE_USERS

from .script import Call, Script
from .world import LOGS, STORES, World

OPTIONS = """
    nodes=1 | nodes=2 | nodes=4 | nodes=5 | nodes=5 | nodes=7 | timeout=0.4 | timeout=2 | delay='10ms'
    sync='5ms' | sessions=1 | detector='timeout' | detector='phi' | message_time='100us' | card=100000
    client_retry='30ms' | repair='restart' | repair='replace' | repair=restart_the_dead | profile='wan'
    shards=2 | shards=3 | replace_after=0.3 | spares=2 | spares=2 | spares=1 | cache_lease='200ms'
    lease='100ms' | snapshot_threshold=3 | snapshot_keep=0 | pre_vote=False | check_quorum=False
    witnesses=1 | mode='semi-sync' | sloppy=True | thrifty=True | form='presumed-commit' | quorum='all'
    merge='last' | merge=join | acceptors=2 | max_pending=1 | max_waiting=1 | max_transactions=1
    max_reads=1 | max_append_bytes=1 | cooperative=False | copies=2 | forward=False | replicas=2
    delay_kind='pareto' | disk='memory' | checkpoint_time='300ms' | replay_time='5ms'
"""

ARGUMENTS = {
    "span": "0.002 | 0.05 | 0.2 | 0.5 | 1.0",
    "chance": "0.1 | 0.5 | 1.0",
    "key": "'a' | 'a' | 'b' | 'p/1' | 'p/2'",
    "node": "<number> | <number> | <role>",
    "nodes": "<node> | <node> | <node> | <node> | <node> | 'random' | 'all' | 'minority' | 'majority'",
    "at_node": "node=<node>",
    "wait": "timeout=0.0 | timeout=0.001 | timeout=0.1 | timeout=<span> | timeout=3.0 | timeout=<wrong>",
    "wrong": "-1 | 'soon'",
    "when": "at=<span> | at=<span> | every=0.3, until=1.0",
    "lasts": "<when?> | <when?>, for_=0.1 | <when?>, for_=<span>",
    "on": "on='leader' | on='persist' | on='send' | on='commit'",
    "link": "link=<pair> | from_=<node> | to='c1'",
    "one_way": "one_way=True",
    "disk": "disk='kept' | disk='kept' | disk='wiped' | disk='damaged' | effect=2",
    "groups": "'halves' | 'leader' | 'bridge' | [<pair>] | [[<node>, 'c1']]",
    "condition": "'leader' | 'replicated' | 'settled' | 'idle' | 'commit >= 3' | has_leader",
    "size": "clients=1, operations=6 | clients=3, operations=12 | clients=3, duration=0.3",
    "pace": "think=0.02 | think=0.02, timeout=0.1 | rate=100 | rate=100, retry_after='20ms..1s' | via=2",
    "mix": "transactions='bank' | transactions='list-append' | transactions='prefixes' | ttl=0.2",
    "votes": "refuse=[<number>] | read_only=[<number>] | coordinator=<node>",
    "read": "read='stale' | read='follower' | read='leased' | read='cached'",
    "client": "k1 | k2 | k3",
}

CALLS = {
    "fault": """
        c.crash(<nodes>, <disk?>, <lasts>) | c.crash(<nodes>, <on?>, <lasts>) | c.crash(<node>, for_=<span>)
        c.restart(<number>, <when?>) | c.restart('all') | c.pause(<nodes>, <on?>, <lasts>) | c.resume('all')
        c.isolate(<node>, <on?>, <lasts>) | c.isolate('c1', <lasts>) | c.heal(<when?>) | c.heal() | c.cancel()
        c.partition(<groups>, <one_way?>, <lasts>) | c.cut(<pair>, <one_way?>, <lasts>) | c.reconnect(<pair>)
        c.loss(<chance>, <link?>, <lasts>) | c.duplicate(<chance>, <link?>, <lasts>)
        c.reorder(<chance>, <link?>, <lasts>) | c.corrupt(<chance>, <link?>, <lasts>)
        c.delay(<span>, <link?>, <lasts>) | c.bandwidth(20000, <link?>, <lasts>)
        c.skew(<nodes>, offset=-0.1, drift=500, <lasts>) | c.slow(<nodes>, 0.01, <lasts>)
        c.slow(<node>, 0.01, disk=True, for_=<span>) | c.fill_disk(<nodes>, <lasts>) | c.free_disk('all')
        c.lose(on='send', count=3) | c.postpone(on='send', delay=<span>) | <decline> | <by_hand> | <by_hand>
    """,
    "decline": """
        c.leak(<node>, within=0.5, <lasts>) | c.hog(<node>, within=0.5, <lasts>) | c.relieve('all')
        c.wear(<node>, within=0.5, <lasts>)
    """,
    "by_hand": "c.hold() | c.deliver(to=<number>) | c.deliver(from_=<number>) | c.expire(<number>, <number>)",
    "time": """
        c.run(<span>) | c.run(<span>) | c.run(<span>) | c.run_until(<condition>, <span>) | c.step(30)
        c.wait_leader(<wait?>) | c.wait_leader(other_than=<number>, timeout=<span>) | c.step()
    """,
    "request": """
        c.propose(<value>, <at_node?>, <wait?>) | c.propose_later(<value>, <at_node?>)
        c.propose_many([<value>, 'more'], <at_node?>, <wait?>) | c.propose_later(<value>) | c.stop_load()
        c.load(<size>, <pace>, <work>) | c.load(<size>, <pace>, <work>, wait=False)
    """,
    "of_log": "c.transfer(<wait?>) | c.transfer(<node>, <wait?>) | c.checkpoint(<wait?>)",
    "of_spares": """
        c.add(<wait?>) | c.add() | c.promote(<spare>, <wait?>) | c.remove(<node>, <wait?>)
        c.apply('{"directives": [{"do": "add", "at": 0.3}]}')
    """,
    "of_shards": "c.move(<key>, 1, <when?>) | c.move(<key>, 2, <when?>) | c.balance()",
    "of_election": "c.elect(<node>, <wait?>) | c.elect_later()",
    "of_commit": "c.transaction(<pair>, <votes?>, <wait?>) | c.transaction_later(<pair>, <votes?>)",
    "of_pending": "<pending>.result(<wait?>) | <pending>.result(<wait>) | <pending>.done",
    "of_lock": """
        <lock>.release(<wait?>) | <lock>.renew(<wait?>) | <lock>.keep() | <lock>.held | <lock>.left
        <client>.put('bound', <value>, lock=<lock>) | <client>.put('fenced', <value>, token=<lock>.token)
    """,
    "of_siblings": "<client>.put(<key>, <value>, context=<siblings>.context)",
    "of_client": "<client>.close() | c.client() | c.client(via=<number>) | <client>.name",
    "keys": """
        <client>.put(<key>, <value>, <wait?>) | <client>.put(<key>, '1') | <client>.delete(<key>, <wait?>)
        <client>.get(<key>, <read?>, <wait?>) | <client>.get(<key>) | <client>.start('put', <key>, <value>)
    """,
    "kv": """
        <keys> | <keys> | <keys> | <keys> | <client>.append(<key>, <value>, <wait?>)
        <client>.cas(<key>, '1', <value>, <wait?>) | <client>.cas(<key>, None, <value>)
        <client>.scan(prefix='p/', <read?>) | <client>.start('append', <key>, <value>)
        <client>.get_bytes(<key>)
    """,
    "coordination": """
        <client>.transact(Copy(<key>, <key>, <value>), <wait?>) | <client>.get_many(['a', 'p/1'], <wait?>)
        <client>.get_many([])
        <client>.delete(prefix='p/') | <client>.locks(<wait?>) | <client>.wait(<key>, 2, timeout=<span>)
        <client>.start_wait(<key>, 2, timeout=<span>) | <client>.start_lock('L', ttl=0.2, timeout=<span>)
        <client>.lock('L', ttl=0.2, timeout=<span>) | <client>.lock('L', ttl=5.0, timeout=<span>)
    """,
    "counter": "<client>.add(<number>, <wait?>) | <client>.read(<read?>) | <client>.start('add', '', '10')",
    "register": "<client>.write(<value>, <wait?>) | <client>.read(<read?>, <wait?>)",
    "mutex": "<client>.acquire('L', '', <wait?>) | <client>.release('L', '', <wait?>)",
    "Tape": "<client>.call(<value>, <wait?>) | <client>.call('top', read=True) | <client>.start_call('s')",
    "look": """
        c.status() | c.check() | c.faults() | c.leaders() | c.measures() | c.load_report() | c.history()
        c.under_way() | c.timers() | c.diagnose() | c.plot_svg() | c.tell(max(c.events - 20, 0)) | c.fork()
        c.node(1) | c.log(1) | c.value(1, <key>) | c.state(1) | c.trace | c.tracebacks
        c.fingerprint | c.hash | c.events | c.now | c.leader | c.members | c.nodes | k1.owner
    """,
}

ROLES = {
    "primary-backup": "'primary' | 'backup'",
    "chain-replication": "'head' | 'middle' | 'tail'",
    "paxos": "'acceptor' | 'proposer'",
    "Gossip": "'hub' | 'spoke'",
    **dict.fromkeys(["2pc", "3pc"], "'coordinator' | 'participant'"),
    **dict.fromkeys(["versions", "floodset", "benor"], "<number>"),
}
MACHINES = {"'kv'": "kv", "'counter'": "counter", "'register'": "register", "'lock'": "mutex", "Tape": "Tape"}


@functools.cache
def alternatives(rule):
    return re.split(r"\s*[|\n]\s*", rule.strip())


class Grammar:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.rules = {name: list(alternatives(rule)) for name, rule in (ARGUMENTS | CALLS).items()}

    def expand(self, text):
        def choose(match):
            is_left_out = match[2] and self.random.random() < 0.7
            return "" if is_left_out else self.expand(self.random.choice(self.rules[match[1]]))

        return re.sub(r"<(\w+)(\?)?>", choose, text)

    def call(self, rule, name="_"):
        self.rules["value"] = [f"'v-{name}'"]
        return Call.parse(f"{name} = " + re.sub(r"((?<=, )|(?<=\()), ", "", self.expand(f"<{rule}>")))


class Generator(Grammar):
    """A grammar for one cluster. Most of its calls suit that cluster."""

    def __init__(self, seed):
        super().__init__(seed)
        self.protocol = self.random.choice([*LOGS * 6, *STORES, *SERVE_USERS, "Gossip", "Gossip"])
        self.cluster = self.choose_options()
        self.machine = MACHINES[self.cluster.named.get("machine", "'kv'")]
        nodes = range(1, int(self.cluster.named.get("nodes", 3)) + 1)
        work = "<mix?>" * (self.protocol in LOGS and self.machine == "kv")
        self.rules |= {
            "number": [*map(str, nodes)] * 6 + ["<spare>"],
            "spare": [str(len(nodes) + 1)],
            "pair": [str([a, b]) for a in nodes for b in nodes if a != b] or ["[1, 1]"],
            "role": alternatives(ROLES.get(self.protocol, "'leader' | 'leader' | 'follower'")),
            "work": ["commands=['{value}'], queries=['top']" if self.machine == "Tape" else work],
        }
        self.rules |= {"pending": [], "lock": [], "siblings": []}

    def choose_options(self):
        """Tries some options, and keeps those that the cluster accepts."""
        protocol = self.protocol if self.protocol == "Gossip" else repr(self.protocol)
        cluster = Call("c", "q", "Cluster", (protocol,), {}).given(seed=self.random.randrange(999), timeout=1)
        options = self.random.sample(alternatives(OPTIONS), self.random.randint(0, 16))
        if self.protocol in STORES and self.protocol != "versions" and self.random.random() < 0.4:
            options.append(f"machine={self.random.choice(list(MACHINES))}")
        for option in options:
            more = Call("c", "q", "Cluster", cluster.args, cluster.named | dict([option.split("=")]))
            with contextlib.suppress(q.UsageError):
                World(more).c.close()
                cluster = more
        return cluster

    def weights(self):
        protocol, options = self.protocol, self.cluster.named
        return {
            "fault": 6,
            "time": 4,
            "request": 4,
            "keys" if protocol == "versions" else self.machine: 5 * (protocol in STORES),
            "coordination": 4 * (protocol in LOGS and self.machine == "kv"),
            "of_client": 0.7 * (protocol in STORES),
            "of_log": 2 * (protocol in LOGS),
            "of_spares": 4 * ("spares" in options),
            "of_shards": 2 * ("shards" in options),
            "of_election": 4 * (protocol in ("bully", "ring", "timestamp")),
            "of_commit": 6 * (protocol in ("2pc", "3pc")),
            **{f"of_{kind}": 4 * bool(self.rules[kind]) for kind in ("pending", "lock", "siblings")},
        }

    def calls(self, letter, most):
        for number in range(self.random.randint(1, most)):
            weights = self.weights()
            call = self.call(*self.random.choices(list(weights), weights.values()), f"{letter}{number}")
            if call.method.startswith("start") or call.method.endswith("_later"):
                self.rules["pending"].append(call.name)
            if call.method in ("lock", "client"):
                self.rules[call.method].append(call.name)
            if call.method == "get" and self.protocol == "versions":
                self.rules["siblings"].append(call.name)
            yield call


def generate(seed):
    g = Generator(seed)
    before = (Call.parse("warm = c.run(0.5)"),) * g.random.randint(0, 1) + tuple(g.calls("a", 14))
    at_fork = {name: list(rule) for name, rule in g.rules.items()}
    detour = tuple(g.calls("d", 6))
    g.rules = at_fork
    return Script(g.cluster, before, detour, tuple(g.calls("b", 14)))
