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
import { useGroups } from "../values/useGroups";
import { ValueTable } from "../values/ValueTable";
import { rowId } from "./matrix";
import { texts } from "./texts";
import type { Matrix } from "./useMatrix";

const route = getRouteApi("/apps/$app");

const DeleteConfigs = lazy(() => import("./DeleteConfigs"));
const Promote = lazy(() => import("../../../promote/Promote"));

const nothing: ReadonlySet<string> = new Set();

// The application's values, with their filters and the actions for selected configs.
export function Configs({ app, matrix }: { app: string; matrix: Matrix }) {
  const t = useTexts(texts);
  const may = useMay();
  const navigate = route.useNavigate();
  const { cluster = "default", only, q = "" } = route.useSearch();
  const [typed, setTyped] = useState(q);
  const text = useDeferredValue(typed.trim().toLowerCase());
  const [selected, select] = useState(nothing);
  const [dialog, setDialog] = useState<"delete" | "promote">();
  const { rows, isReady, error, retry } = matrix;
  const { environments, clusters, groups, shared } = useGroups(app, cluster, matrix);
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
  const empty = rows.length === 0 && (
    <EmptyState my="xl" icon={<IconFileCode size={36} />} title={t("empty")} description={t("empty_advice")} />
  );
  if (empty && groups.length === 0) return empty;

  const options = [
    { value: "", label: t("all") },
    { value: "differences", label: t("with_differences") },
    { value: "drafts", label: t("with_drafts") },
    { value: "gray", label: t("with_gray") },
  ];
  return (
    <>
      {empty}
      {shared.error && <Failure error={shared.error} retry={() => void shared.refetch()} mb="md" />}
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
      <ValueTable
        key={[cluster, ...environments].join("/")}
        {...{ app, cluster, environments, groups, text, only, select }}
        selected={may("edit_draft", { application: app }) ? selected : undefined}
      />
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
