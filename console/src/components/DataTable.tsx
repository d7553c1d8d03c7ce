import { useMemo, useRef, useState, type MouseEvent, type ReactNode } from "react";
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
  width?: number | string; // of the others they share what is left
  cell: (row: T) => ReactNode;
  sortValue?: (row: T) => string | number; // the column's head sorts by it
  hideOnMobile?: boolean; // left out on a phone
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
  minWidth?: number;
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

// In place of rows that are not drawn.
const Spacer = ({ height }: { height: number }) => (
  <tbody aria-hidden>
    <tr style={{ height }} />
  </tbody>
);

// A table of any length, in which only the visible rows are drawn.
export function DataTable<T>({
  label,
  columns,
  rows,
  id,
  rowHeight = 41,
  isHighlighted,
  isDimmed,
  minWidth,
  onRowClick,
  renderDetails,
}: Props<T>) {
  const t = useMessages(messages);
  const isMobile = useMediaQuery("(max-width: 48em)", false, { getInitialValueInEffect: false });
  const [order, setOrder] = useState<{ column: string; descending: boolean }>();
  const visibleColumns = columns.filter((column) => !(isMobile && (column.hideOnMobile || column.stacked)));
  const stacked = columns.filter((column) => isMobile && column.stacked);
  // The head stays in sight, unless the table is wider than the page and scrolls sideways in its box.
  const isWide =
    useMediaQuery(`(max-width: ${(minWidth ?? 0) + 264}px)`, false, { getInitialValueInEffect: false }) && !isMobile;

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
      stickyHeader={!isWide}
      stickyHeaderOffset="var(--bar)"
    >
      <Table.Thead ref={head}>
        <Table.Tr>
          {visibleColumns.map((column) => {
            const descending = order?.column === column.id ? order.descending : undefined;
            const Icon = descending === undefined ? IconSelector : descending ? IconChevronDown : IconChevronUp;
            return (
              <Table.Th
                key={column.id}
                w={column === visibleColumns[0] && stacked.length > 0 ? undefined : column.width}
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
        return (
          <Table.Tbody key={id(row)} data-index={index} ref={isLong ? virtual.measureElement : undefined}>
            <Table.Tr
              h={rowHeight}
              aria-rowindex={index + 2}
              data-marked={isHighlighted?.(row) || undefined}
              data-faded={isDimmed?.(row) || undefined}
              data-opens={onRowClick !== undefined || undefined}
              onClick={onRowClick && ((event) => isRowClick(event) && onRowClick(row))}
            >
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
  if (!isWide) return table;
  return (
    <Table.ScrollContainer minWidth={minWidth ?? 0} type="native">
      {table}
    </Table.ScrollContainer>
  );
}
