import type { ReactNode } from "react";
import { Badge, Group, Text } from "@mantine/core";
import { Link } from "@tanstack/react-router";
import { IconGitPullRequest, IconPencil, IconStairsUp } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { groupsOf } from "../../api/gray";
import { countStates, isComplete, isHarmed, useInstances, type Instance } from "../../api/instances";
import { linkTo, parseKey } from "../../api/keys";
import type { Column } from "../../components/DataTable";
import { States } from "../../components/instances/States";
import { useTexts } from "../../i18n";
import { programsIn, useActivity } from "./activity";
import classes from "./Apps.module.css";
import { texts } from "./texts";

// On a phone the cells have no headings, so only those with content are shown.
function Nothing({ isKnown }: { isKnown: boolean }) {
  const t = useTexts(texts);
  return (
    <Text span inherit c="dimmed" visibleFrom="sm">
      {isKnown ? "–" : t("unknown")}
    </Text>
  );
}

function Instances({ app, items, hasAll }: { app: string; items: Instance[] | undefined; hasAll: boolean }) {
  const t = useTexts(texts);
  if (!items?.length) return <Nothing isKnown={items !== undefined && hasAll} />;
  const programs = programsIn(items);
  return (
    <Link to="/apps/$app" params={{ app }} search={{ tab: "instances" }} className={classes.activity}>
      {t(hasAll ? "instance_count" : "at_least", { count: programs.length })}{" "}
      <States counts={countStates(programs.filter(isHarmed))} />
    </Link>
  );
}

function RequestedInstances({ app }: { app: string }) {
  const { data, isError } = useInstances({ application: app });
  return <Instances app={app} items={isError ? undefined : data?.items} hasAll={!!data && isComplete(data)} />;
}

const list = <T,>(items: T[] | undefined, show: (item: T) => ReactNode, most = 3) =>
  items?.length ? (
    <Group gap="0 4px">
      {items.slice(0, most).map(show)}
      {items.length > most && `+${items.length - most}`}
    </Group>
  ) : (
    <Nothing isKnown={items !== undefined} />
  );

// If there are too many instances to load them all, a list of a few rows requests them by application.
export function useActivityColumns(rowCount: number): Column<Schemas["Application"]>[] {
  const t = useTexts(texts);
  const { instancesOf, hasAllInstances, hasTooManyInstances, graysOf, requestsOf, draftsOf } = useActivity();
  return [
    {
      id: "instances",
      title: t("instances"),
      width: "17%",
      stacked: true,
      sort: ({ name }) => programsIn(instancesOf(name) ?? []).length,
      cell: ({ name }) =>
        hasTooManyInstances && rowCount <= 5 ? (
          <RequestedInstances app={name} />
        ) : (
          <Instances app={name} items={instancesOf(name)} hasAll={hasAllInstances} />
        ),
    },
    {
      id: "grays",
      title: t("grays"),
      width: "15%",
      stacked: true,
      sort: ({ name }) => graysOf(name)?.length ?? 0,
      cell: ({ name }) => {
        const grays = graysOf(name);
        return list(grays && groupsOf(grays), ({ address: key, name, held, percent, members = [], labels, addresses }) => {
          const isShare = labels.length + addresses.length === 0;
          const reach = percent === 0 ? t("instance_count", { count: members.length }) : isShare ? `${percent}%` : name;
          return (
            <Link
              key={`${key} ${name}`}
              to="/apps/$app/$env/$cluster/$"
              params={linkTo(parseKey(key))}
              search={{ tab: "gray" }}
              className={classes.activity}
              title={name}
            >
              <Badge color="violet" leftSection={<IconStairsUp size={12} />}>
                {parseKey(key).env} · {held ? t("paused") : reach}
              </Badge>
            </Link>
          );
        });
      },
    },
    {
      id: "requests",
      title: t("requests"),
      width: "15%",
      stacked: true,
      sort: ({ name }) => requestsOf(name)?.length ?? 0,
      cell: ({ name }) =>
        list(requestsOf(name), ({ number, title }) => (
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
      sort: ({ name }) => draftsOf(name)?.length ?? 0,
      cell: ({ name }) => {
        const count = draftsOf(name)?.length;
        if (!count) return <Nothing isKnown={count === 0} />;
        return (
          <Badge color="caution" leftSection={<IconPencil size={12} />}>
            {count}
          </Badge>
        );
      },
    },
  ];
}
