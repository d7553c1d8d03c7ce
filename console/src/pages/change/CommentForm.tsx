import { useEffect, useRef, useState, type ReactNode } from "react";
import { Button, Group, Textarea } from "@mantine/core";
import { getHotkeyHandler } from "@mantine/hooks";

import type { Change, Review } from "../../api/changes";
import { ErrorAlert } from "../../components/ErrorAlert";
import { useMessages } from "../../i18n";
import { messages } from "./messages";
import { useReview } from "./useReview";

interface Props {
  change: Change;
  target: Pick<Review, "address" | "line" | "thread">;
  label: string;
  onClose: () => void;
  children?: ReactNode; // further fields
}

// A new comment on a config, or a reply.
export function CommentForm({ change, target, label, onClose, children }: Props) {
  const t = useMessages(messages);
  const [text, setText] = useState("");
  const review = useReview(change);
  const field = useRef<HTMLTextAreaElement>(null);
  useEffect(() => field.current?.focus(), []); // autoFocus is too early inside a difference
  const isReady = text.trim() !== "" && !review.isPending;
  const send = () => isReady && review.mutate({ verdict: "comment", text, ...target }, { onSuccess: onClose });
  return (
    <div>
      <Textarea
        ref={field}
        aria-label={label}
        placeholder={t("comment_hint")}
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
        onKeyDown={getHotkeyHandler([["mod+Enter", send]])}
        autosize
        minRows={2}
      />
      {review.error && <ErrorAlert error={review.error} />}
      <Group gap="xs" mt={6} justify="flex-end">
        {children}
        <Button size="xs" variant="default" onClick={onClose}>
          {t("cancel")}
        </Button>
        <Button size="xs" variant="light" onClick={send} loading={review.isPending} disabled={!text.trim()}>
          {t("add_comment")}
        </Button>
      </Group>
    </div>
  );
}
