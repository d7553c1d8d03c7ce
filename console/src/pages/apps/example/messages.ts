import { defineMessages } from "../../../i18n";

export const messages = defineMessages("example", {
  en: {
    load_title: "Load an example",
    load_description:
      "This creates PetClinic: {{number}} applications with a history, a change in review and a gray release. Their configs are in {{environments}}.",
    load_safe:
      "It does not create users or change settings. You can remove it later on the Applications page; the history and the audit log are kept.",
    load_demo: "To see it with reviewers and running instances, run",
    load: "Load",
    load_incomplete: "The example was only partly loaded.",
    nothing_changed: "Nothing was changed",
    application_exists: "An application named “{{name}}” already exists.",
    no_environment: "The example needs an environment named {{name}}.",
    protected_environment: "{{name}} has approvals or freeze times, which the example does not bypass.",
    remove_title: "Remove the example",
    remove_description:
      "This deletes {{names}} with all their configs, drafts and schemas, including any that you added, and closes their changes.",
    remove: "Remove",
    remove_incomplete: "The example was not fully removed.",
    cancel: "Cancel",
  },
  zh: {
    load_title: "加载示例",
    load_description:
      "将创建 PetClinic 示例：{{number}} 个应用，包含 {{environments}} 环境中的配置、发布历史、一个待评审的变更和一个灰度发布。",
    load_safe: "不会创建用户，也不会修改任何设置。之后可以在“应用”页面移除；发布历史和审计日志中的记录会保留。",
    load_demo: "如需体验评审人和运行中的实例，请运行",
    load: "加载",
    load_incomplete: "示例只加载了一部分。",
    nothing_changed: "未做任何修改",
    application_exists: "已存在应用“{{name}}”。",
    no_environment: "示例需要 {{name}} 环境。",
    protected_environment: "{{name}} 环境设置了审批或封网时间，示例不会绕过这些规则。",
    remove_title: "移除示例",
    remove_description: "将删除 {{names}} 及其全部配置、草稿和 Schema（包括您添加的），并关闭它们的变更。",
    remove: "移除",
    remove_incomplete: "示例尚未完全移除。",
    cancel: "取消",
  },
});
