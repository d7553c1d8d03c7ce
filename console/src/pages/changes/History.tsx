import { Box, Text, Title } from "@mantine/core";

import type { OpenedRequest, ReviewEvent } from "../../api/changeRequests";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { texts } from "./texts";
import { beginsThread, Said, Thread } from "./Thread";

// All that has happened to a request. Comments on its configs stand at these.
export function History({ request }: { request: OpenedRequest }) {
  const t = useTexts(texts);
  const isHere = (event: ReviewEvent) =>
    event.what !== "comment" || (beginsThread(event) && !request.configs.some(({ address }) => address === event.address));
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
            {beginsThread(event) ? (
              <Thread request={request} first={event} />
            ) : (
              <>
                <Text size="sm">
                  <b>{event.user}</b> {t(`event_${event.what}`)}{" "}
                  <Text span size="xs" c="dimmed">
                    <Time at={event.time} />
                  </Text>
                </Text>
                {event.text && (
                  <Box ml="md">
                    <Said event={event} />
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
