// What is going on now, above the changes.
import type { ReactNode } from "react";
import { Badge, Box, Group, Paper, Stack, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { useWaitingRequests } from "../../api/changeRequests";
import { environmentsQuery } from "../../api/authorization";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { AnchorLink } from "../../components/links";
import { formatDateTime, RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

const limit = 5;

function Section({ title, children }: { title: string; children: ReactNode }) {
  return (
    <Box component="section" aria-label={title} mb="md">
      <Title order={2} mb="xs">
        {title}
      </Title>
      <Paper withBorder px="sm" py="xs" fz="sm">
        <Stack gap="xs">{children}</Stack>
      </Paper>
    </Box>
  );
}

export function WaitingRequests() {
  const t = useMessages(messages);
  const requests = useWaitingRequests();
  if (requests.length === 0) return null;
  return (
    <Section title={t("waiting")}>
      {requests.slice(0, limit).map(({ number, title, environment, status, author, updated }) => (
        <Group key={number} gap="4px 10px">
          <EnvironmentBadge name={environment} size="sm" />
          <AnchorLink to="/changes/$number" params={{ number: String(number) }} inherit truncate maw="100%">
            {title}
          </AnchorLink>
          <Badge color={status === "open" ? "blue" : "caution"}>
            {t(status === "open" ? "to_review" : "sent_back")}
          </Badge>
          <Text span inherit c="dimmed">
            {author} · <RelativeTime at={updated} />
          </Text>
        </Group>
      ))}
      {requests.length > limit && (
        <AnchorLink to="/changes" inherit>
          {t("all_waiting", { count: requests.length })}
        </AnchorLink>
      )}
    </Section>
  );
}

export function ActiveFreezes() {
  const t = useMessages(messages);
  // They begin and end without a commit.
  const environments = useQuery({ ...environmentsQuery, refetchInterval: 60_000 }).data ?? [];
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
  return rows.length > 0 && <Section title={t("freezes")}>{rows}</Section>;
}
