import { Badge } from "@mantine/core";

import { countApprovals, type ChangeRequest } from "../../api/changeRequests";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

const colors = { open: "blue", sent_back: "caution", published: "teal", withdrawn: "gray" } as const;

export function StatusBadge({ request: { status } }: { request: ChangeRequest }) {
  const t = useMessages(messages);
  return <Badge color={colors[status]}>{t(status)}</Badge>;
}

// "1 of 2 approvals"
export function ApprovalsBadge({ request }: { request: ChangeRequest }) {
  const t = useMessages(messages);
  const { approvals, approvals_needed: needed } = request;
  const given = countApprovals(request);
  if (needed === 0 && approvals.length === 0) return <Badge color="gray">{t("optional_review")}</Badge>;
  return (
    <Badge
      color={given >= needed ? "teal" : "caution"}
      title={approvals.length > 0 ? t("approved_by", { names: approvals.join(", ") }) : undefined}
    >
      {t("approved", { given, needed })}
    </Badge>
  );
}
