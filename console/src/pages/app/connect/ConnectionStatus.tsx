import { Alert, Loader, Text } from "@mantine/core";
import { IconCircleCheck } from "@tabler/icons-react";

import { countStates, useInstances } from "../../../api/instances";
import { parseAddress } from "../../../api/address";
import { StateSummary } from "../../../components/instances/StateSummary";
import { useMissingNodesMessage } from "../../../components/MissingNodesAlert";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";

// Shows whether an instance has connected yet, so that the user can see that the snippet works.
export function ConnectionStatus({ app, environment }: { app: string; environment: string }) {
  const t = useMessages(messages);
  const { data } = useInstances({ application: app, environment });
  const incomplete = useMissingNodesMessage(data);
  if (!data) return null;
  const result = data.items.filter(({ state }) => state !== "lost");
  const last = result.reduce((a, b) => (a && a.seen > b.seen ? a : b), result[0]);
  if (!last) {
    return (
      <Alert color="gray" icon={<Loader size={18} color="gray" />} title={t("waiting")} role="status">
        {t("waiting_help", { app, environment })} {incomplete}
      </Alert>
    );
  }
  return (
    <Alert color="teal" icon={<IconCircleCheck />} title={t("connected", { count: result.length })} role="status">
      <Text size="sm">
        {t("last", { address: last.ip, name: parseAddress(last.address).name, version: last.release })} {incomplete}
      </Text>
      <StateSummary counts={countStates(result)} />
    </Alert>
  );
}
