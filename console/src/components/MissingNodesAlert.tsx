import { Alert } from "@mantine/core";
import { IconAlertTriangle } from "@tabler/icons-react";

import type { NodeId } from "../api/instances";
import { defineMessages, getLanguage, useMessages } from "../i18n";

const messages = defineMessages("missing-nodes", {
  en: {
    missing_one: "Incomplete: node {{nodes}} did not respond.",
    missing_other: "Incomplete: nodes {{nodes}} did not respond.",
    filling: "Incomplete: a node just started and has not heard from all instances yet.",
  },
  zh: {
    missing_other: "结果不完整：节点 {{nodes}} 没有响应。",
    filling: "结果不完整：有节点刚刚启动，尚未收到所有实例的请求。",
  },
});

// Returns a warning if nodes did not respond or are still discovering instances, and "" if the result is complete.
export function useMissingNodesMessage(nodes: readonly NodeId[] = [], isFilling = false): string {
  const t = useMessages(messages);
  if (nodes.length === 0) return isFilling ? t("filling") : "";
  return t("missing", { count: nodes.length, nodes: new Intl.ListFormat(getLanguage()).format(nodes.map(String)) });
}

export function MissingNodesAlert({ nodes, isFilling }: { nodes: readonly NodeId[] | undefined; isFilling?: boolean }) {
  const message = useMissingNodesMessage(nodes, isFilling);
  if (!message) return null;
  return <Alert color="caution" icon={<IconAlertTriangle />} title={message} role="status" mb="md" />;
}
