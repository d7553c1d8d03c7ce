import { Badge, Button, Group, Loader, Table, Text } from "@mantine/core";
import { useInfiniteQuery, useMutation, useQueryClient } from "@tanstack/react-query";

import { ErrorAlert } from "../../../components/ErrorAlert";
import { LoadMoreButton } from "../../../components/Pagination";
import { notifySuccess, notifyError } from "../../../components/notify";
import { formatDateTime } from "../../../components/RelativeTime";
import { useMessages } from "../../../i18n";
import { actionName, actionMessages } from "../../audit/actions";
import { deliveriesQuery, retryDeliveries } from "./queries";
import { messages } from "./messages";

const colors = { delivered: "teal", failed: "failure", waiting: "yellow" } as const;

// The last messages of a subscription, and what their receiver said.
export function DeliveryTable({ name }: { name: string }) {
  const t = useMessages(messages);
  const tAction = useMessages(actionMessages);
  const client = useQueryClient();
  const pages = useInfiniteQuery(deliveriesQuery(name));
  const { error, refetch } = pages;
  const data = pages.data?.pages.flatMap(({ items }) => items);
  const retry = useMutation({
    mutationFn: (ids?: number[]) => retryDeliveries(name, ids),
    onSuccess: () => notifySuccess(t("retried")),
    onError: notifyError,
    onSettled: () => client.invalidateQueries({ queryKey: ["subscriptions", name] }),
  });
  if (error && !data) return <ErrorAlert error={error} onRetry={() => void refetch()} />;
  if (!data) return <Loader m="sm" />;
  if (data.length === 0) return <Text size="sm">{t("no_deliveries")}</Text>;
  return (
    <>
      <Table.ScrollContainer minWidth={560} type="native">
        <Table verticalSpacing={4} highlightOnHover={false} aria-label={t("details", { name })}>
          <Table.Thead>
            <Table.Tr>
              <Table.Th>{t("time")}</Table.Th>
              <Table.Th>{t("event")}</Table.Th>
              <Table.Th>{t("state")}</Table.Th>
              <Table.Th>{t("answer")}</Table.Th>
              <Table.Th>{t("actions")}</Table.Th>
            </Table.Tr>
          </Table.Thead>
          <Table.Tbody>
            {data.map((item) => {
              const time = formatDateTime(new Date(item.time));
              return (
                <Table.Tr key={item.id}>
                  <Table.Td style={{ whiteSpace: "nowrap" }}>{time}</Table.Td>
                  <Table.Td>
                    {actionName(tAction, item.action)}{" "}
                    <Text span size="xs" className="mono" c="dimmed">
                      {item.target}
                      {item.changes > 1 && ` +${item.changes - 1}`}
                    </Text>
                  </Table.Td>
                  <Table.Td>
                    <Badge color={colors[item.state]} title={t("attempts", { count: item.attempts })}>
                      {t(item.state)}
                    </Badge>
                  </Table.Td>
                  <Table.Td className="mono">
                    {item.status > 0 && item.status} {item.response.slice(0, 120)}
                  </Table.Td>
                  <Table.Td>
                    <Button
                      size="compact-xs"
                      variant="default"
                      disabled={retry.isPending}
                      onClick={() => retry.mutate([item.id])}
                      aria-label={t("retry_this", { time })}
                    >
                      {t("retry")}
                    </Button>
                  </Table.Td>
                </Table.Tr>
              );
            })}
          </Table.Tbody>
        </Table>
      </Table.ScrollContainer>
      <LoadMoreButton query={pages} />
      {data.some(({ state }) => state !== "delivered") && (
        <Group justify="flex-end" mt="xs">
          <Button size="xs" variant="default" loading={retry.isPending} onClick={() => retry.mutate(undefined)}>
            {t("retry_all")}
          </Button>
        </Group>
      )}
    </>
  );
}
