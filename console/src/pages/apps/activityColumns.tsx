import type { ReactNode } from "react";
import { Badge, Group, Text } from "@mantine/core";
import { Link } from "@tanstack/react-router";
import { IconPencil } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { countStates, isComplete, isUnhealthy, useInstances, type Instance } from "../../api/instances";
import { changeRoute } from "../../components/changes/ChangeLink";
import { useChangeFormatters } from "../../components/changes/formatters";
import type { Column } from "../../components/DataTable";
import { StateSummary } from "../../components/instances/StateSummary";
import { useMessages } from "../../i18n";
import { useActivity } from "./activity";
import classes from "./Apps.module.css";
import { messages } from "./messages";

// On a phone the cells have no headings, so only those with content are shown.
function EmptyCell({ isKnown }: { isKnown: boolean }) {
  const t = useMessages(messages);
  return (
    <Text span inherit c="dimmed" visibleFrom="sm">
      {isKnown ? "–" : t("unknown")}
    </Text>
  );
}

function Instances({ app, items, hasAll }: { app: string; items: Instance[] | undefined; hasAll: boolean }) {
  const t = useMessages(messages);
  if (!items?.length) return <EmptyCell isKnown={items !== undefined && hasAll} />;
  return (
    <Link to="/apps/$app" params={{ app }} search={{ tab: "instances" }} className={classes.activity}>
      {t(hasAll ? "instance_count" : "at_least", { count: items.length })}{" "}
      <StateSummary counts={countStates(items.filter(isUnhealthy))} />
    </Link>
  );
}

function RequestedInstances({ app }: { app: string }) {
  const { data, isError } = useInstances({ application: app });
  return <Instances app={app} items={isError ? undefined : data?.items} hasAll={!!data && isComplete(data)} />;
}

const list = <T,>(items: T[] | undefined, show: (item: T) => ReactNode, limit = 3) =>
  items?.length ? (
    <Group gap="0 4px">
      {items.slice(0, limit).map(show)}
      {items.length > limit && `+${items.length - limit}`}
    </Group>
  ) : (
    <EmptyCell isKnown={items !== undefined} />
  );

// If there are too many instances to load them all, a list of a few rows requests them by application.
export function useActivityColumns(rowCount: number): Column<Schemas["Application"]>[] {
  const t = useMessages(messages);
  const { listInstances, hasAllInstances, hasTooManyInstances, listChanges, listDrafts } = useActivity();
  const { formatStatus, formatTitle } = useChangeFormatters();
  return [
    {
      id: "instances",
      title: t("instances"),
      width: 150,
      stacked: true,
      sortValue: ({ name }) => listInstances(name)?.length ?? 0,
      cell: ({ name }) =>
        hasTooManyInstances && rowCount <= 5 ? (
          <RequestedInstances app={name} />
        ) : (
          <Instances app={name} items={listInstances(name)} hasAll={hasAllInstances} />
        ),
    },
    {
      id: "changes",
      title: t("changes"),
      width: 240,
      stacked: true,
      sortValue: ({ name }) => listChanges(name)?.length ?? 0,
      cell: ({ name }) =>
        list(listChanges(name), (change) => {
          const { color, label } = formatStatus(change);
          return (
            <Link
              key={change.number}
              {...changeRoute(change.number)}
              className={classes.activity}
              title={formatTitle(change)}
            >
              <Badge color={color}>
                #{change.number} {change.environment} · {label}
              </Badge>
            </Link>
          );
        }),
    },
    {
      id: "drafts",
      title: t("drafts"),
      width: 84,
      stacked: true,
      sortValue: ({ name }) => listDrafts(name)?.length ?? 0,
      cell: ({ name }) => {
        const count = listDrafts(name)?.length;
        if (!count) return <EmptyCell isKnown={count === 0} />;
        return (
          <Badge color="caution" leftSection={<IconPencil size={12} />}>
            {count}
          </Badge>
        );
      },
    },
  ];
}
