import json
import random
import time
from urllib.request import urlopen

import quorate as q


def test_no_job_is_lost():
    services = q.Services()
    for job in "abc":
        urlopen(f"http://web:5000/jobs/{job}", data=b"", timeout=30).read()
    time.sleep(random.uniform(0, 3))  # the seed decides
    services.crash("worker")
    services.restart("worker")
    services.wait_ready("worker")
    time.sleep(10)
    assert json.load(urlopen("http://web:5000/done", timeout=30)) == ["a", "b", "c"]
