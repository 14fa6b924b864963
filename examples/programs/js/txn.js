#!/usr/bin/env node
// Transactions on registers that every node answers at once, also in a partition. They are read committed: a node runs
// a whole transaction in one step, and the others get its last writes together. Lamport timestamps order the writes.
"use strict";

const { Node } = require("./node.js");

const SEND_EVERY = 100; // milliseconds

const isLater = (a, b) => (a.time === b.time ? a.node > b.node : a.time > b.time);

class Registers extends Node {
  time = 0;
  registers = new Map(); // the latest write of each key: { key, value, time, node }
  unsent = new Map(); // for each other node, the writes that it has not acknowledged

  on_init(request) {
    super.on_init(request);
    for (const peer of this.names.filter((name) => name !== this.name)) {
      this.unsent.set(peer, new Map());
      this.replicateTo(peer);
    }
  }

  on_txn({ txn }) {
    const stamp = { time: ++this.time, node: this.name };
    const done = txn.map(([action, key, value]) => {
      if (action === "r") return [action, key, this.registers.get(key)?.value ?? null];
      const write = { key, value, ...stamp };
      this.registers.set(key, write);
      for (const writes of this.unsent.values()) writes.set(key, write);
      return [action, key, value];
    });
    return { txn: done };
  }

  on_replicate({ writes }) {
    for (const write of writes) {
      this.time = Math.max(this.time, write.time);
      const known = this.registers.get(write.key);
      if (!known || isLater(write, known)) this.registers.set(write.key, write);
    }
  }

  async replicateTo(peer) {
    const unsent = this.unsent.get(peer);
    for (;;) {
      await new Promise((wake) => setTimeout(wake, SEND_EVERY).unref());
      const writes = [...unsent.values()];
      if (writes.length === 0) continue;
      try {
        await this.call(peer, { type: "replicate", writes });
      } catch {
        continue;
      }
      for (const write of writes) if (unsent.get(write.key) === write) unsent.delete(write.key);
    }
  }
}

new Registers().run();
