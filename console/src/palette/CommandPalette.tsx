import { lazy, Suspense, useEffect } from "react";

import { createStore, useStore } from "../api/store";
import type { Dialog } from "./entries";

const CommandDialog = lazy(() => import("./CommandDialog"));
const ShortcutsDialog = lazy(() => import("./ShortcutsDialog"));
const NewApplicationDialog = lazy(() => import("../pages/apps/NewApplicationDialog"));

const activeDialog = createStore<Dialog | null>(null);
export const openPalette = () => activeDialog.set("commands");

const isTyping = (target: EventTarget | null) =>
  target instanceof HTMLElement && (target.isContentEditable || target.matches("input, textarea, select"));

// Ctrl-K opens it anywhere, also from within the editor; "?" shows the shortcuts, unless one types.
function handleKeyDown(event: KeyboardEvent) {
  const isPalette =
    (event.ctrlKey || event.metaKey) && !event.shiftKey && !event.altKey && event.key.toLowerCase() === "k";
  const isHelp = event.key === "?" && !event.ctrlKey && !event.metaKey && !isTyping(event.target);
  if (!isPalette && !isHelp) return;
  event.preventDefault();
  event.stopPropagation();
  activeDialog.set(isPalette ? "commands" : "shortcuts");
}

export function CommandPalette() {
  const dialog = useStore(activeDialog);
  useEffect(() => {
    window.addEventListener("keydown", handleKeyDown, true);
    return () => window.removeEventListener("keydown", handleKeyDown, true);
  }, []);
  const close = () => activeDialog.set(null);
  return (
    <Suspense fallback={null}>
      {dialog === "commands" && <CommandDialog onClose={close} show={(next) => activeDialog.set(next)} />}
      {dialog === "shortcuts" && <ShortcutsDialog onClose={close} />}
      {dialog === "application" && <NewApplicationDialog onClose={close} />}
    </Suspense>
  );
}
