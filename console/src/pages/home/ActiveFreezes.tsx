import { Group, Paper, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { environmentsQuery } from "../../api/authorization";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { formatDateTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

export function ActiveFreezes() {
  const t = useMessages(messages);
  const environments = useQuery(environmentsQuery).data ?? [];
  const freezes = environments.flatMap(({ name, frozen_until, frozen_reason, teams = [] }) => [
    { name, team: "", until: frozen_until, reason: frozen_reason },
    // The rules of a team include those of the environment.
    ...teams
      .filter((team) => team.frozen_until !== frozen_until)
      .map((team) => ({ name, team: team.team, until: team.frozen_until, reason: team.frozen_reason })),
  ]);
  const rows = freezes.flatMap(({ name, team, until, reason }) =>
    until
      ? [
          <Group key={`${name}/${team}`} gap="4px 10px">
            <EnvironmentBadge name={name} size="sm" />
            <span>{t(team ? "frozen_for_team" : "frozen_until", { team, time: formatDateTime(new Date(until)) })}</span>
            <Text span inherit c="dimmed">
              {reason}
            </Text>
          </Group>,
        ]
      : [],
  );
  return (
    rows.length > 0 && (
      <Paper component="section" aria-label={t("freezes")} withBorder px="sm" py="xs" fz="sm">
        <Stack gap="xs">{rows}</Stack>
      </Paper>
    )
  );
}
