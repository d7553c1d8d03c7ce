import { lazy, Suspense, useDeferredValue, useEffect, useMemo, useState } from "react";
import { ActionIcon, Button, EmptyState, Group, Skeleton, TextInput } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi, Link, useNavigate } from "@tanstack/react-router";
import { IconPlus, IconSearch, IconStar, IconStarFilled, IconUpload } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { toggleFavourite, useFavourites } from "../../api/favourites";
import { changeTimes } from "../../api/live";
import { applicationsQuery, useMay } from "../../api/rights";
import { useStore } from "../../api/store";
import { SharedBadge } from "../../components/ApplicationName";
import { DataTable, type Column } from "../../components/DataTable";
import { Failure } from "../../components/Failure";
import { Page } from "../../components/Page";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { useActivityColumns } from "./activityColumns";
import classes from "./Apps.module.css";
import { isOfExample } from "./example/definition";
import { useMayUseExample } from "./example/permission";
import { FirstApplication } from "./FirstApplication";
import { Recent } from "./Recent";
import { texts } from "./texts";

const route = getRouteApi("/apps");

const NewApplication = lazy(() => import("./NewApplication"));
const Example = lazy(() => import("./example/Example"));
const Import = lazy(() => import("../../import/Import"));

type Application = Schemas["Application"];

function useColumns(rowCount: number, favourites: ReadonlySet<string>): Column<Application>[] {
  const t = useTexts(texts);
  const times = useStore(changeTimes);
  const changedAt = ({ name, changed = "" }: Application) => [changed, times.get(name) ?? ""].sort()[1] ?? "";
  return [
    {
      id: "name",
      title: t("name"),
      sort: (row) => row.name,
      cell: ({ name, description }) => (
        <Group gap={0} wrap="nowrap">
          <ActionIcon
            size={24}
            mr="xs"
            aria-label={t(favourites.has(name) ? "remove_favourite" : "add_favourite", { name })}
            color={favourites.has(name) ? "yellow" : "gray"}
            onClick={() => toggleFavourite(name)}
          >
            {favourites.has(name) ? <IconStarFilled size={15} /> : <IconStar size={15} />}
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
    { id: "team", title: t("team"), width: "10%", wide: true, sort: (row) => row.team ?? "", cell: (row) => row.team },
    ...useActivityColumns(rowCount),
    {
      id: "changed",
      title: t("changed"),
      width: 130,
      wide: true,
      sort: changedAt,
      cell: (row) => changedAt(row) && <Time at={changedAt(row)} />,
    },
  ];
}

function Applications({ all, text }: { all: Application[]; text: string }) {
  const t = useTexts(texts);
  const navigate = useNavigate();
  const favourites = useFavourites();
  const hasTeams = all.some((one) => one.team);
  const rows = useMemo(() => {
    const found = all.filter(({ name, team = "" }) => [name, team].some((one) => one.toLowerCase().includes(text)));
    return [...found.filter((one) => favourites.has(one.name)), ...found.filter((one) => !favourites.has(one.name))];
  }, [all, text, favourites]);
  const columns = useColumns(rows.length, favourites).filter(({ id }) => hasTeams || id !== "team");
  if (rows.length === 0) return <EmptyState mt="xl" icon={<IconSearch size={32} />} title={t("none", { text })} />;
  return (
    <DataTable
      label={t("title")}
      columns={columns}
      rows={rows}
      rowHeight={45}
      id={(row) => row.name}
      open={({ name }) => void navigate({ to: "/apps/$app", params: { app: name } })}
    />
  );
}

export default function Apps() {
  const t = useTexts(texts);
  const navigate = useNavigate();
  const may = useMay();
  const [typed, setTyped] = useState(route.useSearch().q ?? "");
  const text = useDeferredValue(typed.trim().toLowerCase());
  const [entered, setEntered] = useState(""); // Enter opens the best one, as soon as the list is there
  const [dialog, setDialog] = useState<"new" | "import" | "example" | "remove_example">();
  const applications = useQuery(applicationsQuery);
  const all = applications.data;
  const mayCreate = may("manage_applications");
  const mayRemoveExample = useMayUseExample() && all?.some(isOfExample);
  const isEmpty = all?.length === 0;
  const close = () => setDialog(undefined);

  const filter = (q: string) => {
    setTyped(q);
    setEntered("");
    void navigate({ to: "/apps", search: { q: q || undefined }, replace: true });
  };
  useEffect(() => {
    if (!entered || !all) return;
    setEntered("");
    const found = all.filter((one) => one.name.toLowerCase().includes(entered));
    const best = found.find((one) => one.name.toLowerCase() === entered) ?? found[0];
    if (best) void navigate({ to: "/apps/$app", params: { app: best.name } });
  }, [entered, all, navigate]);

  return (
    <Page
      title={t("title")}
      name={t("title")}
      actions={
        !isEmpty && (
          <>
            {mayRemoveExample && (
              <Button variant="subtle" onClick={() => setDialog("remove_example")}>
                {t("remove_example")}
              </Button>
            )}
            {may("publish") && (
              <Button variant="default" leftSection={<IconUpload size={16} />} onClick={() => setDialog("import")}>
                {t("import")}
              </Button>
            )}
            {mayCreate && (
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
          value={typed}
          onChange={(event) => filter(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === "Enter" && !event.nativeEvent.isComposing) setEntered(typed.trim().toLowerCase());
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
      <Recent filter={text} />
      {applications.error && <Failure error={applications.error} retry={() => void applications.refetch()} mb="md" />}
      {!all && !applications.error && <Skeleton h={240} />}
      {isEmpty && <FirstApplication open={setDialog} />}
      {all && !isEmpty && <Applications all={all} text={text} />}
      <Suspense fallback={null}>
        {dialog === "new" && <NewApplication close={close} />}
        {dialog === "import" && <Import close={close} />}
        {dialog === "example" && <Example action="load" close={close} />}
        {dialog === "remove_example" && <Example action="remove" close={close} />}
      </Suspense>
    </Page>
  );
}
