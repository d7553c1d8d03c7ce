import { useRef, useState } from "react";
import { Alert, Button, Divider, Grid, Group, Loader, Paper, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import { isClosed, requestQuery, useMayComment, useRequestRights, type OpenedRequest } from "../../api/changeRequests";
import { useUser } from "../../api/session";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { Failure } from "../../components/Failure";
import { Page as Frame } from "../../components/Page";
import { Source } from "../../components/Source";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { Actions } from "./Actions";
import { ConfigChange } from "./ConfigChange";
import { Edit } from "./Edit";
import { History } from "./History";
import { useNextStep } from "./nextStep";
import { PublishBox } from "./PublishBox";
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
  const next = useNextStep(request, rights);
  // As it was when editing began: what is typed must not replace newer contents, which the user has not seen.
  const [edited, setEdited] = useState<OpenedRequest>();
  const [shown, setShown] = useState<ReadonlySet<string>>(new Set()); // the configs whose differences are drawn
  const noteShown = (key: string) => setShown((all) => (all.has(key) ? all : new Set(all).add(key)));
  const sentBack = request.status === "sent_back" && request.events.findLast(({ what }) => what === "send_back");
  const sources = new Map(request.configs.flatMap(({ source }) => (source ? [[source.commit, source] as const] : [])));
  const { title, other_configs: others = 0 } = request;
  const reviewers = <Reviewers request={request} mayEdit={rights.mayEdit} />;
  const box = useRef<HTMLDivElement>(null);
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
      actions={
        !edited && (
          <>
            {mayComment && request.configs.length > 1 && (
              <Button variant="default" onClick={() => box.current?.scrollIntoView()}>
                {t("to_review")}
              </Button>
            )}
            <Actions request={request} rights={rights} next={next} edit={() => setEdited(request)} />
          </>
        )
      }
    >
      {edited ? (
        <Edit request={edited} close={() => setEdited(undefined)} />
      ) : (
        <Stack gap="lg">
          {others > 0 && <Text size="sm">{t("unreadable_configs", { count: others })}</Text>}
          {sentBack && (
            <Alert color="caution" py="xs" role="status" title={t("sent_back_by", { name: sentBack.user })}>
              <Said event={sentBack} />
            </Alert>
          )}
          {request.description && <Text style={{ whiteSpace: "pre-wrap" }}>{request.description}</Text>}
          <Summary request={request} />
          {request.configs.map((config) => (
            <ConfigChange key={config.address} request={request} config={config} onShown={() => noteShown(config.address)} />
          ))}
          <RequestGray request={request} />
          {isClosed(request) ? (
            reviewers
          ) : (
            <Paper ref={box} withBorder style={{ scrollMarginTop: 72 }}>
              <Grid gap="xl" p="md">
                {mayComment && (
                  <Grid.Col span={{ base: 12, md: 8 }}>
                    <ReviewForm
                      request={request}
                      rights={rights}
                      next={next}
                      isShown={request.configs.every(({ address, masked }) => masked || shown.has(address))}
                    />
                  </Grid.Col>
                )}
                <Grid.Col span={{ base: 12, md: 4 }}>{reviewers}</Grid.Col>
              </Grid>
              {request.status === "open" && (
                <>
                  <Divider />
                  <PublishBox request={request} rights={rights} next={next} />
                </>
              )}
            </Paper>
          )}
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
