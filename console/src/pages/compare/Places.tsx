import { ActionIcon, Group, Select, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconArrowsExchange } from "@tabler/icons-react";

import { api, askAll } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { applicationsQuery, environmentsQuery } from "../../api/rights";
import { useApplicationOption } from "../../components/ApplicationName";
import { useTexts } from "../../i18n";
import classes from "./Compare.module.css";
import type { Place } from "./places";
import { texts } from "./texts";

const clustersQuery = (environment: string, application: string) => ({
  queryKey: ["clusters", environment, application],
  queryFn: () =>
    askAll((cursor) =>
      api.GET("/v1/clusters", { params: { query: { environment, application, limit: 1000, cursor } } }),
    ),
  meta: dependsOn(["cluster"]),
});

function Side({ name, place, change }: { name: string; place: Place | undefined; change: (place: Place) => void }) {
  const t = useTexts(texts);
  const applicationOption = useApplicationOption();
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = useQuery(applicationsQuery).data ?? [];
  const clusters =
    useQuery({ ...clustersQuery(place?.env ?? "", place?.app ?? ""), enabled: place?.app !== undefined }).data ?? [];
  const clusterNames = [
    ...new Set([...clusters.map((one) => one.cluster), ...(place?.cluster ? [place.cluster] : [])]),
  ];
  return (
    <fieldset className={classes.place}>
      <legend>{name}</legend>
      <Select
        aria-label={t("environment")}
        placeholder={t("environment")}
        data={environments.map((one) => one.name)}
        value={place?.env ?? null}
        onChange={(env) => env && change({ ...place, env })}
        allowDeselect={false}
      />
      <Select
        aria-label={t("application")}
        placeholder={t("all_applications")}
        data={applications.map((one) => applicationOption(one.name))}
        value={place?.app ?? null}
        onChange={(app) => place && change({ env: place.env, app: app ?? undefined })}
        disabled={!place}
        searchable
        clearable
        limit={100}
        nothingFoundMessage={t("nothing_found")}
      />
      {place?.app && clusterNames.length > 1 && (
        <Select
          aria-label={t("cluster")}
          placeholder={t("all_clusters")}
          data={clusterNames}
          value={place.cluster ?? null}
          onChange={(cluster) => change({ env: place.env, app: place.app, cluster: cluster ?? undefined })}
          clearable
        />
      )}
    </fieldset>
  );
}

interface Props {
  from: Place | undefined;
  to: Place | undefined;
  change: (from: Place | undefined, to: Place | undefined) => void;
}

// Where both sides show the same application, they change it together.
export function Places({ from, to, change }: Props) {
  const t = useTexts(texts);
  const follow = (next: Place, before: Place | undefined, other: Place | undefined) =>
    other && before?.app === other.app && next.app !== other.app ? { env: other.env, app: next.app } : other;
  return (
    <Group gap="sm" mb="md" align="end" className={classes.places}>
      <Side name={t("left")} place={from} change={(next) => change(next, follow(next, from, to))} />
      <Tooltip label={t("exchange")}>
        <ActionIcon
          variant="default"
          size={36}
          aria-label={t("exchange")}
          onClick={() => change(to, from)}
          disabled={!from && !to}
        >
          <IconArrowsExchange size={18} />
        </ActionIcon>
      </Tooltip>
      <Side name={t("right")} place={to} change={(next) => change(follow(next, to, from), next)} />
    </Group>
  );
}
