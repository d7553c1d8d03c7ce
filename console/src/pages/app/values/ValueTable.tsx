import { lazy, Suspense, useMemo, useState, type KeyboardEvent } from "react";
import { Alert, Button, Checkbox, EmptyState, Group as Line, Text } from "@mantine/core";
import { IconSearch } from "@tabler/icons-react";

import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { FreezeMark } from "../../../components/FreezeMark";
import { AnchorLink } from "../../../components/links";
import { useTexts } from "../../../i18n";
import { rowId } from "../configs/matrix";
import { ConfigRows } from "./ConfigRows";
import { isUnmerged } from "./document";
import { focusCell, type Edit } from "./edits";
import { filterOf, type Filter } from "./filter";
import { isLarge, isOfProfile, isOptional, type Group } from "./groups";
import { useFollow } from "./plainLinks";
import { texts } from "./texts";
import { useKeyRows } from "./useKeyRows";
import { useMarks } from "./useMarks";
import classes from "./Values.module.css";

const ReviewEdit = lazy(() => import("./ReviewEdit"));

interface Props extends Filter {
  app: string;
  cluster: string;
  environments: string[];
  groups: Group[];
  selected: ReadonlySet<string> | undefined; // row IDs; undefined: nothing can be selected
  select: (ids: ReadonlySet<string>) => void;
}

const pageSize = 20; // configs

function moveByArrow(event: KeyboardEvent) {
  const step = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
  const from = event.target as HTMLElement;
  const values = `:is(a, button).${classes.value}`;
  if (!step || event.altKey || event.metaKey || !from.matches(values)) return;
  const lineOf = (one: Element) => (/Up|Down/.test(event.key) ? one.closest("td")?.cellIndex : one.closest("tr"));
  const line = [...event.currentTarget.querySelectorAll<HTMLElement>(values)].filter(
    (one) => lineOf(one) === lineOf(from),
  );
  line[line.indexOf(from) + step]?.focus();
  event.preventDefault();
}

// Keys by environment, grouped by config.
export function ValueTable({ app, cluster, environments, groups, text, only, selected, select }: Props) {
  const t = useTexts(texts);
  const follow = useFollow();
  const marks = useMarks(app, environments);
  const [limit, setLimit] = useState(pageSize);
  const [toggled, setToggled] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [edit, setEdit] = useState<Edit>();

  const { candidates, matches, rowsOf } = useMemo(
    () => filterOf({ text, only }, groups, marks),
    [text, only, groups, marks],
  );
  const isFiltered = text !== "" || only !== undefined;
  const isOpen = (group: Group) => toggled.get(group.name) ?? (!isLarge(group) && (isFiltered || !isOptional(group)));
  const page = candidates.slice(0, limit);
  const { data, isFetching, refetch } = useKeyRows(page.filter(isOpen), marks);
  // A config whose keys are not known stays in the list: it may have matching ones.
  const shown = page.flatMap((group) => {
    const loaded = isOpen(group) ? data?.get(group.name) : undefined;
    const rows = rowsOf(group, loaded?.rows ?? []);
    return !loaded || loaded.error || rows.length > 0 || matches(group) ? [{ group, loaded, rows }] : [];
  });
  const hasUnmerged = groups.some(isOfProfile) || shown.some(({ loaded }) => loaded?.rows.some(isUnmerged));

  const checkbox = (label: string, of: Group[]) => {
    if (!selected) return null;
    const ids = new Set(of.flatMap(({ row }) => (row ? rowId(row) : [])));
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
        onChange={() => select(new Set(count === ids.size ? others : [...others, ...ids]))}
      />
    );
  };
  const found = [...candidates.filter(matches), ...shown.flatMap(({ group, rows }) => (rows.length > 0 ? group : []))];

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
      {shown.length > 0 && (
        // It only catches the events of the links and buttons inside.
        <div
          className={classes.frame}
          data-many={environments.length > 3 || undefined}
          data-scrolls={environments.length > 5 || undefined}
          onClick={follow}
          onKeyDown={moveByArrow}
        >
          <table className={classes.table} aria-label={t("title")} aria-busy={isFetching}>
            <thead>
              <tr>
                <th scope="col">
                  <div className={classes.name}>
                    {checkbox(t("select_all"), found)}
                    {t("key")}
                  </div>
                </th>
                {environments.map((environment) => (
                  <th key={environment} scope="col">
                    <Line gap={6}>
                      <EnvironmentBadge name={environment} />
                      <FreezeMark environment={environment} of={app} />
                    </Line>
                  </th>
                ))}
              </tr>
            </thead>
            {shown.map(({ group, loaded, rows }) => (
              <ConfigRows
                key={group.name}
                {...{ app, cluster, environments, group, loaded, rows, marks }}
                checkbox={checkbox(t("select", { name: group.name }), [group])}
                isOpen={isOpen(group)}
                toggle={() => setToggled(new Map(toggled).set(group.name, !isOpen(group)))}
                retry={() => void refetch()}
                review={setEdit}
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
        shown.length === 0 && <EmptyState mt="xl" icon={<IconSearch size={32} />} title={t("none")} />
      )}
      <Suspense>
        {edit && (
          <ReviewEdit
            edit={edit}
            close={() => {
              setEdit(undefined);
              focusCell(edit);
            }}
          />
        )}
      </Suspense>
    </>
  );
}
