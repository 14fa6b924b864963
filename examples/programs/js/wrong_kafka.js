#!/usr/bin/env node
// A mistake: every node keeps logs of its own. That passes with one node. Two nodes give one offset to two messages.
"use strict";

const { Logs } = require("./kafka.js");

class LocalLogs extends Logs {
  ownerOf() {
    return this.name;
  }
}

new LocalLogs().run();
