import { Badge, EmptyState, Loader, SegmentedControl, Text } from "@mantine/core";
import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { IconGitPullRequest } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import {
  closedRequestsQuery,
  openRequestsQuery,
  useWaitingRequests,
  type ChangeRequest,
} from "../../api/changeRequests";
import { parseKey } from "../../api/keys";
import { useUser } from "../../api/session";
import { useApplicationLabel } from "../../components/ApplicationName";
import { DataTable, type Column } from "../../components/DataTable";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { Failure } from "../../components/Failure";
import { AnchorLink, ButtonLink } from "../../components/links";
import { ShowMore } from "../../components/More";
import { Page as Frame } from "../../components/Page";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { Approvals, Status } from "./Status";
import { texts } from "./texts";

const route = getRouteApi("/changes");

const linkOf = ({ number }: ChangeRequest) => ({ to: "/changes/$number", params: { number: String(number) } }) as const;

export default function Page() {
  const t = useTexts(texts);
  const applicationLabel = useApplicationLabel();
  const { name: user } = useUser();
  const { show } = route.useSearch();
  const navigate = route.useNavigate();
  const open = useQuery(openRequestsQuery);
  const closed = useInfiniteQuery({ ...closedRequestsQuery, enabled: show === "closed" });
  const { error, refetch } = show === "closed" ? closed : open;
  const data = show === "closed" ? closed.data?.pages.flatMap(({ items }) => items) : open.data;
  const hasMore = show === "closed" && closed.hasNextPage;

  const toReview = useWaitingRequests();
  const mine = (open.data ?? []).filter((one) => one.author === user);
  const rows = show === "review" ? toReview : show === "mine" ? mine : data;
  const columns: Column<ChangeRequest>[] = [
    { id: "number", title: t("number"), width: 70, wide: true, sort: (one) => one.number, cell: (one) => one.number },
    {
      id: "title",
      title: t("request"),
      sort: (one) => one.title,
      cell: (one) => (
        <AnchorLink {...linkOf(one)} inherit title={one.title}>
          {one.title}
        </AnchorLink>
      ),
    },
    {
      id: "configs",
      title: t("configs"),
      wide: true,
      cell: ({ configs }) => {
        const names = configs
          .map(({ address }) => parseKey(address))
          .map(({ app, name }) => `${applicationLabel(app)} / ${name}`);
        return (
          <span title={names.join("\n")}>
            {names[0]} {names.length > 1 && <Badge color="gray">+{names.length - 1}</Badge>}
          </span>
        );
      },
    },
    {
      id: "environment",
      title: t("environment"),
      width: 110,
      sort: (one) => one.environment,
      cell: (one) => <EnvironmentBadge name={one.environment} />,
    },
    { id: "author", title: t("author"), width: 120, wide: true, sort: (one) => one.author, cell: (one) => one.author },
    {
      id: "state",
      title: t("approvals"),
      width: 150,
      cell: (one) => (one.status === "open" ? <Approvals request={one} /> : <Status request={one} />),
    },
    {
      id: "updated",
      title: t("updated"),
      width: 140,
      wide: true,
      sort: (one) => one.updated,
      cell: (one) => <Time at={one.updated} />,
    },
  ];
  const options = [
    { value: "all", label: `${t("all")} ${open.data?.length ?? ""}` },
    { value: "review", label: `${t("review")} ${open.data ? toReview.length : ""}` },
    { value: "mine", label: `${t("mine")} ${open.data ? mine.length : ""}` },
    { value: "closed", label: t("closed") },
  ];
  return (
    <Frame title={t("title")} name={t("title")} note={t("note")}>
      <SegmentedControl
        size="xs"
        mb="md"
        aria-label={t("show")}
        data={options}
        value={show ?? "all"}
        onChange={(value) =>
          void navigate({ search: value === "all" ? {} : { show: value as typeof show }, replace: true })
        }
      />
      {error && (!rows || closed.isFetchNextPageError) && <Failure error={error} retry={() => void refetch()} />}
      {!rows && !error && <Loader display="block" />}
      {rows?.length === 0 && !hasMore && (
        <EmptyState
          mt="xl"
          icon={<IconGitPullRequest size={36} stroke={1.5} />}
          title={t("none")}
          description={<Text size="sm">{t("none_advice")}</Text>}
        >
          <ButtonLink mt="md" variant="light" to="/apps">
            {t("applications")}
          </ButtonLink>
        </EmptyState>
      )}
      {rows && rows.length > 0 && (
        <DataTable
          label={t("title")}
          columns={columns}
          rows={rows}
          id={(one) => String(one.number)}
          open={(one) => void navigate(linkOf(one))}
        />
      )}
      {hasMore && <ShowMore of={closed} />}
    </Frame>
  );
}
