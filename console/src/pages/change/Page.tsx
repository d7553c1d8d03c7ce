// The permanent page of a change: its outcome and deployment, its diff, and then what the user can do.
import { use, useRef, useState } from "react";
import { Alert, Badge, Button, Group, Loader, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi, useBlocker } from "@tanstack/react-router";

import { changeQuery, isActive, type Change } from "../../api/changes";
import { api, unwrap } from "../../api/client";
import { ApplicationName } from "../../components/ApplicationName";
import { StatusBadge } from "../../components/changes/ChangeLink";
import { useChangeFormatters } from "../../components/changes/formatters";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { ErrorAlert } from "../../components/ErrorAlert";
import { AnchorLink } from "../../components/links";
import { Actor, formatActor } from "../../components/names";
import { Page as Frame } from "../../components/Page";
import { OmittedCount } from "../../components/Pagination";
import { ReleaseSource } from "../../components/ReleaseSource";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { Actions } from "./Actions";
import { ChangeSummary } from "./ChangeSummary";
import { CommentText } from "./CommentThread";
import { EditDiff } from "./EditDiff";
import { EditForm } from "./EditForm";
import { EventTimeline } from "./EventTimeline";
import { Outcome } from "./Outcome";
import { Progress } from "./Progress";
import { messages } from "./messages";
import { TypedTexts } from "./typedTexts";

const route = getRouteApi("/changes/$number");

function Details({ change }: { change: Change }) {
  const t = useMessages(messages);
  const title = useChangeFormatters().formatTitle(change);
  const [isEditing, setEditing] = useState(false);
  const typedTexts = use(TypedTexts);
  useBlocker({
    shouldBlockFn: ({ current, next }) =>
      typedTexts.size > 0 && current.pathname !== next.pathname && !window.confirm(t("leave_question")),
    enableBeforeUnload: () => typedTexts.size > 0,
  });
  const [rendered, setRendered] = useState<ReadonlySet<string>>(new Set()); // the configs whose differences are drawn
  const markRendered = (key: string) => setRendered((all) => (all.has(key) ? all : new Set(all).add(key)));
  const actions = useRef<HTMLDivElement>(null);
  const { number, edits, events, hidden_edit_count: hidden = 0 } = change;
  const sentBack =
    change.state === "open" && change.sent_back && events?.findLast(({ action }) => action === "send_back");
  return (
    <Frame
      documentTitle={`${title} · #${number}`}
      title={
        <span style={{ overflowWrap: "anywhere" }}>
          {title}{" "}
          <Text span inherit c="dimmed" fw={400}>
            #{number}
          </Text>
        </span>
      }
      breadcrumbs={[{ label: t("title"), to: "/" }]}
      subtitle={
        <Group gap="4px 10px">
          <StatusBadge change={change} />
          <EnvironmentBadge name={change.environment} />
          <AnchorLink to="/apps/$app" params={{ app: change.application }} inherit>
            <ApplicationName name={change.application} />
          </AnchorLink>
          <span>
            <Actor name={change.author} /> · <RelativeTime at={change.created_at} />
          </span>
          {change.source && <ReleaseSource source={change.source} />}
        </Group>
      }
      actions={
        !isEditing &&
        isActive(change) &&
        edits.length > 1 && (
          <Button variant="default" onClick={() => actions.current?.scrollIntoView()}>
            {t("to_actions")}
          </Button>
        )
      }
    >
      {isEditing ? (
        <EditForm change={change} onClose={() => setEditing(false)} />
      ) : (
        <Stack gap="lg">
          <Outcome change={change} />
          {sentBack && (
            <Alert
              color="caution"
              py="xs"
              role="status"
              title={t("sent_back_by", { name: formatActor(sentBack.user) })}
            >
              <CommentText event={sentBack} />
            </Alert>
          )}
          {change.emergency_reason && (
            <Text size="sm" component="div">
              <Badge color="caution">{t("was_emergency")}</Badge> {change.emergency_reason}
            </Text>
          )}
          {change.description && <Text style={{ whiteSpace: "pre-wrap" }}>{change.description}</Text>}
          <Progress change={change} />
          {hidden > 0 && <Text size="sm">{t("unreadable_configs", { count: hidden })}</Text>}
          <ChangeSummary change={change} />
          {edits.map((edit) => (
            <EditDiff key={edit.address} change={change} edit={edit} onRendered={() => markRendered(edit.address)} />
          ))}
          <OmittedCount count={change.edit_count - edits.length} />
          <Actions
            ref={actions}
            change={change}
            isShown={edits.every(({ address, masked }) => masked || rendered.has(address))}
            onEdit={() => setEditing(true)}
          />
          <EventTimeline change={change} />
        </Stack>
      )}
    </Frame>
  );
}

function DetailsWithTexts({ change }: { change: Change }) {
  const [typedTexts] = useState(() => new Map<string, string>());
  return (
    <TypedTexts value={typedTexts}>
      <Details change={change} />
    </TypedTexts>
  );
}

// Returns the change with its latest instances and evidence, which no event announces. The brief form has no contents,
// so polling it reveals no secrets.
function useLatestReports(change: Change | undefined) {
  const number = change?.number ?? 0;
  const { data } = useQuery({
    queryKey: ["changes", number, "reports", change?.state_revision],
    queryFn: () => unwrap(api.GET("/v1/changes/{number}", { params: { path: { number }, query: { brief: true } } })),
    enabled: change?.instances !== undefined,
    refetchInterval: 5000,
    meta: { live: false },
  });
  if (!change || !data) return change;
  return { ...change, instances: data.instances ?? change.instances, evidence: data.evidence };
}

export default function Page() {
  const t = useMessages(messages);
  const number = Number(route.useParams().number);
  const title = useChangeFormatters().formatNumber(number);
  const { data, error, refetch } = useQuery(changeQuery(number));
  const change = useLatestReports(data);
  if (change) return <DetailsWithTexts key={number} change={change} />;
  return (
    <Frame documentTitle={title} title={title} breadcrumbs={[{ label: t("title"), to: "/" }]}>
      {error ? <ErrorAlert error={error} onRetry={() => void refetch()} /> : <Loader />}
    </Frame>
  );
}
