import { api, unwrap } from "../../../api/client";
import { notifySuccess, notifyError } from "../../../components/notify";
import { translate } from "../../../i18n";
import { messages } from "./changeMessages";

const t = translate(messages);

const undoRevision = (revision: number) =>
  unwrap(api.POST("/v1/rollback", { params: { query: { revision } } })).then(
    () => notifySuccess(t("undone")),
    notifyError,
  );

// Shows a toast for a commit, with an action that undoes the whole revision.
export const notifyCommitted = (action: "published" | "deleted", revision: number, count: number) =>
  notifySuccess(t(action, { count }), { label: t("undo"), onClick: () => void undoRevision(revision) });
