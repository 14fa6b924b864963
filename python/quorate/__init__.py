"""Build a cluster from fault-tolerance protocols, propose values, inject failures, get a verdict.

>>> import quorate as q
>>> with q.Cluster("raft", nodes=5, seed=7) as c:
...     old = c.wait_leader()
...     c.propose("x = 1")
...     c.crash(old)
...     c.wait_leader()
...     print(c.check())

A module is loaded when one of its names is first used.
"""

import sys
from importlib import import_module
from types import ModuleType
from typing import TYPE_CHECKING, Any

# The names that each module offers here. Type checkers and editors read them below; a test compares the two.
_OFFERED = {
    "_cluster.awaitables": "AwaitableCampaign AwaitableClient AwaitableCluster",
    "_deploy.backups": "Backup read_backup restore",
    "_results.balances": "ShardBalance",
    "_results.ballots": "Ballot",
    "_bench.benchmarks": "bench",
    "_runs.campaigns": "Campaign CampaignResult Run Violation campaign",
    "_runs.captures": "CaptureReplay",
    "_results.catalogue": (
        "bugs detector_kinds detector_options fault_model machines options protocols ring_options verbs "
        "version"
    ),
    "_cluster.client": "Client",
    "_cluster.cluster": "Cluster",
    "_runs.compare": "Comparison compare",
    "_runs.curves": "curve",
    "_models.detectors": (
        "BertierDetector Detector MixtureDetector NfdEDetector NfdSDetector Opinions PhiDetector "
        "PhiExponentialDetector PollingDetector ThresholdDetector TimeoutDetector phi"
    ),
    "_results.diagnosis": "Diagnosis Finding",
    "_cluster.repairs": "Ill",
    "errors": (
        "ArgumentError BusyError CasError ClosedError Conflict CorruptError DataError DeniedError "
        "FailedError ForeignError ForkedError FullError InternalError NewerError NodeDownError NoLeaderError "
        "NotFoundError NotLeaderError OperatingError OptionError OutOfMemory ParseError QuorateError "
        "RangeError ScriptError SessionError StorageError TooLargeError UnknownOutcome UnsupportedError "
        "UsageError WaitTimeout WrongTypeError"
    ),
    "_results.explanation": "Explanation Moment Property",
    "_runs.exploration": "Exploration explore",
    "_bench.fitting": "Fit Work fit",
    "_runs.grading": "Grade Points grade",
    "_models.heartbeats": "Heartbeats Network measure_network nfd_configure",
    "_results.history": "AwaitableHistory History HistoryVerdict",
    "_cluster.key_transactions": "KeyTransaction",
    "_user.machine": "StateMachine",
    "_models.quality": "Quality compare_detectors measure measure_opinions nfd_quality",
    "_models.mixture": "GaussianMixture",
    "_user.node": "Node",
    "_cluster.pending": "AwaitablePending Pending",
    "_cluster.plan": "Plan",
    "playing": "Play play",
    "_models.quorum": "Quorum quorum",
    "_deploy.remote": "Remote connect keygen serve",
    "_runs.replays": "replay",
    "_results.results": "CheckResult Committed Elected LoadReport NewKey NodeEvent Transaction",
    "_models.ring": "Balance Move Ring jump jump_many maglev moves rendezvous_many",
    "_runs.seed_run": "Decision Entered SeedRun",
    "_runs.shrinking": "shrink",
    "_soak.soak": "Soak soak",
    "_results.status": "NodeStatus Status",
    "_runs.sweeps": "SweepResult sweep",
    "_cluster.topology": "Topology",
    "_results.trace": "Trace",
    "_runs.twice": "Twice twice",
    "_cluster.versioned": "Merge Siblings VersionedClient",
    "_cluster.workload": "Workload",
}
_HOME = {name: module for module, names in _OFFERED.items() for name in names.split()}

if TYPE_CHECKING:
    from quorate import aio as aio
    from quorate._deploy.backups import Backup as Backup, read_backup as read_backup, restore as restore
    from quorate._results.balances import ShardBalance as ShardBalance
    from quorate._results.ballots import Ballot as Ballot
    from quorate._bench.benchmarks import bench as bench
    from quorate._runs.campaigns import (
        Campaign as Campaign,
        CampaignResult as CampaignResult,
        Run as Run,
        Violation as Violation,
        campaign as campaign,
    )
    from quorate._runs.captures import CaptureReplay as CaptureReplay
    from quorate._results.catalogue import (
        bugs as bugs,
        detector_kinds as detector_kinds,
        detector_options as detector_options,
        fault_model as fault_model,
        machines as machines,
        options as options,
        protocols as protocols,
        ring_options as ring_options,
        verbs as verbs,
        version as version,
    )
    from quorate._cluster.client import Client as Client
    from quorate._cluster.cluster import Cluster as Cluster
    from quorate._runs.compare import Comparison as Comparison, compare as compare
    from quorate._runs.curves import curve as curve
    from quorate._models.detectors import (
        BertierDetector as BertierDetector,
        Detector as Detector,
        MixtureDetector as MixtureDetector,
        NfdEDetector as NfdEDetector,
        NfdSDetector as NfdSDetector,
        Opinions as Opinions,
        PhiDetector as PhiDetector,
        PhiExponentialDetector as PhiExponentialDetector,
        PollingDetector as PollingDetector,
        ThresholdDetector as ThresholdDetector,
        TimeoutDetector as TimeoutDetector,
        phi as phi,
    )
    from quorate._results.diagnosis import Diagnosis as Diagnosis, Finding as Finding
    from quorate.errors import (
        ArgumentError as ArgumentError,
        BusyError as BusyError,
        CasError as CasError,
        ClosedError as ClosedError,
        Conflict as Conflict,
        CorruptError as CorruptError,
        DataError as DataError,
        DeniedError as DeniedError,
        FailedError as FailedError,
        ForeignError as ForeignError,
        ForkedError as ForkedError,
        FullError as FullError,
        InternalError as InternalError,
        NewerError as NewerError,
        NodeDownError as NodeDownError,
        NoLeaderError as NoLeaderError,
        NotFoundError as NotFoundError,
        NotLeaderError as NotLeaderError,
        OperatingError as OperatingError,
        OptionError as OptionError,
        OutOfMemory as OutOfMemory,
        ParseError as ParseError,
        QuorateError as QuorateError,
        RangeError as RangeError,
        ScriptError as ScriptError,
        SessionError as SessionError,
        StorageError as StorageError,
        TooLargeError as TooLargeError,
        UnknownOutcome as UnknownOutcome,
        UnsupportedError as UnsupportedError,
        UsageError as UsageError,
        WaitTimeout as WaitTimeout,
        WrongTypeError as WrongTypeError,
    )
    from quorate._results.explanation import Explanation as Explanation, Moment as Moment, Property as Property
    from quorate._runs.exploration import Exploration as Exploration, explore as explore
    from quorate._bench.fitting import Fit as Fit, Work as Work, fit as fit
    from quorate._runs.grading import Grade as Grade, Points as Points, grade as grade
    from quorate._models.heartbeats import (
        Heartbeats as Heartbeats,
        Network as Network,
        measure_network as measure_network,
        nfd_configure as nfd_configure,
    )
    from quorate._results.history import History as History, HistoryVerdict as HistoryVerdict
    from quorate._cluster.key_transactions import KeyTransaction as KeyTransaction
    from quorate._user.machine import StateMachine as StateMachine
    from quorate._models.quality import (
        Quality as Quality,
        compare_detectors as compare_detectors,
        measure as measure,
        measure_opinions as measure_opinions,
        nfd_quality as nfd_quality,
    )
    from quorate._models.mixture import GaussianMixture as GaussianMixture
    from quorate._user.node import Node as Node
    from quorate._cluster.pending import Pending as Pending
    from quorate._cluster.plan import Plan as Plan
    from quorate.playing import Play as Play, play as play
    from quorate._models.quorum import Quorum as Quorum, quorum as quorum
    from quorate._deploy.remote import Remote as Remote, connect as connect, keygen as keygen, serve as serve
    from quorate._cluster.repairs import Ill as Ill
    from quorate._runs.replays import replay as replay
    from quorate._results.results import (
        CheckResult as CheckResult,
        Committed as Committed,
        Elected as Elected,
        LoadReport as LoadReport,
        NewKey as NewKey,
        NodeEvent as NodeEvent,
        Transaction as Transaction,
    )
    from quorate._models.ring import (
        Balance as Balance,
        Move as Move,
        Ring as Ring,
        jump as jump,
        jump_many as jump_many,
        maglev as maglev,
        moves as moves,
        rendezvous_many as rendezvous_many,
    )
    from quorate._runs.seed_run import Decision as Decision, Entered as Entered, SeedRun as SeedRun
    from quorate._runs.shrinking import shrink as shrink
    from quorate._soak.soak import Soak as Soak, soak as soak
    from quorate._results.status import NodeStatus as NodeStatus, Status as Status
    from quorate._runs.sweeps import SweepResult as SweepResult, sweep as sweep
    from quorate._cluster.topology import Topology as Topology
    from quorate._results.trace import Trace as Trace
    from quorate._runs.twice import Twice as Twice, twice as twice
    from quorate._cluster.versioned import Merge as Merge, Siblings as Siblings, VersionedClient as VersionedClient
    from quorate._cluster.workload import Workload as Workload

    __version__: str
else:
    __all__ = sorted([*(name for name in _HOME if not name.startswith("Awaitable")), "aio"])

    def __dir__() -> list[str]:
        return __all__

    def __getattr__(name: str) -> Any:
        """A name that was not used before, or a module of the package."""
        if name == "__version__":
            return __getattr__("version")()
        try:
            module = import_module(f"quorate.{_HOME.get(name, name)}")
        except ModuleNotFoundError as error:
            if name in _HOME or not str(error.name).startswith("quorate."):
                raise
            raise AttributeError(f"module 'quorate' has no attribute {name!r}") from None
        found = globals()[name] = getattr(module, name) if name in _HOME else module
        return found


class _Package(ModuleType):
    """Python sets each loaded module of the package here: its offered names are watched from then on. A
    module with the name of its function (`compare`, `soak`) does not replace the function.
    """

    def __setattr__(self, name: str, value: Any) -> None:
        if isinstance(value, ModuleType) and name in _OFFERED:
            from quorate._bridge import boundary

            boundary.watch(value, _OFFERED[name].split())
            if name in _HOME:
                return
        super().__setattr__(name, value)


sys.modules[__name__].__class__ = _Package
