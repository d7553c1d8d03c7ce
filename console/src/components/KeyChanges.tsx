import { Text } from "@mantine/core";

import type { Schemas } from "../api/client";
import { defineMessages, useMessages } from "../i18n";
import { TextWithEncryptedChips } from "./TextWithEncryptedChips";
import classes from "./KeyChanges.module.css";

const messages = defineMessages("key-changes", {
  en: {
    right_only: "Config created",
    left_only: "Config deleted",
    text: "Only comments or formatting changed",
    hidden: "Secret config",
    other: "Cannot be compared by key",
    absent: "(none)",
    moved: "moved from {{from}}",
    more: "and more keys",
  },
  zh: {
    right_only: "新建配置",
    left_only: "删除配置",
    text: "仅注释或排版不同",
    hidden: "机密配置",
    other: "无法按键比较",
    absent: "（无）",
    moved: "已移动，原位置 {{from}}",
    more: "还有更多键",
  },
});

type Change = Pick<Schemas["ConfigSummary"], "difference" | "keys" | "omitted_key_count">;

// "pool.size 10 → 3", one line for each key, at most `limit`. What several configs have in common is shown once.
export function KeyChanges({ configs, limit = Infinity }: { configs: readonly Change[]; limit?: number }) {
  const t = useMessages(messages);
  const keys = [...new Map(configs.flatMap((config) => config.keys).map((key) => [JSON.stringify(key), key]))];
  const kinds = [...new Set(configs.map(({ difference }) => difference))].filter((kind) => kind !== "keys");
  const hasMore = keys.length > limit || configs.some((config) => config.omitted_key_count);
  const show = (value: string | undefined) =>
    value === undefined ? t("absent") : <TextWithEncryptedChips text={value || '""'} />;
  return (
    <ul className={classes.list}>
      {kinds.map((kind) => (
        <Text key={kind} component="li" inherit c="dimmed">
          {t(kind)}
        </Text>
      ))}
      {keys.slice(0, limit).map(([id, { key, left, right, item, moved }]) => (
        <li key={id} className="mono">
          {key}
          {item && ` (${item})`}{" "}
          {moved ? (
            t("moved", { from: left ?? "" })
          ) : (
            <>
              <del className={classes.before}>{show(left)}</del> → <ins className={classes.after}>{show(right)}</ins>
            </>
          )}
        </li>
      ))}
      {hasMore && (
        <Text component="li" inherit c="dimmed">
          {t("more")}
        </Text>
      )}
    </ul>
  );
}
