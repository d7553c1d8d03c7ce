import { defineMessages } from "../../i18n";

export const messages = defineMessages("application", {
  en: {
    applications: "Applications",
    configs: "Configs",
    instances: "Instances",
    explain: "Explain",
    access: "Access",
    keys: "Access keys",
    connect: "Connect",
    nacos_names: "Nacos groups and Data IDs mapped to this application:",
    team: "Team: {{name}}",
    not_found: "Application “{{name}}” does not exist, or you do not have access to it",
    not_found_help: "Ask an administrator for access.",
  },
  zh: {
    applications: "应用",
    configs: "配置",
    instances: "实例",
    explain: "值的来源",
    access: "权限",
    keys: "访问密钥",
    connect: "接入",
    nacos_names: "映射到此应用的 Nacos 分组和 Data ID：",
    team: "团队：{{name}}",
    not_found: "应用“{{name}}”不存在，或您没有查看权限",
    not_found_help: "请联系管理员授权。",
  },
});
