import { defineTexts } from "../../i18n";

export const texts = defineTexts("login", {
  en: {
    title: "Log in to config-center",
    user: "User name",
    password: "Password",
    log_in: "Log in",
    with: "Continue with {{name}}",
    new_tab: "This opens a new tab. Log in there, then return to this tab.",
    or: "or",
    again: "Your login has expired",
    again_advice: "Log in again to continue. Your input is kept, and your last action is then completed.",
    other: "{{other}} has logged in",
    other_advice:
      "This page was opened by {{name}}. Log in as {{name}} to continue: your input is kept, and your last action is then completed.",
    go_on_as: "Continue as {{other}}",
    sso_refused: "The login was refused. An administrator can find the reason in the audit log.",
    sso_unavailable: "The single sign-on provider does not respond. Try again later.",
    sso_expired: "The login took too long, or was started in another browser. Log in again.",
    sso_failed: "The single sign-on provider did not confirm the login. Log in again.",
    sso_second_factor: "A second factor is required. Log out at the provider, and log in again with one.",
    emergency: "Emergency login with a reset password",
    first:
      "When a node starts for the first time, it writes the password of “admin” to the file admin-password in its data folder.",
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
    again_advice: "请重新登录。已输入的内容不会丢失，登录后会继续完成刚才的操作。",
    other: "{{other}} 已登录",
    other_advice:
      "此页面由 {{name}} 打开。请以 {{name}} 的身份登录后继续：已输入的内容不会丢失，登录后会继续完成刚才的操作。",
    go_on_as: "以 {{other}} 的身份继续",
    sso_refused: "登录被拒绝，管理员可以在审计日志中查看原因。",
    sso_unavailable: "单点登录提供方没有响应。请稍后重试。",
    sso_expired: "登录用时过长，或是从另一个浏览器发起的。请重新登录。",
    sso_failed: "单点登录提供方未能确认此次登录。请重新登录。",
    sso_second_factor: "需要使用第二因素。请先在身份提供方退出登录，再使用第二因素重新登录。",
    emergency: "用重置的密码紧急登录",
    first: "节点首次启动时，会将用户 admin 的密码写入数据目录下的 admin-password 文件。",
  },
});
