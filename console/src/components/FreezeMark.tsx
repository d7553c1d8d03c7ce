import { Group, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconSnowflake } from "@tabler/icons-react";

import { environmentsQuery } from "../api/rights";
import { useTexts } from "../i18n";
import { texts } from "./texts";
import { exactTime } from "./Time";

// Stands beside the name of an environment while it is in a freeze time.
export function FreezeMark({ environment }: { environment: string }) {
  const t = useTexts(texts);
  // A freeze time begins and ends without a commit.
  const found = useQuery({
    ...environmentsQuery,
    refetchInterval: ({ state }) => state.data?.some((one) => one.name === environment && one.freezes) && 30_000,
  }).data?.find((one) => one.name === environment);
  if (!found?.frozen_until) return null;
  const values = { environment, time: exactTime(new Date(found.frozen_until)), reason: found.frozen_reason ?? "" };
  const label = t(found.frozen_reason ? "frozen_because" : "frozen", values);
  return (
    <Tooltip label={label} events={{ hover: true, focus: false, touch: true }} multiline maw={300}>
      <Group component="span" role="img" aria-label={label} gap={2} wrap="nowrap" flex="none" fz="xs">
        <IconSnowflake size={14} />
        {t("frozen_mark")}
      </Group>
    </Tooltip>
  );
}
