// What is kept outside the nodes: archive, edge copy, backups.
import type { ReactNode } from "react";
import { Badge, Loader, Paper, SimpleGrid, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import type { Schemas } from "../../api/client";
import { formatError } from "../../api/errors";
import { ErrorAlert } from "../../components/ErrorAlert";
import { OmittedCount } from "../../components/Pagination";
import { formatSize } from "../../components/size";
import { formatDateTime, RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { CodeBlock } from "./AddNodeDialog";
import classes from "./Nodes.module.css";
import { archiveQuery, backupsQuery, edgeQuery, type NodeStatus } from "./queries";
import { messages } from "./messages";

function Card({
  title,
  error,
  isPending,
  children,
}: {
  title: string;
  error: unknown;
  isPending: boolean;
  children: ReactNode;
}) {
  return (
    <Paper withBorder p="md" component="section" aria-label={title} miw={0}>
      <Title order={2} size="h3" mb="xs">
        {title}
      </Title>
      {error ? <ErrorAlert error={error} /> : isPending ? <Loader size="sm" /> : children}
    </Paper>
  );
}

function NotConfigured({ description, settings }: { description: string; settings: string }) {
  const t = useMessages(messages);
  return (
    <>
      <Text size="sm">{description}</Text>
      <Text size="sm" mt="xs">
        {t("archive_setup")}
      </Text>
      <CodeBlock text={settings} />
    </>
  );
}

function Projection({ status }: { status: Schemas["Projection"] }) {
  const t = useMessages(messages);
  return (
    <>
      <Text size="sm">
        {status.lag_revisions === 0
          ? t("complete", { revision: status.revision })
          : t("lags", { count: status.lag_revisions, seconds: Math.round(status.lag_seconds) })}
      </Text>
      {status.error && (
        <Text size="sm" c="failure" mt={4}>
          {status.error}
        </Text>
      )}
      <ul className={classes.list}>
        {status.endpoints.map(({ address, role, error }) => (
          <li key={address} title={error}>
            <span className="mono">{address}</span>
            <Badge color={role ? "gray" : "failure"}>{t(role || "silent")}</Badge>
          </li>
        ))}
      </ul>
    </>
  );
}

function Backups({ status, isSingleNode }: { status: Schemas["Backups"]; isSingleNode: boolean }) {
  const t = useMessages(messages);
  // Unlike an object store, a directory can be a different one on each node.
  const isPartial = !isSingleNode && !status.location.includes("://");
  return (
    <>
      {status.items.length === 0 && <Text size="sm">{t(isPartial ? "backups_none_here" : "backups_none")}</Text>}
      <ul className={classes.list}>
        {status.items.slice(0, 5).map((backup) => (
          <li key={backup.name} title={backup.error ?? backup.name}>
            <span>{backup.time ? <RelativeTime at={backup.time} /> : backup.name}</span>
            <span>{formatSize(backup.size)}</span>
            <Badge
              color={backup.outcome === "verified" ? "teal" : backup.outcome === "unreadable" ? "failure" : "gray"}
            >
              {t(backup.outcome)}
            </Badge>
          </li>
        ))}
      </ul>
      <OmittedCount count={status.items.length - 5} />
      {isPartial && (
        <Text size="sm" mb="xs">
          {t("backups_elsewhere")}
        </Text>
      )}
      {status.next ? (
        <Text size="sm">{t("backups_next", { time: formatDateTime(new Date(status.next)) })}</Text>
      ) : (
        <>
          <Text size="sm">{t("backups_off")}</Text>
          <CodeBlock text={"backup:\n  schedule: {enabled: true}"} />
        </>
      )}
      <Text size="xs" c="dimmed" mt={4} style={{ overflowWrap: "anywhere" }}>
        {t("backups_location", { where: status.location })}
      </Text>
    </>
  );
}

export function StorageCards({ status }: { status: NodeStatus }) {
  const t = useMessages(messages);
  const archive = useQuery(archiveQuery);
  const edge = useQuery(edgeQuery);
  const backups = useQuery(backupsQuery);
  return (
    <SimpleGrid cols={{ base: 1, md: 3 }} spacing="md" mt="lg">
      <Card title={t("backups")} {...backups}>
        {status.backups?.failure && (
          <Text size="sm" c="failure">
            {t("backups_see_top")}
          </Text>
        )}
        {!status.backups && <Text size="sm">{t("backups_leader_silent")}</Text>}
        {backups.data?.list ? (
          <Backups status={backups.data.list} isSingleNode={status.members.length === 1} />
        ) : (
          <Text size="sm" style={{ overflowWrap: "anywhere" }}>
            {backups.data?.failure
              ? t("backups_list_failed", { reason: formatError(backups.data.failure) })
              : t("backups_unknown")}
          </Text>
        )}
      </Card>
      <Card title={t("archive")} {...archive}>
        {archive.data ? (
          <Projection status={archive.data} />
        ) : (
          <NotConfigured
            description={t("archive_none")}
            settings={"database:\n  host: 10.0.0.11\n  password_file: database_password"}
          />
        )}
      </Card>
      <Card title={t("edge")} {...edge}>
        {edge.data ? (
          <Projection status={edge.data} />
        ) : (
          <NotConfigured
            description={t("edge_none")}
            settings={"cache:\n  host: 10.0.0.8\n  password_file: redis_password"}
          />
        )}
      </Card>
    </SimpleGrid>
  );
}
