import { Alert, Code, Stack, Text } from "@mantine/core";
import { IconAlertOctagon, IconInfoCircle } from "@tabler/icons-react";

import { hasFailed, isFailing, type Change } from "../../api/changes";
import { ChangeLink } from "../../components/changes/ChangeLink";
import { useChangeFormatters } from "../../components/changes/formatters";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// Why the change was stopped or paused, has failed or was rolled back, what it rolls back, and what instances read now.
export function Outcome({ change }: { change: Change }) {
  const t = useMessages(messages);
  const { formatStatus, formatStop } = useChangeFormatters();
  const { color } = formatStatus(change);
  const { state, stop, rolled_back_by: rollback, restored_by: restorer, rolls_back: undone = [] } = change;
  if (!stop && !rollback && undone.length === 0) return null;
  const successor = stop?.superseded_by || rollback;
  const notes = [
    stop?.text_hidden && t("text_hidden"),
    stop?.inconclusive && t("inconclusive"),
    stop?.spared_count && state !== "published" && t("spared", { count: stop.spared_count }),
    (isFailing(change) || state === "paused" || stop?.rollback_withheld === "not_cause") &&
      stop?.rollback_withheld &&
      t(`withheld_${stop.rollback_withheld}`),
    isFailing(change) && t("still_live"),
    stop?.persists && t("persists"),
    !successor && (state === "stopped" || state === "rolled_back") && t("nothing_published"),
  ].filter(Boolean);
  return (
    <Alert
      color={color === "failure" || color === "caution" ? color : "gray"}
      icon={hasFailed(change) ? <IconAlertOctagon /> : <IconInfoCircle />}
      title={stop && formatStop(change)}
      role="status"
      styles={{ body: { minWidth: 0, overflowWrap: "anywhere" }, label: { whiteSpace: "normal" } }}
    >
      <Stack gap={6}>
        {/* What a program has sent is shown as text, and cannot change the direction of the words around it. */}
        {stop?.text && stop.kind === "refused" && (
          <Code block style={{ whiteSpace: "pre-wrap" }}>
            <bdi>{stop.text}</bdi>
          </Code>
        )}
        {stop?.instances && stop.instances.length > 1 && (
          <Text size="sm" className="mono">
            {stop.instances.join(", ")}
            {stop.instances.length < (stop.instance_count ?? 0) && ", …"}
          </Text>
        )}
        <Text size="sm" component="div" hidden={notes.length === 0}>
          {notes.map((note, index) => (
            <div key={index}>{note}</div>
          ))}
        </Text>
        <Text size="sm" hidden={!stop && !successor}>
          {stop && <RelativeTime at={stop.time} />}
          {stop && Boolean(successor) && " · "}
          {successor ? (
            <ChangeLink number={successor} underline="always">
              {t(stop?.superseded_by ? "superseded_by" : "rolled_back_by", { number: successor })}
            </ChangeLink>
          ) : null}
        </Text>
        {restorer && (
          <Text size="sm" fw={600}>
            <ChangeLink number={restorer} underline="always">
              {t("restored_by", { number: restorer })}
            </ChangeLink>
          </Text>
        )}
        {undone.map((number) => (
          <Text key={number} size="sm">
            <ChangeLink number={number} underline="always">
              {t("rolls_back", { number })}
            </ChangeLink>
          </Text>
        ))}
      </Stack>
    </Alert>
  );
}
