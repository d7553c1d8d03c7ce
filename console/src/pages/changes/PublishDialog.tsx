import { useState, type FormEvent } from "react";
import { Alert, Button, Group, Modal, SegmentedControl, Stack, Text, TextInput } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import defaultSteps from "virtual:default-steps";

import { getRequestConfigNames, publishChangeRequest, type ChangeRequestDetail } from "../../api/changeRequests";
import { usePublishRules } from "../../api/publishRules";
import { ErrorAlert } from "../../components/ErrorAlert";
import { StepsNotice, useAnnounceRollout } from "../../components/gray/rollouts";
import { useMessages } from "../../i18n";
import { toRuleForm, toChange, withoutSteps } from "../config/gray/rule";
import { RuleFields } from "../config/gray/RuleFields";
import { StepFields } from "../config/gray/StepFields";
import { messages as grayMessages } from "../config/gray/messages";
import { usePublishBlockers } from "./usePublishBlockers";
import { messages } from "./messages";

interface Props {
  request: ChangeRequestDetail;
  canPublishEmergency: boolean;
  onClose: () => void;
}

type When = "now" | "later" | "gray";

// Publishes a request now, later or as a gray release. An emergency publish bypasses approvals and freezes.
export function PublishDialog({ request, canPublishEmergency, onClose }: Props) {
  const t = useMessages(messages);
  const tGray = useMessages(grayMessages);
  const client = useQueryClient();
  const blockers = usePublishBlockers(request);
  const isOutdated = request.configs.some((config) => config.outdated);
  const [when, setWhen] = useState<When>("now");
  const isLater = when === "later";
  const [at, setAt] = useState("");
  const announceRollout = useAnnounceRollout();
  const apps = getRequestConfigNames(request);
  const { steps } = usePublishRules()(request.environment, ...apps);
  const [input, setRule] = useState(toRuleForm(undefined, steps ?? defaultSteps));
  const needsApprovals = Boolean(request.approvals_missing); // automatic steps need them
  const rule = needsApprovals ? withoutSteps(input) : input;
  // The other instances keep what is published.
  const canBeGray = request.configs.every((config) => !config.delete && config.published_release > 0);
  const [reason, setReason] = useState("");
  const isBlocked = !isLater && blockers.length > 0;
  const isEmergency = isBlocked && canPublishEmergency && !isOutdated;

  const publish = useMutation({
    mutationFn: () => {
      const options = {
        now: () => ({}),
        later: () => ({ at: new Date(at).toISOString() }),
        gray: () => ({
          gray: { name: rule.name.trim(), ...toChange(rule) },
        }),
      }[when]();
      return publishChangeRequest(request, options, isEmergency ? reason : undefined);
    },
    onSuccess: (done) => {
      // The page of the request shows the picture of its rollout itself.
      if ("published" in done && Array.isArray(done.published)) announceRollout({ published: done.published });
      onClose();
    },
    onSettled: () => client.invalidateQueries({ queryKey: ["change-requests"] }),
  });
  const handleSubmit = (event: FormEvent) => {
    event.preventDefault();
    publish.mutate();
  };
  return (
    <Modal opened onClose={onClose} title={t("publish")} size={when === "gray" ? "lg" : "md"}>
      <form onSubmit={handleSubmit}>
        <Stack gap="md">
          <SegmentedControl
            aria-label={t("when")}
            value={when}
            onChange={(value) => setWhen(value as When)}
            data={[
              { value: "now", label: t("publish_now") },
              { value: "later", label: t("publish_at") },
              ...(canBeGray ? [{ value: "gray", label: t("publish_gray") }] : []),
            ]}
          />
          {isLater && (
            <TextInput
              type="datetime-local"
              label={t("at")}
              value={at}
              onChange={(event) => setAt(event.currentTarget.value)}
              required
            />
          )}
          {when === "gray" && (
            <>
              <RuleFields
                rule={rule}
                onChange={setRule}
                configs={request.configs.map(({ address }) => address)}
                group={request.number}
              />
              {!needsApprovals && <StepFields rule={rule} onChange={setRule} />}
              <Text size="sm" c="dimmed">
                {tGray("request_help")}
              </Text>
            </>
          )}
          {when !== "gray" && !isEmergency && <StepsNotice environments={[request.environment]} apps={apps} />}
          {blockers.length > 0 && (
            <Alert color="yellow" py="xs">
              {blockers.map((item) => (
                <div key={item}>{item}</div>
              ))}
            </Alert>
          )}
          {isEmergency && (
            <>
              <TextInput
                label={t("emergency_reason")}
                value={reason}
                onChange={(event) => setReason(event.currentTarget.value)}
                maxLength={1000}
                required
              />
              <Text size="sm" c="dimmed">
                {t("emergency_help")}
              </Text>
            </>
          )}
          {publish.error && <ErrorAlert error={publish.error} />}
          <Group justify="end">
            <Button variant="default" onClick={onClose}>
              {t("cancel")}
            </Button>
            <Button
              type="submit"
              color={isEmergency ? "caution" : undefined}
              loading={publish.isPending}
              disabled={isBlocked && !isEmergency}
            >
              {t(isEmergency ? "emergency" : "publish")}
            </Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
