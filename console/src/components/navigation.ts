import {
  IconApps,
  IconArrowsDiff,
  IconGitPullRequest,
  IconHistory,
  IconSearch,
  IconServer2,
  IconSettings,
  IconTopologyStar3,
  IconUsers,
} from "@tabler/icons-react";

import { useCan, useCanEverywhere } from "../api/authorization";
import { defineMessages, useMessages } from "../i18n";

const messages = defineMessages("navigation", {
  en: {
    applications: "Applications",
    changes: "Changes",
    compare: "Compare",
    search: "Search",
    instances: "Instances",
    audit: "Audit log",
    access: "Access",
    settings: "Settings",
    nodes: "Nodes",
  },
  zh: {
    applications: "应用",
    changes: "变更",
    compare: "比较",
    search: "搜索",
    instances: "实例",
    audit: "审计日志",
    access: "权限管理",
    settings: "设置",
    nodes: "节点",
  },
});

// The pages that the user may open, in the menu and in the palette.
export function useNavigation() {
  const can = useCan();
  const canEverywhere = useCanEverywhere();
  const canRead = can("read");
  // An operator sees no application. A user without a role keeps these pages, which say whom to ask for one.
  const canBrowse = canRead || can("inspect") || can("manage_keys") || !canEverywhere("operate");
  const t = useMessages(messages);
  const pages = [
    { to: "/", label: t("changes"), icon: IconGitPullRequest, visible: canBrowse },
    { to: "/apps", label: t("applications"), icon: IconApps, visible: canBrowse },
    { to: "/compare", label: t("compare"), icon: IconArrowsDiff, visible: canRead },
    { to: "/search", label: t("search"), icon: IconSearch, visible: canRead },
    { to: "/instances", label: t("instances"), icon: IconTopologyStar3, visible: canRead },
    { to: "/audit", label: t("audit"), icon: IconHistory, visible: can("read_audit") || can("publish") },
    { to: "/access", label: t("access"), icon: IconUsers, visible: can("inspect") || can("manage_keys") },
    {
      to: "/settings",
      label: t("settings"),
      icon: IconSettings,
      visible: can("manage_applications") || canEverywhere("inspect"),
    },
    { to: "/nodes", label: t("nodes"), icon: IconServer2, visible: canEverywhere("operate") },
  ] as const;
  return pages.filter(({ visible }) => visible);
}
