import { useState, type FormEvent } from "react";
import {
  ActionIcon,
  Button,
  ColorSwatch,
  Group,
  Menu,
  NativeSelect,
  Skeleton,
  Switch,
  Text,
  TextInput,
} from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";
import { IconArrowDown, IconArrowUp, IconTrash } from "@tabler/icons-react";

import { api, ask, askAll, type Schemas } from "../../../api/client";
import { dependsOn } from "../../../api/dependencies";
import { environmentsQuery, useMayEverywhere } from "../../../api/rights";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { DataTable, type Column } from "../../../components/DataTable";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { environmentColor } from "../../../components/environmentColor";
import { Failure } from "../../../components/Failure";
import { notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { change } from "./change";
import { Copy } from "./Copy";
import { Freezes } from "./Freezes";
import { RequiredSteps } from "./RequiredSteps";
import { Approvals, RefusedWarnings } from "./Rules";
import { texts } from "./texts";

type Environment = Schemas["Environment"];

const colors = ["orange", "yellow", "green", "cyan", "blue", "purple", "pink", "gray"] as const;

// The input is kept if other users change the environment; it is saved when the field loses the focus.
function Description({ name, description }: Environment) {
  const t = useTexts(texts);
  const [typed, setTyped] = useState<string>();
  const save = () => {
    if (typed !== undefined && typed !== description) void change(name, { description: typed }).catch(notifyFailed);
    setTyped(undefined);
  };
  return (
    <TextInput
      size="xs"
      variant="unstyled"
      aria-label={t("description_of", { name })}
      placeholder="–"
      value={typed ?? description}
      onChange={(event) => setTyped(event.currentTarget.value)}
      onBlur={save}
      onKeyDown={(event) => event.key === "Enter" && event.currentTarget.blur()}
    />
  );
}

const swatch = (color: Environment["color"]) => `var(--mantine-color-${environmentColor(color)}-6)`;

function Color({ name, color }: Environment) {
  const t = useTexts(texts);
  return (
    <Menu>
      <Menu.Target>
        <ActionIcon aria-label={t("color_of", { name })}>
          <ColorSwatch size={16} color={swatch(color)} />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        {colors.map((one) => (
          <Menu.Item
            key={one}
            leftSection={<ColorSwatch size={14} color={swatch(one)} />}
            onClick={() => void change(name, { color: one }).catch(notifyFailed)}
          >
            {t(one)}
          </Menu.Item>
        ))}
      </Menu.Dropdown>
    </Menu>
  );
}

function Delete({ name }: Environment) {
  const t = useTexts(texts);
  const [asked, setAsked] = useState(false);
  const configs = useQuery({
    queryKey: ["configs", "any", name],
    queryFn: () => ask(api.GET("/v1/configs", { params: { query: { environment: name, limit: 1 } } })),
    enabled: asked,
    meta: dependsOn(["config"], { env: name }),
  });
  const remove = useMutation({
    mutationFn: () => ask(api.DELETE("/v1/environments/{env}", { params: { path: { env: name } } })),
    onError: notifyFailed,
  });
  const isEmpty = configs.data?.items.length === 0;
  return (
    <ConfirmPopover
      opened={asked && configs.isSuccess}
      close={() => setAsked(false)}
      question={t(isEmpty ? "delete_question" : "not_empty", { name })}
      action={isEmpty ? t("delete") : ""}
      act={() => remove.mutate()}
      isBusy={remove.isPending}
    >
      <ActionIcon aria-label={t("delete_name", { name })} onClick={() => setAsked(true)}>
        <IconTrash size={16} />
      </ActionIcon>
    </ConfirmPopover>
  );
}

const hideIf = (hidden: boolean) => ({ visibility: hidden ? ("hidden" as const) : undefined });

function Move({ environments, at }: { environments: Environment[]; at: number }) {
  const t = useTexts(texts);
  const name = environments[at]?.name ?? "";
  // All get a place of their own, from 1: those of before may have none, or the same. The page can still show the order
  // before the last move.
  const move = useMutation({
    scope: { id: "order of environments" }, // one after the other
    mutationFn: async (to: number) => {
      const newest = await askAll((cursor) =>
        api.GET("/v1/environments", { params: { query: { limit: 1000, cursor, consistency: "strong" } } }),
      );
      const order = newest.filter((one) => one.name !== name);
      order.splice(to, 0, ...newest.filter((one) => one.name === name));
      for (const [index, one] of order.entries())
        if (one.order !== index + 1) await change(one.name, { order: index + 1 });
    },
    onError: notifyFailed,
  });
  return (
    <Group gap={0} wrap="nowrap">
      <ActionIcon
        aria-label={t("up", { name })}
        disabled={move.isPending}
        style={hideIf(at === 0)}
        onClick={() => move.mutate(at - 1)}
      >
        <IconArrowUp size={16} />
      </ActionIcon>
      <ActionIcon
        aria-label={t("down", { name })}
        disabled={move.isPending}
        style={hideIf(at === environments.length - 1)}
        onClick={() => move.mutate(at + 1)}
      >
        <IconArrowDown size={16} />
      </ActionIcon>
    </Group>
  );
}

function Add({ environments }: { environments: Environment[] }) {
  const t = useTexts(texts);
  const [name, setName] = useState("");
  const [from, setFrom] = useState("");
  const [isCopying, setCopying] = useState(false);
  const add = useMutation({ mutationFn: () => change(name.trim(), {}), onSuccess: () => setName("") });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (!name.trim()) return;
    if (from) setCopying(true);
    else add.mutate();
  };
  return (
    <form onSubmit={submit}>
      <Group gap="xs" mt="md" align="end">
        <TextInput
          label={t("new_name")}
          value={name}
          onChange={(event) => setName(event.currentTarget.value)}
          spellCheck={false}
          w={240}
        />
        <NativeSelect
          label={t("copy_of")}
          value={from}
          onChange={(event) => setFrom(event.currentTarget.value)}
          data={[{ value: "", label: t("copy_none") }, ...environments.map((one) => one.name)]}
        />
        <Button type="submit" variant="default" loading={add.isPending} disabled={!name.trim()}>
          {t("add")}
        </Button>
      </Group>
      {add.error && <Failure error={add.error} />}
      {isCopying && (
        <Copy
          name={name.trim()}
          from={from}
          close={() => setCopying(false)}
          done={() => {
            setCopying(false);
            setName("");
          }}
        />
      )}
    </form>
  );
}

export default function Environments() {
  const t = useTexts(texts);
  const manages = useMayEverywhere()("manage_environments");
  const query = useQuery(environmentsQuery);
  if (query.error) return <Failure error={query.error} retry={() => void query.refetch()} />;
  const environments = query.data;
  if (!environments) return <Skeleton h={200} />;
  const columns: Column<Environment>[] = [
    {
      id: "order",
      title: t("order"),
      width: 76,
      wide: true,
      cell: (one) => <Move environments={environments} at={environments.indexOf(one)} />,
    },
    { id: "name", title: t("name"), width: "max(110px, 10vw)", cell: (one) => <EnvironmentBadge name={one.name} /> },
    { id: "description", title: t("description"), wide: true, cell: (one) => <Description {...one} /> },
    { id: "color", title: t("color"), width: 60, wide: true, cell: (one) => <Color {...one} /> },
    {
      id: "production",
      title: t("production"),
      width: 100,
      wide: true,
      cell: (one) => (
        <Switch
          checked={one.production}
          aria-label={t("production_of", { name: one.name })}
          onChange={(event) => void change(one.name, { production: event.currentTarget.checked }).catch(notifyFailed)}
        />
      ),
    },
    { id: "strict", title: t("strict"), width: 130, wide: true, cell: (one) => <RefusedWarnings {...one} /> },
    { id: "approvals", title: t("approvals"), width: 112, cell: (one) => <Approvals {...one} /> },
    { id: "steps", title: t("steps"), width: 112, stacked: true, cell: (one) => <RequiredSteps {...one} /> },
    { id: "freezes", title: t("freezes"), width: 112, cell: (one) => <Freezes {...one} /> },
    { id: "actions", title: t("actions"), width: 76, wide: true, align: "right", cell: (one) => <Delete {...one} /> },
  ];
  // Auditors come for the rules.
  const shown = columns.filter(({ id }) => manages || ["name", "strict", "approvals", "steps", "freezes"].includes(id));
  return (
    <>
      <Text size="sm" c="dimmed" mb="md">
        {t("advice")}
      </Text>
      <DataTable label={t("title")} columns={shown} rows={environments} id={(one) => one.name} />
      {manages && <Add environments={environments} />}
    </>
  );
}
