import type { ReactNode } from "react";
import { Badge, Group, Text } from "@mantine/core";
import { IconLock } from "@tabler/icons-react";

import type { ConfigAddress } from "../../api/address";
import { useSharedApplication } from "../../api/session";
import { useApplicationLabel } from "../../components/ApplicationName";
import { Actor } from "../../components/names";
import { Page } from "../../components/Page";
import { ReleaseSource } from "../../components/ReleaseSource";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import type { Release } from "./queries";
import { EnvironmentTabs } from "./EnvironmentTabs";
import { OwnerSelect } from "./OwnerSelect";
import { InstanceStatus } from "./InstanceStatus";
import { messages } from "./messages";

interface Props {
  address: ConfigAddress;
  latest: Release | null;
  actions?: ReactNode;
  children: ReactNode;
}

function ReleaseMeta({ latest }: { latest: Release }) {
  const t = useMessages(messages);
  const reason = [latest.emergency, latest.comment].filter(Boolean).join(" · ");
  return (
    <Group gap="2px 10px" mt={6}>
      <span>
        {latest.deleted ? t("deleted") : t("version", { version: latest.release })} · <Actor name={latest.author} /> ·{" "}
        <RelativeTime at={latest.time} />
      </span>
      {latest.source && <ReleaseSource source={latest.source} />}
      {latest.emergency !== undefined && <Badge color="caution">{t("was_emergency")}</Badge>}
      {latest.rolled_back_from !== undefined && (
        <Badge color="gray">{t("was_rollback", { version: latest.rolled_back_from })}</Badge>
      )}
      {reason && (
        <Text span size="sm" maw={420} truncate title={reason}>
          “{reason}”
        </Text>
      )}
    </Group>
  );
}

export function ConfigLayout({ address, latest, actions, children }: Props) {
  const t = useMessages(messages);
  const applicationLabel = useApplicationLabel();
  const { app, env, cluster, name } = address;
  const isShared = app === useSharedApplication();
  return (
    <Page
      fullHeight
      documentTitle={`${name} · ${env} · ${app}`}
      breadcrumbs={[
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
          {latest?.secret && (
            <Badge color="gray" leftSection={<IconLock size={11} />}>
              {t("secret")}
            </Badge>
          )}
        </Group>
      }
      subtitle={
        <>
          <Group gap="xs">
            <EnvironmentTabs address={address} />
            {!latest && <span>{t("never_published")}</span>}
            {latest && !latest.deleted && <InstanceStatus address={address} releaseNumber={latest.release} />}
            {isShared && <OwnerSelect address={address} />}
          </Group>
          {latest && <ReleaseMeta latest={latest} />}
        </>
      }
      actions={actions}
    >
      {children}
    </Page>
  );
}
