import { Badge, Button, Checkbox, EmptyState, Group, Loader, Select } from "@mantine/core";
import { IconCircleCheck } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { countStates, isComplete, isHarmed, programsOf, useInstances, type Instance } from "../../api/instances";
import { parseKey } from "../../api/keys";
import { Failure } from "../../components/Failure";
import { States } from "../../components/instances/States";
import { Gaps, InstanceRows, NoInstances } from "../../components/InstanceTable";
import { Page } from "../../components/Page";
import { PlaceFilter } from "../../components/PlaceFilter";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

const route = getRouteApi("/instances");

const nameOf = ({ address }: Instance) => parseKey(address).name;

function Summary({ instances, isAll }: { instances: readonly Instance[]; isAll: boolean }) {
  const t = useTexts(texts);
  const outdated = programsOf(instances.filter(({ behind }) => behind)).length;
  const programs = programsOf(instances);
  return (
    <Group gap="xs" role="status">
      {t("count", { count: programs.length })}
      <States counts={countStates(programs)} />
      {outdated > 0 && <Badge color="caution">{t("outdated", { number: outdated })}</Badge>}
      {outdated === 0 && isAll && !programs.some(isHarmed) && <Badge color="teal">{t("all_newest")}</Badge>}
    </Group>
  );
}

export default function InstancesPage() {
  const t = useTexts(texts);
  const { environment, application, config, only } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) => void navigate({ search: (now) => ({ ...now, ...change }), replace: true });
  const { data, error, refetch } = useInstances({ environment, application });

  const ofConfig = (data?.items ?? []).filter((one) => !config || nameOf(one) === config);
  const isAll = data !== undefined && !error && isComplete(data);
  const shown = only ? ofConfig.filter(({ behind }) => behind) : ofConfig;
  const names = [...new Set([...(data?.items ?? []).map(nameOf), ...(config ? [config] : [])])].sort();

  return (
    <Page
      title={t("title")}
      name={t("title")}
      note={ofConfig.length > 0 && <Summary instances={ofConfig} isAll={isAll} />}
    >
      <Group gap="sm" mb="md">
        <PlaceFilter environment={environment} application={application} onChange={filter} />
        <Select
          aria-label={t("config")}
          placeholder={t("any_config")}
          data={names}
          value={config ?? null}
          onChange={(chosen) => filter({ config: chosen ?? undefined })}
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
      {error && <Failure error={error} retry={() => void refetch()} mb="md" />}
      {!data && !error && <Loader />}
      {data && <Gaps instances={data} />}
      {isAll && ofConfig.length === 0 && <NoInstances application={application} />}
      {isAll && ofConfig.length > 0 && shown.length === 0 && (
        <EmptyState mt="xl" icon={<IconCircleCheck size={36} stroke={1.5} />} title={t("none_outdated")}>
          <Button mt="md" variant="light" onClick={() => filter({ only: undefined })}>
            {t("show_all")}
          </Button>
        </EmptyState>
      )}
      {shown.length > 0 && <InstanceRows instances={shown} />}
    </Page>
  );
}
