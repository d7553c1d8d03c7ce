// The keys that an application inherits from the shared application, beside its own.
import { Alert, Badge, Button, EmptyState, Group, NativeSelect, Skeleton, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { getRouteApi, useNavigate } from "@tanstack/react-router";

import { api, ask, type Schemas } from "../../../api/client";
import { dependsOn } from "../../../api/dependencies";
import { linkTo, parseKey } from "../../../api/keys";
import { environmentsQuery, useMay } from "../../../api/rights";
import { useSharedApplication } from "../../../api/session";
import { DataTable, type Column } from "../../../components/DataTable";
import { Failure } from "../../../components/Failure";
import { ConfigLink } from "../../../components/links";
import { notifyFailed, notifyWarning } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { configsQuery } from "../configs/queries";
import { Value } from "../explain/Explanation";
import { addToDraft, stemOf, targetOf } from "./override";
import { texts } from "./texts";

const route = getRouteApi("/apps/$app");

type Source = Schemas["KeySource"];

function Cell({ source }: { source: Source | undefined }) {
  const t = useTexts(texts);
  if (!source) return null;
  return (
    <>
      <ConfigLink to={parseKey(source.config)} line={source.line}>
        <Value value={source.value} />
      </ConfigLink>
      {source.overridden_by && (
        <Badge ml="xs" size="sm" color="gray">
          {t("not_used")}
        </Badge>
      )}
    </>
  );
}

interface KeysProps {
  app: string;
  env: string;
  configs: string;
  shared: readonly Schemas["Config"][];
}

function Keys({ app, env, configs, shared }: KeysProps) {
  const t = useTexts(texts);
  const may = useMay();
  const client = useQueryClient();
  const navigate = useNavigate();
  const { cluster = "default", profiles } = route.useSearch();
  const sharedApplication = useSharedApplication();
  const { data, error, refetch } = useQuery({
    queryKey: ["inherited", app, env, cluster, configs, profiles],
    queryFn: () =>
      ask(
        api.GET("/v1/explain/{env}/{app}/{cluster}", {
          params: { path: { env, app, cluster }, query: { configs, profiles } },
        }),
      ),
    meta: dependsOn(["config", "cluster"], { env, app }, { env, app: sharedApplication }),
  });
  const override = useMutation({
    mutationFn: async ({ key, source }: { key: string; source: Source }) => {
      const target = targetOf(app, source.config, data?.configs ?? []);
      const format = shared.find((one) => one.key === source.config)?.format ?? "text";
      const isAdded = await addToDraft(target, key, source.value ?? "", format);
      if (!isAdded) notifyWarning(t("by_hand", { key }));
      await client.invalidateQueries({ queryKey: ["config"], refetchType: "all" });
      await navigate({
        to: "/apps/$app/$env/$cluster/$",
        params: linkTo(target),
        search: { tab: isAdded ? "table" : "text" },
      });
    },
    onError: notifyFailed,
  });
  if (error) return <Failure error={error} retry={() => void refetch()} />;
  if (!data) return <Skeleton h={160} />;

  const { keys = [], unread, more_keys: hasMore } = data;
  const mayEdit = may("edit_draft", { environment: env, application: app });
  const columns: Column<Schemas["ListedKey"]>[] = [
    {
      id: "key",
      title: t("key"),
      wrap: true,
      sort: ({ key }) => key,
      cell: ({ key }) => <span className="mono">{key}</span>,
    },
    { id: "own", title: t("own"), wrap: true, cell: ({ own }) => <Cell source={own} /> },
    { id: "inherited", title: t("inherited"), wrap: true, cell: ({ inherited }) => <Cell source={inherited} /> },
    {
      id: "action",
      title: t("action"),
      width: 110,
      stacked: true,
      cell: ({ key, inherited }) =>
        mayEdit &&
        inherited &&
        !inherited.overridden_by && (
          <Button
            size="compact-xs"
            variant="light"
            aria-label={t("override_key", { key })}
            disabled={override.isPending}
            onClick={() => override.mutate({ key, source: inherited })}
          >
            {t("override")}
          </Button>
        ),
    },
  ];
  return (
    <>
      {unread.map(({ name }) => (
        <Alert key={name} color="yellow" role="status" mb="sm" title={t("unread", { name })} />
      ))}
      {hasMore && <Alert color="gray" role="status" mb="sm" title={t("more", { number: keys.length })} />}
      <DataTable label={t("keys")} columns={columns} rows={keys} id={({ key }) => key} />
    </>
  );
}

export default function Inherited({ app, sharedApplication }: { app: string; sharedApplication: string }) {
  const t = useTexts(texts);
  const may = useMay();
  const search = route.useSearch();
  const navigate = route.useNavigate();
  const environments = useQuery(environmentsQuery).data?.filter(({ name }) =>
    may("read", { environment: name, application: app }),
  );
  const { data: all, error, refetch } = useQuery(configsQuery(sharedApplication));
  if (error) return <Failure error={error} retry={() => void refetch()} />;
  if (!environments || !all) return <Skeleton h={160} />;

  const env = search.environment ?? (environments.find(({ production }) => production) ?? environments[0])?.name ?? "";
  const shared = all.filter(({ key, format }) => parseKey(key).env === env && format !== "xml" && format !== "text");
  const names = [...new Set(shared.map(({ name }) => stemOf(name)))].sort();
  const configs = [search.configs, "application", names[0]].find((name) => name && names.includes(name));
  const choose = (chosen: Partial<typeof search>) => void navigate({ search: { ...search, ...chosen } });
  return (
    <>
      <Group gap="sm" align="flex-end" mb="md">
        <NativeSelect
          label={t("environment")}
          data={environments.map(({ name }) => name)}
          value={env}
          onChange={(event) => choose({ environment: event.currentTarget.value })}
        />
        {configs && (
          <>
            <NativeSelect
              label={t("shared_config")}
              data={names}
              value={configs}
              onChange={(event) => choose({ configs: event.currentTarget.value })}
            />
            <TextInput
              label={t("profiles")}
              placeholder="default"
              defaultValue={search.profiles}
              onKeyDown={(event) => event.key === "Enter" && event.currentTarget.blur()}
              onBlur={(event) => choose({ profiles: event.currentTarget.value.trim() || undefined })}
            />
          </>
        )}
      </Group>
      {configs ? (
        <Keys app={app} env={env} configs={configs} shared={shared} />
      ) : (
        <EmptyState title={t("none", { environment: env })} description={t("none_advice")} />
      )}
    </>
  );
}
