// The errors of a node in the current language. Needs no browser, like the code that makes requests.
import i18next from "i18next";

import { renderErrorMessage, type ErrorTemplates } from "./errorMessage";

let chineseErrors: ErrorTemplates = {};
let loading: Promise<void> | undefined;

// Resolves when errors can be localized. The Chinese catalog is large, so it is loaded on demand.
export function loadErrorMessages() {
  if (i18next.language !== "zh") return Promise.resolve();
  loading ??= import("virtual:chinese-errors").then(
    (loaded) => {
      chineseErrors = loaded.default;
      void i18next.changeLanguage(i18next.language); // draws what is shown already again
    },
    () => undefined, // errors stay English
  );
  return loading;
}

// Localizes an error from its reason and values. Returns undefined if the server's English message should be used.
export const translateError = (error: unknown) =>
  i18next.language === "zh" ? renderErrorMessage(chineseErrors, error) : undefined;
