import { lazy, Suspense, useMemo, useState, type KeyboardEvent } from "react";
import { Alert, Button, Checkbox, EmptyState, Group as Line, Text } from "@mantine/core";
import { IconSearch } from "@tabler/icons-react";

import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { FreezeIndicator } from "../../../components/FreezeIndicator";
import { AnchorLink } from "../../../components/links";
import { useMessages } from "../../../i18n";
import { rowId } from "../configs/matrix";
import { ConfigRows } from "./ConfigRows";
import { isUnmerged } from "./document";
import { focusCell, type ValueEdit } from "./edits";
import { createFilter, type Filter } from "./filter";
import { isLarge, isProfileConfig, isOptional, type ConfigGroup } from "./groups";
import { useLinkClickHandler } from "./plainLinks";
import { messages } from "./messages";
import { useKeyRows } from "./useKeyRows";
import { usePendingChanges } from "./usePendingChanges";
import classes from "./Values.module.css";

const ReviewEditDialog = lazy(() => import("./ReviewEditDialog"));

interface Props extends Filter {
  app: string;
  cluster: string;
  environments: string[];
  groups: ConfigGroup[];
  selected: ReadonlySet<string> | undefined; // row IDs; undefined: nothing can be selected
  onSelect: (ids: ReadonlySet<string>) => void;
}

const pageSize = 20; // configs

function handleArrowKey(event: KeyboardEvent) {
  const step = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
  const from = event.target as HTMLElement;
  const values = `:is(a, button).${classes.value}`;
  if (!step || event.altKey || event.metaKey || !from.matches(values)) return;
  const getLine = (element: Element) =>
    /Up|Down/.test(event.key) ? element.closest("td")?.cellIndex : element.closest("tr");
  const line = [...event.currentTarget.querySelectorAll<HTMLElement>(values)].filter(
    (element) => getLine(element) === getLine(from),
  );
  line[line.indexOf(from) + step]?.focus();
  event.preventDefault();
}

// Keys by environment, grouped by config.
export function ValueTable({ app, cluster, environments, groups, text, only, selected, onSelect }: Props) {
  const t = useMessages(messages);
  const handleLinkClick = useLinkClickHandler();
  const pendingChanges = usePendingChanges(app);
  const [limit, setLimit] = useState(pageSize);
  const [toggled, setToggled] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [edit, setEdit] = useState<ValueEdit>();

  const { candidates, matches, filterRows } = useMemo(
    () => createFilter({ text, only }, groups, pendingChanges),
    [text, only, groups, pendingChanges],
  );
  const isFiltered = text !== "" || only !== undefined;
  const isOpen = (group: ConfigGroup) =>
    toggled.get(group.name) ?? (!isLarge(group) && (isFiltered || !isOptional(group)));
  const page = candidates.slice(0, limit);
  const { data, isFetching, refetch } = useKeyRows(page.filter(isOpen), pendingChanges);
  // A config whose keys are not known stays in the list: it may have matching ones.
  const visible = page.flatMap((group) => {
    const loaded = isOpen(group) ? data?.get(group.name) : undefined;
    const rows = filterRows(group, loaded?.rows ?? []);
    return !loaded || loaded.error || rows.length > 0 || matches(group) ? [{ group, loaded, rows }] : [];
  });
  const hasUnmerged = groups.some(isProfileConfig) || visible.some(({ loaded }) => loaded?.rows.some(isUnmerged));

  const checkbox = (label: string, targets: ConfigGroup[]) => {
    if (!selected) return null;
    const ids = new Set(targets.flatMap(({ row }) => (row ? rowId(row) : [])));
    const others = [...selected].filter((id) => !ids.has(id));
    const count = selected.size - others.length;
    return (
      <Checkbox
        size="xs"
        mr={2}
        aria-label={label}
        style={{ visibility: ids.size === 0 ? "hidden" : undefined }}
        checked={count === ids.size}
        indeterminate={count > 0 && count < ids.size}
        onChange={() => onSelect(new Set(count === ids.size ? others : [...others, ...ids]))}
      />
    );
  };
  const result = [
    ...candidates.filter(matches),
    ...visible.flatMap(({ group, rows }) => (rows.length > 0 ? group : [])),
  ];

  return (
    <>
      {hasUnmerged && (
        <Alert color="gray" role="note" py={6} mb="xs">
          {t("not_merged")}{" "}
          <AnchorLink
            inherit
            underline="always"
            to="/apps/$app"
            params={{ app }}
            search={{ tab: "explain", cluster: cluster === "default" ? undefined : cluster }}
          >
            {t("explain")}
          </AnchorLink>
        </Alert>
      )}
      {visible.length > 0 && (
        // It only catches the events of the links and buttons inside.
        <div
          className={classes.frame}
          data-many={environments.length > 3 || undefined}
          data-scrolls={environments.length > 5 || undefined}
          onClick={handleLinkClick}
          onKeyDown={handleArrowKey}
        >
          <table className={classes.table} aria-label={t("title")} aria-busy={isFetching}>
            <thead>
              <tr>
                <th scope="col">
                  <div className={classes.name}>
                    {checkbox(t("select_all"), result)}
                    {t("key")}
                  </div>
                </th>
                {environments.map((environment) => (
                  <th key={environment} scope="col">
                    <Line gap={6}>
                      <EnvironmentBadge name={environment} />
                      <FreezeIndicator environment={environment} subject={app} />
                    </Line>
                  </th>
                ))}
              </tr>
            </thead>
            {visible.map(({ group, loaded, rows }) => (
              <ConfigRows
                key={group.name}
                {...{ app, cluster, environments, group, loaded, rows, pendingChanges }}
                checkbox={checkbox(t("select", { name: group.name }), [group])}
                isOpen={isOpen(group)}
                onToggle={() => setToggled(new Map(toggled).set(group.name, !isOpen(group)))}
                onRetry={() => void refetch()}
                onReview={setEdit}
              />
            ))}
          </table>
        </div>
      )}
      {candidates.length > limit ? (
        <Line justify="center" gap="sm" mt="md">
          <Text size="sm" c="dimmed">
            {t(isFiltered ? "searched" : "showing", { number: limit, all: candidates.length })}
          </Text>
          <Button variant="default" onClick={() => setLimit(limit + 2 * pageSize)}>
            {t("more_configs")}
          </Button>
          {text && (
            <AnchorLink size="sm" to="/search" search={{ q: text, application: app }}>
              {t("search_all")}
            </AnchorLink>
          )}
        </Line>
      ) : (
        visible.length === 0 && <EmptyState mt="xl" icon={<IconSearch size={32} />} title={t("none")} />
      )}
      <Suspense>
        {edit && (
          <ReviewEditDialog
            edit={edit}
            onClose={() => {
              setEdit(undefined);
              focusCell(edit);
            }}
          />
        )}
      </Suspense>
    </>
  );
}
