import { useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { formatKey, type ConfigKey } from "../../../api/keys";
import { proposeRollback, rollBack as rollBackTarget } from "../../../api/rollback";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { deleteConfig, rollBack } from "../changes";
import type { Release } from "../data";
import { texts } from "./texts";

// Publishes an earlier version again, in place of `live`, and offers to take that back. Or proposes it to others.
export function useRollBack(key: ConfigKey) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const navigate = useNavigate();
  const askAgain = () => client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });

  const undo = async (live: Release, revision: number, emergency: string | undefined) => {
    const comment = t("undo_comment", { version: live.release });
    const seen = { revision, exists: true };
    if (live.deleted) {
      await deleteConfig(key, "", seen, emergency);
      notifyDone(t("undone_deleted"));
    } else {
      await rollBack(key, live.release, comment, seen, emergency);
      notifyDone(t("undone", { version: live.release }));
    }
    await askAgain();
  };

  return {
    askAgain,
    propose: async (version: number, title: string, live: Release, keep = false) => {
      const target = { scope: formatKey(key), release: version, keep_passwords: keep || undefined };
      const { number } = await proposeRollback(target, live, title);
      await navigate({ to: "/changes/$number", params: { number: String(number) } });
    },
    rollBack: async (version: number, comment: string, live: Release, emergency?: string, keep = false) => {
      if (keep) {
        const target = { scope: formatKey(key), release: version, keep_passwords: true };
        await rollBackTarget(target, live, comment, emergency);
        await askAgain();
        return notifyDone(t("kept_passwords", { version }));
      }
      const seen = { revision: live.revision, exists: !live.deleted };
      const done = await rollBack(key, version, comment, seen, emergency);
      await askAgain();
      if (done.unchanged) return notifyDone(t("stays", { version }));
      notifyDone(t("rolled_back", { from: version, version: done.release ?? 0 }), {
        label: t("undo"),
        act: () => void undo(live, done.revision, emergency).catch(notifyFailed),
      });
    },
  };
}
