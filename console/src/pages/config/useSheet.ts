import { useMemo, useRef, useState, type RefObject } from "react";

import type { ConfigKey } from "../../api/keys";
import { useStore } from "../../api/store";
import type { EditorHandle } from "../../editor/types";
import type { Opened } from "./open";
import { createSheet, storedText, type Content } from "./sheet";
import { useKept } from "./useKept";

// The text that is being edited, as React draws it, and the functions that change it.
export interface Sheet extends Content, ReturnType<typeof createSheet> {
  isUnsaved: boolean; // neither published nor in a draft
  editor: RefObject<EditorHandle | null>;
  start: string; // what the editor shows first
}

export function useSheet(key: ConfigKey, opened: Opened, isSecret: boolean): Sheet {
  const sheet = useTemporarySheet(key, opened);
  useKept(key, sheet, useStore(sheet.content), isSecret);
  return sheet;
}

// Its text is neither kept in the browser nor shared with other tabs.
export function useTemporarySheet(key: ConfigKey, opened: Opened): Sheet {
  const editor = useRef<EditorHandle>(null);
  const [start, setStart] = useState(opened.text);
  const [sheet] = useState(() =>
    createSheet(key, opened, (text) => (editor.current ? editor.current.replace(text) : setStart(text))),
  );
  const content = useStore(sheet.content);

  return useMemo(
    () => ({ ...content, ...sheet, isUnsaved: content.text !== storedText(content), editor, start }),
    [sheet, content, start],
  );
}
