import { Table, Text } from "@mantine/core";

import { messages as stepMessages } from "../../../components/audience/messages";
import { defaultBakeTime } from "../../../components/changes/steps";
import { useMessages } from "../../../i18n";
import type { RuleTarget } from "./mutations";
import { messages } from "./messages";

// The required steps, for a user who cannot change them. A guard whose address the node hides is shown as hidden.
export function StepsSummary({ steps, exempt = [] }: RuleTarget) {
  const t = useMessages(messages);
  const tSteps = useMessages(stepMessages);
  if (!steps) return <Text size="sm">{t("steps_none")}</Text>;
  const [guard] = steps.guards ?? [];
  const rows = [
    [tSteps("first_step"), steps.instances],
    [tSteps("percents"), steps.percents.join(", ")],
    [tSteps("interval"), steps.interval],
    [tSteps("bakeTime"), steps.bake_time ?? defaultBakeTime(steps.interval)],
    [tSteps("auto_rollback"), t(steps.auto_rollback ? "yes" : "no")],
    [tSteps("guard"), guard ? guard.prometheus_url || guard.webhook_url || t("guard_hidden") : tSteps("guard_none")],
    [tSteps("query"), guard?.query],
    [tSteps("on_failure"), guard && tSteps(guard.on_failure === "stop" ? "stop" : "pause")],
    [t("exempt"), exempt.join(", ")],
  ];
  return (
    <Table variant="vertical" layout="fixed" highlightOnHover={false} style={{ overflowWrap: "anywhere" }}>
      <Table.Tbody>
        {rows
          .filter(([, value]) => value)
          .map(([title, value]) => (
            <Table.Tr key={title}>
              <Table.Th scope="row">{title}</Table.Th>
              <Table.Td>{value}</Table.Td>
            </Table.Tr>
          ))}
      </Table.Tbody>
    </Table>
  );
}
