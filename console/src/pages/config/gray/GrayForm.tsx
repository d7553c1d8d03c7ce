import { useEffectEvent, useLayoutEffect, useRef, useState, type FormEvent } from "react";
import { Alert, Box, Button, Group, SimpleGrid, Stack, Text, TextInput } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import defaultSteps from "virtual:default-steps";

import { openRequest } from "../../../api/changeRequests";
import { putGray, type Gray } from "../../../api/gray";
import { formatKey, inApplication, type ConfigKey } from "../../../api/keys";
import { useMay } from "../../../api/rights";
import { useRules } from "../../../api/rules";
import { Failure } from "../../../components/Failure";
import { Editor } from "../../../editor/Editor";
import type { Format } from "../../../editor/types";
import { useTexts } from "../../../i18n";
import { hasSteps, ruleOf, toChange, withoutSteps } from "./rule";
import { RuleFields } from "./RuleFields";
import { StepFields } from "./StepFields";
import { texts } from "./texts";

interface Props {
  configKey: ConfigKey;
  gray?: Gray | undefined; // that is changed; absent: a new one
  text: string; // to begin with; a newer one is taken over until the text is changed here
  format: Format;
  close: () => void;
}

export default function GrayForm({ configKey, gray, text: given, format, close }: Props) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const navigate = useNavigate();
  const may = useMay();
  const { env, app } = configKey;
  const { approvals, frozenUntil, steps: required } = useRules()(env, inApplication(configKey));
  // The approvals of a change request also count for changes of its gray release.
  const needsApprovals = approvals > 0 && gray?.change_request === undefined;
  const isBlocked = needsApprovals || frozenUntil !== undefined;
  const isEmergency = isBlocked && may("emergency", { environment: env, application: app });
  const mayStart = !isBlocked || isEmergency;
  const [rule, setRule] = useState(() =>
    needsApprovals && !gray ? withoutSteps(ruleOf(gray, defaultSteps)) : ruleOf(gray, required ?? defaultSteps),
  );
  const [comment, setComment] = useState(gray?.comment ?? "");
  const [reason, setReason] = useState("");
  const [text, setText] = useState(given);
  const typed = useRef(() => text);
  const takeGiven = () => {
    typed.current = () => given;
    setText(given);
  };
  // A newer text does not replace what was typed. After a save, the newer text is what was typed.
  const onGiven = useEffectEvent(() => {
    if ([text, given].includes(typed.current())) takeGiven();
  });
  useLayoutEffect(() => onGiven(), [given]);
  const isHidden = gray !== undefined && text.trim() === "***";

  const save = useMutation({
    mutationFn: () => {
      const content = typed.current();
      const isNewText = !gray || (!isHidden && content !== text);
      return putGray(
        configKey,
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
      close();
    },
  });
  const propose = useMutation({
    mutationFn: () => {
      const content = typed.current();
      const title = comment.trim().slice(0, 200) || t("request_title", { name: configKey.name });
      return openRequest(title, "", [{ address: formatKey(configKey), content, format, empty: content.trim() === "" }]);
    },
    onSuccess: ({ number }) => navigate({ to: "/changes/$number", params: { number: String(number) } }),
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    save.mutate();
  };

  return (
    <form onSubmit={submit} aria-label={t(gray ? "change" : "start")}>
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
          {mayStart && (
            <RuleFields rule={rule} change={setRule} isNamed={gray !== undefined} keys={[formatKey(configKey)]} />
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
          {given !== text && (
            <Alert color="yellow" py="xs" mb="xs" role="status">
              <Group justify="space-between">
                {t("newer_text")}
                <Button size="compact-sm" variant="default" onClick={takeGiven}>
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
                label={`${t("text")}: ${formatKey(configKey)}`}
                onChange={(now) => {
                  typed.current = now;
                }}
                height="min(18rem, 60vh)"
              />
            </Box>
          )}
          {/* Automatic steps have no approvals; existing ones can be removed. */}
          {mayStart && (!needsApprovals || hasSteps(rule)) && (
            <Box mt="md">
              <StepFields rule={rule} change={setRule} />
            </Box>
          )}
        </Box>
      </SimpleGrid>
      {save.error && <Failure error={save.error} />}
      {propose.error && <Failure error={propose.error} />}
      <Group justify="flex-end" my="md">
        <Button variant="default" onClick={close}>
          {t("cancel")}
        </Button>
        <Button type="submit" color={isEmergency ? "caution" : undefined} loading={save.isPending} disabled={!mayStart}>
          {t(gray ? "save" : "start")}
        </Button>
      </Group>
    </form>
  );
}
