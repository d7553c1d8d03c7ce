import { useState } from "react";
import { Button, Group, Text, ThemeIcon } from "@mantine/core";
import { IconCheck, IconClock } from "@tabler/icons-react";

import { unscheduleRequest, type OpenedRequest, type RequestRights } from "../../api/changeRequests";
import { isRollout } from "../../api/gray";
import { notifyFailed } from "../../components/notify";
import { exactTime } from "../../components/Time";
import { useTexts } from "../../i18n";
import { variantOf, type Step } from "./nextStep";
import { useObstacles } from "./obstacles";
import { Publish } from "./Publish";
import { texts } from "./texts";

interface Props {
  request: OpenedRequest; // open
  rights: RequestRights;
  next: Step;
}

// What the request still needs, and the button that publishes it.
export function PublishBox({ request, rights, next }: Props) {
  const t = useTexts(texts);
  const obstacles = useObstacles(request);
  const [isPublishing, setPublishing] = useState(false);
  const { publish_at: at, gray, environment, ignored_approvals: ignored } = request;
  const isRollingOut = gray?.some((name) => isRollout({ name }));
  const stuck = request.configs.find((config) => config.lacks_approvers);
  const pending = [
    ...obstacles,
    at && t("scheduled", { time: exactTime(new Date(at)), name: request.scheduled_by ?? "" }),
    gray && t(isRollingOut ? "rolling_out" : "in_gray"),
  ].filter(Boolean);
  const isReady = pending.length === 0;
  return (
    <Group p="md" gap="sm">
      <ThemeIcon radius="xl" variant="light" color={isReady ? "teal" : "caution"}>
        {isReady ? <IconCheck size={18} /> : <IconClock size={18} />}
      </ThemeIcon>
      <Text component="div" role="status" size="sm" flex="1 1 200px" style={{ overflowWrap: "anywhere" }}>
        {(isReady ? [t("ready", { environment })] : pending).map((line) => (
          <Text key={line} inherit fw={600}>
            {line}
          </Text>
        ))}
        {stuck && <div>{t("too_few_approvers", { key: stuck.address })}</div>}
        {ignored && <div>{t("ignored", { names: ignored.join(", ") })}</div>}
      </Text>
      {rights.mayPublish && at && (
        <Button variant="default" onClick={() => void unscheduleRequest(request).catch(notifyFailed)}>
          {t("unschedule")}
        </Button>
      )}
      {rights.mayPublish && !isRollingOut && (
        <Button variant={variantOf("publish", next)} ml="auto" onClick={() => setPublishing(true)}>
          {t(gray ? "publish_all" : "publish")}
        </Button>
      )}
      {isPublishing && (
        <Publish request={request} mayEmergency={rights.mayEmergency} close={() => setPublishing(false)} />
      )}
    </Group>
  );
}
