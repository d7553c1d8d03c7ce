import { useMemo, type Dispatch, type SetStateAction } from "react";
import { Checkbox, Group } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { IconLock } from "@tabler/icons-react";

import { useMay } from "../../../api/rights";
import { DataTable, type Column } from "../../../components/DataTable";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { FreezeMark } from "../../../components/FreezeMark";
import { useTexts } from "../../../i18n";
import { rowId, type Row } from "./matrix";
import classes from "./Matrix.module.css";
import { MatrixCell } from "./MatrixCell";
import { configHref, useFollow } from "./plainLinks";
import { texts } from "./texts";
import { useMarks } from "./useMarks";

interface Props {
  app: string;
  environments: string[];
  rows: Row[];
  selected?: ReadonlySet<string>; // row ids; absent: nothing can be ticked
  select: Dispatch<SetStateAction<ReadonlySet<string>>>;
}

const Heading = ({ app, environment, size }: { app: string; environment: string; size?: "sm" }) => (
  <Group gap={4} style={{ alignContent: "start" }}>
    <EnvironmentBadge name={environment} size={size} />
    <FreezeMark environment={environment} of={app} />
  </Group>
);

export function MatrixTable({ app, environments, rows, selected, select }: Props) {
  const t = useTexts(texts);
  const isPhone = useMediaQuery("(max-width: 48em)", false, { getInitialValueInEffect: false });
  const may = useMay();
  const follow = useFollow();
  const marks = useMarks(app, environments);
  const columns = useMemo(() => {
    const toggle = (id: string) =>
      select((before) => {
        const after = new Set(before);
        if (!after.delete(id)) after.add(id);
        return after;
      });
    const ticks: Column<Row> = {
      id: "select",
      width: 40,
      title: (
        <Checkbox
          size="xs"
          aria-label={t("select_all")}
          checked={rows.length > 0 && rows.every((row) => selected?.has(rowId(row)))}
          indeterminate={Boolean(selected?.size) && !rows.every((row) => selected?.has(rowId(row)))}
          onChange={(event) => select(new Set(event.currentTarget.checked ? rows.map(rowId) : []))}
        />
      ),
      cell: (row) => (
        <input
          type="checkbox"
          className={classes.tick}
          aria-label={t("select", { name: row.name })}
          checked={selected?.has(rowId(row)) ?? false}
          onChange={() => toggle(rowId(row))}
        />
      ),
    };
    const firstHref = ({ cluster, name, cells }: Row) =>
      configHref({ env: environments.find((one) => cells[one]) ?? "", app, cluster, name });
    const nameOf = (row: Row) => (
      <div className={classes.name}>
        <a href={firstHref(row)} className="mono ellipsis" title={row.name}>
          {row.name}
        </a>
        {row.secret && <IconLock size={14} aria-label={t("secret")} />}
      </div>
    );
    const cellOf = (row: Row, environment: string, at: number) => (
      <MatrixCell
        key={environment}
        app={app}
        row={row}
        environment={environment}
        before={environments[at - 1]}
        mayCreate={may("edit_draft", { environment, application: app, config: row.name })}
        marks={marks.get(`${environment}/${app}/${rowId(row)}`)}
        t={t}
      />
    );
    const name: Column<Row> = { id: "name", title: t("name"), sort: (row) => row.name, cell: nameOf };
    const cells = environments.map((environment, at): Column<Row> => ({
      id: `in ${environment}`,
      title: <Heading app={app} environment={environment} />,
      width: 156,
      cell: (row) => cellOf(row, environment, at),
    }));
    const together: Column<Row> = {
      id: "config",
      title: (
        <div className={classes.strip}>
          {environments.map((environment) => (
            <Heading key={environment} app={app} environment={environment} size="sm" />
          ))}
        </div>
      ),
      cell: (row) => (
        <>
          {nameOf(row)}
          <div className={classes.strip}>{environments.map((environment, at) => cellOf(row, environment, at))}</div>
        </>
      ),
    };
    return [...(selected ? [ticks] : []), ...(isPhone ? [together] : [name, ...cells])];
  }, [app, environments, rows, selected, select, t, isPhone, marks, may]);

  return (
    // The links in it are reached by keyboard; this only catches their clicks.
    <div onClick={follow}>
      <DataTable
        label={t("title")}
        columns={columns}
        rows={rows}
        id={rowId}
        rowHeight={49}
        minWidth={240 + environments.length * 156}
        mark={(row) => selected?.has(rowId(row)) ?? false}
      />
    </div>
  );
}
