import { useState } from "react";
import { Alert, Button, Grid, Group, Loader, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import {
  requestQuery,
  unscheduleRequest,
  useMayComment,
  useRequestRights,
  type OpenedRequest,
} from "../../api/changeRequests";
import { useUser } from "../../api/session";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { Failure } from "../../components/Failure";
import { notifyFailed } from "../../components/notify";
import { Page as Frame } from "../../components/Page";
import { Source } from "../../components/Source";
import { exactTime, Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { Actions } from "./Actions";
import { ConfigChange } from "./ConfigChange";
import { Edit } from "./Edit";
import { History } from "./History";
import { useObstacles } from "./obstacles";
import { RequestGray } from "./RequestGray";
import { Reviewers } from "./Reviewers";
import { ReviewForm } from "./ReviewForm";
import { Approvals, Status } from "./Status";
import { Summary } from "./Summary";
import { texts } from "./texts";
import { Said } from "./Thread";

const route = getRouteApi("/changes/$number");

function Opened({ request }: { request: OpenedRequest }) {
  const t = useTexts(texts);
  const { name: user } = useUser();
  const rights = useRequestRights(user)(request);
  const mayComment = useMayComment(request);
  const obstacles = useObstacles(request);
  // As it was when editing began: what is typed must not replace newer contents, which the user has not seen.
  const [edited, setEdited] = useState<OpenedRequest>();
  const [shown, setShown] = useState<ReadonlySet<string>>(new Set()); // the configs whose differences are drawn
  const noteShown = (key: string) => setShown((all) => (all.has(key) ? all : new Set(all).add(key)));
  const sentBack = request.status === "sent_back" && request.events.findLast(({ what }) => what === "send_back");
  const sources = new Map(request.configs.flatMap(({ source }) => (source ? [[source.commit, source] as const] : [])));
  const { title, publish_at: at, other_configs: others = 0 } = request;
  const stuck = request.configs.find((config) => config.lacks_approvers);
  return (
    <Frame
      name={`${title} · ${request.number}`}
      title={`${request.number}. ${title}`}
      above={[{ label: t("title"), to: "/changes" }]}
      note={
        <Group gap="xs">
          <EnvironmentBadge name={request.environment} />
          <Status request={request} />
          {request.status === "open" && <Approvals request={request} />}
          <span>
            {t("opened_by", { name: request.author })} · <Time at={request.created} />
          </span>
          {[...sources].map(([commit = "", source]) => (
            <Source key={commit} source={source} />
          ))}
        </Group>
      }
      actions={!edited && <Actions request={request} rights={rights} edit={() => setEdited(request)} />}
    >
      {edited ? (
        <Edit request={edited} close={() => setEdited(undefined)} />
      ) : (
        <Stack gap="lg">
          {at && (
            <Alert color="blue" py="xs" role="status">
              <Group gap="sm">
                {t("scheduled", { time: exactTime(new Date(at)), name: request.scheduled_by ?? "" })}
                {rights.mayPublish && (
                  <Button
                    size="compact-sm"
                    variant="default"
                    onClick={() => void unscheduleRequest(request).catch(notifyFailed)}
                  >
                    {t("unschedule")}
                  </Button>
                )}
              </Group>
            </Alert>
          )}
          <RequestGray request={request} />
          {stuck && (
            <Alert color="yellow" py="xs">
              {t("too_few_approvers", { key: stuck.key })}
            </Alert>
          )}
          {others > 0 && <Text size="sm">{t("unreadable_configs", { count: others })}</Text>}
          {request.ignored_approvals && (
            <Text size="sm">{t("ignored", { names: request.ignored_approvals.join(", ") })}</Text>
          )}
          {request.status === "open" && obstacles.length > 0 && (
            <Text size="sm" component="div">
              {obstacles.map((one) => (
                <div key={one}>{one}</div>
              ))}
            </Text>
          )}
          {sentBack && (
            <Alert color="caution" py="xs" role="status" title={t("sent_back_by", { name: sentBack.user })}>
              <Said event={sentBack} />
            </Alert>
          )}
          {request.description && <Text style={{ whiteSpace: "pre-wrap" }}>{request.description}</Text>}
          <Grid gap="xl">
            <Grid.Col span={{ base: 12, md: 8 }}>
              <Stack gap="md">
                <Summary request={request} />
                {mayComment && (
                  <ReviewForm
                    request={request}
                    rights={rights}
                    isShown={request.configs.every(({ key, masked }) => masked || shown.has(key))}
                  />
                )}
              </Stack>
            </Grid.Col>
            <Grid.Col span={{ base: 12, md: 4 }}>
              <Reviewers request={request} mayEdit={rights.mayEdit} />
            </Grid.Col>
          </Grid>
          {request.configs.map((config) => (
            <ConfigChange key={config.key} request={request} config={config} onShown={() => noteShown(config.key)} />
          ))}
          <History request={request} />
        </Stack>
      )}
    </Frame>
  );
}

export default function Request() {
  const t = useTexts(texts);
  const { number } = route.useParams();
  const { data, error, refetch } = useQuery(requestQuery(Number(number)));
  if (data) return <Opened key={number} request={data} />;
  return (
    <Frame name={t("title")} title={`${t("title")} ${number}`} above={[{ label: t("title"), to: "/changes" }]}>
      {error ? <Failure error={error} retry={() => void refetch()} /> : <Loader />}
    </Frame>
  );
}
