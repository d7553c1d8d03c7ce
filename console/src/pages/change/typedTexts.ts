// What the user has typed on the page of a change and not sent. It outlives its fields, which come and go as the change
// is edited or moves on. It can quote secrets, so it is kept only in memory, and the page asks before it is left.
import { createContext, use, useState } from "react";

// By the name of the field. Blank texts are absent.
export const TypedTexts = createContext(new Map<string, string>());

// Like useState(), for the text of a field.
export function useTypedText(field: string) {
  const texts = use(TypedTexts);
  const [text, setText] = useState(texts.get(field) ?? "");
  const set = (next: string) => {
    if (next.trim() === "") texts.delete(field);
    else texts.set(field, next);
    setText(next);
  };
  return [text, set] as const;
}
