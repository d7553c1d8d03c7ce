import { useEffect, useRef, useState, type ReactNode } from "react";
import { Button, Group, Textarea } from "@mantine/core";
import { getHotkeyHandler } from "@mantine/hooks";

import type { OpenedRequest } from "../../api/changeRequests";
import type { Schemas } from "../../api/client";
import { Failure } from "../../components/Failure";
import { useTexts } from "../../i18n";
import { texts } from "./texts";
import { useReview } from "./useReview";

interface Props {
  request: OpenedRequest;
  about: Pick<Schemas["Review"], "address" | "line" | "thread">;
  label: string;
  close: () => void;
  children?: ReactNode; // further fields
}

// A new comment on a config, or a reply.
export function CommentForm({ request, about, label, close, children }: Props) {
  const t = useTexts(texts);
  const [text, setText] = useState("");
  const review = useReview(request);
  const field = useRef<HTMLTextAreaElement>(null);
  useEffect(() => field.current?.focus(), []); // autoFocus is too early inside a difference
  const isReady = text.trim() !== "" && !review.isPending;
  const send = () => isReady && review.mutate({ verdict: "comment", text, ...about }, { onSuccess: close });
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
      {review.error && <Failure error={review.error} />}
      <Group gap="xs" mt={6} justify="flex-end">
        {children}
        <Button size="xs" variant="default" onClick={close}>
          {t("cancel")}
        </Button>
        <Button size="xs" variant="light" onClick={send} loading={review.isPending} disabled={!text.trim()}>
          {t("add_comment")}
        </Button>
      </Group>
    </div>
  );
}
