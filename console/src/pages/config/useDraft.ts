import { useCallback } from "react";
import { useQueryClient } from "@tanstack/react-query";

import type { ConfigKey } from "../../api/keys";
import { useUser } from "../../api/session";
import { notifyDone } from "../../components/notify";
import type { Format } from "../../editor/types";
import { useTexts } from "../../i18n";
import { discardDraft, saveDraft } from "./changes";
import { noteDraft } from "./data";
import { storedText } from "./sheet";
import { texts } from "./texts";
import type { Sheet } from "./useSheet";

// Saving replaces only the draft that the text continues. `instead` names another one that the user has looked at.
export function useDraft(key: ConfigKey, sheet: Sheet, format: Format) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const { name: author } = useUser();

  const save = useCallback(
    async (instead?: number) => {
      const text = sheet.current();
      const replaced = instead ?? sheet.draft?.revision ?? null;
      const {
        address: name,
        revision,
        base_release,
        md5,
      } = await saveDraft(key, { text, format, version: sheet.origin.version, draft: replaced });
      await noteDraft(client, key, {
        address: name,
        format,
        base_release,
        revision,
        md5,
        size: text.length,
        author,
        time: new Date().toISOString(),
      });
      sheet.settle({ draft: { revision, text, format } }, sheet.current());
      return revision;
    },
    [client, key, sheet, format, author],
  );

  // First what was typed since the draft was saved; then the draft.
  const discard = useCallback(async () => {
    const text = sheet.current();
    const undo = { label: t("undo"), act: () => sheet.replace(text) };
    if (sheet.draft && text === sheet.draft.text) {
      await discardDraft(key, sheet.draft.revision);
      await noteDraft(client, key, null);
      sheet.settle({ draft: null });
    } else {
      sheet.settle({}, storedText(sheet));
    }
    notifyDone(t("discarded"), undo);
  }, [client, key, sheet, t]);

  return { save, discard };
}
