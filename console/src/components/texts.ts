import { defineTexts } from "../i18n";

export const texts = defineTexts("components", {
  en: {
    copy: "Copy",
    copied: "Copied",
    failed: "The request failed",
    request: "Request ID {{id}}",
    retry: "Try again",
    never: "never",
    sort_by: "Sort by {{column}}",
    production: "production",
    frozen: "{{environment}} is frozen until {{time}}",
    frozen_because: "{{environment}} is frozen until {{time}}: {{reason}}",
    rows_one: "{{count}} row",
    rows_other: "{{count}} rows",
    cancel: "Cancel",
  },
  zh: {
    copy: "复制",
    copied: "已复制",
    failed: "请求失败",
    request: "请求编号 {{id}}",
    retry: "重试",
    never: "从未",
    sort_by: "按“{{column}}”排序",
    production: "生产环境",
    frozen: "{{environment}} 正在封网，直到 {{time}}",
    frozen_because: "{{environment}} 正在封网，直到 {{time}}：{{reason}}",
    rows_other: "{{count}} 行",
    cancel: "取消",
  },
});
