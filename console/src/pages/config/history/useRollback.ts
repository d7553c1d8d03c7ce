import { useQueryClient } from "@tanstack/react-query";

import { formatAddress, type ConfigAddress } from "../../../api/address";
import { rollBack as rollBackTarget } from "../../../api/rollback";
import { useFollowChanges } from "../../../components/changes/publishing";
import { notifySuccess, notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { deleteConfig, rollBack } from "../mutations";
import type { Release } from "../queries";
import { messages } from "./messages";

// Publishes an earlier version again, in place of `live`, and offers to take that back. Or proposes it to others.
export function useRollback(address: ConfigAddress) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const followChanges = useFollowChanges();
  const refetchAll = () => client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });

  const undo = async (live: Release, revision: number, emergency: string | undefined) => {
    const comment = t("undo_comment", { version: live.release });
    const seen = { revision, exists: true };
    if (live.deleted) {
      await deleteConfig(address, "", seen, emergency);
      notifySuccess(t("undone_deleted"));
    } else {
      await rollBack(address, live.release, comment, seen, emergency);
      notifySuccess(t("undone", { version: live.release }));
    }
    await refetchAll();
  };

  return {
    refetchAll,
    propose: async (releaseNumber: number, title: string, live: Release, keepPasswords = true) => {
      const target = {
        scope: formatAddress(address),
        release: releaseNumber,
        keep_passwords: keepPasswords,
      };
      followChanges(await rollBackTarget(target, live, { title }));
    },
    rollBack: async (
      releaseNumber: number,
      comment: string,
      live: Release,
      emergency?: string,
      passwords: "same" | "kept" | "old" = "same",
    ) => {
      if (passwords !== "same") {
        const target = { scope: formatAddress(address), release: releaseNumber, keep_passwords: passwords === "kept" };
        await rollBackTarget(target, live, { comment }, emergency);
        await refetchAll();
        return notifySuccess(t(`${passwords}_passwords`, { version: releaseNumber }));
      }
      const seen = { revision: live.revision, exists: !live.deleted };
      const done = await rollBack(address, releaseNumber, comment, seen, emergency);
      await refetchAll();
      if (done.unchanged) return notifySuccess(t("stays", { version: releaseNumber }));
      notifySuccess(t("rolled_back", { from: releaseNumber, version: done.release ?? 0 }), {
        label: t("undo"),
        onClick: () => void undo(live, done.revision, emergency).catch(notifyError),
      });
    },
  };
}
