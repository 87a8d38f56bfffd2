// Paths are relative to the repository, where lint.py runs ESLint.
import { createRequire } from "node:module";

const require = createRequire(new URL("../../build/npm/", import.meta.url));
const recommended = require("@eslint/js").configs.recommended;
const noUnsanitized = require("eslint-plugin-no-unsanitized");
const globals = require("globals");

const CONSOLE = "plugins/api_http/console/**";
const MARKUP_SINK =
  /^((inner|outer|insertAdjacent)HTML|(set|parse)HTMLUnsafe|createContextualFragment|DOMParser|srcdoc)$/;
const message = "Keys and values must stay text: use textContent or append().";

export default [
  recommended,
  noUnsanitized.configs.recommended,
  {
    linterOptions: { reportUnusedDisableDirectives: "error" },
    rules: {
      eqeqeq: ["error", "always", { null: "ignore" }],
      "max-lines-per-function": ["error", { max: 70, skipComments: true }],
      "no-eval": "error",
      "no-implied-eval": "error",
      "no-new-func": "error",
      "no-restricted-properties": [
        "error",
        { object: "document", property: "write", message },
        { object: "document", property: "writeln", message },
      ],
      // Unlike no-unsanitized, this also rejects constant markup, which Trusted Types would block.
      "no-restricted-syntax": [
        "error",
        { selector: `Identifier[name=${MARKUP_SINK}]`, message },
        { selector: `Literal[value=${MARKUP_SINK}]`, message },
      ],
      "no-script-url": "error",
      "no-var": "error",
      "prefer-const": "error",
    },
  },
  {
    files: [`${CONSOLE}/*.js`],
    // The console runs in browsers, so its syntax does not follow Node.js.
    languageOptions: { ecmaVersion: 2022, globals: { ...globals.browser, Chart: "readonly" } },
    // A comment must not be able to lift the bans above.
    linterOptions: { noInlineConfig: true },
  },
  { ignores: [CONSOLE], languageOptions: { globals: globals.node } },
  {
    files: ["**/*.ts", "**/*.mts"],
    languageOptions: { parser: require("@typescript-eslint/parser") },
    // These rules do not understand types.
    rules: { "no-undef": "off", "no-unused-vars": "off" },
  },
  { files: ["tests/applications/**/*.js"], languageOptions: { sourceType: "commonjs" } },
];
