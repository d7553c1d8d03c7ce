import { useCallback, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";

import type { ConfigAddress } from "../../api/address";
import { notifySuccess, notifyError } from "../../components/notify";
import { useMessages } from "../../i18n";
import type { Release } from "./queries";
import { formatRemoteChange } from "./formatRemoteChange";
import { loadMergeInput, type MergeInput, type RemoteChange } from "./remoteChange";
import { messages } from "./messages";
import type { EditorBuffer } from "./useBuffer";

export type PanelState =
  | { name: "publish" | "roll-back" | "delete" }
  | { name: "theirs"; theirs: RemoteChange }
  | { name: "merge"; mergeInput: MergeInput; nextPanel: PanelState | null };

// Tracks which side panel is open, and merges remote changes before publishing.
export function usePanel(
  address: ConfigAddress,
  buffer: EditorBuffer,
  latest: Release | null,
  release: Release | null,
) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const [panel, setPanel] = useState<PanelState | null>(null);

  const close = useCallback(() => {
    setPanel(null);
    buffer.editor.current?.focus();
  }, [buffer.editor]);

  // Joined at once where the two have changed different lines; else the user chooses.
  const mergeTheirs = useCallback(
    async (theirs: RemoteChange, nextPanel: PanelState | null = panel?.name === "publish" ? panel : null) => {
      const [mergeInput, { isConflict, resolveConflicts, merge }] = await Promise.all([
        loadMergeInput(client, address, buffer, theirs, latest),
        import("../../editor/merge"),
      ]);
      const parts = merge(mergeInput.ancestor, mergeInput.text, buffer.getText());
      if (parts.some(isConflict)) return setPanel({ name: "merge", mergeInput, nextPanel });
      buffer.rebase(
        mergeInput.base,
        resolveConflicts(parts, () => []),
      );
      notifySuccess(t("merged", { theirs: formatRemoteChange(theirs, t) }));
      setPanel(nextPanel);
    },
    [client, address, buffer, latest, panel, t],
  );

  const openPublish = useCallback(() => {
    if (release) mergeTheirs({ release }, { name: "publish" }).catch(notifyError);
    else setPanel({ name: "publish" });
  }, [release, mergeTheirs]);

  return { panel, setPanel, close, mergeTheirs, openPublish };
}
