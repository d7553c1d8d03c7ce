import { defineMessages } from "../../i18n";

export const messages = defineMessages("instances", {
  en: {
    title: "Instances",
    config: "Config",
    any_config: "All configs",
    count_one: "{{count}} instance",
    count_other: "{{count}} instances",
    all_newest: "all up to date",
    outdated: "{{number}} outdated",
    only: "Outdated only",
    none_outdated: "No instance is outdated",
    in_progress_one: "{{count}} runs a change in progress",
    in_progress_other: "{{count}} run a change in progress",
    show_all: "Show all",
  },
  zh: {
    title: "实例",
    config: "配置",
    any_config: "所有配置",
    count_other: "{{count}} 个实例",
    all_newest: "均为最新版本",
    outdated: "{{number}} 个使用旧版本",
    only: "仅显示旧版本",
    none_outdated: "没有使用旧版本的实例",
    in_progress_other: "{{count}} 个使用进行中的变更",
    show_all: "显示全部",
  },
});
