import { Box, Text, Title } from "@mantine/core";

import type { Change, TimelineEvent } from "../../api/changes";
import { Actor } from "../../components/names";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./messages";
import { startsThread, CommentText, CommentThread } from "./CommentThread";

const verbs = [
  ...(["open", "update", "reviewers", "approve", "send_back", "close", "schedule", "unschedule"] as const),
  ...(["wait", "pause", "resume", "stop", "publish", "fail", "roll_back"] as const),
];

function Entry({ event }: { event: TimelineEvent }) {
  const t = useMessages(messages);
  const { action, text = "" } = event;
  const verb = verbs.find((verb) => verb === action);
  const isStep = action === "start" || action === "step";
  const isStop = text.startsWith("{") && ["pause", "stop", "fail", "roll_back"].includes(action);
  return (
    <>
      <Text size="sm">
        <b>
          <Actor name={["system", "restore"].includes(event.user) ? "config-center" : event.user} />
        </b>{" "}
        {isStep
          ? t(Number(text) ? "event_step" : action === "start" ? "event_start" : "event_members", { percent: text })
          : verb
            ? t(`event_${verb}`)
            : action}{" "}
        <Text span size="xs" c="dimmed">
          <RelativeTime at={event.time} />
        </Text>
      </Text>
      {text && !isStep && !isStop && (
        <Box ml="md">
          <CommentText event={event} />
        </Box>
      )}
    </>
  );
}

// Lists the events of a change. Comments on a config appear with that config instead.
export function EventTimeline({ change }: { change: Change }) {
  const t = useMessages(messages);
  const isHere = (event: TimelineEvent) =>
    event.action !== "comment" ||
    (startsThread(event) && !change.edits.some(({ address }) => address === event.address));
  const events = change.events?.filter(isHere) ?? [];
  if (events.length === 0) return null;
  return (
    <section>
      <Title order={2} mb="xs">
        {t("history")}
      </Title>
      <Box component="ul" m={0} p={0} style={{ listStyle: "none" }}>
        {events.map((event) => (
          <Box component="li" key={event.id} py={4}>
            {event.address && (
              <Text size="xs" c="dimmed" className="mono" style={{ overflowWrap: "anywhere" }}>
                {event.address}
              </Text>
            )}
            {startsThread(event) ? <CommentThread change={change} first={event} /> : <Entry event={event} />}
          </Box>
        ))}
      </Box>
    </section>
  );
}
