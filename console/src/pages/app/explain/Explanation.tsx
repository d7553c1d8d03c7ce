import type { ReactNode } from "react";
import { Alert, Badge, Button, Group, Paper, Stack, Text, Title } from "@mantine/core";
import { IconAlertTriangle, IconEye, IconLock } from "@tabler/icons-react";

import type { Schemas } from "../../../api/client";
import { parseAddress } from "../../../api/address";
import { useCan } from "../../../api/authorization";
import { DataTable, type Column } from "../../../components/DataTable";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { LastChange } from "../../../components/LastChange";
import { ChangeLink } from "../../../components/changes/ChangeLink";
import { AnchorLink, ConfigLink } from "../../../components/links";
import { useMessages } from "../../../i18n";
import classes from "./ExplainTab.module.css";
import { messages } from "./messages";

type Source = Schemas["KeySource"];

const overriddenBy = { priority: "priority", list: "list", change: "by_change", cluster: "by_cluster" } as const;
const unreadReasons = {
  secret: "unread_secret",
  shared_application: "unread_shared",
  encrypted_directive: "unread_directive",
} as const;
const lookUp = <T,>(words: Record<string, T>, name = "") => words[name];

export function Value({ value }: { value: string | undefined }) {
  const t = useMessages(messages);
  if (value) return <span className={`mono ${classes.value}`}>{value}</span>;
  return value === "" ? (
    <Badge component="span" color="gray">
      {t("empty")}
    </Badge>
  ) : (
    <Badge component="span" color="gray" leftSection={<IconLock size={11} />}>
      {t("secret")}
    </Badge>
  );
}

function SourceLink({ source: { config, line, change } }: { source: Source }) {
  const t = useMessages(messages);
  if (change)
    return (
      <ChangeLink number={change} className={classes.value}>
        {t("line", { config, line })} · #{change}
      </ChangeLink>
    );
  return (
    <ConfigLink to={parseAddress(config)} line={line} className={classes.value}>
      {t("line", { config, line })}
    </ConfigLink>
  );
}

const DetailItem = ({ name, children }: { name: string; children: ReactNode }) => (
  <>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </>
);

interface Props {
  explanation: Schemas["Explanation"];
  environment: string;
  onReveal: () => void;
}

export function Explanation({ explanation, environment, onReveal }: Props) {
  const t = useMessages(messages);
  const can = useCan();
  const { key, source, changed, previous, origin, instance, overridden, similar, unread, configs } = explanation;
  const canReveal = [...(source ? [source] : []), ...overridden].some(({ value, config }) => {
    const { env, app } = parseAddress(config);
    return value === undefined && can("reveal", { environment: env, application: app });
  });
  const columns: Column<Source>[] = [
    { id: "value", title: t("value"), wrap: true, cell: ({ value }) => <Value value={value} /> },
    { id: "from", title: t("from"), wrap: true, cell: (source) => <SourceLink source={source} /> },
    {
      id: "reason",
      title: t("reason"),
      wrap: true,
      cell: ({ overridden_by }) => t(lookUp(overriddenBy, overridden_by) ?? "priority"),
    },
  ];
  return (
    <Stack component="section" aria-label={t("result")}>
      {unread.length > 0 && (
        <Alert color="yellow" icon={<IconAlertTriangle />} title={t("uncertain")}>
          {unread.map(({ name, reason }) => (
            <div key={name} className={classes.value}>
              {t(lookUp(unreadReasons, reason) ?? "unread_secret", { name })}
            </div>
          ))}
        </Alert>
      )}
      <Paper withBorder p="md">
        <Group justify="space-between">
          <Title order={2} fz={20} className={classes.value}>
            {source ? (
              <>
                <span className="mono">{key} = </span>
                <Value value={source.value} />
              </>
            ) : (
              t("no_value", { key })
            )}
          </Title>
          {canReveal && (
            <Button variant="light" size="compact-sm" leftSection={<IconEye size={16} />} onClick={onReveal}>
              {t("reveal")}
            </Button>
          )}
        </Group>
        <dl className={classes.facts}>
          <DetailItem name={t("environment")}>
            <EnvironmentBadge name={environment} />
          </DetailItem>
          {!source && explanation.skipped && (
            <DetailItem name={t("skipped")}>{explanation.skipped.join(", ")}</DetailItem>
          )}
          {source && (
            <DetailItem name={t("from")}>
              <SourceLink source={source} />
            </DetailItem>
          )}
          {changed && (
            <DetailItem name={t("changed")}>
              <LastChange change={changed} />
            </DetailItem>
          )}
          {previous !== undefined && (
            <DetailItem name={t("previous")}>
              <Value value={previous} />
            </DetailItem>
          )}
          {origin && (
            <DetailItem name={t("origin")}>
              <LastChange change={origin} />
            </DetailItem>
          )}
          {instance && (
            <DetailItem name={t("instance")}>
              {instance.seen ? t("seen", { name: `${instance.name} ${instance.ip}`.trim() }) : t("not_seen")}
            </DetailItem>
          )}
          {similar.length > 0 && (
            <DetailItem name={t("similar")}>
              {similar.map((name) => (
                <div key={name}>
                  <AnchorLink from="/apps/$app" to="." search={(now) => ({ ...now, key: name })} inherit>
                    {name}
                  </AnchorLink>
                </div>
              ))}
              {source && t("spellings")}
            </DetailItem>
          )}
          <DetailItem name={t("searched")}>
            {configs.length === 0 && t("no_configs")}
            {configs.map((config) => (
              <Text key={config} inherit c="dimmed">
                {config}
              </Text>
            ))}
          </DetailItem>
        </dl>
      </Paper>
      {overridden.length > 0 && (
        <div>
          <Title order={2} size="h4" mb="xs">
            {t("overrides")}
          </Title>
          <DataTable
            label={t("overrides")}
            columns={columns}
            rows={overridden}
            id={(source) => String(overridden.indexOf(source))}
          />
        </div>
      )}
    </Stack>
  );
}
