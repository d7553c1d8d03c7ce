import { useState } from "react";
import {
  Alert,
  Badge,
  Button,
  Checkbox,
  Group,
  Modal,
  Select,
  Skeleton,
  Stack,
  Switch,
  Table,
  Text,
  TextInput,
} from "@mantine/core";
import { keepPreviousData, useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { IconArrowRight } from "@tabler/icons-react";

import { api, ask, type Schemas } from "../api/client";
import { messageOf } from "../api/errors";
import { parseKey } from "../api/keys";
import { environmentsQuery, useMay } from "../api/rights";
import { useUser } from "../api/session";
import { Failure } from "../components/Failure";
import { notifyDone } from "../components/notify";
import { useTexts } from "../i18n";
import { texts } from "./texts";

type Promoted = Schemas["PromotedConfig"];

interface Props {
  app: string;
  cluster?: string | undefined; // absent: all
  configs?: string[] | undefined; // names; absent: all
  from?: string | undefined;
  to?: string | undefined;
  close: () => void;
}

const colors = { new: "teal", keys: "orange", text: "orange", unchanged: "gray", hidden: "grape", target_only: "gray" };
const isChanged = ({ result }: Promoted) => result === "new" || result === "keys" || result === "text";

interface ConfigProps {
  config: Promoted;
  environment: string;
  leftOut: ReadonlySet<string>;
  toggle: (key: string) => void;
}

function Config({ config, environment, leftOut, toggle }: ConfigProps) {
  const t = useTexts(texts);
  const { name: user } = useUser();
  const { cluster, name } = parseKey(config.key);
  return (
    <section aria-label={name}>
      <Group gap="xs" mb={4}>
        <Text size="sm" fw={600} className="mono">
          {cluster !== "default" && `${cluster} / `}
          {name}
        </Text>
        <Badge color={colors[config.result]}>{t(config.result)}</Badge>
      </Group>
      {config.keys.length > 0 && (
        <Table verticalSpacing={4} layout="fixed" aria-label={name}>
          <Table.Thead>
            <Table.Tr>
              <Table.Th w={36} />
              <Table.Th>{t("key")}</Table.Th>
              <Table.Th>{t("before", { environment })}</Table.Th>
              <Table.Th>{t("after")}</Table.Th>
            </Table.Tr>
          </Table.Thead>
          <Table.Tbody className="mono">
            {config.keys.map(({ key, before, after }) => (
              <Table.Tr key={key}>
                <Table.Td>
                  <Checkbox
                    size="xs"
                    checked={!leftOut.has(key)}
                    onChange={() => toggle(key)}
                    aria-label={t("take", { key })}
                  />
                </Table.Td>
                {[key, before ?? "–", after ?? "–"].map((text, index) => (
                  <Table.Td key={index} className="ellipsis" title={text}>
                    {text}
                  </Table.Td>
                ))}
              </Table.Tr>
            ))}
          </Table.Tbody>
        </Table>
      )}
      {config.kept.length > 0 && (
        <Text size="xs" c="dimmed" mt={4}>
          {t("kept", { environment, keys: config.kept.join(", ") })}
        </Text>
      )}
      {config.draft && config.draft.author !== user && (
        <Text size="sm" c="orange" mt={4}>
          {t("others_draft", { author: config.draft.author })}
        </Text>
      )}
      {config.problem && (
        <Text size="sm" c="red" mt={4}>
          {messageOf(config.problem)}
        </Text>
      )}
    </section>
  );
}

// Shows what would change, asks for what the target lacks, and makes drafts or a change request of it.
export default function Promote({ app, cluster, configs, from: givenFrom, to: givenTo, close }: Props) {
  const t = useTexts(texts);
  const may = useMay();
  const client = useQueryClient();
  const navigate = useNavigate();
  const { name: user } = useUser();
  const environments = (useQuery(environmentsQuery).data ?? []).map(({ name }) => name);
  const sources = environments.filter((environment) => may("read", { environment, application: app }));
  const [from, setFrom] = useState(givenFrom ?? sources[0] ?? null);
  const [to, setTo] = useState(givenTo ?? null);
  const [leftOut, setLeftOut] = useState<ReadonlySet<string>>(new Set());
  const [values, setValues] = useState<Record<string, string>>({});
  const [isForced, setForced] = useState(false);
  const targets = environments.filter(
    (environment) => environment !== from && may("edit_draft", { environment, application: app }),
  );
  const place = [from, app, cluster].filter(Boolean).join("/");

  const plan = useQuery({
    queryKey: ["promote", place, to, configs],
    queryFn: () => ask(api.POST("/v1/promote", { body: { from: place, to: to ?? "", configs, dry_run: true } })),
    enabled: from !== null && to !== null && from !== to,
    placeholderData: keepPreviousData,
    retry: false,
  });
  const shown = plan.data?.configs.filter((config) => isChanged(config) || config.result === "hidden") ?? [];
  const missing = plan.data?.missing ?? [];
  const keys = [...new Set(shown.flatMap((config) => config.keys.map(({ key }) => key)))];
  const taken = keys.filter((key) => !leftOut.has(key));
  const isPart = taken.length < keys.length;
  const hasOthers = shown.some(({ draft }) => draft && draft.author !== user);
  const isEmpty = !shown.some(isChanged) || (isPart && taken.length === 0);

  const promote = async (more: Pick<Schemas["PromotionRequest"], "change_request">) => {
    const given = Object.fromEntries(missing.map(({ key }) => [key, values[key] || null]));
    const body = { from: place, to: to ?? "", configs, values: given, force: isForced, ...(isPart && { keys: taken }) };
    const done = await ask(api.POST("/v1/promote", { body: { ...body, ...more } }));
    void client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });
    return done;
  };
  const save = useMutation({
    mutationFn: () => promote({}),
    onSuccess: (done) => {
      notifyDone(t("saved", { count: done.configs.filter(isChanged).length, environment: to ?? "" }));
      close();
    },
  });
  const request = useMutation({
    mutationFn: () =>
      promote({ change_request: { title: t("request_title", { app, from: from ?? "", to: to ?? "" }) } }),
    onSuccess: async ({ change_request: opened }) => {
      if (opened) await navigate({ to: "/changes/$number", params: { number: String(opened.number) } });
    },
  });
  const error = save.error ?? request.error ?? plan.error;
  const toggle = (key: string) => {
    const next = new Set(leftOut);
    if (!next.delete(key)) next.add(key);
    setLeftOut(next);
  };

  return (
    <Modal opened onClose={close} title={t("title")} size="min(60rem, 95vw)" centered={false}>
      <Stack gap="md">
        <Text size="sm" c="dimmed">
          {t("advice")}
        </Text>
        <Group align="end" wrap="nowrap">
          <Select label={t("from")} data={sources} value={from} onChange={setFrom} allowDeselect={false} flex={1} />
          <IconArrowRight size={18} style={{ marginBottom: 9, flex: "none" }} aria-hidden />
          <Select
            label={t("to")}
            data={targets}
            value={to}
            onChange={setTo}
            allowDeselect={false}
            flex={1}
            data-autofocus={!givenTo || undefined}
          />
        </Group>
        {plan.isLoading && <Skeleton h={120} />}
        {to && plan.data && shown.length === 0 && <Text size="sm">{t("nothing", { environment: to })}</Text>}
        {to &&
          shown.map((config) => (
            <Config key={config.key} config={config} environment={to} leftOut={leftOut} toggle={toggle} />
          ))}
        {to && isPart && <Text size="sm">{t("only_keys", { environment: to })}</Text>}
        {to && missing.length > 0 && (
          <Alert color="yellow" title={t("missing", { environment: to })}>
            <Text size="sm" mb="xs">
              {t("missing_advice")}
            </Text>
            <Stack gap="xs">
              {[...new Set(missing.map(({ key }) => key))].map((key) => (
                <TextInput
                  key={key}
                  label={key}
                  labelProps={{ className: "mono" }}
                  value={values[key] ?? ""}
                  onChange={(event) => setValues({ ...values, [key]: event.currentTarget.value })}
                />
              ))}
            </Stack>
          </Alert>
        )}
        {hasOthers && (
          <Switch label={t("force")} checked={isForced} onChange={(event) => setForced(event.currentTarget.checked)} />
        )}
        {error && <Failure error={error} />}
        <Group justify="end">
          <Button variant="default" onClick={close}>
            {t("cancel")}
          </Button>
          <Button variant="default" onClick={() => request.mutate()} loading={request.isPending} disabled={isEmpty}>
            {t("request")}
          </Button>
          <Button onClick={() => save.mutate()} loading={save.isPending} disabled={isEmpty}>
            {t("save")}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}
