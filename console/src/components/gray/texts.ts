import { defineTexts } from "../../i18n";

export const texts = defineTexts("running-gray", {
  en: {
    title: "Running gray releases",
    none: "No gray release is running",
    all: "Show all {{number}}",
    more_one: "and {{count}} other config",
    more_other: "and {{count}} other configs",
    share: "{{name}} ({{percent}} %)",
    share_of: "{{name}} ({{percent}} % of {{some}})",
    instances_one: "{{count}} instance",
    instances_other: "{{count}} instances",
    held: "Paused",
    waits: "Waiting",
    request: "Change request {{number}}",
    by: "Started by {{starter}}",
    by_two: "Started by {{starter}}, content by {{author}}",
  },
  zh: {
    title: "进行中的灰度发布",
    none: "没有进行中的灰度发布",
    all: "查看全部 {{number}} 个",
    more_other: "及另外 {{count}} 个配置",
    share: "{{name}}（{{percent}}%）",
    share_of: "{{name}}（{{some}} 中的 {{percent}}%）",
    instances_other: "{{count}} 个实例",
    held: "已暂停",
    waits: "等待中",
    request: "变更申请 {{number}}",
    by: "由 {{starter}} 发起",
    by_two: "由 {{starter}} 发起，内容来自 {{author}}",
  },
});
