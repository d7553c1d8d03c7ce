import { defineMessages } from "../../../i18n";

export const messages = defineMessages("matrix", {
  en: {
    recent_changes: "Recent changes",
    back_to_time: "Restore to a point in time",
    filter: "Filter by key or config",
    cluster: "Cluster",
    all: "All",
    with_differences: "Differences",
    with_drafts: "Drafts",
    show: "Show",

    empty: "No configs yet",
    empty_help:
      "A config is a file that the application reads, such as application.yaml. Each environment has its own copy.",
    new: "New config",
    import: "Import",
    more: "More",
    delete_application: "Delete application",
    promote: "Promote to environment",
    compare: "Compare environments",
    export: "Export {{environment}}",
    drafts_one: "{{count}} draft",
    drafts_other: "{{count}} drafts",

    selected_one: "{{count}} selected",
    selected_other: "{{count}} selected",
    actions: "Actions for the selected configs",
    delete: "Delete",
    in_progress: "In progress",
  },
  zh: {
    recent_changes: "最近变更",
    back_to_time: "回滚到时间点",
    filter: "按键或配置名筛选",
    cluster: "集群",
    all: "全部",
    with_differences: "有差异",
    with_drafts: "有草稿",
    show: "显示",

    empty: "还没有配置",
    empty_help: "配置是应用读取的文件，例如 application.yaml，在每个环境中内容可以不同。",
    new: "新建配置",
    import: "导入",
    more: "更多",
    delete_application: "删除应用",
    promote: "同步到其他环境",
    compare: "比较环境",
    export: "导出 {{environment}}",
    drafts_other: "{{count}} 个草稿",

    selected_other: "已选择 {{count}} 项",
    actions: "对所选配置的操作",
    delete: "删除",
    in_progress: "进行中",
  },
});
