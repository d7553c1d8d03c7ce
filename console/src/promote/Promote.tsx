import { useState } from "react";
import { Button, Group, Modal, Select, Skeleton, Stack, Switch, Text, Textarea, TextInput } from "@mantine/core";
import { keepPreviousData, useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { IconArrowRight } from "@tabler/icons-react";

import { api, ask, type Schemas } from "../api/client";
import { dependsOn, dependsOnPermissions } from "../api/dependencies";
import { linkTo, parseKey } from "../api/keys";
import { environmentsQuery, useMay } from "../api/rights";
import { useUser } from "../api/session";
import { Failure } from "../components/Failure";
import { StepsNotice } from "../components/gray/rollouts";
import { notifyDone } from "../components/notify";
import { useTexts } from "../i18n";
import { choose, keyOfConfig, patternOf, type Choices } from "./choices";
import { MissingValues, type Answers } from "./MissingValues";
import { Patterns, usePatterns } from "./Patterns";
import { PromotedConfig } from "./PromotedConfig";
import { texts } from "./texts";

type Promoted = Schemas["PromotedConfig"];

interface Props {
  app: string; // "": all
  cluster?: string | undefined; // absent: all
  configs?: string[] | undefined; // names; absent: all
  from?: string | undefined;
  to?: string | undefined;
  close: () => void;
}

const isChanged = ({ result }: Promoted) => result === "new" || result === "keys" || result === "text";

const noChoices: Choices = { take: [], keep: [] };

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
  const [choices, setChoices] = useState(noChoices);
  const [answers, setAnswers] = useState<Answers>({});
  const [review, setReview] = useState<{ title: string; description: string }>();
  const patterns = usePatterns();
  const [isForced, setForced] = useState(false);
  const only = configs?.length === 1 ? configs[0] : undefined;
  const targets = environments.filter(
    (environment) => environment !== from && may("edit_draft", { environment, application: app, config: only }),
  );
  const place = [from, app, cluster].filter(Boolean).join("/");

  const body = { from: place, to: to ?? "", configs, ...choices };
  const plan = useQuery({
    queryKey: ["promote", body],
    queryFn: ({ signal }) => ask(api.POST("/v1/promote", { body: { ...body, dry_run: true, diff: true }, signal })),
    enabled: from !== null && to !== null && from !== to,
    placeholderData: keepPreviousData,
    retry: false,
    // The preview of a whole environment is long work. The node refuses the promotion if it is outdated.
    meta: app ? dependsOn(["config", "environment_keys", "schema", "cluster"], { app }) : dependsOnPermissions,
  });
  const all = plan.data?.configs ?? [];
  const changed = all.filter(isChanged);
  const shown = [...changed, ...all.filter((one) => !isChanged(one) && (one.result === "hidden" || one.kept_values))];
  const missing = plan.data?.missing ?? [];
  const hasOthers = changed.some(({ draft }) => draft && draft.author !== user);
  // Only what has been shown is saved.
  const isReady = !plan.isPlaceholderData && !plan.error && (changed.length > 0 || missing.length > 0);

  const promote = async (more: Pick<Schemas["PromotionRequest"], "change_request">) => {
    const take = [...choices.take];
    const values: Record<string, string | null> = {};
    for (const { config, key } of missing) {
      const id = keyOfConfig(config, key);
      const answer = answers[id];
      if (answer === true) take.push(id.replace(/ \(document \d+\)$/, ""));
      else values[id] = answer || null;
    }
    const fingerprint = plan.data?.fingerprint;
    try {
      return await ask(
        api.POST("/v1/promote", { body: { ...body, take, values, fingerprint, force: isForced, ...more } }),
      );
    } finally {
      // After a refusal too: the preview may be outdated.
      void client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });
    }
  };
  const save = useMutation({
    mutationFn: () => promote({}),
    onSuccess: (done) => {
      const drafts = done.configs.filter(isChanged);
      const only = drafts.length === 1 ? drafts[0] : undefined;
      const show = () =>
        only
          ? navigate({ to: "/apps/$app/$env/$cluster/$", params: linkTo(parseKey(only.address)) })
          : app
            ? navigate({ to: "/apps/$app", params: { app }, search: { only: "drafts" } })
            : navigate({ to: "/compare", search: { from: from ?? undefined, to: to ?? undefined } });
      notifyDone(t("saved", { count: drafts.length, environment: to ?? "" }), {
        label: t("show"),
        act: () => void show(),
      });
      close();
    },
  });
  const request = useMutation({
    mutationFn: () => promote({ change_request: review }),
    onSuccess: async ({ change_request: opened }) => {
      if (opened) await navigate({ to: "/changes/$number", params: { number: String(opened.number) } });
    },
  });
  const error = save.error ?? request.error ?? patterns.error ?? plan.error;
  // Choices are about the values of two particular environments.
  const switchTo = (source: string | null, target: string | null) => {
    setFrom(source);
    setTo(source === target ? null : target);
    setChoices(noChoices);
    setAnswers({});
  };
  const alwaysKeep = (config: string, key: string) => {
    patterns.add(parseKey(config).app, patternOf(key));
    setChoices({ ...choices, take: choices.take.filter((one) => one !== keyOfConfig(config, patternOf(key))) });
  };

  return (
    <Modal opened onClose={close} title={t("title")} size="min(60rem, 95vw)" centered={false}>
      <Stack gap="md">
        <Text size="sm" c="dimmed">
          {t("advice")}
        </Text>
        <Group align="end" wrap="nowrap">
          <Select
            label={t("from")}
            data={sources}
            value={from}
            onChange={(value) => switchTo(value, to)}
            allowDeselect={false}
            flex={1}
          />
          <IconArrowRight size={18} style={{ marginBottom: 9, flex: "none" }} aria-hidden />
          <Select
            label={t("to")}
            data={targets}
            value={to}
            onChange={(value) => switchTo(from, value)}
            allowDeselect={false}
            flex={1}
            data-autofocus={!givenTo || undefined}
          />
        </Group>
        {plan.isLoading && <Skeleton h={120} />}
        {to && plan.data && changed.length + missing.length === 0 && (
          <Text size="sm">{t("nothing", { environment: to })}</Text>
        )}
        {from &&
          to &&
          shown.map((config) => (
            <PromotedConfig
              key={config.address}
              config={config}
              showsApplication={!app}
              from={from}
              to={to}
              choose={(key, isPromoted) =>
                setChoices(choose(choices, keyOfConfig(config.address, patternOf(key)), isPromoted))
              }
              alwaysKeep={
                patterns.mayChange(parseKey(config.address).app) ? (key) => alwaysKeep(config.address, key) : undefined
              }
            />
          ))}
        {from && to && missing.length > 0 && (
          <MissingValues
            missing={missing}
            showsApplication={!app}
            from={from}
            to={to}
            answers={answers}
            change={setAnswers}
          />
        )}
        <Patterns app={app} patterns={patterns} />
        {hasOthers && (
          <Switch label={t("force")} checked={isForced} onChange={(event) => setForced(event.currentTarget.checked)} />
        )}
        {review && (
          <>
            <TextInput
              label={t("request_name")}
              value={review.title}
              onChange={(event) => setReview({ ...review, title: event.currentTarget.value })}
            />
            <Textarea
              label={t("request_reason")}
              autoFocus
              rows={3}
              value={review.description}
              onChange={(event) => setReview({ ...review, description: event.currentTarget.value })}
            />
          </>
        )}
        {to && <StepsNotice environments={[to]} apps={changed.map(({ address }) => parseKey(address).app)} />}
        {error && <Failure error={error} />}
        <Group justify="end">
          <Button variant="default" onClick={review ? () => setReview(undefined) : close}>
            {t(review ? "back" : "cancel")}
          </Button>
          {review ? (
            <Button
              onClick={() => request.mutate()}
              loading={request.isPending}
              disabled={!isReady || !review.title.trim()}
            >
              {t("send_request")}
            </Button>
          ) : (
            <>
              <Button
                variant="default"
                disabled={!isReady}
                onClick={() =>
                  setReview({
                    title: t("request_title", { app: app || t("all_applications"), from: from ?? "", to: to ?? "" }),
                    description: "",
                  })
                }
              >
                {t("request")}
              </Button>
              <Button onClick={() => save.mutate()} loading={save.isPending} disabled={!isReady}>
                {t("save")}
              </Button>
            </>
          )}
        </Group>
      </Stack>
    </Modal>
  );
}
