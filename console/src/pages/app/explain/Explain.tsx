import { useState, type FormEvent } from "react";
import { Button, EmptyState, Group, NativeSelect, Skeleton, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { IconChevronDown, IconChevronRight, IconHelpCircle } from "@tabler/icons-react";

import { api, ask } from "../../../api/client";
import { environmentsQuery, useMay } from "../../../api/rights";
import { Failure } from "../../../components/Failure";
import { useTexts } from "../../../i18n";
import { Explanation } from "./Explanation";
import { texts } from "./texts";

const route = getRouteApi("/apps/$app");

type Question = ReturnType<typeof route.useSearch> & { environment: string };

function Form({ asked, environments }: { asked: Question; environments: string[] }) {
  const t = useTexts(texts);
  const navigate = route.useNavigate();
  const client = useQueryClient();
  const [isApollo, setApollo] = useState(asked.namespace !== undefined);
  const { cluster, profiles, configs, namespace, instance } = asked;
  const [showsOptions, setShowsOptions] = useState([cluster, profiles, configs, namespace, instance].some(Boolean));
  const [environment, setEnvironment] = useState(asked.environment);
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    void client.invalidateQueries({ queryKey: ["explain"] }); // the question may be the same
    const fields = [...new FormData(event.currentTarget)].map(([name, value]) => [name, String(value).trim()]);
    void navigate({ search: { tab: "explain", ...Object.fromEntries(fields.filter(([, value]) => value !== "")) } });
  };
  const field = (name: "key" | "cluster" | "profiles" | "configs" | "namespace" | "instance", placeholder: string) => ({
    name,
    label: t(name),
    placeholder,
    defaultValue: asked[name],
    classNames: { input: name === "instance" ? undefined : "mono" },
    flex: "1 1 140px",
  });
  return (
    <form onSubmit={submit}>
      <Group gap="sm" align="flex-end" mb="md">
        <TextInput {...field("key", "server.port")} maw={480} required withAsterisk={false} />
        <Button type="submit">{t("explain")}</Button>
        <Button
          variant="subtle"
          leftSection={showsOptions ? <IconChevronDown size={15} /> : <IconChevronRight size={15} />}
          aria-expanded={showsOptions}
          onClick={() => setShowsOptions(!showsOptions)}
        >
          {t("options", { environment })}
        </Button>
      </Group>
      <Group gap="sm" align="flex-end" mb="lg" display={showsOptions ? undefined : "none"}>
        <NativeSelect
          name="environment"
          label={t("environment")}
          data={environments}
          value={environment}
          onChange={(event) => setEnvironment(event.currentTarget.value)}
          flex="1 1 140px"
        />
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
            defaultValue={asked.namespace ?? "application"}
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

function Answer({ app, asked, name }: { app: string; asked: Question; name: string }) {
  const { environment: env, cluster = "default", profiles, configs, namespace, instance } = asked;
  const explain = (reveal?: true) => {
    const query = { key: name, profiles, configs, namespace, instance, reveal };
    return ask(api.GET("/v1/explain/{env}/{app}/{cluster}", { params: { path: { env, app, cluster }, query } }));
  };
  // Not after each commit: it reads the history.
  const found = useQuery({
    queryKey: ["explain", app, asked],
    queryFn: () => explain(),
    gcTime: 0,
    meta: { live: false },
  });
  // Each one is audited, so it is never repeated by itself.
  const revealed = useMutation({ mutationFn: () => explain(true), gcTime: 0 });
  const error = revealed.error ?? found.error;
  if (error) return <Failure error={error} retry={() => (revealed.reset(), void found.refetch())} />;
  if (!found.data) return <Skeleton h={160} />;
  return <Explanation found={revealed.data ?? found.data} reveal={() => revealed.mutate()} />;
}

export default function Explain({ app }: { app: string }) {
  const t = useTexts(texts);
  const may = useMay();
  const search = route.useSearch();
  const environments = useQuery(environmentsQuery).data?.filter(({ name }) =>
    may("read", { environment: name, application: app }),
  );
  if (!environments) return <Skeleton h={160} />;
  const usual = environments.find(({ production }) => production) ?? environments[0];
  const asked = { ...search, environment: search.environment ?? usual?.name ?? "" };
  const id = JSON.stringify(asked);
  return (
    <>
      <Form key={id} asked={asked} environments={environments.map(({ name }) => name)} />
      {asked.key === undefined ? (
        <EmptyState
          icon={<IconHelpCircle size={36} stroke={1.5} />}
          title={t("start")}
          description={t("start_advice")}
        />
      ) : (
        <Answer key={`answer ${id}`} app={app} asked={asked} name={asked.key} />
      )}
    </>
  );
}
