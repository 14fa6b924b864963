"""How a class serves a named workload: what it declares, and its requests and replies as JSON."""

from __future__ import annotations

import inspect
import json
import pickle
from collections.abc import Mapping, MutableMapping, MutableSequence, MutableSet
from functools import lru_cache
from typing import Any

from quorate import plain
from quorate._bridge.convert import option_text
from quorate._bridge.ffi import c_text, encode, lib
from quorate._user.calls.callbacks import explain
from quorate._user.machines.graph import Code
from quorate._user.objects.class_data import copy_class_data
from quorate._user.objects.state import NotStateError, attributes, fill_object, items_of
from quorate.errors import WrongTypeError

_TYPES = ("request", "echo", "generate", "broadcast", "add", "write", "txn", "poll")
_KEYS = [0, 1, 2]  # what an argument named `key` is drawn from


def _listed(value: Any) -> list[Any]:
    """Sets are sent as sorted lists, so that a run does not depend on their order."""
    if isinstance(value, set | frozenset):
        return sorted(value, key=lambda item: (0, item) if isinstance(item, int) else (1, written(item)))
    raise TypeError(f"a reply or a call is JSON, which has no {type(value).__name__}: {value!r:.60}")


# The same text as Lua writes, so that a run has the same hash in both languages.
written = json.JSONEncoder(ensure_ascii=False, sort_keys=True, allow_nan=False, default=_listed).encode


def address_of(request: Mapping[str, Any]) -> tuple[bytes, int]:
    """The client and the number of a request."""
    client, number = request.get("client"), request.get("msg_id")
    if not isinstance(client, str) or not isinstance(number, int):
        raise TypeError(f"a reply needs the request, or its 'client' and 'msg_id', not {request!r:.80}")
    return c_text(client), number


def delivery(value: bytes) -> tuple[str, list[Any]]:
    """The handler for a request or a service's answer, and its arguments."""
    body, answered, context = value.partition(b"\n")
    if answered:
        return "on_answer", [json.loads(body), plain.decode(context)]
    return "on_request", [json.loads(body)]


def sign(context: Any, request: dict[str, Any]) -> None:
    """Adds the client's signature to the request that a node is about to get."""
    data = plain.encode(request)
    request["signature"] = int(lib.qrt_ctx_sign_request(context, data, len(data)))


def model_of(kind: type, proposes: bool) -> type | None:
    """The sequential model that a class declares. In a class that takes proposals, the name is its own."""
    model = getattr(kind, "model", None)
    return model if inspect.isclass(model) and not proposes else None


def _serves_model(kind: Any, model: type) -> bool:
    """Whether the class has a handler of its own for a public method of that model."""
    methods = [name for name, _ in inspect.getmembers(model, inspect.isfunction) if not name.startswith("_")]
    handlers = [getattr(kind, f"on_{name}", None) for name in methods and ["request", *methods]]
    return any(inspect.isfunction(f) and f.__module__ != "quorate._user.protocols.node" for f in handlers)


def _operations(kind: type, model: type) -> Any:
    """The operations that a class declares, or else the public methods of its model."""
    declared = getattr(kind, "operations", None)
    methods = dict(inspect.getmembers(model, inspect.isfunction))
    if declared is not None and not isinstance(declared, Mapping):
        raise WrongTypeError('operations are given by name: {"push": {"value": "unique"}, "pop": {}}')
    for name in declared or ():
        if name not in methods:
            raise WrongTypeError(
                f"{kind.__name__} has the operation {name!r}, but its model has no such method"
            )
    if declared is not None:
        return json.loads(json.dumps(declared, default=list))
    public = {
        name: inspect.signature(f).parameters for name, f in methods.items() if not name.startswith("_")
    }
    return {
        name: {argument: _KEYS if argument == "key" else "unique" for argument in list(parameters)[1:]}
        for name, parameters in public.items()
    }


def _parameters(kind: type) -> set[str]:
    """The names of the parameter of the class's methods that look like handlers of requests."""
    handlers = [vars(base).get(f"on_{name}") for base in kind.__mro__ for name in _TYPES]
    own = [
        f.__code__
        for f in handlers
        if inspect.isfunction(f) and f.__module__ != "quorate._user.protocols.node"
    ]
    return {code.co_varnames[1] for code in own if code.co_argcount == 2}


def may_deliver_to(kind: type, method: Any) -> bool:
    """Whether a client's request may reach this method, which has the name of the request's type."""
    serves = _parameters(kind) or getattr(kind, "workload", None) or getattr(kind, "model", None)
    names = [*inspect.signature(method).parameters]
    return len(names) == 2 and bool(serves or names[1] == "request")


def declared(kind: type, proposes: bool) -> dict[str, Any]:
    """What the class says about its clients, as fields of ``qrt_script.fault_model``."""
    model, workload, clients = model_of(kind, proposes), getattr(kind, "workload", None), {}
    if model is not None or isinstance(workload, str):
        clients["workload"] = workload if isinstance(workload, str) else "model"
    given, handlers = getattr(kind, "clients", None), set() if proposes else _parameters(kind)
    if isinstance(given, Mapping) and (clients or handlers):
        clients |= {name: option_text(name, value) for name, value in given.items()}
    made = type(getattr(kind, "model", None))
    if "workload" not in clients and not proposes and _serves_model(kind, made):
        raise WrongTypeError(
            f"the model of {kind.__name__} is an object, but each check makes its own; give the class: "
            f"model = {made.__name__} ({source_of(kind)})"
        )
    if not clients and "request" not in handlers:
        return {}
    fields = {"clients": clients, "source": source_of(kind)}
    return fields if model is None else {**fields, "operations": _operations(kind, model)}


@lru_cache(maxsize=64)
def source_of(kind: type) -> str:
    """The file and the line at which a class, or its base, declares its workload."""
    base = next((b for b in kind.__mro__ if {"workload", "clients", "model"} & set(vars(b))), kind)
    try:
        lines, first = inspect.getsourcelines(base)
    except OSError, TypeError:
        return base.__name__
    declares = (
        i for i, line in enumerate(lines) if line.lstrip().startswith(("workload", "clients", "model"))
    )
    return f"{inspect.getfile(base)}:{first + next(declares, 0)}"


@lru_cache(maxsize=64)
def _class_data(model: type) -> dict[str, Any]:
    """A copy of the collections of the model's class, as they were at first."""
    members = {name: value for base in reversed(model.__mro__) for name, value in vars(base).items()}
    mutable = (MutableSequence, MutableSet, MutableMapping)
    return copy_class_data(
        model, {k: v for k, v in members.items() if isinstance(v, mutable) and k[:2] != "__"}
    )


@lru_cache(maxsize=64)
def _code_of(model: type) -> Code:
    return Code([model])


def _state_of(made: Any, code: Code) -> bytes:
    """It stays in this process, so pickle may write the objects of libraries that a snapshot refuses."""
    parts = [attributes(made), *items_of(made)]
    try:
        return code.write(parts, made).data
    except NotStateError:
        return pickle.dumps(parts)


def _model_in(model: type, state: bytes) -> Any:
    """A model in that state. A new one has its own copy of the data in its class."""
    made = model.__new__(model)  # type: ignore[call-overload]
    if state:
        fill_object(
            made, pickle.loads(state) if state[:1] == pickle.PROTO else _code_of(model).read(state, made)
        )
        return made
    getattr(made, "__dict__", {}).update(copy_class_data(model, _class_data(model)))
    made.__init__()
    return made


def model_step(model: type, state: bytes, call: bytes) -> bytes:
    """Executes one operation on a model in that state (empty: a new model). Returns the result as JSON, a
    line feed, and the next state.
    """
    code, shared, made = _code_of(model), _class_data(model), _model_in(model, state)
    arguments = json.loads(call)
    try:
        result = getattr(made, arguments.pop("type"))(**arguments)
    except Exception as error:
        raise RuntimeError(explain(f"{model.__name__}", error)) from error
    for name, value in shared.items():
        if len(getattr(model, name)) != len(value):
            raise RuntimeError(
                f"the model changes {model.__name__}.{name}, which all its copies share; "
                f"set self.{name} in __init__"
            )
    return encode(written(result)) + b"\n" + _state_of(made, code)
