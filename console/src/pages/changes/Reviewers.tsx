import { useState } from "react";
import { Badge, Button, Group, Stack, TagsInput, Text, Title } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { IconCheck } from "@tabler/icons-react";

import { isClosed, updateRequest, type OpenedRequest } from "../../api/changeRequests";
import { Failure } from "../../components/Failure";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

const mostNamed = 12; // of the users who could approve; the field offers the others

function Choose({ request, close }: { request: OpenedRequest; close: () => void }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [reviewers, setReviewers] = useState(request.reviewers ?? []);
  const save = useMutation({
    mutationFn: () => updateRequest(request, { reviewers }),
    onSuccess: () => client.invalidateQueries({ queryKey: ["change-requests"] }).then(close),
  });
  return (
    <>
      <Group gap="xs" justify="flex-end">
        <Button size="xs" variant="default" onClick={close}>
          {t("cancel")}
        </Button>
        <Button size="xs" variant="light" onClick={() => save.mutate()} loading={save.isPending}>
          {t("ask_reviewers")}
        </Button>
      </Group>
      <TagsInput
        aria-label={t("reviewers")}
        data={request.possible_approvers ?? []}
        value={reviewers}
        onChange={setReviewers}
        maxTags={20}
        autoFocus
      />
      {save.error && <Failure error={save.error} />}
    </>
  );
}

// Who is asked, who has approved, and who else could.
export function Reviewers({ request, mayEdit }: { request: OpenedRequest; mayEdit: boolean }) {
  const t = useTexts(texts);
  const [isChoosing, setChoosing] = useState(false);
  const { approvals, reviewers = [], possible_approvers: possible = [] } = request;
  const named = [...new Set([...approvals, ...reviewers])];
  const others = possible.filter((name) => !named.includes(name));
  const names = others.slice(0, mostNamed).join(", ") + (others.length > mostNamed ? ", …" : "");
  if (isClosed(request) && named.length === 0) return null;
  return (
    <Stack component="section" aria-label={t("reviewers")} gap="xs">
      <Group justify="space-between">
        <Title order={2} fz="sm">
          {t("reviewers")}
        </Title>
        {mayEdit && request.status === "open" && possible.length > 0 && !isChoosing && (
          <Button size="compact-sm" variant="default" onClick={() => setChoosing(true)}>
            {t("choose_reviewers")}
          </Button>
        )}
      </Group>
      {isChoosing && <Choose request={request} close={() => setChoosing(false)} />}
      {named.map((name) => (
        <Group key={name} gap="xs">
          <Text size="sm" fw={600}>
            {name}
          </Text>
          {approvals.includes(name) ? (
            <Badge color="teal" leftSection={<IconCheck size={12} />}>
              {t("has_approved")}
            </Badge>
          ) : (
            <Badge color="gray">{t("is_asked")}</Badge>
          )}
        </Group>
      ))}
      {!isClosed(request) && (possible.length === 0 || others.length > 0) && (
        <Text size="sm" c="dimmed">
          {possible.length === 0
            ? t("no_approver")
            : t(named.length > 0 ? "could_approve_too" : "could_approve", { names })}
        </Text>
      )}
    </Stack>
  );
}
