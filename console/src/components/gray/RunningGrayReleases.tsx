import { Badge, Box, Group, Paper, Stack, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { allGrayQuery, groupsOf, type GrayGroup } from "../../api/gray";
import { parseKey } from "../../api/keys";
import { useTexts } from "../../i18n";
import { EnvironmentBadge } from "../EnvironmentBadge";
import { States } from "../instances/States";
import { AnchorLink, ConfigLink } from "../links";
import { MissingNodes } from "../MissingNodes";
import { Time } from "../Time";
import { texts } from "./texts";
import { useGrayWords } from "./words";

function Row({ gray }: { gray: GrayGroup }) {
  const t = useTexts(texts);
  const { nameOf, startedBy } = useGrayWords();
  const key = parseKey(gray.address);
  const { change_request: number, keys } = gray;
  return (
    <Paper component="li" withBorder px="sm" py={8} style={{ overflowWrap: "anywhere" }}>
      <Group gap="xs" style={{ rowGap: 2 }}>
        <EnvironmentBadge name={key.env} size="sm" />
        <Text size="sm" fw={600}>
          <ConfigLink to={key} tab="gray">
            {[key.app, key.cluster !== "default" && key.cluster, key.name].filter(Boolean).join(" / ")}
          </ConfigLink>
        </Text>
        {keys.length > 1 && (
          <Text size="sm" c="dimmed">
            {t("more", { count: keys.length - 1 })}
          </Text>
        )}
        <Text size="sm">
          {nameOf(gray)} · {t("instances", { count: gray.instances })}
        </Text>
        <Text size="sm">
          <States counts={gray.states} />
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
        {startedBy(gray)} · <Time at={gray.started} />
        {[gray.comment, gray.problem].map((text) => (text ? ` · ${text}` : "")).join("")}
      </Text>
    </Paper>
  );
}

export function GrayRows({ grays }: { grays: readonly GrayGroup[] }) {
  return (
    <>
      <MissingNodes nodes={grays[0]?.missing_nodes} />
      <Stack component="ul" gap={6} m={0} p={0} style={{ listStyle: "none" }}>
        {grays.map((gray) => (
          <Row key={`${gray.address} ${gray.name}`} gray={gray} />
        ))}
      </Stack>
    </>
  );
}

// The newest ones, with a link to all; nothing if there is none.
export function RunningGrayReleases({ most = 5 }: { most?: number }) {
  const t = useTexts(texts);
  const grays = groupsOf(useQuery(allGrayQuery).data ?? []);
  if (grays.length === 0) return null;
  return (
    <Box component="section" aria-label={t("title")} mb="md">
      <Group justify="space-between" mb="xs">
        <Title order={2}>{t("title")}</Title>
        {grays.length > most && (
          <AnchorLink size="sm" to="/gray">
            {t("all", { number: grays.length })}
          </AnchorLink>
        )}
      </Group>
      <GrayRows grays={grays.slice(0, most)} />
    </Box>
  );
}
