import { useState } from "react";
import { Alert, Button, Group, Text, Textarea } from "@mantine/core";
import { getHotkeyHandler } from "@mantine/hooks";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import {
  reviewChangeRequest,
  updateChangeRequest,
  type ChangeRequestDetail,
  type RequestPermissions,
} from "../../api/changeRequests";
import { useUser } from "../../api/session";
import { ErrorAlert } from "../../components/ErrorAlert";
import { useMessages } from "../../i18n";
import { buttonVariant, type NextStep } from "./nextStep";
import { messages } from "./messages";

// The user who created an access key counts as an author of what the key writes.
function isAuthorByKey({ author, authors, configs, events }: ChangeRequestDetail, user: string) {
  const editors = events.filter(({ what }) => what === "update").map((event) => event.user);
  const writers = [author, ...configs.map((config) => config.author), ...editors];
  return !writers.includes(user) && authors.some((name) => name.startsWith("key:"));
}

interface ApproveProps {
  revision: number;
  isReady: boolean;
  next: NextStep;
  onApprove: () => void;
}

// The page follows the request: an approval is of contents that the user has had time to read.
function ApproveButton({ revision, isReady, next, onApprove }: ApproveProps) {
  const t = useMessages(messages);
  const [seen, setSeen] = useState(revision);
  return (
    <>
      <Button variant={buttonVariant("approve", next)} disabled={revision !== seen || !isReady} onClick={onApprove}>
        {t("approve")}
      </Button>
      {revision !== seen && (
        <Alert color="yellow" py="xs" w="100%">
          <Group gap="sm">
            {t("newer")}
            <Button size="compact-sm" variant="default" onClick={() => setSeen(revision)}>
              {t("newer_seen")}
            </Button>
          </Group>
        </Alert>
      )}
    </>
  );
}

interface Props {
  request: ChangeRequestDetail; // not closed
  permissions: RequestPermissions;
  next: NextStep;
  isShown: boolean; // all differences are on the page
}

export function ReviewForm({ request, permissions, next, isShown }: Props) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const { name: user } = useUser();
  const [text, setText] = useState("");
  const isEmpty = text.trim() === "";
  const send = useMutation({
    mutationFn: async (action: "comment" | "approve" | "send_back" | "request_review_again") => {
      const configs = request.configs.filter((config) => !config.masked || config.delete).map(({ address }) => address);
      if (action === "approve") await reviewChangeRequest(request, { verdict: action, text, configs });
      else if (action !== "request_review_again") await reviewChangeRequest(request, { verdict: action, text });
      else if (!isEmpty) await reviewChangeRequest(request, { verdict: "comment", text });
      setText("");
      if (action === "request_review_again") await updateChangeRequest(request, {});
    },
    onSettled: () => client.invalidateQueries({ queryKey: ["change-requests"] }),
  });
  const isSentBack = request.status === "sent_back";
  const needsOthers = request.authors.includes(user) && Boolean(request.approvals_missing);
  const canComment = !isEmpty && !send.isPending;
  return (
    <section>
      <Textarea
        label={t(isSentBack ? "answer" : "review_title")}
        placeholder={t(isSentBack ? "answer_hint" : "review_hint")}
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
        onKeyDown={getHotkeyHandler([["mod+Enter", () => canComment && send.mutate("comment")]])}
        maxLength={10_000}
        autosize
        minRows={2}
      />
      {send.error && <ErrorAlert error={send.error} />}
      <Group justify="flex-end" mt="xs" gap="xs">
        {!isSentBack && (needsOthers || permissions.needsRevealPermission) && (
          <Text size="sm" c="dimmed" flex="1 1 200px">
            {t(permissions.needsRevealPermission ? "needs_reveal" : isAuthorByKey(request, user) ? "own_key" : "own")}
          </Text>
        )}
        <Button variant={buttonVariant("comment", next)} disabled={!canComment} onClick={() => send.mutate("comment")}>
          {t("comment")}
        </Button>
        {isSentBack && permissions.canEdit && (
          <Button
            variant={buttonVariant("request_review_again", next)}
            disabled={send.isPending}
            onClick={() => send.mutate("request_review_again")}
          >
            {t("request_review_again")}
          </Button>
        )}
        {permissions.canSendBack && (
          <Button variant="default" disabled={!canComment} onClick={() => send.mutate("send_back")}>
            {t("send_back")}
          </Button>
        )}
        {permissions.canApprove && (
          <ApproveButton
            revision={request.revision}
            next={next}
            isReady={isShown && !send.isPending}
            onApprove={() => send.mutate("approve")}
          />
        )}
      </Group>
    </section>
  );
}
