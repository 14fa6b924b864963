#!/usr/bin/env node
// Logs as in Kafka. Each key has one owner, which keeps its log and its committed offset. The other nodes ask the owner.
"use strict";

const { Node } = require("./node.js");

const POLL_LIMIT = 100; // messages of one key in one reply

class Logs extends Node {
  logs = new Map();

  ownerOf(key) {
    const hash = [...key].reduce((sum, letter) => (sum * 31 + letter.codePointAt(0)) % 65521, 0);
    return this.names[hash % this.names.length];
  }

  log(key) {
    if (!this.logs.has(key)) this.logs.set(key, { messages: [], committed: undefined });
    return this.logs.get(key);
  }

  // Does what `request` asks with one key, here or at the key's owner.
  atOwner(request) {
    const owner = this.ownerOf(request.key);
    return owner === this.name ? this[`on_${request.type}`](request) : this.call(owner, request);
  }

  // Asks about several keys at once, and returns an object with each key's result.
  async eachKey(type, offsets) {
    const ask = async ([key, offset]) => [key, (await this.atOwner({ type, key, offset })).result];
    return Object.fromEntries(await Promise.all(offsets.map(ask)));
  }

  // --- requests of clients ---

  async on_send({ key, msg }) {
    return { offset: (await this.atOwner({ type: "append", key, msg })).result };
  }

  async on_poll({ offsets }) {
    return { msgs: await this.eachKey("fetch", Object.entries(offsets)) };
  }

  async on_commit_offsets({ offsets }) {
    await this.eachKey("commit", Object.entries(offsets));
  }

  async on_list_committed_offsets({ keys }) {
    return { offsets: await this.eachKey("committed", keys.map((key) => [key])) };
  }

  // --- requests to the owner of a key ---

  on_append({ key, msg }) {
    return { result: this.log(key).messages.push(msg) - 1 };
  }

  on_fetch({ key, offset }) {
    const messages = this.log(key).messages.slice(offset, offset + POLL_LIMIT);
    return { result: messages.map((message, i) => [offset + i, message]) };
  }

  on_commit({ key, offset }) {
    const log = this.log(key);
    log.committed = Math.max(log.committed ?? 0, offset);
    return {};
  }

  on_committed({ key }) {
    return { result: this.log(key).committed };
  }
}

module.exports = { Logs };
if (require.main === module) new Logs().run();
