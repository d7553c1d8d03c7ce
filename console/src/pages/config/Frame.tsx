import type { ReactNode } from "react";
import { Badge, Group, Text } from "@mantine/core";
import { IconLock } from "@tabler/icons-react";

import type { ConfigKey } from "../../api/keys";
import { useSharedApplication } from "../../api/session";
import { useApplicationLabel } from "../../components/ApplicationName";
import { Page } from "../../components/Page";
import { Source } from "../../components/Source";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import type { Release } from "./data";
import { EnvironmentTabs } from "./EnvironmentTabs";
import { Owner } from "./Owner";
import { Readers } from "./Readers";
import { texts } from "./texts";

interface Props {
  configKey: ConfigKey;
  newest: Release | null;
  actions?: ReactNode;
  children: ReactNode;
}

function Facts({ configKey, newest }: { configKey: ConfigKey; newest: Release | null }) {
  const t = useTexts(texts);
  if (!newest) return <span>{t("never_published")}</span>;
  const why = [newest.emergency, newest.comment].filter(Boolean).join(" · ");
  return (
    <>
      <span>
        {newest.deleted ? t("deleted") : t("version", { version: newest.release })} · {newest.author} ·{" "}
        <Time at={newest.time} />
      </span>
      {newest.source && <Source source={newest.source} />}
      {newest.emergency !== undefined && <Badge color="caution">{t("was_emergency")}</Badge>}
      {newest.rolled_back_from !== undefined && (
        <Badge color="gray">{t("was_rollback", { version: newest.rolled_back_from })}</Badge>
      )}
      {why && (
        <Text span size="sm" maw={280} truncate title={why}>
          “{why}”
        </Text>
      )}
      {!newest.deleted && <Readers configKey={configKey} version={newest.release} />}
    </>
  );
}

export function Frame({ configKey, newest, actions, children }: Props) {
  const t = useTexts(texts);
  const applicationLabel = useApplicationLabel();
  const { app, env, cluster, name } = configKey;
  const isShared = app === useSharedApplication();
  return (
    <Page
      fill
      name={`${name} · ${env} · ${app}`}
      above={[
        { label: t("applications"), to: "/apps" },
        { label: applicationLabel(app), to: `/apps/${encodeURIComponent(app)}` },
        ...(cluster === "default"
          ? []
          : [{ label: cluster, to: `/apps/${encodeURIComponent(app)}?cluster=${encodeURIComponent(cluster)}` }]),
      ]}
      title={
        <Group gap="xs" wrap="nowrap">
          <span className="ellipsis" title={name}>
            {name}
          </span>
          {newest?.secret && (
            <Badge color="grape" leftSection={<IconLock size={11} />}>
              {t("secret")}
            </Badge>
          )}
        </Group>
      }
      note={
        <Group gap="xs">
          <EnvironmentTabs configKey={configKey} />
          <Facts configKey={configKey} newest={newest} />
          {isShared && <Owner configKey={configKey} />}
        </Group>
      }
      actions={actions}
    >
      {children}
    </Page>
  );
}
