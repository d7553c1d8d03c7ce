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

import { useCan } from "../../../api/authorization";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { useMessages } from "../../../i18n";
import { useConfigGroups } from "../values/useConfigGroups";
import { ValueTable } from "../values/ValueTable";
import { rowId } from "./matrix";
import { messages } from "./messages";
import type { ConfigMatrix } from "./useConfigMatrix";

const route = getRouteApi("/apps/$app");

const DeleteConfigsDialog = lazy(() => import("./DeleteConfigsDialog"));
const PromoteDialog = lazy(() => import("../../../promote/PromoteDialog"));

const emptySelection: ReadonlySet<string> = new Set();

// The application's values, with their filters and the actions for selected configs.
export function ConfigsTab({ app, matrix }: { app: string; matrix: ConfigMatrix }) {
  const t = useMessages(messages);
  const can = useCan();
  const navigate = route.useNavigate();
  const { cluster = "default", only, q = "" } = route.useSearch();
  const [input, setInput] = useState(q);
  const text = useDeferredValue(input.trim().toLowerCase());
  const [selected, select] = useState(emptySelection);
  const [dialog, setDialog] = useState<"delete" | "promote">();
  const { rows, isReady, error, refetch } = matrix;
  const { environments, clusters, groups, shared } = useConfigGroups(app, cluster, matrix);
  const selection = useMemo(() => rows.filter((row) => selected.has(rowId(row))), [rows, selected]);

  const show = (search: { cluster?: string; only?: typeof only; q?: string }) =>
    void navigate({ search: (before) => ({ ...before, ...search }), replace: true });
  const filter = (value: string) => {
    setInput(value);
    show({ q: value || undefined });
  };
  const switchTo = (value: string | null) => {
    select(emptySelection);
    show({ cluster: value === "default" ? undefined : (value ?? undefined) });
  };
  const closeDialog = () => setDialog(undefined);

  if (error) return <ErrorAlert error={error} onRetry={refetch} />;
  if (!isReady) return <Skeleton h={240} />;
  const empty = rows.length === 0 && (
    <EmptyState my="xl" icon={<IconFileCode size={36} />} title={t("empty")} description={t("empty_help")} />
  );
  if (empty && groups.length === 0) return empty;

  const options = [
    { value: "", label: t("all") },
    { value: "differences", label: t("with_differences") },
    { value: "drafts", label: t("with_drafts") },
    { value: "in_progress", label: t("in_progress") },
  ];
  return (
    <>
      {empty}
      {shared.error && <ErrorAlert error={shared.error} onRetry={() => void shared.refetch()} mb="md" />}
      <Group mb="md" gap="sm">
        <TextInput
          value={input}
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
        {...{ app, cluster, environments, groups, text, only, onSelect: select }}
        selected={can("edit_draft", { application: app }) ? selected : undefined}
      />
      <ActionBar opened={selection.length > 0} onClose={() => select(emptySelection)} aria-label={t("actions")}>
        <Text size="sm" px="xs">
          {t("selected", { count: selection.length })}
        </Text>
        <Button
          size="xs"
          variant="default"
          leftSection={<IconArrowUpRight size={15} />}
          onClick={() => setDialog("promote")}
        >
          {t("promote")}
        </Button>
        {can("remove", { application: app }) && (
          <Button size="xs" variant="default" leftSection={<IconTrash size={15} />} onClick={() => setDialog("delete")}>
            {t("delete")}
          </Button>
        )}
        <ActionBar.CloseButton />
      </ActionBar>
      <Suspense fallback={null}>
        {dialog === "promote" && (
          <PromoteDialog
            app={app}
            cluster={cluster}
            configs={selection.map(({ name }) => name)}
            onClose={closeDialog}
          />
        )}
        {dialog === "delete" && (
          <DeleteConfigsDialog
            app={app}
            rows={selection}
            environments={environments}
            onClose={closeDialog}
            onDeleted={() => select(emptySelection)}
          />
        )}
      </Suspense>
    </>
  );
}
