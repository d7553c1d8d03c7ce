import { lazy, Suspense, useDeferredValue, useEffect, useMemo, useState } from "react";
import { ActionIcon, Button, EmptyState, Group, Skeleton, TextInput } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi, Link, useNavigate } from "@tanstack/react-router";
import { IconPlus, IconSearch, IconStar, IconStarFilled, IconUpload } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { toggleFavorite, useFavorites } from "../../api/favorites";
import { changeTimes } from "../../api/liveUpdates";
import { applicationsQuery, useCan } from "../../api/authorization";
import { useStore } from "../../api/store";
import { SharedBadge } from "../../components/ApplicationName";
import { DataTable, type Column } from "../../components/DataTable";
import { ErrorAlert } from "../../components/ErrorAlert";
import { Page } from "../../components/Page";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { useActivityColumns } from "./activityColumns";
import classes from "./Apps.module.css";
import { Onboarding } from "./Onboarding";
import { RecentConfigs } from "./RecentConfigs";
import { messages } from "./messages";

const route = getRouteApi("/apps");

const NewApplicationDialog = lazy(() => import("./NewApplicationDialog"));
const ImportDialog = lazy(() => import("../../import/ImportDialog"));

type Application = Schemas["Application"];

function useColumns(rowCount: number, favorites: ReadonlySet<string>): Column<Application>[] {
  const t = useMessages(messages);
  const times = useStore(changeTimes);
  const changedAt = ({ name, changed = "" }: Application) => [changed, times.get(name) ?? ""].sort()[1] ?? "";
  return [
    {
      id: "name",
      title: t("name"),
      sortValue: (row) => row.name,
      cell: ({ name, description }) => (
        <Group gap={0} wrap="nowrap">
          <ActionIcon
            size={24}
            mr="xs"
            aria-label={t(favorites.has(name) ? "remove_favorite" : "add_favorite", { name })}
            color={favorites.has(name) ? "yellow" : "gray"}
            onClick={() => toggleFavorite(name)}
          >
            {favorites.has(name) ? <IconStarFilled size={15} /> : <IconStar size={15} />}
          </ActionIcon>
          <Link
            to="/apps/$app"
            params={{ app: name }}
            className={`${classes.name} ellipsis`}
            title={description || name}
          >
            {name}
          </Link>
          <div>
            <SharedBadge application={name} />
          </div>
        </Group>
      ),
    },
    {
      id: "team",
      title: t("team"),
      width: 110,
      hideOnMobile: true,
      sortValue: (row) => row.team ?? "",
      cell: (row) => row.team,
    },
    ...useActivityColumns(rowCount),
    {
      id: "changed",
      title: t("changed"),
      width: 130,
      hideOnMobile: true,
      sortValue: changedAt,
      cell: (row) => changedAt(row) && <RelativeTime at={changedAt(row)} />,
    },
  ];
}

function Applications({ applications, text }: { applications: Application[]; text: string }) {
  const t = useMessages(messages);
  const navigate = useNavigate();
  const favorites = useFavorites();
  const hasTeams = applications.some((application) => application.team);
  const rows = useMemo(() => {
    const result = applications.filter(({ name, team = "" }) =>
      [name, team].some((team) => team.toLowerCase().includes(text)),
    );
    return [
      ...result.filter((application) => favorites.has(application.name)),
      ...result.filter((application) => !favorites.has(application.name)),
    ];
  }, [applications, text, favorites]);
  const columns = useColumns(rows.length, favorites).filter(({ id }) => hasTeams || id !== "team");
  if (rows.length === 0) return <EmptyState mt="xl" icon={<IconSearch size={32} />} title={t("none", { text })} />;
  return (
    <DataTable
      label={t("title")}
      columns={columns}
      rows={rows}
      rowHeight={45}
      id={(row) => row.name}
      onRowClick={({ name }) => void navigate({ to: "/apps/$app", params: { app: name } })}
    />
  );
}

export default function ApplicationsPage() {
  const t = useMessages(messages);
  const navigate = useNavigate();
  const can = useCan();
  const [input, setInput] = useState(route.useSearch().q ?? "");
  const text = useDeferredValue(input.trim().toLowerCase());
  const [entered, setEntered] = useState(""); // Enter opens the best one, as soon as the list is there
  const [dialog, setDialog] = useState<"new" | "import">();
  const applications = useQuery(applicationsQuery);
  const all = applications.data;
  const canCreate = can("manage_applications");
  const isEmpty = all?.length === 0;
  const close = () => setDialog(undefined);

  const filter = (q: string) => {
    setInput(q);
    setEntered("");
    void navigate({ to: "/apps", search: { q: q || undefined }, replace: true });
  };
  useEffect(() => {
    if (!entered || !all) return;
    setEntered("");
    const result = all.filter((item) => item.name.toLowerCase().includes(entered));
    const best = result.find((item) => item.name.toLowerCase() === entered) ?? result[0];
    if (best) void navigate({ to: "/apps/$app", params: { app: best.name } });
  }, [entered, all, navigate]);

  return (
    <Page
      title={t("title")}
      documentTitle={t("title")}
      actions={
        !isEmpty && (
          <>
            {can("publish") && (
              <Button variant="default" leftSection={<IconUpload size={16} />} onClick={() => setDialog("import")}>
                {t("import")}
              </Button>
            )}
            {canCreate && (
              <Button leftSection={<IconPlus size={16} />} onClick={() => setDialog("new")}>
                {t("new")}
              </Button>
            )}
          </>
        )
      }
    >
      {!isEmpty && (
        <TextInput
          value={input}
          onChange={(event) => filter(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === "Enter" && !event.nativeEvent.isComposing) setEntered(input.trim().toLowerCase());
          }}
          placeholder={t("filter")}
          aria-label={t("filter")}
          leftSection={<IconSearch size={16} />}
          type="search"
          maw={420}
          mb="lg"
          autoFocus
        />
      )}
      <RecentConfigs filter={text} />
      {applications.error && (
        <ErrorAlert error={applications.error} onRetry={() => void applications.refetch()} mb="md" />
      )}
      {!all && !applications.error && <Skeleton h={240} />}
      {isEmpty && <Onboarding onOpen={setDialog} />}
      {all && !isEmpty && <Applications applications={all} text={text} />}
      <Suspense fallback={null}>
        {dialog === "new" && <NewApplicationDialog onClose={close} />}
        {dialog === "import" && <ImportDialog onClose={close} />}
      </Suspense>
    </Page>
  );
}
