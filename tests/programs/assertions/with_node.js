// WHICH chooses the assertion that fails, and GOT is the wrong value.
const assert = require("node:assert");
const { describe, it } = require("node:test");

const answer = (which) => (process.env.WHICH === which ? Number(process.env.GOT) : 77);

describe("numbers", () => {
  it("counts", () => {
    assert.strictEqual(answer("first"), 77);
    assert.strictEqual(answer("second"), 77);
  });
  it("later", () => console.log("all is well"));
});
