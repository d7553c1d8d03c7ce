import { useRef, useState } from "react";
import { Alert, Button, Divider, Grid, Group, Loader, Paper, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import {
  isClosed,
  changeRequestQuery,
  useCanComment,
  useRequestPermissions,
  type ChangeRequestDetail,
} from "../../api/changeRequests";
import { useUser } from "../../api/session";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { ErrorAlert } from "../../components/ErrorAlert";
import { Page as Frame } from "../../components/Page";
import { ReleaseSource } from "../../components/ReleaseSource";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { RequestActions } from "./RequestActions";
import { ConfigChange } from "./ConfigChange";
import { EditForm } from "./EditForm";
import { EventTimeline } from "./EventTimeline";
import { useNextStep } from "./nextStep";
import { PublishBox } from "./PublishBox";
import { RequestGray } from "./RequestGray";
import { Reviewers } from "./Reviewers";
import { ReviewForm } from "./ReviewForm";
import { ApprovalsBadge, StatusBadge } from "./StatusBadge";
import { ChangeSummary } from "./ChangeSummary";
import { messages } from "./messages";
import { CommentText } from "./CommentThread";

const route = getRouteApi("/changes/$number");

function RequestDetails({ request }: { request: ChangeRequestDetail }) {
  const t = useMessages(messages);
  const { name: user } = useUser();
  const permissions = useRequestPermissions(user)(request);
  const canComment = useCanComment(request);
  const next = useNextStep(request, permissions);
  // As it was when editing began: what is typed must not replace newer contents, which the user has not seen.
  const [edited, setEdited] = useState<ChangeRequestDetail>();
  const [rendered, setRendered] = useState<ReadonlySet<string>>(new Set()); // the configs whose differences are drawn
  const markRendered = (key: string) => setRendered((all) => (all.has(key) ? all : new Set(all).add(key)));
  const sentBack = request.status === "sent_back" && request.events.findLast(({ what }) => what === "send_back");
  const sources = new Map(request.configs.flatMap(({ source }) => (source ? [[source.commit, source] as const] : [])));
  const { title, other_configs: others = 0 } = request;
  const reviewers = <Reviewers request={request} canEdit={permissions.canEdit} />;
  const box = useRef<HTMLDivElement>(null);
  return (
    <Frame
      documentTitle={`${title} · ${request.number}`}
      title={`${request.number}. ${title}`}
      breadcrumbs={[{ label: t("title"), to: "/changes" }]}
      subtitle={
        <Group gap="xs">
          <EnvironmentBadge name={request.environment} />
          <StatusBadge request={request} />
          {request.status === "open" && <ApprovalsBadge request={request} />}
          <span>
            {t("opened_by", { name: request.author })} · <RelativeTime at={request.created} />
          </span>
          {[...sources].map(([commit = "", source]) => (
            <ReleaseSource key={commit} source={source} />
          ))}
        </Group>
      }
      actions={
        !edited && (
          <>
            {canComment && request.configs.length > 1 && (
              <Button variant="default" onClick={() => box.current?.scrollIntoView()}>
                {t("to_review")}
              </Button>
            )}
            <RequestActions request={request} permissions={permissions} next={next} onEdit={() => setEdited(request)} />
          </>
        )
      }
    >
      {edited ? (
        <EditForm request={edited} onClose={() => setEdited(undefined)} />
      ) : (
        <Stack gap="lg">
          {others > 0 && <Text size="sm">{t("unreadable_configs", { count: others })}</Text>}
          {sentBack && (
            <Alert color="caution" py="xs" role="status" title={t("sent_back_by", { name: sentBack.user })}>
              <CommentText event={sentBack} />
            </Alert>
          )}
          {request.description && <Text style={{ whiteSpace: "pre-wrap" }}>{request.description}</Text>}
          <ChangeSummary request={request} />
          {request.configs.map((config) => (
            <ConfigChange
              key={config.address}
              request={request}
              config={config}
              onRendered={() => markRendered(config.address)}
            />
          ))}
          <RequestGray request={request} />
          {isClosed(request) ? (
            reviewers
          ) : (
            <Paper ref={box} withBorder style={{ scrollMarginTop: 72 }}>
              <Grid gap="xl" p="md">
                {canComment && (
                  <Grid.Col span={{ base: 12, md: 8 }}>
                    <ReviewForm
                      request={request}
                      permissions={permissions}
                      next={next}
                      isShown={request.configs.every(({ address, masked }) => masked || rendered.has(address))}
                    />
                  </Grid.Col>
                )}
                <Grid.Col span={{ base: 12, md: 4 }}>{reviewers}</Grid.Col>
              </Grid>
              {request.status === "open" && (
                <>
                  <Divider />
                  <PublishBox request={request} permissions={permissions} next={next} />
                </>
              )}
            </Paper>
          )}
          <EventTimeline request={request} />
        </Stack>
      )}
    </Frame>
  );
}

export default function ChangeRequestPage() {
  const t = useMessages(messages);
  const { number } = route.useParams();
  const { data, error, refetch } = useQuery(changeRequestQuery(Number(number)));
  if (data) return <RequestDetails key={number} request={data} />;
  return (
    <Frame
      documentTitle={t("title")}
      title={`${t("title")} ${number}`}
      breadcrumbs={[{ label: t("title"), to: "/changes" }]}
    >
      {error ? <ErrorAlert error={error} onRetry={() => void refetch()} /> : <Loader />}
    </Frame>
  );
}
