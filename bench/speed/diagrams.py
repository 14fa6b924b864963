"""CPU seconds for the message diagram of built-in Raft, by the number of nodes: `python diagrams.py`."""

import time

import quorate as q

if __name__ == "__main__":
    for nodes in 5, 9, 25, 50:
        with q.Cluster("raft", nodes=nodes, seed=1) as c:
            c.apply(q.Plan().every(3, "crash", node="leader", for_=1))  # the picture shows a late event
            c.load(clients=4, operations=1000, think="10ms")
            began = time.process_time()
            c.trace.svg()
            print(f"{nodes:3} nodes {time.process_time() - began:6.2f} s", flush=True)
