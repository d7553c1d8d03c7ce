import { lazy, Suspense, useEffect } from "react";

import { createStore, useStore } from "../api/store";
import type { Dialog } from "./entries";

const Commands = lazy(() => import("./Commands"));
const Shortcuts = lazy(() => import("./Shortcuts"));
const NewApplication = lazy(() => import("../pages/apps/NewApplication"));

const shown = createStore<Dialog | null>(null);
export const openPalette = () => shown.set("commands");

const isTyping = (target: EventTarget | null) =>
  target instanceof HTMLElement && (target.isContentEditable || target.matches("input, textarea, select"));

// Ctrl-K opens it anywhere, also from within the editor; "?" shows the shortcuts, unless one types.
function onKey(event: KeyboardEvent) {
  const isPalette =
    (event.ctrlKey || event.metaKey) && !event.shiftKey && !event.altKey && event.key.toLowerCase() === "k";
  const isHelp = event.key === "?" && !event.ctrlKey && !event.metaKey && !isTyping(event.target);
  if (!isPalette && !isHelp) return;
  event.preventDefault();
  event.stopPropagation();
  shown.set(isPalette ? "commands" : "shortcuts");
}

export function Palette() {
  const dialog = useStore(shown);
  useEffect(() => {
    window.addEventListener("keydown", onKey, true);
    return () => window.removeEventListener("keydown", onKey, true);
  }, []);
  const close = () => shown.set(null);
  return (
    <Suspense fallback={null}>
      {dialog === "commands" && <Commands close={close} show={(next) => shown.set(next)} />}
      {dialog === "shortcuts" && <Shortcuts close={close} />}
      {dialog === "application" && <NewApplication close={close} />}
    </Suspense>
  );
}
