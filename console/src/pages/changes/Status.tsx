import { Badge } from "@mantine/core";

import { approvalsGiven, type ChangeRequest } from "../../api/changeRequests";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

const colors = { open: "blue", sent_back: "caution", published: "teal", withdrawn: "gray" } as const;

export function Status({ request: { status } }: { request: ChangeRequest }) {
  const t = useTexts(texts);
  return <Badge color={colors[status]}>{t(status)}</Badge>;
}

// "1 of 2 approvals"
export function Approvals({ request }: { request: ChangeRequest }) {
  const t = useTexts(texts);
  const { approvals, approvals_needed: needed } = request;
  const given = approvalsGiven(request);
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
