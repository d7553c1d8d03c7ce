import { useEffect, useState } from "react";

import { readEntries, type ParsedText } from "../../../api/entries";
import type { Format } from "../../../editor/types";

type Loaded = ParsedText & { error?: unknown };

// Returns the entries of the text; while they load, those of the previous text. `known` saves the request if it is of
// this text. It is not a query, because the text can be secret, and must not stay in a cache.
export function useEntries(text: string, format: Format, known?: ParsedText) {
  const [loaded, setLoaded] = useState<Loaded>();
  const matches = (parsed: ParsedText | undefined) => parsed?.text === text && parsed.format === format;
  const isCurrent = matches(loaded);
  if (!isCurrent && matches(known)) setLoaded(known);
  useEffect(() => {
    if (isCurrent) return;
    let isActive = true;
    void readEntries(text, format)
      .catch((error: unknown) => ({ text, format, entries: [], error }))
      .then((result) => isActive && setLoaded(result));
    return () => {
      isActive = false;
    };
  }, [text, format, isCurrent]);
  return { loaded, isCurrent, retry: () => setLoaded(undefined) };
}
