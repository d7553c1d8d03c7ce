import { defineMessages } from "../../i18n";

export const messages = defineMessages("login", {
  en: {
    title: "Log in to config-center",
    user: "Username",
    password: "Password",
    log_in: "Log in",
    with: "Continue with {{name}}",
    new_tab: "This opens a new tab. Log in there, then return to this tab.",
    or: "or",
    again: "Your session has expired",
    again_help: "Log in again to continue. Your edits are safe, and your last action will be completed.",
    other: "{{other}} has logged in",
    other_help:
      "This page was opened by {{name}}. Log in as {{name}} to continue. Your edits are safe, and your last action will be completed.",
    continue_as: "Continue as {{other}}",
    sso_refused: "The login was refused. An administrator can find the reason in the audit log.",
    sso_unavailable: "The single sign-on provider is not responding. Try again later.",
    sso_expired: "The login took too long, or was started in another browser. Log in again.",
    sso_failed: "The single sign-on provider did not confirm the login. Log in again.",
    sso_second_factor:
      "Two-factor authentication is required. Log out of your identity provider, then log in again with a second factor.",
    emergency: "Emergency login with a reset password",
    first:
      "First time here? Log in as “admin”. The password is in the admin-password file in the node’s data directory.",
  },
  zh: {
    title: "登录 config-center",
    user: "用户名",
    password: "密码",
    log_in: "登录",
    with: "使用 {{name}} 登录",
    new_tab: "将打开新标签页。登录后请返回此标签页。",
    or: "或",
    again: "登录已过期",
    again_help: "请重新登录。已输入的内容不会丢失，登录后会继续完成刚才的操作。",
    other: "{{other}} 已登录",
    other_help:
      "此页面由 {{name}} 打开。请以 {{name}} 的身份登录后继续：已输入的内容不会丢失，登录后会继续完成刚才的操作。",
    continue_as: "以 {{other}} 的身份继续",
    sso_refused: "登录被拒绝，管理员可以在审计日志中查看原因。",
    sso_unavailable: "单点登录提供方没有响应。请稍后重试。",
    sso_expired: "登录用时过长，或是从另一个浏览器发起的。请重新登录。",
    sso_failed: "单点登录提供方未能确认此次登录。请重新登录。",
    sso_second_factor: "需要双因素认证。请先在身份提供方退出登录，再通过双因素认证重新登录。",
    emergency: "用重置的密码紧急登录",
    first: "首次使用请以 admin 登录，密码见节点数据目录下的 admin-password 文件。",
  },
});
