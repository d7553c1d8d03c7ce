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

const consoleErrors = {
  no_response: ["No node is responding. Check your connection.", "没有节点响应，请检查网络连接。"],
  unconfirmed: [
    "No node confirmed this action, and it will not be sent again. You can try again.",
    "没有节点确认此操作，它不会再被发送。您可以重试。",
  ],
  cancelled: ["The action was cancelled.", "操作已取消。"],
  name_empty: ["The name is empty. Enter one.", "名称为空，请填写。"],
  name_has_slash: ["The name “{}” must not contain “/”. Choose another.", "名称“{}”不能包含“/”，请换一个。"],
  name_is_dots: [
    "The name “{}” must not be “.” or “..”, or have such a part. Choose another.",
    "名称“{}”及其各段不能是“.”或“..”，请换一个。",
  ],
} as const;

// Returns the message of an error that the console finds itself.
export const formatConsoleError = (reason: keyof typeof consoleErrors, name: string) =>
  consoleErrors[reason][i18next.language === "zh" ? 1 : 0].replace("{}", () => name);
