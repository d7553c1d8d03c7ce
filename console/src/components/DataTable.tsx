import { useLayoutEffect, useMemo, useRef, useState, type MouseEvent, type ReactNode } from "react";
import { Table, UnstyledButton } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { useWindowVirtualizer } from "@tanstack/react-virtual";
import { IconChevronDown, IconChevronUp, IconSelector } from "@tabler/icons-react";

import { useMessages } from "../i18n";
import classes from "./DataTable.module.css";
import { messages } from "./messages";

export interface Column<T> {
  id: string;
  title: ReactNode;
  width?: number; // the pixels that it needs; columns without one share what is left
  mobileWidth?: number; // on a phone, if that differs
  cell: (row: T) => ReactNode;
  sortValue?: (row: T) => string | number; // the column's head sorts by it
  hideOnMobile?: boolean; // left out on a phone, and folded into a line below the row where the table lacks room
  stacked?: boolean; // on a phone, its cell is below that of the first column
  align?: "right" | "center";
  wrap?: boolean; // else one line
}

interface Props<T> {
  label: string;
  columns: Column<T>[];
  rows: readonly T[];
  id: (row: T) => string;
  rowHeight?: number;
  isHighlighted?: (row: T) => boolean; // emphasised, as the chosen row
  isDimmed?: (row: T) => boolean; // less important, in grey
  onRowClick?: (row: T) => void; // what a click on the row does; give a button in a cell the same, for the keyboard
  renderDetails?: (row: T) => ReactNode; // below the row, when it is open
}

const collator = new Intl.Collator(undefined, { numeric: true });
const compare = (a: string | number, b: string | number) =>
  typeof a === "number" && typeof b === "number" ? a - b : collator.compare(String(a), String(b));

// A click on the row itself: not on a link or a button in it, nor one that marks text to copy.
const isRowClick = ({ target }: MouseEvent) =>
  !(target as Element).closest("a, button, input") && !window.getSelection()?.toString();

// In the page. The head itself moves while one scrolls.
const rowsOffsetTop = (head: HTMLTableSectionElement | null) =>
  head ? head.offsetHeight + (head.parentElement as HTMLElement).getBoundingClientRect().top + window.scrollY : 0;

const minFlexibleWidth = 120;

// Returns the columns that must leave the table so that the others fit. Free text goes first, because it gains from a
// line of its own, then the columns from the right. The last one stays: it has the actions.
function findFoldedColumns<T>(columns: Column<T>[], available: number): Column<T>[] {
  const need = ({ width = minFlexibleWidth }: Column<T>) => width;
  const rank = ({ hideOnMobile, width }: Column<T>) => (!hideOnMobile ? 2 : width === undefined ? 0 : 1);
  const candidates = columns
    .slice(0, -1)
    .filter((column) => column.hideOnMobile || column.stacked)
    .reverse()
    .sort((a, b) => rank(a) - rank(b));
  let excess = columns.reduce((sum, column) => sum + need(column), -available);
  const folded = new Set<Column<T>>();
  for (const column of candidates) {
    if (excess <= 0) break;
    folded.add(column);
    excess -= need(column);
  }
  return columns.filter((column) => folded.has(column));
}

// Unlike useElementSize(), it measures before the first paint, so no cell is seen to move.
function useWidth() {
  const ref = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(Infinity);
  useLayoutEffect(() => {
    const element = ref.current as HTMLDivElement;
    const measure = () => element.clientWidth > 0 && setWidth(element.clientWidth);
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return { ref, width };
}

// In place of rows that are not drawn.
const Spacer = ({ height }: { height: number }) => (
  <tbody aria-hidden>
    <tr style={{ height }} />
  </tbody>
);

// A table of any length, in which only the visible rows are drawn. It is never wider than its place.
export function DataTable<T>({
  label,
  columns,
  rows,
  id,
  rowHeight = 41,
  isHighlighted,
  isDimmed,
  onRowClick,
  renderDetails,
}: Props<T>) {
  const t = useMessages(messages);
  const isMobile = useMediaQuery("(max-width: 48em)", false, { getInitialValueInEffect: false });
  const [order, setOrder] = useState<{ column: string; descending: boolean }>();
  const box = useWidth();
  const folded = isMobile ? [] : findFoldedColumns(columns, box.width);
  const visibleColumns = columns.filter((column) =>
    isMobile ? !column.hideOnMobile && !column.stacked : !folded.includes(column),
  );
  const stacked = columns.filter((column) => isMobile && column.stacked);

  const sorted = useMemo(() => {
    const value = columns.find((column) => column.id === order?.column)?.sortValue;
    if (!value) return rows;
    return [...rows].sort((a, b) => compare(value(a), value(b)) * (order?.descending ? -1 : 1));
  }, [rows, order, columns]);

  const head = useRef<HTMLTableSectionElement>(null);
  const isLong = sorted.length > 200;
  const virtual = useWindowVirtualizer({
    count: sorted.length,
    estimateSize: () => rowHeight,
    getItemKey: (index) => id(sorted[index] as T),
    overscan: 40,
    scrollMargin: rowsOffsetTop(head.current),
    enabled: isLong,
  });
  const items = isLong ? virtual.getVirtualItems() : sorted.map((_, index) => ({ index, start: 0, end: 0 }));
  const above = isLong ? (items[0]?.start ?? 0) - virtual.options.scrollMargin : 0;
  const below = isLong ? virtual.getTotalSize() + virtual.options.scrollMargin - (items.at(-1)?.end ?? 0) : 0;

  const table = (
    <Table
      className={classes.table}
      aria-label={label}
      aria-rowcount={sorted.length + 1}
      stickyHeader
      stickyHeaderOffset="var(--bar)"
    >
      <Table.Thead ref={head}>
        <Table.Tr>
          {visibleColumns.map((column) => {
            const descending = order?.column === column.id ? order.descending : undefined;
            const Icon = descending === undefined ? IconSelector : descending ? IconChevronDown : IconChevronUp;
            const width = (isMobile ? column.mobileWidth : undefined) ?? column.width;
            return (
              <Table.Th
                key={column.id}
                w={column === visibleColumns[0] && stacked.length > 0 ? undefined : width}
                ta={column.align}
                aria-sort={descending === undefined ? undefined : descending ? "descending" : "ascending"}
              >
                {column.sortValue ? (
                  <UnstyledButton
                    className={classes.sort}
                    title={typeof column.title === "string" ? t("sort_by", { column: column.title }) : undefined}
                    onClick={() =>
                      setOrder(descending ? undefined : { column: column.id, descending: descending === false })
                    }
                  >
                    {column.title}
                    <Icon size={14} />
                  </UnstyledButton>
                ) : (
                  column.title
                )}
              </Table.Th>
            );
          })}
        </Table.Tr>
      </Table.Thead>
      {above > 0 && <Spacer height={above} />}
      {items.map(({ index }) => {
        const row = sorted[index] as T;
        const more = renderDetails?.(row);
        const rowProps = {
          "data-marked": isHighlighted?.(row) || undefined,
          "data-faded": isDimmed?.(row) || undefined,
          "data-opens": onRowClick !== undefined || undefined,
          onClick: onRowClick && ((event: MouseEvent) => isRowClick(event) && onRowClick(row)),
        };
        return (
          <Table.Tbody key={id(row)} data-index={index} ref={isLong ? virtual.measureElement : undefined}>
            <Table.Tr h={rowHeight} aria-rowindex={index + 2} {...rowProps}>
              {visibleColumns.map((column, columnIndex) => (
                <Table.Td key={column.id} ta={column.align} className={column.wrap ? undefined : "ellipsis"}>
                  {column.cell(row)}
                  {columnIndex === 0 &&
                    stacked.map((below) => (
                      <div key={below.id} className={below.wrap ? undefined : "ellipsis"}>
                        {below.cell(row)}
                      </div>
                    ))}
                </Table.Td>
              ))}
            </Table.Tr>
            {folded.length > 0 && (
              <Table.Tr className={classes.folded} {...rowProps}>
                <Table.Td colSpan={visibleColumns.length}>
                  <dl>
                    {folded.map((column) => (
                      <div key={column.id}>
                        <dt>{column.title}</dt>
                        <dd>{column.cell(row)}</dd>
                      </div>
                    ))}
                  </dl>
                </Table.Td>
              </Table.Tr>
            )}
            {more && (
              <Table.Tr className={classes.details}>
                <Table.Td colSpan={visibleColumns.length}>{more}</Table.Td>
              </Table.Tr>
            )}
          </Table.Tbody>
        );
      })}
      {below > 0 && <Spacer height={below} />}
    </Table>
  );
  return <div ref={box.ref}>{table}</div>;
}
