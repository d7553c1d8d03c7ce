import { useMemo, useRef, useState, type RefObject } from "react";

import type { ConfigAddress } from "../../api/address";
import { useStore } from "../../api/store";
import type { EditorHandle } from "../../editor/types";
import type { InitialBuffer } from "./initialBuffer";
import { createBuffer, getSavedText, type BufferState } from "./buffer";
import { useAutosave } from "./useAutosave";

// The text that is being edited, as React draws it, and the functions that change it.
export interface EditorBuffer extends BufferState, ReturnType<typeof createBuffer> {
  isUnsaved: boolean; // neither published nor in a draft
  editor: RefObject<EditorHandle | null>;
  initialText: string; // what the editor shows first
}

export function useBuffer(address: ConfigAddress, opened: InitialBuffer, isSecret: boolean): EditorBuffer {
  const buffer = useTemporaryBuffer(address, opened);
  useAutosave(address, buffer, useStore(buffer.content), isSecret);
  return buffer;
}

// Like useBuffer(), but without autosave or synchronization between tabs.
export function useTemporaryBuffer(address: ConfigAddress, opened: InitialBuffer): EditorBuffer {
  const editor = useRef<EditorHandle>(null);
  const [initialText, setInitialText] = useState(opened.text);
  const [buffer] = useState(() =>
    createBuffer(address, opened, (text) => (editor.current ? editor.current.replace(text) : setInitialText(text))),
  );
  const content = useStore(buffer.content);
  const isUnsaved = content.text !== getSavedText(content);

  return useMemo(
    () => ({ ...content, ...buffer, isUnsaved, editor, initialText }),
    [buffer, content, isUnsaved, initialText],
  );
}
