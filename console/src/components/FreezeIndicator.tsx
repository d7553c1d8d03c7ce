import { Group, Tooltip } from "@mantine/core";
import { IconSnowflake } from "@tabler/icons-react";

import { usePublishRules } from "../api/publishRules";
import { useMessages } from "../i18n";
import { messages } from "./messages";
import { formatDateTime } from "./RelativeTime";

// Shows an icon while the environment is frozen. `subject` is an application or a qualified config name, whose team can
// have freezes of its own.
export function FreezeIndicator({ environment, subject }: { environment: string; subject: string }) {
  const t = useMessages(messages);
  const { frozenUntil, freezeReason } = usePublishRules()(environment, subject);
  if (!frozenUntil) return null;
  const values = { environment, time: formatDateTime(new Date(frozenUntil)), reason: freezeReason };
  const label = t(freezeReason ? "frozen_because" : "frozen", values);
  return (
    <Tooltip label={label} events={{ hover: true, focus: false, touch: true }} multiline maw={300}>
      <Group component="span" role="img" aria-label={label} gap={2} wrap="nowrap" flex="none" fz="xs">
        <IconSnowflake size={14} />
        {t("frozen_mark")}
      </Group>
    </Tooltip>
  );
}
