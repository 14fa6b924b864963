"""An error about a history uses the words of its format, not always the keywords of EDN."""

import json
import re

import pytest
import quorate as q


def event(f="read", type="invoke", process=0, **more):
    return json.dumps({"process": process, "type": type, "f": f, **more}) + "\n"


def transaction(action):
    return event("txn", value=[action]) + event("txn", "ok", value=[action])


ERRORS = {
    "has no time": "process,type,f,time\n0,ok,read,5\n0,invoke,read,1\n1,invoke,read,\n",
    "type is invoke, ok": "process,type,f\n0,invoke,read\n0,perhaps,read\n",
    "has no function": "process,type,f\n0,invoke,read\n1,invoke,\n",
    "needs the value [expected, new]": "process,type,f,value\n0,invoke,cas,1\n",
    "has no process": event() + '{"type": "invoke", "f": "read"}',
    "an event is an object": f"[{event().strip()}, 3]",
    "last key of the object": event() + '{"process": 0, "type"}',
    "ends with fail": event("cas", value=[1, 2]) + event("cas", "ok", value=False),
    "[key, null]": event(value=["k", None]) + event(process=1, value=None),
    '["append", "x", 1]': transaction(["append", "x"]),
    "r and append": transaction(["w", "x", 1]),
}


@pytest.mark.parametrize("words", ERRORS)
def test_errors_about_json_and_csv_have_no_keywords(words):
    with pytest.raises(q.ParseError, match=re.escape(words)) as raised:
        q.History.parse(ERRORS[words]).check("list-append")
    assert not re.search(r"[ \[{]:\w|\bnil\b", str(raised.value))
