import { useState } from "react";
import { Alert, Button, Group, Text, Textarea } from "@mantine/core";
import { getHotkeyHandler } from "@mantine/hooks";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { reviewRequest, updateRequest, type OpenedRequest, type RequestRights } from "../../api/changeRequests";
import { useUser } from "../../api/session";
import { Failure } from "../../components/Failure";
import { useTexts } from "../../i18n";
import { variantOf, type Step } from "./nextStep";
import { texts } from "./texts";

// The user who created an access key counts as an author of what the key writes.
function isAuthorByKey({ author, authors, configs, events }: OpenedRequest, user: string) {
  const editors = events.filter(({ what }) => what === "update").map((event) => event.user);
  const writers = [author, ...configs.map((config) => config.author), ...editors];
  return !writers.includes(user) && authors.some((name) => name.startsWith("key:"));
}

interface ApproveProps {
  revision: number;
  isReady: boolean;
  next: Step;
  approve: () => void;
}

// The page follows the request: an approval is of contents that the user has had time to read.
function Approve({ revision, isReady, next, approve }: ApproveProps) {
  const t = useTexts(texts);
  const [seen, setSeen] = useState(revision);
  return (
    <>
      <Button variant={variantOf("approve", next)} disabled={revision !== seen || !isReady} onClick={approve}>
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
  request: OpenedRequest; // not closed
  rights: RequestRights;
  next: Step;
  isShown: boolean; // all differences are on the page
}

export function ReviewForm({ request, rights, next, isShown }: Props) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const { name: user } = useUser();
  const [text, setText] = useState("");
  const isEmpty = text.trim() === "";
  const send = useMutation({
    mutationFn: async (action: "comment" | "approve" | "send_back" | "ask_again") => {
      const configs = request.configs.filter((config) => !config.masked || config.delete).map(({ address }) => address);
      if (action === "approve") await reviewRequest(request, { verdict: action, text, configs });
      else if (action !== "ask_again") await reviewRequest(request, { verdict: action, text });
      else if (!isEmpty) await reviewRequest(request, { verdict: "comment", text });
      setText("");
      if (action === "ask_again") await updateRequest(request, {});
    },
    onSettled: () => client.invalidateQueries({ queryKey: ["change-requests"] }),
  });
  const isSentBack = request.status === "sent_back";
  const needsOthers = request.authors.includes(user) && Boolean(request.approvals_missing);
  const mayComment = !isEmpty && !send.isPending;
  return (
    <section>
      <Textarea
        label={t(isSentBack ? "answer" : "review_title")}
        placeholder={t(isSentBack ? "answer_hint" : "review_hint")}
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
        onKeyDown={getHotkeyHandler([["mod+Enter", () => mayComment && send.mutate("comment")]])}
        maxLength={10_000}
        autosize
        minRows={2}
      />
      {send.error && <Failure error={send.error} />}
      <Group justify="flex-end" mt="xs" gap="xs">
        {!isSentBack && (needsOthers || rights.lacksReveal) && (
          <Text size="sm" c="dimmed" flex="1 1 200px">
            {t(rights.lacksReveal ? "lacks_reveal" : isAuthorByKey(request, user) ? "own_key" : "own")}
          </Text>
        )}
        <Button variant={variantOf("comment", next)} disabled={!mayComment} onClick={() => send.mutate("comment")}>
          {t("comment")}
        </Button>
        {isSentBack && rights.mayEdit && (
          <Button
            variant={variantOf("ask_again", next)}
            disabled={send.isPending}
            onClick={() => send.mutate("ask_again")}
          >
            {t("ask_again")}
          </Button>
        )}
        {rights.maySendBack && (
          <Button variant="default" disabled={!mayComment} onClick={() => send.mutate("send_back")}>
            {t("send_back")}
          </Button>
        )}
        {rights.mayApprove && (
          <Approve
            revision={request.revision}
            next={next}
            isReady={isShown && !send.isPending}
            approve={() => send.mutate("approve")}
          />
        )}
      </Group>
    </section>
  );
}
