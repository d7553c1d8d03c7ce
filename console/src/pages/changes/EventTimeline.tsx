import { Box, Text, Title } from "@mantine/core";

import type { ChangeRequestDetail, ReviewEvent } from "../../api/changeRequests";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./messages";
import { startsThread, CommentText, CommentThread } from "./CommentThread";

// Lists the events of a request. Comments on a config appear with that config instead.
export function EventTimeline({ request }: { request: ChangeRequestDetail }) {
  const t = useMessages(messages);
  const isHere = (event: ReviewEvent) =>
    event.what !== "comment" ||
    (startsThread(event) && !request.configs.some(({ address }) => address === event.address));
  return (
    <section>
      <Title order={2} mb="xs">
        {t("history")}
      </Title>
      <Box component="ul" m={0} p={0} style={{ listStyle: "none" }}>
        {request.events.filter(isHere).map((event) => (
          <Box component="li" key={event.id} py={4}>
            {event.address && (
              <Text size="xs" c="dimmed" className="mono" style={{ overflowWrap: "anywhere" }}>
                {event.address}
              </Text>
            )}
            {startsThread(event) ? (
              <CommentThread request={request} first={event} />
            ) : (
              <>
                <Text size="sm">
                  <b>{event.user}</b> {t(`event_${event.what}`)}{" "}
                  <Text span size="xs" c="dimmed">
                    <RelativeTime at={event.time} />
                  </Text>
                </Text>
                {event.text && (
                  <Box ml="md">
                    <CommentText event={event} />
                  </Box>
                )}
              </>
            )}
          </Box>
        ))}
      </Box>
    </section>
  );
}
