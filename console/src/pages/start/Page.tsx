import { lazy, Suspense, useState } from "react";
import { Button, Checkbox, EmptyState, Group, NativeSelect, Skeleton, Stack } from "@mantine/core";
import { IconActivity, IconHistory, IconX } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi, Navigate } from "@tanstack/react-router";

import { applicationsQuery, useMay, useOnlyAudits } from "../../api/rights";
import { Failure } from "../../components/Failure";
import { RunningGrayReleases } from "../../components/gray/RunningGrayReleases";
import { ButtonLink } from "../../components/links";
import { Page as Frame } from "../../components/Page";
import { PlaceFilter } from "../../components/PlaceFilter";
import { useTexts } from "../../i18n";
import BackToTime from "../../rollback/BackToTime";
import { RollBackDialog, type OfRevision } from "../../rollback/RollBackButton";
import { FirstApplication } from "../apps/FirstApplication";
import { Recent } from "../apps/Recent";
import { periods, useChanges, type Filters } from "./changes";
import { ActiveFreezes, WaitingRequests } from "./Notices";
import { Row } from "./Row";
import classes from "./Start.module.css";
import { texts } from "./texts";

const route = getRouteApi("/");

const Example = lazy(() => import("../apps/example/Example"));
const Import = lazy(() => import("../../import/Import"));
const NewApplication = lazy(() => import("../apps/NewApplication"));

function FilterBar({ filters }: { filters: Filters }) {
  const t = useTexts(texts);
  const navigate = route.useNavigate();
  const set = (changed: Filters) =>
    void navigate({ search: (before) => ({ ...before, ...changed }), replace: true, resetScroll: false });
  const { environment, application, author, since, only } = filters;
  return (
    <Group gap="xs" role="search" aria-label={t("filters")}>
      <PlaceFilter environment={environment} application={application} onChange={set} />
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
  const t = useTexts(texts);
  return (
    <EmptyState
      mt="xl"
      icon={<IconActivity size={40} />}
      title={t(isFiltered ? "none_so" : "none")}
      description={!isFiltered && t("none_advice")}
    >
      <ButtonLink to={isFiltered ? "/" : "/apps"} variant="default" mt="md">
        {t(isFiltered ? "clear" : "applications")}
      </ButtonLink>
    </EmptyState>
  );
}

function Changes({ filters }: { filters: Filters }) {
  const t = useTexts(texts);
  const { data, error, refetch, hasNextPage, isFetchingNextPage, fetchNextPage } = useChanges(filters);
  const [rolledBack, setRolledBack] = useState<OfRevision>();
  const changes = data?.pages.flatMap((page) => page.items) ?? [];
  return (
    <>
      {error && <Failure error={error} retry={() => void refetch()} />}
      {!data && !error && <Skeleton h={240} />}
      {data && changes.length === 0 && !hasNextPage && <NoChanges isFiltered={Object.values(filters).some(Boolean)} />}
      {changes.length > 0 && (
        <ol className={classes.changes} aria-label={t("title")}>
          {changes.map((change) => (
            <Row key={change.revision} change={change} rollBack={setRolledBack} />
          ))}
        </ol>
      )}
      {rolledBack && <RollBackDialog {...rolledBack} close={() => setRolledBack(undefined)} />}
      {hasNextPage && (
        <Button variant="default" mx="auto" loading={isFetchingNextPage} onClick={() => void fetchNextPage()}>
          {t("older")}
        </Button>
      )}
    </>
  );
}

export default function Page() {
  const t = useTexts(texts);
  const may = useMay();
  const filters = route.useSearch();
  const isEmpty = useQuery(applicationsQuery).data?.length === 0;
  const [dialog, setDialog] = useState<"back" | "new" | "import" | "example">();
  const close = () => setDialog(undefined);
  if (useOnlyAudits()) return <Navigate to="/apps" replace />;
  return (
    <Frame
      title={t("title")}
      name={t("title")}
      actions={
        !isEmpty &&
        may("edit_draft") && (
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
        <FirstApplication open={setDialog} />
      ) : (
        <>
          <Recent filter="" />
          <WaitingRequests />
          <RunningGrayReleases most={5} />
          <ActiveFreezes />
          <Stack gap="sm">
            <FilterBar filters={filters} />
            <Changes filters={filters} />
          </Stack>
        </>
      )}
      <Suspense fallback={null}>
        {dialog === "new" && <NewApplication close={close} />}
        {dialog === "import" && <Import close={close} />}
        {dialog === "example" && <Example action="load" close={close} />}
        {dialog === "back" && (
          <BackToTime environment={filters.environment} application={filters.application} close={close} />
        )}
      </Suspense>
    </Frame>
  );
}
