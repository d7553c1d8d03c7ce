import { lazy, Suspense, useState } from "react";
import { Button, Checkbox, EmptyState, Group, NativeSelect, Skeleton, Stack } from "@mantine/core";
import { IconActivity, IconHistory, IconX } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi, Navigate } from "@tanstack/react-router";

import { applicationsQuery, useCan, useIsAuditOnly } from "../../api/authorization";
import { ErrorAlert } from "../../components/ErrorAlert";
import { RunningGrayReleases } from "../../components/gray/RunningGrayReleases";
import { ButtonLink } from "../../components/links";
import { Page as Frame } from "../../components/Page";
import { ScopeFilter } from "../../components/ScopeFilter";
import { useMessages } from "../../i18n";
import PointInTimeRollbackDialog from "../../rollback/PointInTimeRollbackDialog";
import { RollbackDialog, type RevisionTarget } from "../../rollback/RollbackButton";
import { Onboarding } from "../apps/Onboarding";
import { RecentConfigs } from "../apps/RecentConfigs";
import { periods, useRecentChanges, type Filters } from "./changes";
import { ActiveFreezes, WaitingRequests } from "./Notices";
import { ChangeRow } from "./ChangeRow";
import classes from "./Home.module.css";
import { messages } from "./messages";

const route = getRouteApi("/");

const ExampleDialog = lazy(() => import("../apps/example/ExampleDialog"));
const ImportDialog = lazy(() => import("../../import/ImportDialog"));
const NewApplicationDialog = lazy(() => import("../apps/NewApplicationDialog"));

function FilterBar({ filters }: { filters: Filters }) {
  const t = useMessages(messages);
  const navigate = route.useNavigate();
  const set = (changed: Filters) =>
    void navigate({ search: (before) => ({ ...before, ...changed }), replace: true, resetScroll: false });
  const { environment, application, author, since, only } = filters;
  return (
    <Group gap="xs" role="search" aria-label={t("filters")}>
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
        <Button variant="light" size="xs" rightSection={<IconX size={14} />} onClick={() => set({ author: undefined })}>
          {t("by", { author })}
        </Button>
      )}
    </Group>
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
  const { data, error, refetch, hasNextPage, isFetchingNextPage, fetchNextPage } = useRecentChanges(filters);
  const [rolledBack, setRolledBack] = useState<RevisionTarget>();
  const changes = data?.pages.flatMap((page) => page.items) ?? [];
  return (
    <>
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} />}
      {!data && !error && <Skeleton h={240} />}
      {data && changes.length === 0 && !hasNextPage && <NoChanges isFiltered={Object.values(filters).some(Boolean)} />}
      {changes.length > 0 && (
        <ol className={classes.changes} aria-label={t("title")}>
          {changes.map((change) => (
            <ChangeRow key={change.revision} change={change} onRollBack={setRolledBack} />
          ))}
        </ol>
      )}
      {rolledBack && <RollbackDialog {...rolledBack} onClose={() => setRolledBack(undefined)} />}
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
  const [dialog, setDialog] = useState<"back" | "new" | "import" | "example">();
  const close = () => setDialog(undefined);
  if (useIsAuditOnly()) return <Navigate to="/apps" replace />;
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
          <WaitingRequests />
          <RunningGrayReleases limit={5} />
          <ActiveFreezes />
          <Stack gap="sm">
            <FilterBar filters={filters} />
            <Changes filters={filters} />
          </Stack>
        </>
      )}
      <Suspense fallback={null}>
        {dialog === "new" && <NewApplicationDialog onClose={close} />}
        {dialog === "import" && <ImportDialog onClose={close} />}
        {dialog === "example" && <ExampleDialog action="load" onClose={close} />}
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
