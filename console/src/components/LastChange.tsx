import { Fragment, type ReactNode } from "react";

import type { Schemas } from "../api/client";
import { defineMessages, useMessages } from "../i18n";
import { ChangeLink } from "./changes/ChangeLink";
import { formatActor } from "./names";
import { ReleaseSource } from "./ReleaseSource";
import { RelativeTime } from "./RelativeTime";

export type LastChangeInfo = Schemas["LastChange"];

const messages = defineMessages("last_change", {
  en: {
    version: "release {{version}}",
    rollback: "rollback to release {{version}}",
    published_by: "published by {{name}}",
    emergency: "emergency: {{reason}}",
    unknown: "Unknown. Unchanged since at least {{release}}.",
    history_deleted: "Older releases were deleted.",
    history_unavailable: "The archive is not responding.",
    history_too_long: "Older releases were not searched.",
    history_secret: "The previous release is secret.",
    in_progress: "not published yet",
  },
  zh: {
    version: "版本 {{version}}",
    rollback: "回滚到版本 {{version}}",
    published_by: "由 {{name}} 发布",
    emergency: "紧急发布：{{reason}}",
    unknown: "未知。至少从{{release}} 起没有变化。",
    history_deleted: "更早的版本已被删除。",
    history_unavailable: "归档没有响应。",
    history_too_long: "没有继续查找更早的版本。",
    history_secret: "前一个版本是机密配置。",
    in_progress: "尚未发布",
  },
});

const reasons = ["history_deleted", "history_unavailable", "history_too_long", "history_secret"] as const;

// Returns the author of the content, who can differ from its publisher.
export const changeAuthor = ({ author, draft_author }: LastChangeInfo) => formatActor(draft_author ?? author ?? "");

// Who changed a value or a line, when and why; or why that is not known.
export function LastChange({ change }: { change: LastChangeInfo }) {
  const t = useMessages(messages);
  const release = change.in_progress ? t("in_progress") : t("version", { version: change.release });
  if (change.unknown) {
    const reason = reasons.find((reason) => reason === change.unknown);
    return `${t("unknown", { release })} ${reason ? t(reason) : ""}`;
  }
  const parts: ReactNode[] = [
    <b key="writer">{changeAuthor(change)}</b>,
    <RelativeTime key="time" at={change.time} />,
    release,
    change.rolled_back_from && t("rollback", { version: change.rolled_back_from }),
    change.change && <ChangeLink key="change" number={change.change} underline="always" />,
    change.draft_author && t("published_by", { name: formatActor(change.author ?? "") }),
    change.source && <ReleaseSource key="source" source={change.source} />,
    change.emergency && t("emergency", { reason: change.emergency }),
    change.comment && `“${change.comment}”`,
  ];
  return parts.filter(Boolean).map((part, index) => (
    <Fragment key={index}>
      {index > 0 && " · "}
      {part}
    </Fragment>
  ));
}
