import type { Action, Change } from "../../api/changes";
import { formatError } from "../../api/errors";
import { useUser } from "../../api/session";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// Words a refusal for this page. Some of the server's sentences name commands, for which the page has buttons.
export function useFormatRefusal({ approvals_missing: count = 0, author, edits, events = [] }: Change) {
  const t = useMessages(messages);
  const { name: user } = useUser();
  // The user who created an access key counts as an author of what the key writes.
  const writers = [
    author,
    ...edits.map((edit) => edit.author),
    ...events.filter(({ action }) => action === "update").map((event) => event.user),
  ];
  return (refusal: NonNullable<Action["refusal"]>) => {
    if (refusal.reason === "change_action_needs_reviewer") return t(writers.includes(user) ? "own" : "own_key");
    if (refusal.reason === "change_action_needs_publisher") return t("needs_publisher");
    const { author: other = "", keys = [] }: { author?: string; keys?: string[] } = refusal.details ?? {};
    if (refusal.reason === "edit_conflict" && keys.length > 0)
      return t("edit_conflict_keys", { author: other, keys: keys.join(", ") });
    const reason = (["approvals_missing", "change_sent_back", "edit_conflict", "edit_outdated"] as const).find(
      (item) => item === refusal.reason,
    );
    return reason ? t(reason, { count }) : formatError(refusal);
  };
}
