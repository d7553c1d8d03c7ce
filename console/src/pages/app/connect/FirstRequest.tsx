import { Alert, Loader, Text } from "@mantine/core";
import { IconCircleCheck } from "@tabler/icons-react";

import { countStates, programsOf, useInstances } from "../../../api/instances";
import { parseKey } from "../../../api/keys";
import { States } from "../../../components/instances/States";
import { useMissingNodes } from "../../../components/MissingNodes";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

// Whether the lines work is seen here, not in the program's log.
export function FirstRequest({ app, environment }: { app: string; environment: string }) {
  const t = useTexts(texts);
  const { data } = useInstances({ application: app, environment });
  const incomplete = useMissingNodes(data?.missing, data?.isFilling);
  if (!data) return null;
  const found = data.items.filter(({ state }) => state !== "lost");
  const last = found.reduce((a, b) => (a && a.seen > b.seen ? a : b), found[0]);
  if (!last) {
    return (
      <Alert color="gray" icon={<Loader size={18} color="gray" />} title={t("waiting")} role="status">
        {t("waiting_advice", { app, environment })} {incomplete}
      </Alert>
    );
  }
  return (
    <Alert
      color="teal"
      icon={<IconCircleCheck />}
      title={t("connected", { count: programsOf(found).length })}
      role="status"
    >
      <Text size="sm">
        {t("last", { address: last.ip, name: parseKey(last.address).name, version: last.release })} {incomplete}
      </Text>
      <States counts={countStates(programsOf(found))} />
    </Alert>
  );
}
