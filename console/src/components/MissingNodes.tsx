import { Alert } from "@mantine/core";
import { IconAlertTriangle } from "@tabler/icons-react";

import type { NodeId } from "../api/instances";
import { defineTexts, language, useTexts } from "../i18n";

const texts = defineTexts("missing-nodes", {
  en: {
    missing_one: "Incomplete: node {{nodes}} did not answer.",
    missing_other: "Incomplete: nodes {{nodes}} did not answer.",
  },
  zh: {
    missing_other: "结果不完整：节点 {{nodes}} 没有响应。",
  },
});

// The sentence for a result that lacks the answers of these nodes; empty if it is complete.
export function useMissingNodes(nodes: readonly NodeId[] = []): string {
  const t = useTexts(texts);
  if (nodes.length === 0) return "";
  return t("missing", { count: nodes.length, nodes: new Intl.ListFormat(language()).format(nodes.map(String)) });
}

export function MissingNodes({ nodes }: { nodes: readonly NodeId[] | undefined }) {
  const sentence = useMissingNodes(nodes);
  if (!sentence) return null;
  return <Alert color="orange" icon={<IconAlertTriangle />} title={sentence} role="status" mb="md" />;
}
