import { useEffectEvent, useLayoutEffect, useRef, useState, type FormEvent } from "react";
import { Alert, Box, Button, Group, SimpleGrid, Stack, Text, TextInput } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import defaultSteps from "virtual:default-steps";

import { createChangeRequest } from "../../../api/changeRequests";
import { putGray, type GrayRelease } from "../../../api/gray";
import { formatAddress, qualifiedConfigName, type ConfigAddress } from "../../../api/address";
import { useCan } from "../../../api/authorization";
import { usePublishRules } from "../../../api/publishRules";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { Editor } from "../../../editor/Editor";
import type { Format } from "../../../editor/types";
import { useMessages } from "../../../i18n";
import { hasSteps, toRuleForm, toChange, withoutSteps } from "./rule";
import { RuleFields } from "./RuleFields";
import { StepFields } from "./StepFields";
import { messages } from "./messages";

interface Props {
  address: ConfigAddress;
  gray?: GrayRelease | undefined; // that is changed; absent: a new one
  text: string; // to begin with; a newer one is taken over until the text is changed here
  format: Format;
  onClose: () => void;
}

export default function GrayForm({ address, gray, text: initialText, format, onClose }: Props) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const navigate = useNavigate();
  const can = useCan();
  const { env, app } = address;
  const { approvals, frozenUntil, steps: required } = usePublishRules()(env, qualifiedConfigName(address));
  // The approvals of a change request also count for changes of its gray release.
  const needsApprovals = approvals > 0 && gray?.change_request === undefined;
  const isBlocked = needsApprovals || frozenUntil !== undefined;
  const isEmergency = isBlocked && can("emergency", { environment: env, application: app });
  const canStart = !isBlocked || isEmergency;
  const [rule, setRule] = useState(() =>
    needsApprovals && !gray ? withoutSteps(toRuleForm(gray, defaultSteps)) : toRuleForm(gray, required ?? defaultSteps),
  );
  const [comment, setComment] = useState(gray?.comment ?? "");
  const [reason, setReason] = useState("");
  const [text, setText] = useState(initialText);
  const getText = useRef(() => text);
  const resetText = () => {
    getText.current = () => initialText;
    setText(initialText);
  };
  // A newer text does not replace what was typed. After a save, the newer text is what was typed.
  const onInitialTextChange = useEffectEvent(() => {
    if ([text, initialText].includes(getText.current())) resetText();
  });
  useLayoutEffect(() => onInitialTextChange(), [initialText]);
  const isHidden = gray !== undefined && text.trim() === "***";

  const save = useMutation({
    mutationFn: () => {
      const content = getText.current();
      const isNewText = !gray || (!isHidden && content !== text);
      return putGray(
        address,
        rule.name.trim(),
        gray,
        {
          ...toChange(rule, gray),
          comment,
          ...(isNewText && { content, format, empty: content.trim() === "" || undefined }),
        },
        isEmergency ? reason : undefined,
      );
    },
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: ["gray"] });
      onClose();
    },
  });
  const propose = useMutation({
    mutationFn: () => {
      const content = getText.current();
      const title = comment.trim().slice(0, 200) || t("request_title", { name: address.name });
      return createChangeRequest(title, "", [
        { address: formatAddress(address), content, format, empty: content.trim() === "" },
      ]);
    },
    onSuccess: ({ number }) => navigate({ to: "/changes/$number", params: { number: String(number) } }),
  });
  const handleSubmit = (event: FormEvent) => {
    event.preventDefault();
    save.mutate();
  };

  return (
    <form onSubmit={handleSubmit} aria-label={t(gray ? "change" : "start")}>
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="xl">
        <Stack gap="sm">
          {isBlocked && (
            <Alert color="yellow" py="xs">
              {t(needsApprovals ? "needs_approvals" : "frozen", { env })}
              {needsApprovals && !isHidden && (
                <Button display="block" mt="xs" size="xs" onClick={() => propose.mutate()} loading={propose.isPending}>
                  {t("open_request")}
                </Button>
              )}
            </Alert>
          )}
          {canStart && (
            <RuleFields
              rule={rule}
              onChange={setRule}
              isNamed={gray !== undefined}
              configs={[formatAddress(address)]}
            />
          )}
          <TextInput
            label={t("comment")}
            value={comment}
            onChange={(event) => setComment(event.currentTarget.value)}
            maxLength={1000}
          />
          {isEmergency && (
            <TextInput
              label={t("emergency_reason")}
              value={reason}
              onChange={(event) => setReason(event.currentTarget.value)}
              maxLength={1000}
              required
            />
          )}
        </Stack>
        <Box miw={0}>
          <Text size="sm" fw={600} mb={4}>
            {t("text")}
          </Text>
          {initialText !== text && (
            <Alert color="yellow" py="xs" mb="xs" role="status">
              <Group justify="space-between">
                {t("newer_text")}
                <Button size="compact-sm" variant="default" onClick={resetText}>
                  {t("take_newer")}
                </Button>
              </Group>
            </Alert>
          )}
          {isHidden ? (
            <Text size="sm">{t("hidden")}</Text>
          ) : (
            <Box
              style={{ border: "1px solid var(--mantine-color-default-border)", borderRadius: 8, overflow: "hidden" }}
            >
              <Editor
                text={text}
                format={format}
                label={`${t("text")}: ${formatAddress(address)}`}
                onChange={(now) => {
                  getText.current = now;
                }}
                height="min(18rem, 60vh)"
              />
            </Box>
          )}
          {/* Automatic steps have no approvals; existing ones can be removed. */}
          {canStart && (!needsApprovals || hasSteps(rule)) && (
            <Box mt="md">
              <StepFields rule={rule} onChange={setRule} />
            </Box>
          )}
        </Box>
      </SimpleGrid>
      {save.error && <ErrorAlert error={save.error} />}
      {propose.error && <ErrorAlert error={propose.error} />}
      <Group justify="flex-end" my="md">
        <Button variant="default" onClick={onClose}>
          {t("cancel")}
        </Button>
        <Button type="submit" color={isEmergency ? "caution" : undefined} loading={save.isPending} disabled={!canStart}>
          {t(gray ? "save" : "start")}
        </Button>
      </Group>
    </form>
  );
}
