import { Alert, Anchor, Badge, Button, Checkbox, Code, Group, Text } from "@mantine/core";

import type { Schemas } from "../api/client";
import { formatError } from "../api/errors";
import { parseAddress } from "../api/address";
import { useUser } from "../api/session";
import { useMessages } from "../i18n";
import { hasPattern } from "./choices";
import classes from "./PromoteDialog.module.css";
import { messages } from "./messages";

type PromotionItem = Schemas["PromotedConfig"];

const colors = {
  new: "teal",
  keys: "caution",
  text: "caution",
  unchanged: "gray",
  hidden: "gray",
  target_only: "gray",
};

interface Props {
  config: PromotionItem;
  showApplication: boolean;
  from: string;
  to: string;
  onToggleKey: (key: string, isPromoted: boolean) => void;
  onAlwaysKeep: ((key: string) => void) | undefined; // absent: no permission
}

// One row for each key that differs. It is ticked if the target gets the value of the source.
export function PromotedConfig({ config, showApplication, from, to, onToggleKey, onAlwaysKeep }: Props) {
  const t = useMessages(messages);
  const { name: user } = useUser();
  const { app, cluster, name } = parseAddress(config.address);
  const explain = (reason: Schemas["PromotedConfig"]["keys"][number]["reason"]) =>
    t(`reason_${reason}`, { from, to, release: config.base_release ?? 0 });
  const rows = [
    ...config.keys.map((row) => ({ ...row, isPromoted: true })),
    ...(config.kept_values ?? []).map((row) => ({ ...row, isPromoted: false })),
  ].sort((a, b) => a.key.localeCompare(b.key, "en", { numeric: true }));
  return (
    <section aria-label={name}>
      <Group gap="xs">
        <Text size="sm" fw={600} className="mono" style={{ overflowWrap: "anywhere" }}>
          {showApplication && `${app} / `}
          {cluster !== "default" && `${cluster} / `}
          {name}
        </Text>
        <Badge color={colors[config.result]}>{t(config.result)}</Badge>
      </Group>
      {config.conflicts?.map(({ key, reason, values }) => (
        <Alert key={key} color="caution" role="group" title={t("conflict", { key })} mt={6}>
          <Text size="sm">
            {key === name && reason !== "names_source" ? t("conflict_of_lines", { from, to }) : explain(reason)}
          </Text>
          {values.map((row, index) => (
            <Text key={index} size="sm" className="mono" style={{ overflowWrap: "anywhere" }}>
              {t("conflict_values", { key: row.key, from, to, before: row.before ?? "–", after: row.after ?? "–" })}
            </Text>
          ))}
          <Group gap="xs" mt="xs">
            <Button size="xs" variant="default" onClick={() => onToggleKey(key, true)}>
              {t("take_source", { from })}
            </Button>
            <Button size="xs" variant="default" onClick={() => onToggleKey(key, false)}>
              {t("keep_target", { to })}
            </Button>
          </Group>
        </Alert>
      ))}
      {config.result === "new" && !config.diff && (
        <Text size="sm" c="dimmed">
          {t("copied", { from })}
        </Text>
      )}
      {rows.length > 0 && (
        <Text component="div" fw={600} className={classes.row} aria-hidden>
          <span />
          <span className={classes.key}>{t("key")}</span>
          <span className={classes.before}>{t("value_in", { environment: to })}</span>
          <span>{t("value_in", { environment: from })}</span>
        </Text>
      )}
      {rows.map(({ key, before, after, item, moved, isPromoted, reason }, index) => (
        // A removed and a new item can have the same key.
        <div key={rows[index - 1]?.key === key ? index : key} role="group" aria-label={key} className={classes.row}>
          <Checkbox
            size="xs"
            mt={2}
            checked={isPromoted}
            disabled={!hasPattern(key) || reason === "in_draft"}
            onChange={() => onToggleKey(key, !isPromoted)}
            aria-label={t("take", { key })}
          />
          <div className={classes.key}>
            <div className="mono">
              {key}
              {item && ` (${item})`}
            </div>
            {moved && (
              <Text span size="xs" c="dimmed" mr="xs">
                {t("moved")}
              </Text>
            )}
            {!isPromoted && (
              <Text span size="xs" c="dimmed" mr="xs">
                {t("kept", { environment: to })}
              </Text>
            )}
            {isPromoted && reason !== "in_draft" && onAlwaysKeep && hasPattern(key) && (
              <Anchor component="button" size="xs" onClick={() => onAlwaysKeep(key)}>
                {t("always_keep")}
              </Anchor>
            )}
          </div>
          <span className={`mono ${classes.before} ${isPromoted && before ? classes.unused : ""}`}>
            {before ?? "–"}
          </span>
          <span className={`mono ${!isPromoted && after ? classes.unused : ""}`}>{after ?? "–"}</span>
          <Text size="xs" c="dimmed" className={classes.notes}>
            {explain(reason)}
          </Text>
        </div>
      ))}
      {config.diff && (
        <details open={config.result === "text" || (config.result === "new" && !showApplication)}>
          <Text component="summary" size="xs" mt={6} style={{ cursor: "pointer" }}>
            {t("lines")}
          </Text>
          <Code block mah={280} tabIndex={0}>
            {config.diff}
          </Code>
        </details>
      )}
      {config.draft && config.draft.author !== user && config.result !== "unchanged" && (
        <Text size="sm" c="caution" mt={4}>
          {t("others_draft", { author: config.draft.author })}
        </Text>
      )}
      {config.problem && (
        <Text size="sm" c="failure" mt={4}>
          {formatError(config.problem)}
        </Text>
      )}
    </section>
  );
}
