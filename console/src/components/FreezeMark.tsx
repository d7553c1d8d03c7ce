import { Group, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconSnowflake } from "@tabler/icons-react";

import { environmentsQuery } from "../api/rights";
import { useRules } from "../api/rules";
import { useTexts } from "../i18n";
import { texts } from "./texts";
import { exactTime } from "./Time";

// Stands beside the name of an environment while it is in a freeze time. `of`: an application or a config, as for
// useRules(), because its team can have more freeze times.
export function FreezeMark({ environment, of }: { environment: string; of: string }) {
  const t = useTexts(texts);
  // A freeze time begins and ends without a commit.
  useQuery({
    ...environmentsQuery,
    refetchInterval: ({ state }) =>
      state.data?.some((one) => one.name === environment && (one.freezes ?? one.teams)) && 30_000,
  });
  const { frozenUntil, reason } = useRules()(environment, of);
  if (!frozenUntil) return null;
  const values = { environment, time: exactTime(new Date(frozenUntil)), reason };
  const label = t(reason ? "frozen_because" : "frozen", values);
  return (
    <Tooltip label={label} events={{ hover: true, focus: false, touch: true }} multiline maw={300}>
      <Group component="span" role="img" aria-label={label} gap={2} wrap="nowrap" flex="none" fz="xs">
        <IconSnowflake size={14} />
        {t("frozen_mark")}
      </Group>
    </Tooltip>
  );
}
