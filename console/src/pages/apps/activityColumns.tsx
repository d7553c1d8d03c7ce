import type { ReactNode } from "react";
import { Badge, Group, Text } from "@mantine/core";
import { Link } from "@tanstack/react-router";
import { IconGitPullRequest, IconPencil, IconStairsUp } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { groupGrayReleases } from "../../api/gray";
import { countStates, isComplete, isUnhealthy, useInstances, type Instance } from "../../api/instances";
import { configRouteParams, parseAddress } from "../../api/address";
import type { Column } from "../../components/DataTable";
import { StateSummary } from "../../components/instances/StateSummary";
import { useMessages } from "../../i18n";
import { uniqueProcessesByEnvironment, useActivity } from "./activity";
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
  const processes = uniqueProcessesByEnvironment(items);
  return (
    <Link to="/apps/$app" params={{ app }} search={{ tab: "instances" }} className={classes.activity}>
      {t(hasAll ? "instance_count" : "at_least", { count: processes.length })}{" "}
      <StateSummary counts={countStates(processes.filter(isUnhealthy))} />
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
  const { listInstances, hasAllInstances, hasTooManyInstances, listGrays, listRequests, listDrafts } = useActivity();
  return [
    {
      id: "instances",
      title: t("instances"),
      width: "17%",
      stacked: true,
      sortValue: ({ name }) => uniqueProcessesByEnvironment(listInstances(name) ?? []).length,
      cell: ({ name }) =>
        hasTooManyInstances && rowCount <= 5 ? (
          <RequestedInstances app={name} />
        ) : (
          <Instances app={name} items={listInstances(name)} hasAll={hasAllInstances} />
        ),
    },
    {
      id: "grays",
      title: t("grays"),
      width: "15%",
      stacked: true,
      sortValue: ({ name }) => listGrays(name)?.length ?? 0,
      cell: ({ name }) => {
        const grays = listGrays(name);
        return list(
          grays && groupGrayReleases(grays),
          ({ address, name, held, percent, members = [], labels, addresses }) => {
            const isShare = labels.length + addresses.length === 0;
            const reach =
              percent === 0 ? t("instance_count", { count: members.length }) : isShare ? `${percent}%` : name;
            return (
              <Link
                key={`${address} ${name}`}
                to="/apps/$app/$env/$cluster/$"
                params={configRouteParams(parseAddress(address))}
                search={{ tab: "gray" }}
                className={classes.activity}
                title={name}
              >
                <Badge color="violet" leftSection={<IconStairsUp size={12} />}>
                  {parseAddress(address).env} · {held ? t("paused") : reach}
                </Badge>
              </Link>
            );
          },
        );
      },
    },
    {
      id: "requests",
      title: t("requests"),
      width: "15%",
      stacked: true,
      sortValue: ({ name }) => listRequests(name)?.length ?? 0,
      cell: ({ name }) =>
        list(listRequests(name), ({ number, title }) => (
          <Link
            key={number}
            to="/changes/$number"
            params={{ number: String(number) }}
            className={classes.activity}
            title={title}
          >
            <Badge color="blue" leftSection={<IconGitPullRequest size={12} />}>
              #{number}
            </Badge>
          </Link>
        )),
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
