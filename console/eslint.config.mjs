// What finds mistakes; the layout is Prettier's.
import { defineConfig, globalIgnores } from "eslint/config";
import reactHooks from "eslint-plugin-react-hooks";
import typescript from "typescript-eslint";

export default defineConfig(
  globalIgnores(["dist", "src/api/schema.d.ts"]),
  { linterOptions: { reportUnusedDisableDirectives: "error" } },
  typescript.configs.recommended,
  {
    files: ["src/**/*.{ts,tsx}"],
    plugins: { "react-hooks": reactHooks },
    rules: {
      "react-hooks/rules-of-hooks": "error",
      "react-hooks/exhaustive-deps": "error",
      "no-restricted-syntax": [
        "error",
        {
          selector: "ObjectExpression:has(> Property[key.name='queryFn']):not(:has(> Property[key.name='meta']))",
          message: "Declare in `meta` which commits change this query: see src/api/dependencies.ts.",
        },
        {
          selector: "Literal[value=/^red($|\\.)|color-red-/], TemplateElement[value.raw=/color-red-/]",
          message: 'Use "failure" if something has failed or is wrong, otherwise "caution": see src/app/theme.ts.',
        },
        {
          selector:
            "JSXOpeningElement:matches([name.name=/Button|ActionIcon/], [name.property.name='Item']) > JSXAttribute[name.name=/^c(olor)?$/] Literal[value='failure']",
          message: 'An action is not a failure. Use "caution", or no color.',
        },
        {
          selector:
            "MemberExpression[property.name=/^toLocale(Date|Time)String$/], MemberExpression[object.callee.name='Date'][property.name='toLocaleString'], NewExpression[callee.property.name='DateTimeFormat']",
          message: "Show times with src/components/RelativeTime.tsx.",
        },
      ],
    },
  },
);
