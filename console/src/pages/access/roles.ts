// Roles and what they allow, in words.
import { useQuery } from "@tanstack/react-query";

import type { Schemas } from "../../api/client";
import { rolesQuery } from "../../api/authorization";
import { defineMessages, getLanguage, useMessages } from "../../i18n";

export const roleMessages = defineMessages("roles", {
  en: {
    viewer: "Viewer",
    developer: "Developer",
    publisher: "Publisher",
    operator: "Operator",
    auditor: "Auditor",
    admin: "Administrator",
    emergency: "Emergency",
    secrets: "Secrets",
    keys: "Access keys",
  },
  zh: {
    viewer: "只读",
    developer: "编辑",
    publisher: "发布",
    operator: "运维",
    auditor: "审计",
    admin: "管理员",
    emergency: "紧急发布",
    secrets: "查看机密",
    keys: "访问密钥",
  },
});

const permissionMessages = defineMessages("permissions", {
  en: {
    read: "read configs",
    reveal: "view secret configs",
    read_draft: "read drafts",
    edit_draft: "edit drafts",
    publish: "publish and roll back",
    remove: "delete configs",
    manage_applications: "manage applications",
    manage_environments: "manage environments",
    manage_users: "manage users",
    manage_keys: "manage access keys",
    read_audit: "read the audit log",
    operate: "operate the nodes",
    emergency: "make emergency changes",
    inspect: "view users, access keys, rules and changes",
  },
  zh: {
    read: "读取配置",
    reveal: "查看机密配置",
    read_draft: "读取草稿",
    edit_draft: "编辑草稿",
    publish: "发布和回滚",
    remove: "删除配置",
    manage_applications: "管理应用",
    manage_environments: "管理环境",
    manage_users: "管理用户",
    manage_keys: "管理访问密钥",
    read_audit: "查看审计日志",
    operate: "运维节点",
    inspect: "查看用户、访问密钥、规则和变更",
    emergency: "紧急发布",
  },
});

// All roles, from the least to the most privileged.
export const roles = [
  "viewer",
  "developer",
  "publisher",
  "operator",
  "auditor",
  "secrets",
  "keys",
  "emergency",
  "admin",
] as const satisfies Schemas["Role"][];

// "read configs, read drafts, and edit drafts"
export function useRoleDescription(): (role: string) => string {
  const t = useMessages(permissionMessages);
  const known = useQuery(rolesQuery).data?.items;
  const list = new Intl.ListFormat(getLanguage(), { type: "conjunction", style: "narrow" });
  return (role) =>
    list.format((known?.find((item) => item.name === role)?.permissions ?? []).map((permission) => t(permission)));
}
