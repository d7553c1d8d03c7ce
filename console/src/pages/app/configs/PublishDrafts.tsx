import { useState } from "react";
import { Alert, Badge, Box, Button, Checkbox, Group, Modal, Skeleton, Stack, Text, TextInput } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { openRequest } from "../../../api/changeRequests";
import { api, ask } from "../../../api/client";
import { readDraft, readPublished } from "../../../api/contents";
import { parseKey } from "../../../api/keys";
import { useMay } from "../../../api/rights";
import { useRules } from "../../../api/rules";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { Failure } from "../../../components/Failure";
import { StepsNotice, useFollowRollout } from "../../../components/gray/rollouts";
import { Time } from "../../../components/Time";
import { Difference } from "../../../editor/Difference";
import { useTexts } from "../../../i18n";
import { announceCommit } from "./announce";
import type { Drafted } from "./matrix";
import { texts } from "./changeTexts";

function DraftDifference({ draft, config }: Drafted) {
  const t = useTexts(texts);
  const key = parseKey(draft.address);
  const both = useQuery({
    queryKey: ["draft and published", draft.address, draft.revision, config?.revision],
    queryFn: () => Promise.all([config ? readPublished(key) : null, readDraft(key)]),
    staleTime: Infinity,
    meta: { live: false },
  });
  if (both.error) return <Failure error={both.error} />;
  if (!both.data) return <Skeleton h={80} />;
  const [published, saved] = both.data;
  return (
    <Difference
      before={published?.content ?? ""}
      after={saved?.content ?? ""}
      format={draft.format}
      beforeLabel={{ name: config ? t("published_version", { version: config.release }) : t("nothing_published") }}
      afterLabel={{ name: t("draft_of", { author: draft.author }) }}
      height="22rem"
    />
  );
}

// What was looked at: a draft that is saved again meanwhile is not ticked any more.
const idOf = ({ draft, config }: Drafted) => `${draft.address}@${draft.revision}@${config?.revision ?? 0}`;

// Several drafts become live together, in one revision, or none does; at once, or when others have approved it.
export default function PublishDrafts({ items, close }: { items: Drafted[]; close: () => void }) {
  const t = useTexts(texts);
  const may = useMay();
  const navigate = useNavigate();
  const rulesOf = useRules();
  const followRollout = useFollowRollout();
  const mayOn = (permission: "publish" | "edit_draft", { draft }: Drafted) => {
    const { env, app } = parseKey(draft.address);
    return may(permission, { environment: env, application: app });
  };
  const isAllowed = (item: Drafted) => mayOn("publish", item) || mayOn("edit_draft", item);
  // Drafts of a second environment are published only if the user selects them.
  const isOneEnvironment = new Set(items.map(({ draft }) => parseKey(draft.address).env)).size === 1;
  const [ticked, setTicked] = useState<ReadonlySet<string>>(
    () => new Set(isOneEnvironment ? items.filter(isAllowed).map(idOf) : []),
  );
  const [comment, setComment] = useState("");
  const chosen = items.filter((item) => ticked.has(idOf(item)));
  const targets = [...new Set(chosen.map(({ draft }) => parseKey(draft.address).env))];
  const needsRequest = chosen.some((item) => {
    const key = parseKey(item.draft.address);
    return !mayOn("publish", item) || rulesOf(key.env, key.app).isBlocked;
  });
  const configs = chosen.map(({ draft, config }) => ({
    address: draft.address,
    draft_revision: draft.revision,
    if_match: config?.revision ?? 0,
  }));

  const publish = useMutation({
    mutationFn: () =>
      ask(api.POST("/v1/configs", { params: { query: { comment: comment || undefined } }, body: { configs } })),
    onSuccess: ({ revision, published, rollout }) => {
      if (!rollout) announceCommit("published", revision, published.length);
      followRollout({ rollout, published });
      close();
    },
  });
  const names = chosen.map(({ draft }) => parseKey(draft.address).name).join(", ");
  const request = useMutation({
    mutationFn: () => openRequest(comment.trim() || names.slice(0, 100), "", configs),
    onSuccess: ({ number }) => navigate({ to: "/changes/$number", params: { number: String(number) } }),
  });
  const error = publish.error ?? request.error;
  const toggle = (id: string) => {
    const next = new Set(ticked);
    if (!next.delete(id)) next.add(id);
    setTicked(next);
  };

  return (
    <Modal opened onClose={close} title={t("publish_title")} size="min(70rem, 95vw)" centered={false}>
      <Stack gap="lg">
        {items.map((item) => {
          const { draft, config } = item;
          const { env, cluster, name } = parseKey(draft.address);
          return (
            <Box key={draft.address} component="section" aria-label={`${env} ${name}`}>
              <Group gap="xs" mb={6} wrap="nowrap">
                <Checkbox
                  checked={ticked.has(idOf(item))}
                  disabled={!isAllowed(item)}
                  onChange={() => toggle(idOf(item))}
                  aria-label={t("tick", { name, environment: env })}
                />
                <EnvironmentBadge name={env} />
                <Text size="sm" className="mono ellipsis" title={name}>
                  {cluster !== "default" && `${cluster} / `}
                  {name}
                </Text>
                <Text size="xs" c="dimmed" className="ellipsis">
                  {draft.author} · <Time at={draft.time} />
                </Text>
                {config && draft.base_release < config.release && (
                  <Badge color="caution">{t("old_base", { version: draft.base_release })}</Badge>
                )}
              </Group>
              {config?.secret ? <Alert py="xs">{t("secret_hidden")}</Alert> : <DraftDifference {...item} />}
            </Box>
          );
        })}
        <StepsNotice environments={targets} apps={chosen.map(({ draft }) => parseKey(draft.address).app)} />
        {error && <Failure error={error} />}
        <Group
          justify="end"
          align="end"
          pos="sticky"
          bottom={0}
          py="sm"
          bg="var(--mantine-color-body)"
          style={{ zIndex: 2 }}
        >
          <TextInput
            aria-label={t("comment")}
            placeholder={t("comment")}
            value={comment}
            onChange={(event) => setComment(event.currentTarget.value)}
            flex={1}
            miw={180}
          />
          <Button
            variant={needsRequest ? "filled" : "default"}
            onClick={() => request.mutate()}
            loading={request.isPending}
            disabled={targets.length !== 1}
            title={targets.length > 1 ? t("one_environment") : undefined}
          >
            {t("open_request")}
          </Button>
          {!needsRequest && (
            <Button onClick={() => publish.mutate()} loading={publish.isPending} disabled={chosen.length === 0}>
              {chosen.length === 0
                ? t("publish")
                : t("publish_to", { count: chosen.length, environments: targets.join(", ") })}
            </Button>
          )}
        </Group>
      </Stack>
    </Modal>
  );
}
