import { Alert } from "@mantine/core";
import { IconAlertTriangle } from "@tabler/icons-react";

import type { NodeId } from "../api/instances";
import { defineMessages, getLanguage, useMessages } from "../i18n";

const messages = defineMessages("missing-nodes", {
  en: {
    missing_one: "Incomplete: node {{nodes}} did not respond.",
    missing_other: "Incomplete: nodes {{nodes}} did not respond.",
    filling: "Incomplete: a node just started and has not heard from all instances yet.",
    overflow: "Incomplete: a node has more instances than it can track.",
  },
  zh: {
    missing_other: "结果不完整：节点 {{nodes}} 没有响应。",
    filling: "结果不完整：有节点刚刚启动，尚未收到所有实例的请求。",
    overflow: "结果不完整：有节点的实例数量超出了可跟踪的上限。",
  },
});

// Why a result may lack something. See InstanceList.
interface Gaps {
  missingNodes?: readonly NodeId[] | undefined;
  isFilling?: boolean | undefined;
  hasOverflow?: boolean | undefined;
}

// Returns a warning, or "" if the result is complete.
export function useMissingNodesMessage({ missingNodes: nodes = [], isFilling, hasOverflow }: Gaps = {}): string {
  const t = useMessages(messages);
  if (nodes.length === 0) return hasOverflow ? t("overflow") : isFilling ? t("filling") : "";
  return t("missing", { count: nodes.length, nodes: new Intl.ListFormat(getLanguage()).format(nodes.map(String)) });
}

export function MissingNodesAlert({ gaps }: { gaps: Gaps }) {
  const message = useMissingNodesMessage(gaps);
  if (!message) return null;
  return <Alert color="caution" icon={<IconAlertTriangle />} title={message} role="status" mb="md" />;
}
