import { Alert, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconAlertTriangle } from "@tabler/icons-react";

import { formatError } from "../../api/errors";
import { formatDateTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { nodeName } from "./clusterHealth";
import { messages } from "./messages";
import { backupsQuery, type NodeStatus } from "./queries";

// Says why the leader's backups fail. If the leader knows of no failure, it says why the node that serves this page
// cannot read the storage.
export function BackupAlert({ status }: { status: NodeStatus }) {
  const t = useMessages(messages);
  const listFailure = useQuery(backupsQuery).data?.failure;
  const { failure, failing_since: since, last_success: last } = status.backups ?? {};
  if (!failure && !listFailure) return null;
  const node = nodeName(t, failure ? status.leader_id : status.node_id);
  return (
    <Alert
      color={failure ? "failure" : "caution"}
      icon={<IconAlertTriangle />}
      title={t(failure ? "backups_failing" : "backups_unlisted")}
      role="alert"
      mb="md"
    >
      <Text size="sm" style={{ overflowWrap: "anywhere" }}>
        {t("backups_reason", { node, reason: formatError(failure ?? listFailure) })}
      </Text>
      {since && (
        <Text size="sm" mt={4}>
          {t("backups_since", { time: formatDateTime(new Date(since)) })}{" "}
          {last && t("backups_last", { time: formatDateTime(new Date(last)) })} {t("backups_retried")}
        </Text>
      )}
    </Alert>
  );
}
