import { defineMessages } from "../../i18n";

export const messages = defineMessages("access", {
  en: {
    title: "Access",
    users: "Users and roles",
    teams: "Teams",
    keys: "Access keys",
    nothing: "To manage users or access keys, ask an administrator for permission.",
  },
  zh: {
    title: "权限管理",
    users: "用户与角色",
    teams: "团队",
    keys: "访问密钥",
    nothing: "如需管理用户或访问密钥，请向管理员申请权限。",
  },
});
