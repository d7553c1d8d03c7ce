import { Text } from "@mantine/core";

import type { Change } from "../../api/changes";
import { defineMessages, useMessages } from "../../i18n";
import { StateSummary } from "../instances/StateSummary";

const messages = defineMessages("adoption", {
  en: {
    live_one: "Live on {{updated}} of {{count}} instance",
    live_other: "Live on {{updated}} of {{count}} instances",
    incomplete: "(the list is incomplete)",
  },
  zh: {
    live_other: "已应用 {{updated}}/{{count}}",
    incomplete: "（列表不完整）",
  },
});

// How many programs have the change. Only refused and lost ones are counted separately.
export function Adoption({ change: { instances } }: { change: Change }) {
  const t = useMessages(messages);
  if (!instances || (instances.total === 0 && !instances.incomplete)) return null;
  return (
    <>
      <Text span inherit c={instances.incomplete ? "caution" : undefined}>
        {t("live", { updated: instances.updated_instances, count: instances.total })}{" "}
        {instances.incomplete && t("incomplete")}
      </Text>{" "}
      <StateSummary counts={{ ...instances.states, applied: 0, delivered: 0, running: 0, unknown: 0 }} />
    </>
  );
}
