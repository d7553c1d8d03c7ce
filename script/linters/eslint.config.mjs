// For new files outside the console: the recommended rules of ESLint and typescript-eslint, from the console's packages.
import { createRequire } from "node:module";

const load = createRequire(new URL("../../console/", import.meta.url));
const { builtinRules } = load("eslint/use-at-your-own-risk");
const recommended = [...builtinRules].filter(([, rule]) => rule.meta.docs.recommended);

export default [
  {
    files: ["**/*.{js,mjs,cjs,jsx,ts,mts,cts,tsx}"],
    linterOptions: { reportUnusedDisableDirectives: "error" },
    languageOptions: {
      globals: Object.fromEntries(Object.getOwnPropertyNames(globalThis).map((name) => [name, false])),
    },
    rules: Object.fromEntries(recommended.map(([name]) => [name, "error"])),
  },
  ...load("typescript-eslint").configs.recommended,
  {
    files: ["**/*.{js,cjs,cts}"],
    languageOptions: {
      globals: { require: false, module: false, exports: false, __dirname: false, __filename: false },
    },
    rules: { "@typescript-eslint/no-require-imports": "off" },
  },
];
