import { Alert } from "@mantine/core";
import { IconAlertTriangle } from "@tabler/icons-react";

import type { NodeId } from "../api/instances";
import { defineTexts, language, useTexts } from "../i18n";

const texts = defineTexts("missing-nodes", {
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

// The sentence for a result that lacks the answers of these nodes, or whose list of instances is filling; empty if it is
// complete.
export function useMissingNodes(nodes: readonly NodeId[] = [], isFilling = false): string {
  const t = useTexts(texts);
  if (nodes.length === 0) return isFilling ? t("filling") : "";
  return t("missing", { count: nodes.length, nodes: new Intl.ListFormat(language()).format(nodes.map(String)) });
}

export function MissingNodes({ nodes, isFilling }: { nodes: readonly NodeId[] | undefined; isFilling?: boolean }) {
  const sentence = useMissingNodes(nodes, isFilling);
  if (!sentence) return null;
  return <Alert color="caution" icon={<IconAlertTriangle />} title={sentence} role="status" mb="md" />;
}
