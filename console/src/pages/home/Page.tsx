import { lazy, Suspense, useState } from "react";
import {
  ActionIcon,
  Button,
  Checkbox,
  EmptyState,
  Group,
  NativeSelect,
  SegmentedControl,
  Skeleton,
  Stack,
} from "@mantine/core";
import { IconActivity, IconFilter, IconHistory, IconX } from "@tabler/icons-react";
import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { getRouteApi, Navigate } from "@tanstack/react-router";

import { applicationsQuery, useCan } from "../../api/authorization";
import { activeChangesQuery, isInProgress, listChanges, useWaitingChanges, type Change } from "../../api/changes";
import { dependsOn } from "../../api/dependencies";
import { ErrorAlert } from "../../components/ErrorAlert";
import { ButtonLink } from "../../components/links";
import { formatActor } from "../../components/names";
import { useNavigation } from "../../components/navigation";
import { Page as Frame } from "../../components/Page";
import { ScopeFilter } from "../../components/ScopeFilter";
import { minutesAgo } from "../../components/TimeInput";
import { useMessages } from "../../i18n";
import PointInTimeRollbackDialog from "../../rollback/PointInTimeRollbackDialog";
import { RollbackDialog } from "../../rollback/RollbackButton";
import { Onboarding } from "../apps/Onboarding";
import { RecentConfigs } from "../apps/RecentConfigs";
import { ActiveFreezes } from "./ActiveFreezes";
import { ChangeRow } from "./ChangeRow";
import classes from "./Home.module.css";
import { messages } from "./messages";

const route = getRouteApi("/");

const ImportDialog = lazy(() => import("../../import/ImportDialog"));
const NewApplicationDialog = lazy(() => import("../apps/NewApplicationDialog"));

// As in the address.
interface Filters {
  show?: Exclude<keyof typeof views, "all"> | undefined;
  environment?: string | undefined;
  application?: string | undefined;
  author?: string | undefined;
  config?: string | undefined;
  since?: keyof typeof periods | undefined;
  only?: "emergencies" | undefined;
}

const periods = { "1h": 60, "24h": 24 * 60, "7d": 7 * 24 * 60 }; // minutes
const views = {
  all: {},
  waiting: { waiting: true },
  in_progress: { state: "in_progress" },
  open: { state: "open" },
  stopped: { state: "stopped,rolled_back" },
};

// Latest first, a page at a time.
function useChanges(filters: Filters) {
  const { show = "all", since, only, ...scope } = filters;
  return useInfiniteQuery({
    queryKey: ["changes", "list", filters],
    queryFn: ({ pageParam: cursor, signal }) =>
      listChanges(
        {
          ...scope,
          ...views[show],
          since: since && minutesAgo(periods[since]),
          emergency: only && true,
          limit: 20,
          cursor,
        },
        signal,
      ),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page) => page.next,
    // Instances get a change without a commit. Each page is work for all nodes.
    refetchInterval: ({ state }) => 10_000 * (state.data?.pages.length ?? 1),
    meta: dependsOn(["config"], { env: scope.environment, app: scope.application }),
  });
}

function Views({ show }: Pick<Filters, "show">) {
  const t = useMessages(messages);
  const navigate = route.useNavigate();
  const counts: Record<string, number | undefined> = {
    waiting: useWaitingChanges().length,
    in_progress: useQuery(activeChangesQuery).data?.filter(isInProgress).length,
  };
  const select = (value: string) => (value === "all" ? undefined : (value as Filters["show"]));
  return (
    <SegmentedControl
      className={classes.views}
      aria-label={t("show")}
      value={show ?? "all"}
      onChange={(value) => void navigate({ search: (before) => ({ ...before, show: select(value) }), replace: true })}
      data={(Object.keys(views) as (keyof typeof views)[]).map((value) => ({
        value,
        label: [t(value), counts[value]].filter(Boolean).join(" "),
      }))}
    />
  );
}

// On a phone, the fields are behind a button until one is set.
function FilterBar({ filters }: { filters: Filters }) {
  const t = useMessages(messages);
  const navigate = route.useNavigate();
  const set = (changed: Filters) =>
    void navigate({ search: (before) => ({ ...before, ...changed }), replace: true, resetScroll: false });
  const { environment, application, author, config, since, only } = filters;
  const [isOpen, setOpen] = useState(Boolean(environment ?? application ?? author ?? config ?? since ?? only));
  return (
    <>
      <Group gap="xs" wrap="nowrap">
        <Views show={filters.show} />
        <ActionIcon
          variant="default"
          size={36}
          hiddenFrom="sm"
          aria-label={t("filters")}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          <IconFilter size={18} />
        </ActionIcon>
      </Group>
      <Group gap="xs" role="search" aria-label={t("filters")} visibleFrom={isOpen ? undefined : "sm"}>
        <ScopeFilter environment={environment} application={application} onChange={set} />
        <NativeSelect
          aria-label={t("period")}
          value={since ?? ""}
          data={[
            { value: "", label: t("any_time") },
            ...(Object.keys(periods) as (keyof typeof periods)[]).map((value) => ({ value, label: t(value) })),
          ]}
          onChange={(event) => set({ since: (event.currentTarget.value || undefined) as Filters["since"] })}
        />
        <Checkbox
          label={t("only_emergencies")}
          checked={only !== undefined}
          onChange={() => set({ only: only ? undefined : "emergencies" })}
        />
        {author && (
          <Button
            variant="light"
            size="xs"
            rightSection={<IconX size={14} />}
            onClick={() => set({ author: undefined })}
          >
            {t("by", { author: formatActor(author) })}
          </Button>
        )}
        {config && (
          <Button
            variant="light"
            size="xs"
            rightSection={<IconX size={14} />}
            onClick={() => set({ config: undefined })}
          >
            {config}
          </Button>
        )}
      </Group>
    </>
  );
}

function NoChanges({ isFiltered }: { isFiltered: boolean }) {
  const t = useMessages(messages);
  return (
    <EmptyState
      mt="xl"
      icon={<IconActivity size={40} />}
      title={t(isFiltered ? "no_matches" : "none")}
      description={!isFiltered && t("none_help")}
    >
      <ButtonLink to={isFiltered ? "/" : "/apps"} variant="default" mt="md">
        {t(isFiltered ? "clear" : "applications")}
      </ButtonLink>
    </EmptyState>
  );
}

function Changes({ filters }: { filters: Filters }) {
  const t = useMessages(messages);
  const { data, error, refetch, hasNextPage, isFetchingNextPage, fetchNextPage } = useChanges(filters);
  const [rolledBack, setRolledBack] = useState<Change>();
  const changes = data?.pages.flatMap((page) => page.items) ?? [];
  const sharesRevision =
    changes.filter((change) => change.published_revision === rolledBack?.published_revision).length > 1;
  return (
    <>
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} />}
      {!data && !error && <Skeleton h={240} />}
      {data && changes.length === 0 && !hasNextPage && <NoChanges isFiltered={Object.values(filters).some(Boolean)} />}
      {changes.length > 0 && (
        <ol className={classes.changes} aria-label={t("title")}>
          {changes.map((change) => (
            <ChangeRow key={change.number} change={change} onRollBack={() => setRolledBack(change)} />
          ))}
        </ol>
      )}
      {rolledBack && (
        <RollbackDialog
          change={rolledBack.number}
          revision={sharesRevision ? rolledBack.published_revision : undefined}
          onClose={() => setRolledBack(undefined)}
        />
      )}
      {hasNextPage && (
        <Button variant="default" mx="auto" loading={isFetchingNextPage} onClick={() => void fetchNextPage()}>
          {t("older")}
        </Button>
      )}
    </>
  );
}

export default function Page() {
  const t = useMessages(messages);
  const can = useCan();
  const filters = route.useSearch();
  const isEmpty = useQuery(applicationsQuery).data?.length === 0;
  const [dialog, setDialog] = useState<"back" | "new" | "import">();
  const close = () => setDialog(undefined);
  if (!useNavigation().some(({ to }) => to === "/")) return <Navigate to="/nodes" replace />;
  return (
    <Frame
      title={t("title")}
      documentTitle={t("title")}
      actions={
        !isEmpty &&
        can("edit_draft") && (
          <Button
            variant="default"
            leftSection={<IconHistory size={16} />}
            aria-haspopup="dialog"
            onClick={() => setDialog("back")}
          >
            {t("back_to_time")}
          </Button>
        )
      }
    >
      {isEmpty ? (
        <Onboarding onOpen={setDialog} />
      ) : (
        <>
          <RecentConfigs filter="" />
          <Stack gap="sm">
            <ActiveFreezes />
            <FilterBar filters={filters} />
            <Changes filters={filters} />
          </Stack>
        </>
      )}
      <Suspense fallback={null}>
        {dialog === "new" && <NewApplicationDialog onClose={close} />}
        {dialog === "import" && <ImportDialog onClose={close} />}
        {dialog === "back" && (
          <PointInTimeRollbackDialog
            environment={filters.environment}
            application={filters.application}
            onClose={close}
          />
        )}
      </Suspense>
    </Frame>
  );
}
