import { lazy, Suspense, useMemo, useState } from "react";
import { Group, SegmentedControl, Select, SimpleGrid, Skeleton, Table, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { Failure } from "../../components/Failure";
import { MissingNodes } from "../../components/MissingNodes";
import { useTexts } from "../../i18n";
import { clock, figures, formatFigure, summarise, timesOf, type Recent } from "./figures";
import { nodeName } from "./group";
import { metricsQuery, type Member } from "./queries";
import { texts } from "./texts";

const Chart = lazy(() => import("./Chart"));

function Figures({ recent, times }: { recent: Recent; times: number[] }) {
  const t = useTexts(texts);
  return (
    <Table aria-label={t("hour")}>
      <Table.Thead>
        <Table.Tr>
          <Table.Th>{t("measure")}</Table.Th>
          <Table.Th ta="right">{t("now")}</Table.Th>
          <Table.Th ta="right">{t("mean")}</Table.Th>
          <Table.Th ta="right">{t("highest")}</Table.Th>
        </Table.Tr>
      </Table.Thead>
      <Table.Tbody>
        {figures.flatMap(({ title, unit, lines }) =>
          lines.map(({ series, label }) => {
            const found = summarise(recent.series[series], times);
            return (
              <Table.Tr key={series}>
                <Table.Td>{label === title ? t(title) : `${t(title)}: ${t(label)}`}</Table.Td>
                <Table.Td ta="right">{formatFigure(t, unit, found?.now)}</Table.Td>
                <Table.Td ta="right">{formatFigure(t, unit, found?.mean)}</Table.Td>
                <Table.Td ta="right">
                  {formatFigure(t, unit, found?.highest.value)}{" "}
                  {found && (
                    <Text span size="xs" c="dimmed">
                      {t("at", { time: clock(found.highest.time) })}
                    </Text>
                  )}
                </Table.Td>
              </Table.Tr>
            );
          }),
        )}
      </Table.Tbody>
    </Table>
  );
}

export function LastHour({ members }: { members: Member[] }) {
  const t = useTexts(texts);
  const nodes = members.map(({ node, site }) => ({
    value: String(node),
    label: [site, nodeName(t, node)].filter(Boolean).join(" / "),
  }));
  const [chosen, setChosen] = useState<string | null>(null);
  const node = nodes.find(({ value }) => value === chosen)?.value; // it may have been removed
  const { data: recent, error, refetch } = useQuery(metricsQuery(node));
  const times = useMemo(() => (recent ? timesOf(recent) : []), [recent]);
  const [view, setView] = useState("charts");
  return (
    <section aria-label={t("hour")}>
      <Group justify="space-between" mt="lg" mb="xs">
        <Group gap="sm">
          <Title order={2}>{t("hour")}</Title>
          {nodes.length > 1 && (
            <Select
              size="xs"
              w={180}
              aria-label={t("hour_of")}
              data={[{ value: "", label: t("all_nodes") }, ...nodes]}
              value={node ?? ""}
              onChange={setChosen}
              allowDeselect={false}
            />
          )}
        </Group>
        <SegmentedControl
          size="xs"
          aria-label={t("view")}
          data={[
            { value: "charts", label: t("charts") },
            { value: "table", label: t("table") },
          ]}
          value={view}
          onChange={setView}
        />
      </Group>
      <MissingNodes nodes={recent?.missing_nodes} />
      {nodes.length > 1 && !node && (
        <Text size="sm" c="dimmed" mb="xs">
          {t("combined")}
        </Text>
      )}
      {error ? (
        <Failure error={error} retry={() => void refetch()} />
      ) : !recent ? (
        <Skeleton h={390} />
      ) : times.length === 0 ? (
        recent.nodes && (
          <Text size="sm" c="dimmed">
            {t("gathering")}
          </Text>
        )
      ) : view === "table" ? (
        <Figures recent={recent} times={times} />
      ) : (
        <Suspense fallback={<Skeleton h={390} />}>
          <SimpleGrid cols={{ base: 1, sm: 2, lg: 3 }} spacing="sm">
            {figures.map((figure) => (
              <Chart key={figure.title} figure={figure} recent={recent} times={times} />
            ))}
          </SimpleGrid>
        </Suspense>
      )}
    </section>
  );
}
