import {
  IconActivity,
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

import { useMay, useMayEverywhere, useOnlyAudits } from "../api/rights";
import { defineTexts, useTexts } from "../i18n";

const texts = defineTexts("navigation", {
  en: {
    start: "Recent changes",
    applications: "Applications",
    changes: "Change requests",
    compare: "Compare",
    search: "Search",
    instances: "Instances",
    audit: "Audit log",
    access: "Access",
    settings: "Settings",
    nodes: "Nodes",
  },
  zh: {
    start: "最近变更",
    applications: "应用",
    changes: "变更申请",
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
  const may = useMay();
  const everywhere = useMayEverywhere();
  const reads = !useOnlyAudits();
  const t = useTexts(texts);
  const pages = [
    { to: "/", label: t("start"), icon: IconActivity, shown: reads },
    { to: "/apps", label: t("applications"), icon: IconApps, shown: true },
    { to: "/changes", label: t("changes"), icon: IconGitPullRequest, shown: may("read_draft") || may("inspect") },
    { to: "/compare", label: t("compare"), icon: IconArrowsDiff, shown: reads },
    { to: "/search", label: t("search"), icon: IconSearch, shown: reads },
    { to: "/instances", label: t("instances"), icon: IconTopologyStar3, shown: reads },
    { to: "/audit", label: t("audit"), icon: IconHistory, shown: may("read_audit") || may("publish") },
    { to: "/access", label: t("access"), icon: IconUsers, shown: may("inspect") || may("manage_keys") },
    {
      to: "/settings",
      label: t("settings"),
      icon: IconSettings,
      shown: may("manage_applications") || everywhere("inspect"),
    },
    { to: "/nodes", label: t("nodes"), icon: IconServer2, shown: everywhere("operate") },
  ] as const;
  return pages.filter(({ shown }) => shown);
}
