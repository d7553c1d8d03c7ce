import { useCallback } from "react";
import { useQueryClient } from "@tanstack/react-query";

import type { ConfigAddress } from "../../api/address";
import { useUser } from "../../api/session";
import { notifySuccess } from "../../components/notify";
import type { Format } from "../../editor/types";
import { useMessages } from "../../i18n";
import { discardDraft, saveDraft } from "./mutations";
import { setCachedDraft } from "./queries";
import { getSavedText } from "./buffer";
import { messages } from "./messages";
import type { EditorBuffer } from "./useBuffer";

// Saving replaces only the draft that the text continues. `replacedRevision` names another one that the user has looked at.
export function useDraft(address: ConfigAddress, buffer: EditorBuffer, format: Format) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const { name: author } = useUser();

  const save = useCallback(
    async (replacedRevision?: number) => {
      const text = buffer.getText();
      const replaced = replacedRevision ?? buffer.draft?.revision ?? null;
      const {
        address: name,
        revision,
        base_release,
        md5,
      } = await saveDraft(address, { text, format, releaseNumber: buffer.origin.releaseNumber, draft: replaced });
      await setCachedDraft(client, address, {
        address: name,
        format,
        base_release,
        revision,
        md5,
        size: text.length,
        author,
        time: new Date().toISOString(),
      });
      buffer.rebase({ draft: { revision, text, format } }, buffer.getText());
      return revision;
    },
    [client, address, buffer, format, author],
  );

  // First what was typed since the draft was saved; then the draft.
  const discard = useCallback(async () => {
    const text = buffer.getText();
    const undo = { label: t("undo"), onClick: () => buffer.replace(text) };
    if (buffer.draft && text === buffer.draft.text) {
      await discardDraft(address, buffer.draft.revision);
      await setCachedDraft(client, address, null);
      buffer.rebase({ draft: null });
    } else {
      buffer.rebase({}, getSavedText(buffer));
    }
    notifySuccess(t("discarded"), undo);
  }, [client, address, buffer, t]);

  return { save, discard };
}
