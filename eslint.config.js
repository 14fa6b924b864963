// What `make lint` asks of JavaScript. A file is a program for Node.js, unless it is part of a page.
"use strict";

const fs = require("node:fs");
const js = require("@eslint/js");
const globals = require("globals");

const PAGES = ["bindings/play/page", "core/src/report/view"];

// The scripts of a page are joined into one, so each sees what the others declare.
function declaredIn(folder) {
  const { parse, latestEcmaVersion } = require("espree");
  const { analyze } = require("eslint-scope");
  const files = fs.readdirSync(`${__dirname}/${folder}`).filter((name) => name.endsWith(".js"));
  return files.flatMap((name) => {
    const tree = parse(fs.readFileSync(`${__dirname}/${folder}/${name}`, "utf8"), { ecmaVersion: "latest", range: true });
    const { globalScope } = analyze(tree, { ecmaVersion: latestEcmaVersion });
    return globalScope.variables.map((variable) => [variable.name, "writable"]);
  });
}

const inPages = PAGES.map((folder) => `${folder}/*.js`);
module.exports = [
  js.configs.recommended,
  { rules: { "no-unused-vars": ["error", { ignoreRestSiblings: true }] } }, // ({ a, ...rest }) drops a field
  { ignores: inPages, languageOptions: { globals: globals.node } },
  {
    files: inPages,
    languageOptions: {
      sourceType: "script",
      globals: { ...globals.browser, ...Object.fromEntries(PAGES.flatMap(declaredIn)) },
    },
    rules: {
      "no-redeclare": ["error", { builtinGlobals: false }],
      "no-unused-vars": ["error", { vars: "local", ignoreRestSiblings: true }],
    },
  },
];
