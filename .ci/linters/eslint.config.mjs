// ESLint's recommended rules for all JavaScript. `.ci/lint` runs ESLint in the repository's root.
import { readFileSync } from "node:fs";
import js from "@eslint/js";
import { Linter } from "eslint";
import globals from "globals";

const PAGE = "src/learn/web/page";
const PAGE_TESTS = "tests/learn/page";

/** Returns the global names that a script declares, and those that it expects from elsewhere. */
function analyse(file) {
  const linter = new Linter();
  linter.verify(readFileSync(file, "utf8"), { languageOptions: { sourceType: "script" } });
  // A script with a syntax error has no scope. ESLint reports the error when it lints the file.
  const scope = linter.getSourceCode()?.scopeManager.globalScope;
  const declared = scope?.variables.filter((variable) => variable.defs.length > 0) ?? [];
  return {
    file,
    declares: declared.map((variable) => variable.name),
    expects: scope?.through.map((reference) => reference.identifier.name) ?? [],
  };
}

/** Returns the names that scripts declare, as ESLint's `globals`. */
function globalsOf(scripts) {
  const names = scripts.flatMap((script) => script.declares);
  return Object.fromEntries(names.map((name) => [name, "writable"]));
}

// The page's scripts share one global scope, but ESLint sees one file at a time. So it is told
// which names the other scripts declare, and which they use.
const tags = readFileSync(`${PAGE}/index.html`, "utf8").matchAll(/<script src="(.+?)">/g);
const scripts = Array.from(tags, (tag) => analyse(`${PAGE}/${tag[1]}`));
const shared = new Set(scripts.flatMap((script) => script.expects));
const markSharedNames = {
  create: ({ sourceCode }) => ({
    Program(program) {
      for (const name of shared) sourceCode.markVariableAsUsed(name, program);
    },
  }),
};

export default [
  js.configs.recommended,
  { files: ["**/*.js"], languageOptions: { sourceType: "commonjs" } },
  { ignores: [`${PAGE}/**`], languageOptions: { globals: globals.node } },
  {
    files: [`${PAGE}/**/*.js`],
    languageOptions: { sourceType: "script", globals: globals.browser },
    plugins: { page: { rules: { "mark-shared-names": markSharedNames } } },
    rules: { "page/mark-shared-names": "error" },
  },
  ...scripts.map((script) => ({
    files: [script.file],
    languageOptions: { globals: globalsOf(scripts.filter((other) => other !== script)) },
  })),
  // These tests send functions to the browser, which runs them in the page.
  {
    files: [`${PAGE_TESTS}/**/*.mjs`],
    languageOptions: { globals: { ...globals.browser, ...globalsOf(scripts) } },
  },
];
