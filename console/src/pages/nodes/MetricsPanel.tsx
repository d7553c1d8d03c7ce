import { lazy, Suspense, useMemo, useState } from "react";
import { Group, SegmentedControl, Select, SimpleGrid, Skeleton, Table, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { ErrorAlert } from "../../components/ErrorAlert";
import { MissingNodesAlert } from "../../components/MissingNodesAlert";
import { useMessages } from "../../i18n";
import { formatClockTime, metrics, formatMetric, summarize, sampleTimes, type RecentMetrics } from "./metrics";
import { nodeName } from "./clusterHealth";
import { metricsQuery, type Member } from "./queries";
import { messages } from "./messages";

const MetricChart = lazy(() => import("./MetricChart"));

function MetricsTable({ recent, times }: { recent: RecentMetrics; times: number[] }) {
  const t = useMessages(messages);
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
        {metrics.flatMap(({ title, unit, lines }) =>
          lines.map(({ series, label }) => {
            const result = summarize(recent.series[series], times);
            return (
              <Table.Tr key={series}>
                <Table.Td>{label === title ? t(title) : `${t(title)}: ${t(label)}`}</Table.Td>
                <Table.Td ta="right">{formatMetric(t, unit, result?.latest)}</Table.Td>
                <Table.Td ta="right">{formatMetric(t, unit, result?.mean)}</Table.Td>
                <Table.Td ta="right">
                  {formatMetric(t, unit, result?.max.value)}{" "}
                  {result && (
                    <Text span size="xs" c="dimmed">
                      {t("at", { time: formatClockTime(result.max.time) })}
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

export function MetricsPanel({ members }: { members: Member[] }) {
  const t = useMessages(messages);
  const nodes = members.map(({ node, site }) => ({
    value: String(node),
    label: [site, nodeName(t, node)].filter(Boolean).join(" / "),
  }));
  const [selected, setSelected] = useState<string | null>(null);
  const node = nodes.find(({ value }) => value === selected)?.value; // it may have been removed
  const { data: recent, error, refetch } = useQuery(metricsQuery(node));
  const times = useMemo(() => (recent ? sampleTimes(recent) : []), [recent]);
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
              onChange={setSelected}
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
      <MissingNodesAlert gaps={{ missingNodes: recent?.missing_nodes }} />
      {nodes.length > 1 && !node && (
        <Text size="sm" c="dimmed" mb="xs">
          {t("combined")}
        </Text>
      )}
      {error ? (
        <ErrorAlert error={error} onRetry={() => void refetch()} />
      ) : !recent ? (
        <Skeleton h={390} />
      ) : times.length === 0 ? (
        recent.nodes && (
          <Text size="sm" c="dimmed">
            {t("gathering")}
          </Text>
        )
      ) : view === "table" ? (
        <MetricsTable recent={recent} times={times} />
      ) : (
        <Suspense fallback={<Skeleton h={390} />}>
          <SimpleGrid cols={{ base: 1, sm: 2, lg: 3 }} spacing="sm">
            {metrics.map((metric) => (
              <MetricChart key={metric.title} metric={metric} recent={recent} times={times} />
            ))}
          </SimpleGrid>
        </Suspense>
      )}
    </section>
  );
}
