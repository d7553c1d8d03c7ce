import { Badge, Box, Group, Paper, Stack, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { allGrayQuery, groupGrayReleases, type GrayGroup } from "../../api/gray";
import { parseAddress } from "../../api/address";
import { useMessages } from "../../i18n";
import { EnvironmentBadge } from "../EnvironmentBadge";
import { StateSummary } from "../instances/StateSummary";
import { AnchorLink, ConfigLink } from "../links";
import { MissingNodesAlert } from "../MissingNodesAlert";
import { RelativeTime } from "../RelativeTime";
import { messages } from "./messages";
import { useGrayFormatters } from "./formatters";

function Row({ gray }: { gray: GrayGroup }) {
  const t = useMessages(messages);
  const { formatName, formatStartedBy } = useGrayFormatters();
  const address = parseAddress(gray.address);
  const { change_request: number, configs } = gray;
  return (
    <Paper component="li" withBorder px="sm" py={8} style={{ overflowWrap: "anywhere" }}>
      <Group gap="xs" style={{ rowGap: 2 }}>
        <EnvironmentBadge name={address.env} size="sm" />
        <Text size="sm" fw={600}>
          <ConfigLink to={address} tab="gray">
            {[address.app, address.cluster !== "default" && address.cluster, address.name].filter(Boolean).join(" / ")}
          </ConfigLink>
        </Text>
        {configs.length > 1 && (
          <Text size="sm" c="dimmed">
            {t("more", { count: configs.length - 1 })}
          </Text>
        )}
        <Text size="sm">
          {formatName(gray)} · {t("instances", { count: gray.instances })}
        </Text>
        <Text size="sm">
          <StateSummary counts={gray.states} />
        </Text>
        {gray.steps && !gray.watched && (
          <Badge size="sm" color="gray">
            {t("not_watched")}
          </Badge>
        )}
        {(gray.held || gray.problem) && (
          <Badge size="sm" color="caution">
            {t(gray.held ? "held" : "waits")}
          </Badge>
        )}
        {number !== undefined && (
          <AnchorLink size="sm" to="/changes/$number" params={{ number: String(number) }}>
            {t("request", { number })}
          </AnchorLink>
        )}
      </Group>
      <Text size="xs" c="dimmed" mt={2}>
        {formatStartedBy(gray)} · <RelativeTime at={gray.started} />
        {[gray.comment, gray.problem].map((text) => (text ? ` · ${text}` : "")).join("")}
      </Text>
    </Paper>
  );
}

export function GrayRows({ grays }: { grays: readonly GrayGroup[] }) {
  return (
    <>
      <MissingNodesAlert nodes={grays[0]?.missing_nodes} />
      <Stack component="ul" gap={6} m={0} p={0} style={{ listStyle: "none" }}>
        {grays.map((gray) => (
          <Row key={`${gray.address} ${gray.name}`} gray={gray} />
        ))}
      </Stack>
    </>
  );
}

// Lists the latest running gray releases with a link to the rest. Renders nothing if there are none.
export function RunningGrayReleases({ limit = 5 }: { limit?: number }) {
  const t = useMessages(messages);
  const grays = groupGrayReleases(useQuery(allGrayQuery).data ?? []);
  if (grays.length === 0) return null;
  return (
    <Box component="section" aria-label={t("title")} mb="md">
      <Group justify="space-between" mb="xs">
        <Title order={2}>{t("title")}</Title>
        {grays.length > limit && (
          <AnchorLink size="sm" to="/gray">
            {t("all", { number: grays.length })}
          </AnchorLink>
        )}
      </Group>
      <GrayRows grays={grays.slice(0, limit)} />
    </Box>
  );
}
