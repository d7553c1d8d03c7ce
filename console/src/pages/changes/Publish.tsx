import { useState, type FormEvent } from "react";
import { Alert, Button, Group, Modal, SegmentedControl, Stack, Text, TextInput } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import defaultSteps from "virtual:default-steps";

import { configsOf, publishRequest, type OpenedRequest } from "../../api/changeRequests";
import { useRules } from "../../api/rules";
import { Failure } from "../../components/Failure";
import { StepsNotice, useFollowRollout } from "../../components/gray/rollouts";
import { useTexts } from "../../i18n";
import { ruleOf, toChange, withoutSteps } from "../config/gray/rule";
import { RuleFields } from "../config/gray/RuleFields";
import { StepFields } from "../config/gray/StepFields";
import { texts as grayTexts } from "../config/gray/texts";
import { useObstacles } from "./obstacles";
import { texts } from "./texts";

interface Props {
  request: OpenedRequest;
  mayEmergency: boolean;
  close: () => void;
}

type When = "now" | "later" | "gray";

// Now, at a time, or for some instances first; or in an emergency: then what is missing is skipped.
export function Publish({ request, mayEmergency, close }: Props) {
  const t = useTexts(texts);
  const ofGray = useTexts(grayTexts);
  const client = useQueryClient();
  const obstacles = useObstacles(request);
  const isOutdated = request.configs.some((config) => config.outdated);
  const [when, setWhen] = useState<When>("now");
  const isLater = when === "later";
  const [at, setAt] = useState("");
  const followRollout = useFollowRollout();
  const apps = configsOf(request);
  const { steps } = useRules()(request.environment, ...apps);
  const [typed, setRule] = useState(ruleOf(undefined, steps ?? defaultSteps));
  const lacksApprovals = Boolean(request.approvals_missing); // automatic steps need them
  const rule = lacksApprovals ? withoutSteps(typed) : typed;
  // The other instances keep what is published.
  const mayBeGray = request.configs.every((config) => !config.delete && config.published_release > 0);
  const [reason, setReason] = useState("");
  const isBlocked = !isLater && obstacles.length > 0;
  const isEmergency = isBlocked && mayEmergency && !isOutdated;

  const publish = useMutation({
    mutationFn: () => {
      const how = {
        now: () => ({}),
        later: () => ({ at: new Date(at).toISOString() }),
        gray: () => ({
          gray: { name: rule.name.trim(), ...toChange(rule) },
        }),
      }[when]();
      return publishRequest(request, how, isEmergency ? reason : undefined);
    },
    onSuccess: (done) => {
      // The page of the request shows the picture of its rollout itself.
      if ("published" in done && Array.isArray(done.published)) followRollout({ published: done.published });
      close();
    },
    onSettled: () => client.invalidateQueries({ queryKey: ["change-requests"] }),
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    publish.mutate();
  };
  return (
    <Modal opened onClose={close} title={t("publish")} size={when === "gray" ? "lg" : "md"}>
      <form onSubmit={submit}>
        <Stack gap="md">
          <SegmentedControl
            aria-label={t("when")}
            value={when}
            onChange={(value) => setWhen(value as When)}
            data={[
              { value: "now", label: t("publish_now") },
              { value: "later", label: t("publish_at") },
              ...(mayBeGray ? [{ value: "gray", label: t("publish_gray") }] : []),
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
                change={setRule}
                keys={request.configs.map(({ address }) => address)}
                group={request.number}
              />
              {!lacksApprovals && <StepFields rule={rule} change={setRule} />}
              <Text size="sm" c="dimmed">
                {ofGray("request_advice")}
              </Text>
            </>
          )}
          {when !== "gray" && !isEmergency && <StepsNotice environments={[request.environment]} apps={apps} />}
          {obstacles.length > 0 && (
            <Alert color="yellow" py="xs">
              {obstacles.map((one) => (
                <div key={one}>{one}</div>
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
                {t("emergency_advice")}
              </Text>
            </>
          )}
          {publish.error && <Failure error={publish.error} />}
          <Group justify="end">
            <Button variant="default" onClick={close}>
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
