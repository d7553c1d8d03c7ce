import { lazy, Suspense, useDeferredValue, useMemo, useState } from "react";
import {
  ActionBar,
  Button,
  EmptyState,
  Group,
  SegmentedControl,
  Select,
  Skeleton,
  Text,
  TextInput,
} from "@mantine/core";
import { IconArrowUpRight, IconFileCode, IconSearch, IconTrash } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { useMay } from "../../../api/rights";
import { Failure } from "../../../components/Failure";
import { useTexts } from "../../../i18n";
import { clustersOf, hasDifference, hasDraft, rowId } from "./matrix";
import { MatrixTable } from "./MatrixTable";
import { texts } from "./texts";
import type { Matrix } from "./useMatrix";

const route = getRouteApi("/apps/$app");

const DeleteConfigs = lazy(() => import("./DeleteConfigs"));
const Promote = lazy(() => import("../../../promote/Promote"));

const nothing: ReadonlySet<string> = new Set();

// All configs of the application against all its environments.
export function Configs({ app, matrix }: { app: string; matrix: Matrix }) {
  const t = useTexts(texts);
  const may = useMay();
  const navigate = route.useNavigate();
  const { cluster = "default", only, q = "" } = route.useSearch();
  const [typed, setTyped] = useState(q);
  const text = useDeferredValue(typed.trim().toLowerCase());
  const [selected, select] = useState(nothing);
  const [dialog, setDialog] = useState<"delete" | "promote">();
  const { environments, rows, isReady, error, retry } = matrix;

  const clusters = useMemo(() => clustersOf(rows), [rows]);
  const ofCluster = useMemo(() => rows.filter((row) => row.cluster === cluster), [rows, cluster]);
  const shown = useMemo(
    () =>
      ofCluster.filter(
        (row) =>
          row.name.toLowerCase().includes(text) &&
          (only !== "differences" || hasDifference(row)) &&
          (only !== "drafts" || hasDraft(row)),
      ),
    [ofCluster, text, only],
  );
  const chosen = useMemo(() => rows.filter((row) => selected.has(rowId(row))), [rows, selected]);

  const show = (search: { cluster?: string; only?: typeof only; q?: string }) =>
    void navigate({ search: (before) => ({ ...before, ...search }), replace: true });
  const filter = (value: string) => {
    setTyped(value);
    show({ q: value || undefined });
  };
  const switchTo = (value: string | null) => {
    select(nothing);
    show({ cluster: value === "default" ? undefined : (value ?? undefined) });
  };
  const closeDialog = () => setDialog(undefined);

  if (error) return <Failure error={error} retry={retry} />;
  if (!isReady) return <Skeleton h={240} />;
  if (rows.length === 0)
    return <EmptyState mt="xl" icon={<IconFileCode size={36} />} title={t("empty")} description={t("empty_advice")} />;

  const options = [
    { value: "", label: `${t("all")} ${ofCluster.length}` },
    { value: "differences", label: `${t("with_differences")} ${ofCluster.filter(hasDifference).length}` },
    { value: "drafts", label: `${t("with_drafts")} ${ofCluster.filter(hasDraft).length}` },
  ];
  return (
    <>
      <Group mb="md" gap="sm">
        <TextInput
          value={typed}
          onChange={(event) => filter(event.currentTarget.value)}
          placeholder={t("filter")}
          aria-label={t("filter")}
          leftSection={<IconSearch size={16} />}
          type="search"
          w={260}
        />
        <SegmentedControl
          size="xs"
          aria-label={t("show")}
          data={options}
          value={only ?? ""}
          onChange={(value) => show({ only: (value || undefined) as typeof only })}
        />
        {clusters.length > 1 && clusters.length <= 5 && (
          <SegmentedControl size="xs" aria-label={t("cluster")} data={clusters} value={cluster} onChange={switchTo} />
        )}
        {clusters.length > 5 && (
          <Select
            aria-label={t("cluster")}
            data={clusters}
            value={cluster}
            onChange={switchTo}
            searchable
            allowDeselect={false}
          />
        )}
      </Group>
      {shown.length > 0 ? (
        <MatrixTable
          app={app}
          environments={environments}
          rows={shown}
          selected={may("edit_draft", { application: app }) ? selected : undefined}
          select={select}
        />
      ) : (
        <EmptyState mt="xl" icon={<IconSearch size={32} />} title={t("none")} />
      )}
      <ActionBar opened={chosen.length > 0} onClose={() => select(nothing)} aria-label={t("actions")}>
        <Text size="sm" px="xs">
          {t("selected", { count: chosen.length })}
        </Text>
        <Button
          size="xs"
          variant="default"
          leftSection={<IconArrowUpRight size={15} />}
          onClick={() => setDialog("promote")}
        >
          {t("promote")}
        </Button>
        {may("remove", { application: app }) && (
          <Button size="xs" variant="default" leftSection={<IconTrash size={15} />} onClick={() => setDialog("delete")}>
            {t("delete")}
          </Button>
        )}
        <ActionBar.CloseButton />
      </ActionBar>
      <Suspense fallback={null}>
        {dialog === "promote" && (
          <Promote app={app} cluster={cluster} configs={chosen.map(({ name }) => name)} close={closeDialog} />
        )}
        {dialog === "delete" && (
          <DeleteConfigs
            app={app}
            rows={chosen}
            environments={environments}
            close={closeDialog}
            done={() => select(nothing)}
          />
        )}
      </Suspense>
    </>
  );
}
