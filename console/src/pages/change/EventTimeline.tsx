import { Box, Text, Title } from "@mantine/core";

import type { Change, TimelineEvent } from "../../api/changes";
import { formatError } from "../../api/errors";
import { ChangeLink } from "../../components/changes/ChangeLink";
import { Actor } from "../../components/names";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./messages";
import { startsThread, CommentText, CommentThread } from "./CommentThread";

const verbs = [
  ...(["open", "update", "reviewers", "approve", "send_back", "close", "schedule", "unschedule"] as const),
  ...(["wait", "pause", "resume", "stop", "publish", "fail", "roll_back"] as const),
];

const setsAudience = ({ action }: TimelineEvent) => action === "start" || action === "step";

function Entry({ change, event }: { change: Change; event: TimelineEvent }) {
  const t = useMessages(messages);
  const { action, text = "" } = event;
  const verb = verbs.find((verb) => verb === action);
  const isStep = setsAudience(event);
  // An event has only the percentage. The labels and addresses are known for the latest.
  const { labels = [], ip_ranges: ranges = [] } = change.audience ?? {};
  const some = [...labels, ...ranges].join(", ");
  const step =
    event !== change.events?.findLast(setsAudience) ? "event_earlier_step" : some ? "event_step_of" : "event_step";
  const other = ["roll_back", "wait"].includes(action) && /^\d+$/.test(text) ? Number(text) : 0;
  const isFromNode = action === "schedule" || action === "fail";
  // An event has only the English sentence, but the change has its latest problem in a form that can be translated.
  const problem = text === change.problem ? change.problem_error : undefined;
  const isStop = text.startsWith("{") && ["pause", "stop", "fail", "roll_back"].includes(action);
  return (
    <>
      <Text size="sm">
        <b>
          <Actor name={["system", "restore"].includes(event.user) ? "config-center" : event.user} />
        </b>{" "}
        {isStep
          ? t(Number(text) ? step : action === "start" ? "event_start" : "event_members", { percent: text, some })
          : verb
            ? t(`event_${verb}`)
            : action}{" "}
        {other > 0 && (
          <>
            · <ChangeLink number={other} underline="always" />{" "}
          </>
        )}
        <Text span size="xs" c="dimmed">
          <RelativeTime at={event.time} />
        </Text>
      </Text>
      {text && !isStep && !isStop && !other && (
        <Box ml="md">
          <CommentText event={isFromNode ? { ...event, text: formatError(problem ?? { message: text }) } : event} />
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
            {startsThread(event) ? (
              <CommentThread change={change} first={event} />
            ) : (
              <Entry change={change} event={event} />
            )}
          </Box>
        ))}
      </Box>
    </section>
  );
}
