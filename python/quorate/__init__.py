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
    "awaits": "AwaitableCampaign AwaitableClient AwaitableCluster",
    "backups": "Backup read_backup restore",
    "balances": "ShardBalance",
    "ballots": "Ballot",
    "benchmarks": "bench",
    "campaigns": "Campaign CampaignResult Run Violation campaign",
    "captures": "CaptureReplay",
    "catalogue": (
        "bugs detector_kinds detector_options fault_model machines options protocols ring_options verbs "
        "version"
    ),
    "client": "Client",
    "cluster": "Cluster",
    "compare": "Comparison compare",
    "curves": "curve",
    "detect": (
        "BertierDetector Detector MixtureDetector NfdEDetector NfdSDetector Opinions PhiDetector "
        "PhiExponentialDetector PollingDetector ThresholdDetector TimeoutDetector phi"
    ),
    "diagnosis": "Diagnosis Finding",
    "repairs": "Ill",
    "errors": (
        "ArgumentError BusyError CasError ClosedError Conflict CorruptError DataError DeniedError "
        "FailedError ForeignError ForkedError FullError InternalError NewerError NodeDownError NoLeaderError "
        "NotFoundError NotLeaderError OperatingError OptionError OutOfMemory ParseError QuorateError "
        "RangeError ScriptError SessionError StorageError TooLargeError UnknownOutcome UnsupportedError "
        "UsageError WaitTimeout WrongTypeError"
    ),
    "explained": "Explanation Moment Property",
    "exploration": "Exploration explore",
    "fitting": "Fit Work fit",
    "grading": "Grade Points grade",
    "heartbeats": "Heartbeats Network measure_network nfd_configure",
    "history": "AwaitableHistory History HistoryVerdict",
    "keytransactions": "KeyTransaction",
    "machine": "StateMachine",
    "meter": "Quality compare_detectors measure measure_opinions nfd_quality",
    "mixture": "GaussianMixture",
    "node": "Node",
    "pending": "AwaitablePending Pending",
    "plan": "Plan",
    "playing": "Play play",
    "quorum": "Quorum quorum",
    "remote": "Remote connect keygen serve",
    "replays": "replay",
    "results": "CheckResult Committed Elected LoadReport NewKey NodeEvent Transaction",
    "ring": "Balance Move Ring jump jump_many maglev moves rendezvous_many",
    "seedrun": "Decision Entered SeedRun",
    "shrinking": "shrink",
    "soak": "Soak soak",
    "status": "NodeStatus Status",
    "sweeps": "SweepResult sweep",
    "topology": "Topology",
    "trace": "Trace",
    "twice": "Twice twice",
    "versioned": "Merge Siblings VersionedClient",
    "workload": "Workload",
}
_HOME = {name: module for module, names in _OFFERED.items() for name in names.split()}

if TYPE_CHECKING:
    from quorate import aio as aio
    from quorate.backups import Backup as Backup, read_backup as read_backup, restore as restore
    from quorate.balances import ShardBalance as ShardBalance
    from quorate.ballots import Ballot as Ballot
    from quorate.benchmarks import bench as bench
    from quorate.campaigns import (
        Campaign as Campaign,
        CampaignResult as CampaignResult,
        Run as Run,
        Violation as Violation,
        campaign as campaign,
    )
    from quorate.captures import CaptureReplay as CaptureReplay
    from quorate.catalogue import (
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
    from quorate.client import Client as Client
    from quorate.cluster import Cluster as Cluster
    from quorate.compare import Comparison as Comparison, compare as compare
    from quorate.curves import curve as curve
    from quorate.detect import (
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
    from quorate.diagnosis import Diagnosis as Diagnosis, Finding as Finding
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
    from quorate.explained import Explanation as Explanation, Moment as Moment, Property as Property
    from quorate.exploration import Exploration as Exploration, explore as explore
    from quorate.fitting import Fit as Fit, Work as Work, fit as fit
    from quorate.grading import Grade as Grade, Points as Points, grade as grade
    from quorate.heartbeats import (
        Heartbeats as Heartbeats,
        Network as Network,
        measure_network as measure_network,
        nfd_configure as nfd_configure,
    )
    from quorate.history import History as History, HistoryVerdict as HistoryVerdict
    from quorate.keytransactions import KeyTransaction as KeyTransaction
    from quorate.machine import StateMachine as StateMachine
    from quorate.meter import (
        Quality as Quality,
        compare_detectors as compare_detectors,
        measure as measure,
        measure_opinions as measure_opinions,
        nfd_quality as nfd_quality,
    )
    from quorate.mixture import GaussianMixture as GaussianMixture
    from quorate.node import Node as Node
    from quorate.pending import Pending as Pending
    from quorate.plan import Plan as Plan
    from quorate.playing import Play as Play, play as play
    from quorate.quorum import Quorum as Quorum, quorum as quorum
    from quorate.remote import Remote as Remote, connect as connect, keygen as keygen, serve as serve
    from quorate.repairs import Ill as Ill
    from quorate.replays import replay as replay
    from quorate.results import (
        CheckResult as CheckResult,
        Committed as Committed,
        Elected as Elected,
        LoadReport as LoadReport,
        NewKey as NewKey,
        NodeEvent as NodeEvent,
        Transaction as Transaction,
    )
    from quorate.ring import (
        Balance as Balance,
        Move as Move,
        Ring as Ring,
        jump as jump,
        jump_many as jump_many,
        maglev as maglev,
        moves as moves,
        rendezvous_many as rendezvous_many,
    )
    from quorate.seedrun import Decision as Decision, Entered as Entered, SeedRun as SeedRun
    from quorate.shrinking import shrink as shrink
    from quorate.soak import Soak as Soak, soak as soak
    from quorate.status import NodeStatus as NodeStatus, Status as Status
    from quorate.sweeps import SweepResult as SweepResult, sweep as sweep
    from quorate.topology import Topology as Topology
    from quorate.trace import Trace as Trace
    from quorate.twice import Twice as Twice, twice as twice
    from quorate.versioned import Merge as Merge, Siblings as Siblings, VersionedClient as VersionedClient
    from quorate.workload import Workload as Workload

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
            from quorate import _boundary

            _boundary.watch(value, _OFFERED[name].split())
            if name in _HOME:
                return
        super().__setattr__(name, value)


sys.modules[__name__].__class__ = _Package
