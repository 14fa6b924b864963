"""Transactions over shards: a bank keeps its money while leaders crash and accounts move."""

import quorate as q

with q.Cluster("raft", nodes=6, shards=3, seed=3) as c:
    c.wait_leader()
    client = c.client()
    client.put("anna", "100")
    client.put("ben", "100")

    def transfer(t):
        t["anna"] = str(int(t["anna"]) - 5)
        t["ben"] = str(int(t["ben"]) + 5)

    c.load(transactions="bank", keys=12, operations=600, wait=False)  # eight more clients
    for turn in range(6):
        c.crash(1 + turn)
        if turn < 2:
            c.move("anna", to=2 + turn)  # from shard 1
        client.transact(transfer)
        c.restart(1 + turn)
    c.run_until("idle")
    print(client.get_many(["anna", "ben"]))  # ['70', '130']
    print(c.load_report())

    balance = c.balance()
    print(balance)
    for move in balance.moves:
        c.move(move["slot"], to=move["to"])
    c.run_until("idle")

    result = c.check()
    print(result)
    assert result.ok
