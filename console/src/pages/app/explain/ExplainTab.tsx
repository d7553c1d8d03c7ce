import { useState, type FormEvent } from "react";
import { Button, EmptyState, Group, NativeSelect, Skeleton, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { IconChevronDown, IconChevronRight, IconHelpCircle } from "@tabler/icons-react";

import { api, unwrap } from "../../../api/client";
import { environmentsQuery, useCan } from "../../../api/authorization";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { useMessages } from "../../../i18n";
import { Explanation } from "./Explanation";
import { messages } from "./messages";

const route = getRouteApi("/apps/$app");

type ExplainQuery = ReturnType<typeof route.useSearch> & { environment: string };

function Form({ params, environments }: { params: ExplainQuery; environments: string[] }) {
  const t = useMessages(messages);
  const navigate = route.useNavigate();
  const client = useQueryClient();
  const [isApollo, setApollo] = useState(params.namespace !== undefined);
  const { cluster, profiles, configs, namespace, instance } = params;
  const [showOptions, setShowOptions] = useState([cluster, profiles, configs, namespace, instance].some(Boolean));
  const [environment, setEnvironment] = useState(params.environment);
  const handleSubmit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    void client.invalidateQueries({ queryKey: ["explain"] }); // the question may be the same
    const fields = [...new FormData(event.currentTarget)].map(([name, value]) => [name, String(value).trim()]);
    void navigate({ search: { tab: "explain", ...Object.fromEntries(fields.filter(([, value]) => value !== "")) } });
  };
  const field = (name: "key" | "cluster" | "profiles" | "configs" | "namespace" | "instance", placeholder: string) => ({
    name,
    label: t(name),
    placeholder,
    defaultValue: params[name],
    classNames: { input: name === "instance" ? undefined : "mono" },
    flex: "1 1 140px",
  });
  return (
    <form onSubmit={handleSubmit}>
      <Group gap="sm" align="flex-end" mb="md">
        <NativeSelect
          name="environment"
          label={t("environment")}
          data={environments}
          value={environment}
          onChange={(event) => setEnvironment(event.currentTarget.value)}
        />
        <TextInput {...field("key", "server.port")} maw={480} required withAsterisk={false} />
        <Button type="submit">{t("explain")}</Button>
        <Button
          variant="subtle"
          leftSection={showOptions ? <IconChevronDown size={15} /> : <IconChevronRight size={15} />}
          aria-expanded={showOptions}
          onClick={() => setShowOptions(!showOptions)}
        >
          {t("options")}
        </Button>
      </Group>
      <Group gap="sm" align="flex-end" mb="lg" display={showOptions ? undefined : "none"}>
        <TextInput {...field("cluster", "default")} />
        <NativeSelect
          label={t("client")}
          data={[
            { value: "merged", label: t("merged") },
            { value: "apollo", label: "Apollo" },
          ]}
          value={isApollo ? "apollo" : "merged"}
          onChange={(event) => setApollo(event.currentTarget.value === "apollo")}
          flex="1 1 170px"
        />
        {isApollo ? (
          <TextInput
            {...field("namespace", "")}
            defaultValue={params.namespace ?? "application"}
            required
            withAsterisk={false}
          />
        ) : (
          <>
            <TextInput {...field("profiles", "default")} />
            <TextInput {...field("configs", "application")} />
          </>
        )}
        <TextInput {...field("instance", t("instance_hint"))} />
      </Group>
    </form>
  );
}

function ExplainResult({ app, params, name }: { app: string; params: ExplainQuery; name: string }) {
  const { environment: env, cluster = "default", profiles, configs, namespace, instance } = params;
  const explain = (reveal?: true) => {
    const query = { key: name, profiles, configs, namespace, instance, reveal };
    return unwrap(api.GET("/v1/explain/{env}/{app}/{cluster}", { params: { path: { env, app, cluster }, query } }));
  };
  // Not after each commit: it reads the history.
  const result = useQuery({
    queryKey: ["explain", app, params],
    queryFn: () => explain(),
    gcTime: 0,
    meta: { live: false },
  });
  // Each one is audited, so it is never repeated by itself.
  const revealed = useMutation({ mutationFn: () => explain(true), gcTime: 0 });
  const error = revealed.error ?? result.error;
  if (error) return <ErrorAlert error={error} onRetry={() => (revealed.reset(), void result.refetch())} />;
  if (!result.data) return <Skeleton h={160} />;
  return (
    <Explanation explanation={revealed.data ?? result.data} environment={env} onReveal={() => revealed.mutate()} />
  );
}

export default function ExplainTab({ app }: { app: string }) {
  const t = useMessages(messages);
  const can = useCan();
  const search = route.useSearch();
  const environments = useQuery(environmentsQuery).data?.filter(({ name }) =>
    can("read", { environment: name, application: app }),
  );
  if (!environments) return <Skeleton h={160} />;
  const defaultEnvironment = environments.find(({ production }) => production) ?? environments[0];
  const params = { ...search, environment: search.environment ?? defaultEnvironment?.name ?? "" };
  const id = JSON.stringify(params);
  return (
    <>
      <Form key={id} params={params} environments={environments.map(({ name }) => name)} />
      {params.key === undefined ? (
        <EmptyState icon={<IconHelpCircle size={36} stroke={1.5} />} title={t("start")} description={t("start_help")} />
      ) : (
        <ExplainResult key={`answer ${id}`} app={app} params={params} name={params.key} />
      )}
    </>
  );
}
