import { defineMessages } from "../../i18n";

export const messages = defineMessages("settings", {
  en: {
    title: "Settings",
    environments: "Environments",
    notifications: "Notifications",
    nothing: "To manage environments or notifications, ask an administrator for permission.",
  },
  zh: {
    title: "设置",
    environments: "环境",
    notifications: "变更通知",
    nothing: "如需管理环境或变更通知，请向管理员申请权限。",
  },
});
