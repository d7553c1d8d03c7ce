// What is kept outside the nodes: archive, edge copy, backups.
import type { ReactNode } from "react";
import { Badge, Loader, Paper, SimpleGrid, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import type { Schemas } from "../../api/client";
import { Failure } from "../../components/Failure";
import { NotShown } from "../../components/More";
import { formatSize } from "../../components/size";
import { exactTime, Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { Lines } from "./AddNode";
import classes from "./Nodes.module.css";
import { archiveQuery, backupsQuery, edgeQuery } from "./queries";
import { texts } from "./texts";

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
      {error ? <Failure error={error} /> : isPending ? <Loader size="sm" /> : children}
    </Paper>
  );
}

function NotSetUp({ why, settings }: { why: string; settings: string }) {
  const t = useTexts(texts);
  return (
    <>
      <Text size="sm">{why}</Text>
      <Text size="sm" mt="xs">
        {t("archive_how")}
      </Text>
      <Lines text={settings} />
    </>
  );
}

function Projection({ found }: { found: Schemas["Projection"] }) {
  const t = useTexts(texts);
  return (
    <>
      <Text size="sm">
        {found.lag_revisions === 0
          ? t("complete", { revision: found.revision })
          : t("lags", { count: found.lag_revisions, seconds: Math.round(found.lag_seconds) })}
      </Text>
      {found.error && (
        <Text size="sm" c="failure" mt={4}>
          {found.error}
        </Text>
      )}
      <ul className={classes.list}>
        {found.endpoints.map(({ address, role, error }) => (
          <li key={address} title={error}>
            <span className="mono">{address}</span>
            <Badge color={role ? "gray" : "failure"}>{t(role || "silent")}</Badge>
          </li>
        ))}
      </ul>
    </>
  );
}

function Backups({ found, isAlone }: { found: Schemas["Backups"]; isAlone: boolean }) {
  const t = useTexts(texts);
  // Unlike an object store, a folder can be a different one on each node.
  const isPartial = !isAlone && !found.location.includes("://");
  const newest = found.items.find((one) => one.time);
  const hasFailed = found.failures > 0 && found.last_attempt !== undefined && found.last_attempt > (newest?.time ?? "");
  return (
    <>
      {hasFailed && (
        <Text size="sm" c="failure">
          {t("last_failed")}
        </Text>
      )}
      {found.items.length === 0 && <Text size="sm">{t(isPartial ? "backups_none_here" : "backups_none")}</Text>}
      <ul className={classes.list}>
        {found.items.slice(0, 5).map((one) => (
          <li key={one.name} title={one.error ?? one.name}>
            <span>{one.time ? <Time at={one.time} /> : one.name}</span>
            <span>{formatSize(one.size)}</span>
            <Badge color={one.outcome === "verified" ? "teal" : one.outcome === "unreadable" ? "failure" : "gray"}>
              {t(one.outcome)}
            </Badge>
          </li>
        ))}
      </ul>
      <NotShown count={found.items.length - 5} />
      {isPartial && (
        <Text size="sm" mb="xs">
          {t("backups_elsewhere")}
        </Text>
      )}
      {found.next ? (
        <Text size="sm">{t("backups_next", { time: exactTime(new Date(found.next)) })}</Text>
      ) : (
        <>
          <Text size="sm">{t("backups_off")}</Text>
          <Lines text={"backup:\n  schedule: {enabled: true}"} />
        </>
      )}
      <Text size="xs" c="dimmed" mt={4} style={{ overflowWrap: "anywhere" }}>
        {t("backups_where", { where: found.location })}
      </Text>
    </>
  );
}

export function Copies({ isAlone }: { isAlone: boolean }) {
  const t = useTexts(texts);
  const archive = useQuery(archiveQuery);
  const edge = useQuery(edgeQuery);
  const backups = useQuery(backupsQuery);
  return (
    <SimpleGrid cols={{ base: 1, md: 3 }} spacing="md" mt="lg">
      <Card title={t("backups")} {...backups}>
        {backups.data ? (
          <Backups found={backups.data} isAlone={isAlone} />
        ) : (
          <Text size="sm">{t("backups_unknown")}</Text>
        )}
      </Card>
      <Card title={t("archive")} {...archive}>
        {archive.data ? (
          <Projection found={archive.data} />
        ) : (
          <NotSetUp
            why={t("archive_none")}
            settings={"database:\n  host: 10.0.0.11\n  password_file: database_password"}
          />
        )}
      </Card>
      <Card title={t("edge")} {...edge}>
        {edge.data ? (
          <Projection found={edge.data} />
        ) : (
          <NotSetUp why={t("edge_none")} settings={"cache:\n  host: 10.0.0.8\n  password_file: redis_password"} />
        )}
      </Card>
    </SimpleGrid>
  );
}
