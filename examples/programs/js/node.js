// What the JavaScript programs share: a node that answers requests, and calls other nodes.
"use strict";

const readline = require("node:readline");

// A request of type T goes to the method `on_T(request)`, which returns the fields of its reply.
class Node {
  name = "";
  names = [];
  lastId = 0;
  calls = new Map();

  on_init(request) {
    this.name = request.node_id;
    this.names = request.node_ids;
  }

  send(to, body) {
    process.stdout.write(JSON.stringify({ src: this.name, dest: to, body }) + "\n");
  }

  // Sends a request once. Resolves to its reply, or rejects after a second.
  call(to, body) {
    const id = ++this.lastId;
    this.send(to, { ...body, msg_id: id });
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`${to} did not answer`)), 1000);
      this.calls.set(id, (reply) => {
        clearTimeout(timer);
        reply.type === "error" ? reject(new Error(reply.text)) : resolve(reply);
      });
    }).finally(() => this.calls.delete(id));
  }

  async answer(sender, request) {
    let reply;
    try {
      reply = { ...(await this[`on_${request.type}`](request)), type: `${request.type}_ok` };
    } catch (error) {
      reply = { type: "error", code: 13, text: error.message }; // 13: the request may have had an effect
    }
    this.send(sender, { ...reply, in_reply_to: request.msg_id });
  }

  run() {
    readline.createInterface({ input: process.stdin }).on("line", (line) => {
      const { src, body } = JSON.parse(line);
      if ("in_reply_to" in body) this.calls.get(body.in_reply_to)?.(body);
      else this.answer(src, body);
    });
  }
}

module.exports = { Node };
