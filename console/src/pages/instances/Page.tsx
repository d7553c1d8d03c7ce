import { Badge, Button, Checkbox, EmptyState, Group, Loader, Select } from "@mantine/core";
import { IconCircleCheck } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import {
  countStates,
  isComplete,
  isUnhealthy,
  configAddresses,
  narrowInstance,
  runningChanges,
  useInstances,
  type Instance,
} from "../../api/instances";
import { parseAddress } from "../../api/address";
import { ErrorAlert } from "../../components/ErrorAlert";
import { StateSummary } from "../../components/instances/StateSummary";
import { IncompleteListAlerts, InstanceRows, NoInstances } from "../../components/InstanceTable";
import { Page } from "../../components/Page";
import { ScopeFilter } from "../../components/ScopeFilter";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

const route = getRouteApi("/instances");

const configNames = (instance: Instance) => configAddresses(instance).map((address) => parseAddress(address).name);

function Summary({ instances, isAll }: { instances: readonly Instance[]; isAll: boolean }) {
  const t = useMessages(messages);
  const outdated = instances.filter(({ behind }) => behind).length;
  const inProgress = instances.filter((instance) => runningChanges(instance).length > 0).length;
  return (
    <Group gap="xs" role="status">
      {t("count", { count: instances.length })}
      <StateSummary counts={countStates(instances)} />
      {outdated > 0 && <Badge color="caution">{t("outdated", { number: outdated })}</Badge>}
      {inProgress > 0 && <Badge color="violet">{t("in_progress", { count: inProgress })}</Badge>}
      {outdated + inProgress === 0 && isAll && !instances.some(isUnhealthy) && (
        <Badge color="teal">{t("all_newest")}</Badge>
      )}
    </Group>
  );
}

export default function InstancesPage() {
  const t = useMessages(messages);
  const { environment, application, config, only } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) =>
    void navigate({ search: (previous) => ({ ...previous, ...change }), replace: true });
  const { data, error, refetch } = useInstances({ environment, application });

  const matching = (data?.items ?? []).flatMap((instance) =>
    config ? (narrowInstance(instance, (address) => parseAddress(address).name === config) ?? []) : instance,
  );
  const isAll = data !== undefined && !error && isComplete(data);
  const visible = only ? matching.filter(({ behind }) => behind) : matching;
  const names = [...new Set([...(data?.items ?? []).flatMap(configNames), ...(config ? [config] : [])])].sort();

  return (
    <Page
      title={t("title")}
      documentTitle={t("title")}
      subtitle={matching.length > 0 && <Summary instances={matching} isAll={isAll} />}
    >
      <Group gap="sm" mb="md">
        <ScopeFilter environment={environment} application={application} onChange={filter} />
        <Select
          aria-label={t("config")}
          placeholder={t("any_config")}
          data={names}
          value={config ?? null}
          onChange={(selected) => filter({ config: selected ?? undefined })}
          clearable
          searchable
          limit={100}
          w={{ base: "100%", xs: 240 }}
        />
        <Checkbox
          label={t("only")}
          checked={only === "outdated"}
          onChange={(event) => filter({ only: event.currentTarget.checked ? "outdated" : undefined })}
        />
      </Group>
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} mb="md" />}
      {!data && !error && <Loader />}
      {data && <IncompleteListAlerts instances={data} />}
      {isAll && matching.length === 0 && <NoInstances application={application} />}
      {isAll && matching.length > 0 && visible.length === 0 && (
        <EmptyState mt="xl" icon={<IconCircleCheck size={36} stroke={1.5} />} title={t("none_outdated")}>
          <Button mt="md" variant="light" onClick={() => filter({ only: undefined })}>
            {t("show_all")}
          </Button>
        </EmptyState>
      )}
      {visible.length > 0 && <InstanceRows instances={visible} />}
    </Page>
  );
}
