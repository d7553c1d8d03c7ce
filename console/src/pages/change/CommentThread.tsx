import { use, useState } from "react";
import { Badge, Button, Code, Group, Paper, Stack, Text } from "@mantine/core";

import type { Change, TimelineEvent } from "../../api/changes";
import { Actor } from "../../components/names";
import { notifyError } from "../../components/notify";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { CommentForm } from "./CommentForm";
import { messages } from "./messages";
import { TypedTexts } from "./typedTexts";
import { useReview } from "./useReview";

export const startsThread = (event: TimelineEvent) => event.action === "comment" && !event.thread;

export function CommentText({ event }: { event: TimelineEvent }) {
  const t = useMessages(messages);
  return (
    <Text
      size="sm"
      c={event.masked ? "dimmed" : undefined}
      style={{ whiteSpace: "pre-wrap", overflowWrap: "anywhere" }}
    >
      {event.masked ? t("masked_comment") : event.text}
    </Text>
  );
}

interface Props {
  change: Change;
  first: TimelineEvent;
  isAtLine?: boolean; // it stands below its line, so it need not quote it
}

// A comment with its replies. A resolved one is folded.
export function CommentThread({ change, first, isAtLine }: Props) {
  const t = useMessages(messages);
  const review = useReview(change);
  const name = `reply ${first.id}`;
  const [isReplying, setReplying] = useState(use(TypedTexts).has(name));
  const [isUnfolded, setUnfolded] = useState(false);
  const { id: thread, resolved_by: resolver } = first;
  const comments = (change.events ?? []).filter((event) => event.id === thread || event.thread === thread);
  const isShown = !resolver || isUnfolded || isReplying;
  const line = isAtLine ? undefined : (first.current_line ?? first.line);
  const resolve = () =>
    review.mutate({ verdict: resolver ? "unresolve" : "resolve", thread }, { onError: notifyError });
  return (
    <Paper component="article" aria-label={t("thread", { name: first.user })} withBorder p="xs">
      <Stack gap={6}>
        {(line || first.outdated || resolver) && (
          <Group gap="xs">
            {line && <Badge color="gray">{t("line", { line })}</Badge>}
            {first.outdated && <Badge color="caution">{t("outdated")}</Badge>}
            {resolver && <Badge color="teal">{t("resolved_by", { name: resolver })}</Badge>}
            {resolver && (
              <Button
                size="compact-sm"
                variant="subtle"
                aria-expanded={isShown}
                onClick={() => setUnfolded(!isUnfolded)}
              >
                {t("comment_count", { count: comments.length })}
              </Button>
            )}
          </Group>
        )}
        {isShown && line && first.quote && <Code style={{ overflowWrap: "anywhere" }}>{first.quote}</Code>}
        {isShown &&
          comments.map((event) => (
            <div key={event.id}>
              <Text size="sm">
                <b>
                  <Actor name={event.user} />
                </b>{" "}
                <Text span size="xs" c="dimmed">
                  <RelativeTime at={event.time} />
                </Text>
              </Text>
              <CommentText event={event} />
            </div>
          ))}
        {isReplying && (
          <CommentForm
            change={change}
            target={{ thread }}
            name={name}
            label={t("reply")}
            onClose={() => setReplying(false)}
          />
        )}
        {isShown && !isReplying && change.can_comment && (
          <Group gap="xs">
            <Button size="compact-sm" variant="default" onClick={() => setReplying(true)}>
              {t("reply")}
            </Button>
            <Button size="compact-sm" variant="default" onClick={resolve} loading={review.isPending}>
              {t(resolver ? "unresolve" : "resolve")}
            </Button>
          </Group>
        )}
      </Stack>
    </Paper>
  );
}
