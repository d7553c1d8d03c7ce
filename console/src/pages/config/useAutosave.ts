import { useEffect, useRef } from "react";

import type { ConfigAddress } from "../../api/address";
import { editorSyncs, isOnlyInMemory, storageKey } from "./autosave";
import type { BufferState, createBuffer } from "./buffer";

// Stores unsaved text in the browser, and synchronizes it between tabs that edit the same config from the same base.
export function useAutosave(
  address: ConfigAddress,
  { syncAutosave }: ReturnType<typeof createBuffer>,
  content: BufferState,
  isSecret: boolean,
) {
  const secret = useRef(isSecret);

  useEffect(() => {
    secret.current = isSecret;
    syncAutosave(isSecret);
  }, [syncAutosave, content, isSecret]);

  useEffect(() => {
    const follow = (event: StorageEvent) => event.key === storageKey(address) && syncAutosave(secret.current);
    const leave = (event: BeforeUnloadEvent) => {
      syncAutosave(secret.current);
      if (isOnlyInMemory(address)) event.preventDefault();
    };
    const sync = () => syncAutosave(secret.current);
    editorSyncs.add(sync);
    window.addEventListener("storage", follow);
    window.addEventListener("beforeunload", leave);
    return () => {
      editorSyncs.delete(sync);
      window.removeEventListener("storage", follow);
      window.removeEventListener("beforeunload", leave);
      syncAutosave(secret.current);
    };
  }, [address, syncAutosave]);
}
