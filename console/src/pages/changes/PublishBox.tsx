import { useState } from "react";
import { Button, Group, Text, ThemeIcon } from "@mantine/core";
import { IconCheck, IconClock } from "@tabler/icons-react";

import { unscheduleChangeRequest, type ChangeRequestDetail, type RequestPermissions } from "../../api/changeRequests";
import { isRollout } from "../../api/gray";
import { notifyError } from "../../components/notify";
import { formatDateTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { buttonVariant, type NextStep } from "./nextStep";
import { usePublishBlockers } from "./usePublishBlockers";
import { PublishDialog } from "./PublishDialog";
import { messages } from "./messages";

interface Props {
  request: ChangeRequestDetail; // open
  permissions: RequestPermissions;
  next: NextStep;
}

// What the request still needs, and the button that publishes it.
export function PublishBox({ request, permissions, next }: Props) {
  const t = useMessages(messages);
  const blockers = usePublishBlockers(request);
  const [isPublishing, setPublishing] = useState(false);
  const { publish_at: at, gray, environment, ignored_approvals: ignored } = request;
  const isRollingOut = gray?.some((name) => isRollout({ name }));
  const stuck = request.configs.find((config) => config.lacks_approvers);
  const pending = [
    ...blockers,
    at && t("scheduled", { time: formatDateTime(new Date(at)), name: request.scheduled_by ?? "" }),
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
      {permissions.canPublish && at && (
        <Button variant="default" onClick={() => void unscheduleChangeRequest(request).catch(notifyError)}>
          {t("unschedule")}
        </Button>
      )}
      {permissions.canPublish && !isRollingOut && (
        <Button variant={buttonVariant("publish", next)} ml="auto" onClick={() => setPublishing(true)}>
          {t(gray ? "publish_all" : "publish")}
        </Button>
      )}
      {isPublishing && (
        <PublishDialog
          request={request}
          canPublishEmergency={permissions.canPublishEmergency}
          onClose={() => setPublishing(false)}
        />
      )}
    </Group>
  );
}
