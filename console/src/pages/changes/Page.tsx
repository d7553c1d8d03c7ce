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
import { parseAddress } from "../../api/address";
import { useUser } from "../../api/session";
import { useApplicationLabel } from "../../components/ApplicationName";
import { DataTable, type Column } from "../../components/DataTable";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { ErrorAlert } from "../../components/ErrorAlert";
import { AnchorLink, ButtonLink } from "../../components/links";
import { LoadMoreButton } from "../../components/Pagination";
import { Page as Frame } from "../../components/Page";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { ApprovalsBadge, StatusBadge } from "./StatusBadge";
import { messages } from "./messages";

const route = getRouteApi("/changes");

const requestLink = ({ number }: ChangeRequest) =>
  ({ to: "/changes/$number", params: { number: String(number) } }) as const;

export default function Page() {
  const t = useMessages(messages);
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
  const mine = (open.data ?? []).filter((item) => item.author === user);
  const rows = show === "review" ? toReview : show === "mine" ? mine : data;
  const columns: Column<ChangeRequest>[] = [
    {
      id: "number",
      title: t("number"),
      width: 70,
      hideOnMobile: true,
      sortValue: (request) => request.number,
      cell: (request) => request.number,
    },
    {
      id: "title",
      title: t("request"),
      sortValue: (request) => request.title,
      cell: (request) => (
        <AnchorLink {...requestLink(request)} inherit title={request.title}>
          {request.title}
        </AnchorLink>
      ),
    },
    {
      id: "configs",
      title: t("configs"),
      hideOnMobile: true,
      cell: ({ configs }) => {
        const names = configs
          .map(({ address }) => parseAddress(address))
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
      sortValue: (request) => request.environment,
      cell: (request) => <EnvironmentBadge name={request.environment} />,
    },
    {
      id: "author",
      title: t("author"),
      width: 120,
      hideOnMobile: true,
      sortValue: (request) => request.author,
      cell: (request) => request.author,
    },
    {
      id: "state",
      title: t("approvals"),
      width: 150,
      cell: (request) =>
        request.status === "open" ? <ApprovalsBadge request={request} /> : <StatusBadge request={request} />,
    },
    {
      id: "updated",
      title: t("updated"),
      width: 140,
      hideOnMobile: true,
      sortValue: (request) => request.updated,
      cell: (request) => <RelativeTime at={request.updated} />,
    },
  ];
  const options = [
    { value: "all", label: `${t("all")} ${open.data?.length ?? ""}` },
    { value: "review", label: `${t("review")} ${open.data ? toReview.length : ""}` },
    { value: "mine", label: `${t("mine")} ${open.data ? mine.length : ""}` },
    { value: "closed", label: t("closed") },
  ];
  return (
    <Frame title={t("title")} documentTitle={t("title")} subtitle={t("note")}>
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
      {error && (!rows || closed.isFetchNextPageError) && <ErrorAlert error={error} onRetry={() => void refetch()} />}
      {!rows && !error && <Loader display="block" />}
      {rows?.length === 0 && !hasMore && (
        <EmptyState
          mt="xl"
          icon={<IconGitPullRequest size={36} stroke={1.5} />}
          title={t("none")}
          description={<Text size="sm">{t("none_help")}</Text>}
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
          id={(request) => String(request.number)}
          onRowClick={(request) => void navigate(requestLink(request))}
        />
      )}
      {hasMore && <LoadMoreButton query={closed} />}
    </Frame>
  );
}
