import { Badge, Button, Group, Loader, Table, Text } from "@mantine/core";
import { useInfiniteQuery, useMutation, useQueryClient } from "@tanstack/react-query";

import { Failure } from "../../../components/Failure";
import { ShowMore } from "../../../components/More";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { exactTime } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { actionName, actionTexts } from "../../audit/actions";
import { deliveriesQuery, retryDeliveries } from "./data";
import { texts } from "./texts";

const colors = { delivered: "teal", failed: "failure", waiting: "yellow" } as const;

// The last messages of a subscription, and what their receiver said.
export function Deliveries({ name }: { name: string }) {
  const t = useTexts(texts);
  const tAction = useTexts(actionTexts);
  const client = useQueryClient();
  const pages = useInfiniteQuery(deliveriesQuery(name));
  const { error, refetch } = pages;
  const data = pages.data?.pages.flatMap(({ items }) => items);
  const retry = useMutation({
    mutationFn: (ids?: number[]) => retryDeliveries(name, ids),
    onSuccess: () => notifyDone(t("retried")),
    onError: notifyFailed,
    onSettled: () => client.invalidateQueries({ queryKey: ["subscriptions", name] }),
  });
  if (error && !data) return <Failure error={error} retry={() => void refetch()} />;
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
            {data.map((one) => {
              const time = exactTime(new Date(one.time));
              return (
                <Table.Tr key={one.id}>
                  <Table.Td style={{ whiteSpace: "nowrap" }}>{time}</Table.Td>
                  <Table.Td>
                    {actionName(tAction, one.action)}{" "}
                    <Text span size="xs" className="mono" c="dimmed">
                      {one.target}
                      {one.changes > 1 && ` +${one.changes - 1}`}
                    </Text>
                  </Table.Td>
                  <Table.Td>
                    <Badge color={colors[one.state]} title={t("attempts", { count: one.attempts })}>
                      {t(one.state)}
                    </Badge>
                  </Table.Td>
                  <Table.Td className="mono">
                    {one.status > 0 && one.status} {one.response.slice(0, 120)}
                  </Table.Td>
                  <Table.Td>
                    <Button
                      size="compact-xs"
                      variant="default"
                      disabled={retry.isPending}
                      onClick={() => retry.mutate([one.id])}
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
      <ShowMore of={pages} />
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
